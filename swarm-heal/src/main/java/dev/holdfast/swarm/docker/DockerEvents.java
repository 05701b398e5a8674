package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.holdfast.swarm.api.EngineEvents;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.world.Question;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Follows {@code GET /events}. */
public record DockerEvents(EngineClient client) implements EngineEvents {

    /** A stream over TCP can die in silence, so it is opened anew from time to time. */
    private static final Duration STREAM_TIME = Duration.ofMinutes(10);

    private static final Duration MAX_PAUSE = Duration.ofSeconds(6);
    private static final Duration MIN_PAUSE = Duration.ofMillis(500);

    /** Without the commands that health checks run. */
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
    public void follow(Consumer<Question.Change> changed) {
        Duration pause = MIN_PAUSE;
        try {
            while (true) {
                AtomicBoolean opened = new AtomicBoolean();
                ApiReply<String> _ = client.send("GET", "/events" + FILTER, null, STREAM_TIME, stream -> {
                    opened.set(true);
                    changed.accept(Question.Change.ENGINE);
                    read(stream, changed);
                    return "ended";
                });
                if (opened.get()) {
                    changed.accept(Question.Change.ENGINE);
                }
                pause = opened.get() ? MIN_PAUSE : Collections.min(List.of(MAX_PAUSE, pause.plus(MIN_PAUSE)));
                Thread.sleep(pause);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void read(InputStream stream, Consumer<Question.Change> changed) throws IOException {
        // Only the type is kept, so an event of any size takes no memory.
        try (JsonParser parser = EngineJson.JSON.createParser(stream)) {
            while (parser.nextToken() != null) {
                if (parser.currentToken() == JsonToken.VALUE_STRING && "Type".equals(parser.currentName())) {
                    changed.accept(
                            switch (parser.getText()) {
                                case "container" -> Question.Change.CONTAINER;
                                case "node" -> Question.Change.NODE;
                                default -> Question.Change.SERVICE;
                            });
                }
            }
        }
    }
}
