package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerPort;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.peer.Serving;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Reads the containers that want an address. Every engine answers, with or without a Swarm. */
final class DockerClaimants {
    /** INT, QUIT, KILL and TERM. */
    private static final Set<String> STOP_SIGNALS = Set.of("2", "3", "9", "15");
    /** These stop some programs, such as HAProxy and Apache, and only make others reload. */
    private static final Map<String, String> OTHER_SIGNALS =
            Map.of("HUP", "1", "USR1", "10", "USR2", "12", "WINCH", "28", "RTMIN+3", "37");
    /** A container that outlives its signal for so long has ignored it. */
    private static final Duration LONGEST_STOP = Duration.ofMinutes(5);

    private static final String SIGNALS = DockerApi.filter(
            Map.of("label", List.of(Claimant.LABEL), "type", List.of("container"), "event", List.of("kill", "start")));

    private DockerClaimants() {}

    static ApiReply<List<Claimant>> read(DockerApi api) {
        return api.list(
                        "/containers/json" + DockerApi.filter("label", Claimant.LABEL),
                        EngineJson.LabelledContainer.class,
                        container -> Map.entry(text(container.getId()), claimant(container)))
                .map(byId -> {
                    Map<String, String> signals = byId.isEmpty() ? Map.of() : signals(api);
                    return byId.stream()
                            .map(one -> signals.containsKey(one.getKey())
                                            && stops(api, one.getKey(), signals.get(one.getKey()))
                                    ? one.getValue().signalled()
                                    : one.getValue())
                            .toList();
                });
    }

    /** {@return the last signal to each container since its start} Only the events show that a container is being stopped. */
    private static Map<String, String> signals(DockerApi api) {
        Map<String, String> signals = new HashMap<>();
        var _ = api.pastEvents(
                SIGNALS,
                LONGEST_STOP,
                event -> signals.compute(
                        event.at("/Actor/ID").asText(),
                        (_, _) -> text(event, "Action").equals("kill")
                                ? event.at("/Actor/Attributes/signal").asText()
                                : null));
        return signals;
    }

    private static boolean stops(DockerApi api, String id, String signal) {
        return STOP_SIGNALS.contains(signal)
                || (api.get("/containers/" + id + "/json", JsonNode.class)
                                        .map(container -> container
                                                .at("/Config/StopSignal")
                                                .asText()
                                                .replaceFirst("^SIG", ""))
                                instanceof ApiReply.Ok<String>(String name)
                        && signal.equals(OTHER_SIGNALS.getOrDefault(name, name)));
    }

    private static Claimant claimant(Container container) {
        Map<String, String> labels = orEmpty(container.getLabels());
        String status = text(container.getStatus());
        return new Claimant(
                text(labels.getOrDefault(
                        "com.docker.swarm.service.name",
                        labels.getOrDefault(
                                "com.docker.compose.service",
                                text(container.getImage())
                                        .replaceFirst("^.*/", "")
                                        .replaceFirst("[:@].*", "")))),
                text(labels.get("com.docker.swarm.task.id")),
                text(labels.get(Claimant.LABEL)),
                // Before API 1.52, the list has the health only in this text.
                "running".equals(container.getState()) && (!status.contains("health") || status.contains("(healthy)")),
                false,
                orZero(container.getCreated()),
                Serving.limited(Stream.ofNullable(container.getPorts())
                        .flatMap(Stream::of)
                        .filter(port -> "tcp".equals(port.getType())
                                && "0.0.0.0".equals(port.getIp())
                                && port.getPublicPort() != null)
                        .map(ContainerPort::getPublicPort)));
    }
}
