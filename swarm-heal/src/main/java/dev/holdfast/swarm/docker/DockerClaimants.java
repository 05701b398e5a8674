package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.ContainerNetworkSettings;
import com.github.dockerjava.api.model.ContainerPort;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.docker.DockerJson.LabeledContainer;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the {@link Claimant}s: the local containers that claim a service VIP with a label. This works with or without a
 * Swarm.
 */
final class DockerClaimants {
    /** The numbers of SIGINT, SIGQUIT, SIGKILL and SIGTERM, which always count as a request to stop. */
    private static final Set<String> STOP_SIGNALS = Set.of("2", "3", "9", "15");
    /** The numbers of signals that stop some programs, such as HAProxy and Apache, but only reload others. */
    private static final Map<String, String> AMBIGUOUS_SIGNALS =
            Map.of("HUP", "1", "USR1", "10", "USR2", "12", "WINCH", "28", "RTMIN+3", "37");
    /** A container that still runs this long after a signal is assumed to have ignored the signal. */
    private static final Duration MAX_STOP_DURATION = Duration.ofMinutes(5);

    private static final String SIGNAL_EVENTS_FILTER = DockerApi.filter(
            Map.of("label", List.of(Claimant.LABEL), "type", List.of("container"), "event", List.of("kill", "start")));

    /** Limits the bindings of one container, because a port range can publish thousands. */
    private static final int MAX_BINDINGS = 256;

    private DockerClaimants() {}

    static ApiReply<List<Claimant>> read(DockerApi api) {
        String path = "/containers/json" + DockerApi.filter("label", Claimant.LABEL);
        return api.list(path, LabeledContainer.class, container -> container).map(containers -> {
            Map<String, String> signals = containers.isEmpty() ? Map.of() : readLastSignals(api);
            return containers.stream()
                    .map(container -> toClaimant(api, container, signals))
                    .toList();
        });
    }

    /**
     * Returns, by container ID, the last signal sent to each container since its start. Only Docker's events show
     * that a container is being stopped.
     */
    private static Map<String, String> readLastSignals(DockerApi api) {
        Map<String, String> signals = new HashMap<>();
        var _ = api.readPastEvents(SIGNAL_EVENTS_FILTER, MAX_STOP_DURATION, event -> {
            String containerId = event.at("/Actor/ID").asText();
            if (text(event, "Action").equals("kill")) {
                signals.put(containerId, event.at("/Actor/Attributes/signal").asText());
            } else {
                // The container has started again, so earlier signals no longer apply.
                signals.remove(containerId);
            }
        });
        return signals;
    }

    /** Returns whether the signal number is a common stop signal, or the container's own {@code STOPSIGNAL}. */
    private static boolean isStopSignal(DockerApi api, String id, String signal) {
        if (STOP_SIGNALS.contains(signal)) {
            return true;
        }
        ApiReply<JsonNode> reply = api.get("/containers/" + id + "/json", JsonNode.class);
        if (!(reply instanceof ApiReply.Ok<JsonNode>(JsonNode container))) {
            return false;
        }
        String configured = container.at("/Config/StopSignal").asText().replaceFirst("^SIG", "");
        return signal.equals(AMBIGUOUS_SIGNALS.getOrDefault(configured, configured));
    }

    private static Claimant toClaimant(DockerApi api, LabeledContainer container, Map<String, String> signals) {
        Map<String, String> labels = orEmpty(container.getLabels());
        // Strip the registry, the namespace, and the tag or digest.
        String image = text(container.getImage()).replaceFirst("^.*/", "").replaceFirst("[:@].*", "");
        String label = text(labels.get(Claimant.LABEL));
        List<Claimant.Binding> bindings = bindings(container);
        String composeServiceOrImage = labels.getOrDefault("com.docker.compose.service", image);
        String service = text(labels.getOrDefault("com.docker.swarm.service.name", composeServiceOrImage));
        return new Claimant(
                service,
                DockerJson.nonEmpty(text(labels.get("com.docker.swarm.task.id"))),
                label,
                isLabelFromImage(api, container, label),
                readState(api, container, signals),
                !bindings.isEmpty() || isReachableOnlyByBindings(api, container),
                bindings);
    }

    private static Claimant.State readState(DockerApi api, LabeledContainer container, Map<String, String> signals) {
        if (!"running".equals(container.getState())) {
            return Claimant.State.DOWN;
        }
        String id = text(container.getId());
        if (signals.containsKey(id) && isStopSignal(api, id, signals.get(id))) {
            return Claimant.State.STOPPING;
        }
        return readHealth(text(container.getStatus()));
    }

    /**
     * Reads a running container's health from a status such as {@code Up 5 seconds (health: starting)}. Before API
     * version 1.52, the container list reports the health nowhere else.
     */
    static Claimant.State readHealth(String status) {
        if (status.contains("unhealthy")) {
            return Claimant.State.UNHEALTHY;
        }
        return status.contains("starting") ? Claimant.State.STARTING : Claimant.State.READY;
    }

    /**
     * Returns whether the label comes from the image. Docker merges image labels into the container's, so this
     * inspects the image.
     */
    private static boolean isLabelFromImage(DockerApi api, LabeledContainer container, String label) {
        ApiReply<JsonNode> reply = api.get("/images/" + text(container.getImageId()) + "/json", JsonNode.class);
        if (label.isEmpty() || !(reply instanceof ApiReply.Ok<JsonNode>(JsonNode image))) {
            return false;
        }
        return label.equals(text(image.at("/Config/Labels").path(Claimant.LABEL).asText()));
    }

    /**
     * Returns whether clients can reach the container only through its own port bindings, and not through the host's
     * network, the routing mesh or another container.
     */
    private static boolean isReachableOnlyByBindings(DockerApi api, LabeledContainer container) {
        ContainerNetworkSettings settings = container.getNetworkSettings();
        Map<String, ContainerNetwork> networks = settings == null ? Map.of() : orEmpty(settings.getNetworks());
        // A container without networks shares those of another container, which may publish its ports.
        if (networks.isEmpty() || networks.containsKey("host") || networks.containsKey("ingress")) {
            return false;
        }
        // The ingress network can have another name. Inspecting a network by its full ID needs no Swarm leader.
        return networks.values().stream().noneMatch(network -> isIngress(api, text(network.getNetworkID())));
    }

    private static boolean isIngress(DockerApi api, String network) {
        return api.get("/networks/" + network, DockerJson.RawObject.class)
                        instanceof ApiReply.Ok<DockerJson.RawObject>(var found)
                && found.ingress();
    }

    private static List<Claimant.Binding> bindings(LabeledContainer container) {
        List<Claimant.Binding> bindings = new ArrayList<>();
        for (ContainerPort port : orEmpty(container.getPorts())) {
            Optional<InetAddress> host = AdvertiseAddress.parseLiteral(text(port.getIp()));
            if (host.isPresent() && port.getPublicPort() != null) {
                bindings.add(new Claimant.Binding(host.get(), port.getPublicPort(), "tcp".equals(port.getType())));
            }
        }
        return bindings.stream()
                .sorted(Comparator.comparingInt(Claimant.Binding::port))
                .limit(MAX_BINDINGS)
                .toList();
    }
}
