package dev.holdfast.lab;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;

/** A webhook receiver for the agents' notifications, which runs on the lab's gateway. */
public final class AlertReceiver {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PORT = 8000;

    /** The URL for {@code init --alerts}. */
    public static final String URL = "http://" + Lab.GATEWAY + ":" + PORT + "/";

    /** The configuration line that makes an agent send its notifications here. */
    public static final String CONFIG = "holdfast.alerts.url = \"" + URL + "\"\n";

    /**
     * A notification as the user's phone shows it.
     *
     * @param critical whether it is a critical alert
     * @param firing the keys of the problems that it announces, such as {@code host-unreachable/h1}
     * @param resolved the keys of the problems that it resolves
     */
    public record Message(String title, boolean critical, String text, List<String> firing, List<String> resolved) {
        public Message(String title, boolean critical, String text) {
            this(title, critical, text, List.of(), List.of());
        }
    }

    private AlertReceiver() {}

    /** Starts a receiver that stops when the lab is closed. The consumer is called on the receiver's thread. */
    public static void start(Host gateway, Lab lab, Consumer<Message> consumer) {
        HttpServer server = gateway.call(() -> HttpServer.create(new InetSocketAddress(PORT), 0, "/", exchange -> {
            try (exchange) {
                JsonNode body = JSON.readTree(exchange.getRequestBody());
                consumer.accept(new Message(
                        body.path("title").asText(),
                        body.path("level").asText().equals("error"),
                        body.path("text").asText(),
                        body.path("firing").valueStream().map(JsonNode::asText).toList(),
                        body.path("resolved")
                                .valueStream()
                                .map(JsonNode::asText)
                                .toList()));
                exchange.sendResponseHeaders(200, -1);
            }
        }));
        server.start();
        lab.closeWithLab(() -> server.stop(0));
    }
}
