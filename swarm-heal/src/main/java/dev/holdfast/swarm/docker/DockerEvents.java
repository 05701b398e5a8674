package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.holdfast.swarm.api.DockerEventSource;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.world.queries.Query;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Streams {@code GET /events} and reports the type of each changed object. Secrets, configs and networks are
 * reported as {@code SERVICE}. When the stream breaks, it reconnects with a linear backoff. Each connect and
 * disconnect is reported as {@code DAEMON}, because Docker may have started or stopped, and events may have been
 * missed.
 */
public record DockerEvents(DockerConnection client) implements DockerEventSource {

    /** The stream is reopened after this time, because a TCP connection can break without an error. */
    private static final Duration MAX_STREAM_DURATION = Duration.ofMinutes(10);

    /** Kept short, because a service VIP may be waiting for a container that starts together with Docker. */
    private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(2);

    private static final Duration MIN_RETRY_DELAY = Duration.ofMillis(500);

    /** Selects the relevant events. It excludes {@code exec} events, which every health check produces. */
    private static final String FILTER = DockerApi.filter(Map.of(
            "type", List.of("container", "service", "node", "secret", "config", "network"),
            "event",
                    List.of(
                            "create",
                            "update",
                            "remove",
                            "start",
                            "kill",
                            "die",
                            "pause",
                            "unpause",
                            "health_status")));

    @Override
    public void follow(Consumer<Query.EventType> listener) {
        Duration retryDelay = MIN_RETRY_DELAY;
        try {
            while (true) {
                AtomicBoolean opened = new AtomicBoolean();
                ApiReply<String> _ =
                        client.send("GET", "/events" + FILTER, Optional.empty(), MAX_STREAM_DURATION, stream -> {
                            opened.set(true);
                            listener.accept(Query.EventType.DAEMON);
                            read(stream, listener);
                            return "ended";
                        });
                if (opened.get()) {
                    listener.accept(Query.EventType.DAEMON);
                    retryDelay = MIN_RETRY_DELAY;
                } else {
                    retryDelay = Collections.min(List.of(MAX_RETRY_DELAY, retryDelay.plus(MIN_RETRY_DELAY)));
                }
                Thread.sleep(retryDelay);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void read(InputStream stream, Consumer<Query.EventType> listener) throws IOException {
        // Only the type is kept, so an event of any size takes little memory.
        try (JsonParser parser = DockerJson.JSON.createParser(stream)) {
            while (parser.nextToken() != null) {
                if (parser.currentToken() == JsonToken.VALUE_STRING && "Type".equals(parser.currentName())) {
                    listener.accept(
                            switch (parser.getText()) {
                                case "container" -> Query.EventType.CONTAINER;
                                case "node" -> Query.EventType.NODE;
                                default -> Query.EventType.SERVICE;
                            });
                }
            }
        }
    }
}
