package dev.holdfast.lab;

import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.function.Consumer;

/** Stands in for ntfy on the lab's gateway. It records and prints each message. */
public final class AlertReceiver {
    /** The line with which an agent sends its messages here. */
    public static final String KEYS = "holdfast.alerts { url = \"http://" + Lab.GATEWAY + ":8000/\", format = ntfy }\n";

    /** A message as the user's phone shows it. */
    public record Message(String title, boolean urgent, String text) {}

    private AlertReceiver() {}

    /** Starts a receiver that ends with the lab. The consumer is called on the receiver's thread. */
    public static void start(Host gateway, Lab lab, Consumer<Message> consumer) {
        HttpServer server = gateway.call(() -> HttpServer.create(new InetSocketAddress(8000), 0, "/", exchange -> {
            try (exchange) {
                Message message = new Message(
                        exchange.getRequestHeaders().getFirst("X-Title"),
                        "high".equals(exchange.getRequestHeaders().getFirst("X-Priority")),
                        new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
                System.out.println(Instant.now() + " " + message);
                consumer.accept(message);
                exchange.sendResponseHeaders(200, -1);
            }
        }));
        server.start();
        lab.closeWithLab(() -> server.stop(0));
    }
}
