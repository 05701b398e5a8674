package dev.holdfast.lab;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.function.Consumer;

/** Receives the agents' messages on the lab's gateway. */
public final class AlertReceiver {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PORT = 8000;

    /** The URL for {@code init --alerts}. */
    public static final String URL = "http://" + Lab.GATEWAY + ":" + PORT + "/";

    /** The line with which an agent sends its messages here. */
    public static final String KEYS = "holdfast.alerts.url = \"" + URL + "\"\n";

    /** A message as the user's phone shows it. */
    public record Message(String title, boolean urgent, String text) {}

    private AlertReceiver() {}

    /** Starts a receiver that ends with the lab. The consumer is called on the receiver's thread. */
    public static void start(Host gateway, Lab lab, Consumer<Message> consumer) {
        HttpServer server = gateway.call(() -> HttpServer.create(new InetSocketAddress(PORT), 0, "/", exchange -> {
            try (exchange) {
                JsonNode body = JSON.readTree(exchange.getRequestBody());
                consumer.accept(new Message(
                        body.path("title").asText(),
                        body.path("level").asText().equals("error"),
                        body.path("text").asText()));
                exchange.sendResponseHeaders(200, -1);
            }
        }));
        server.start();
        lab.closeWithLab(() -> server.stop(0));
    }
}
