package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.ContainerNetworkSettings;
import com.github.dockerjava.api.model.ContainerPort;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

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

    /** A range can publish thousands of ports. */
    private static final int MAX_BINDINGS = 256;

    private DockerClaimants() {}

    static ApiReply<List<Claimant>> read(DockerApi api) {
        return api.list(
                        "/containers/json" + DockerApi.filter("label", Claimant.LABEL),
                        EngineJson.LabelledContainer.class,
                        container -> container)
                .map(containers -> {
                    Map<String, String> signals = containers.isEmpty() ? Map.of() : signals(api);
                    return containers.stream()
                            .map(container -> claimant(api, container, signals))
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

    private static Claimant claimant(DockerApi api, Container container, Map<String, String> signals) {
        Map<String, String> labels = orEmpty(container.getLabels());
        String image = text(container.getImage()).replaceFirst("^.*/", "").replaceFirst("[:@].*", "");
        String label = text(labels.get(Claimant.LABEL));
        List<Claimant.Binding> bindings = bindings(container);
        return new Claimant(
                text(labels.getOrDefault(
                        "com.docker.swarm.service.name", labels.getOrDefault("com.docker.compose.service", image))),
                text(labels.get("com.docker.swarm.task.id")),
                label,
                isInherited(api, container, label),
                state(api, container, signals),
                orZero(container.getCreated()),
                !bindings.isEmpty() || isIsolated(api, container),
                bindings);
    }

    private static Claimant.State state(DockerApi api, Container container, Map<String, String> signals) {
        if (!"running".equals(container.getState())) {
            return Claimant.State.DOWN;
        }
        String id = text(container.getId());
        if (signals.containsKey(id) && stops(api, id, signals.get(id))) {
            return Claimant.State.STOPPING;
        }
        // Before API 1.52, the list has the health only in this text.
        String status = text(container.getStatus());
        if (status.contains("unhealthy")) {
            return Claimant.State.UNHEALTHY;
        }
        return status.contains("starting") ? Claimant.State.STARTING : Claimant.State.READY;
    }

    /** Docker merges the image's labels into the container's, so only the image shows where one came from. */
    private static boolean isInherited(DockerApi api, Container container, String label) {
        return api.get("/images/" + text(container.getImageId()) + "/json", JsonNode.class)
                        instanceof ApiReply.Ok<JsonNode>(JsonNode image)
                && !label.isEmpty()
                && label.equals(
                        text(image.at("/Config/Labels").path(Claimant.LABEL).asText()));
    }

    private static boolean isIsolated(DockerApi api, Container container) {
        ContainerNetworkSettings settings = container.getNetworkSettings();
        Map<String, ContainerNetwork> networks = settings == null ? Map.of() : orEmpty(settings.getNetworks());
        // A container without networks shares those of another container, which may publish its ports.
        if (networks.isEmpty() || networks.containsKey("host") || networks.containsKey("ingress")) {
            return false;
        }
        // The ingress network can have another name. Docker answers for a full id without asking the leader.
        return networks.values().stream().noneMatch(network -> isIngress(api, text(network.getNetworkID())));
    }

    private static boolean isIngress(DockerApi api, String network) {
        return api.get("/networks/" + network, EngineJson.Verbatim.class)
                        instanceof ApiReply.Ok<EngineJson.Verbatim>(var found)
                && found.ingress();
    }

    private static List<Claimant.Binding> bindings(Container container) {
        List<Claimant.Binding> bindings = new ArrayList<>();
        for (ContainerPort port : orEmpty(container.getPorts())) {
            InetAddress host = AdvertiseAddress.literal(text(port.getIp()));
            if (host != null && port.getPublicPort() != null) {
                bindings.add(new Claimant.Binding(host, port.getPublicPort(), "tcp".equals(port.getType())));
            }
        }
        return bindings.stream()
                .sorted(Comparator.comparingInt(Claimant.Binding::port))
                .limit(MAX_BINDINGS)
                .toList();
    }
}
