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
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.docker.DockerJson.LabeledContainer;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reads the {@link Claimant}s: the local containers that a VIP may follow. This works with or without a Swarm.
 */
final class DockerClaimants {
    private static final String SIGTERM = "15";
    /** The numbers of SIGINT, SIGQUIT, SIGKILL and SIGTERM, which always count as a request to stop. */
    private static final Set<String> STOP_SIGNALS = Set.of("2", "3", "9", SIGTERM);
    /** The numbers of signals that stop some programs, such as HAProxy and Apache, but only reload others. */
    private static final Map<String, String> AMBIGUOUS_SIGNALS =
            Map.of("HUP", "1", "USR1", "10", "USR2", "12", "WINCH", "28", "RTMIN+3", "37");
    /** A container that still runs this long after a signal is assumed to have ignored the signal. */
    private static final Duration MAX_STOP_DURATION = Duration.ofMinutes(5);

    private static final String SIGNAL_EVENTS_FILTER =
            DockerApi.filter(Map.of("type", List.of("container"), "event", List.of("kill", "stop", "start")));

    private static final String WEB_PORTS_FILTER = DockerApi.filter(
            Map.of("publish", Claimant.WEB_PORTS.stream().map(String::valueOf).toList()));

    private static final Set<String> ENDED_STATES = Set.of("exited", "removing", "dead");
    private static final String TASK_ID_LABEL = "com.docker.swarm.task.id";

    /** Limits the bindings of one container, because a port range can publish thousands. */
    private static final int MAX_BINDINGS = 256;

    private record Signal(String number, Instant sentAt) {}

    /**
     * The recent signals by container ID. Docker retains only 256 events, and each health check produces three, so it
     * can forget a signal long before the container has stopped.
     */
    private volatile Map<String, Signal> seenSignals = Map.of();

    /**
     * Lists three kinds of container: those with the VIP label, the standalone proxies that publish a web port, and the
     * known proxies that have stopped. See {@link dev.holdfast.swarm.api.ServiceGateway#listClaimants}.
     *
     * @param proxies the names of the standalone proxies that were seen running earlier
     */
    ApiReply<List<Claimant>> read(DockerApi api, List<String> proxies) {
        // Docker does the filtering, because other containers may publish so many ports that the list is unreadable.
        Map<String, LabeledContainer> byName = new LinkedHashMap<>();
        return collect(api, DockerApi.filter("label", Claimant.LABEL), _ -> true, byName)
                .flatMap(_ -> collect(api, WEB_PORTS_FILTER, DockerClaimants::isStandaloneProxy, byName))
                .flatMap(_ -> collectStopped(api, proxies, byName))
                .map(_ -> toClaimants(api, byName.values()));
    }

    /** Adds the containers that match both Docker's filter and the predicate to the map. */
    private static ApiReply<Integer> collect(
            DockerApi api, String filter, Predicate<LabeledContainer> isWanted, Map<String, LabeledContainer> byName) {
        return api.forEach("/containers/json" + filter, LabeledContainer.class, container -> {
            if (isWanted.test(container)) {
                byName.put(name(container), container);
            }
        });
    }

    private static boolean isStandaloneProxy(LabeledContainer container) {
        return !orEmpty(container.getLabels()).containsKey(TASK_ID_LABEL)
                && bindings(container).stream().anyMatch(Claimant.Binding::isWebPort);
    }

    /** Adds the proxies that have stopped. Only their names identify them, because Docker lists no ports for them. */
    private static ApiReply<Integer> collectStopped(
            DockerApi api, List<String> proxies, Map<String, LabeledContainer> byName) {
        List<String> missing =
                proxies.stream().filter(name -> !byName.containsKey(name)).toList();
        if (missing.isEmpty()) {
            return new ApiReply.Ok<>(0);
        }
        // Docker's filter also matches a part of a name. A container that has never run is the replacement that
        // Compose has just created, which must not be mistaken for a proxy that has crashed.
        Predicate<LabeledContainer> isProxy =
                container -> missing.contains(name(container)) && !"created".equals(container.getState());
        return collect(api, DockerApi.filter(Map.of("name", missing)) + "&all=true", isProxy, byName);
    }

    private List<Claimant> toClaimants(DockerApi api, Collection<LabeledContainer> containers) {
        if (containers.isEmpty()) {
            return List.of();
        }
        Map<String, Signal> signals = new HashMap<>(seenSignals);
        Instant cutoff = Instant.now().minus(MAX_STOP_DURATION);
        signals.values().removeIf(signal -> signal.sentAt().isBefore(cutoff));
        Set<String> forgottenByDocker = new HashSet<>(signals.keySet());
        boolean signalsKnown = readLastSignals(api, signals, forgottenByDocker::remove);
        for (LabeledContainer container : containers) {
            String id = text(container.getId());
            Signal signal = signals.get(id);
            if (signal != null && forgottenByDocker.contains(id) && hasStartedAfter(api, id, signal.sentAt())) {
                signals.remove(id);
            }
        }
        seenSignals = signals;
        List<Claimant> claimants = new ArrayList<>();
        for (LabeledContainer container : containers) {
            String id = text(container.getId());
            Signal signal = signals.get(id);
            boolean toldToStop = signal != null && isStopSignal(api, id, signal.number());
            boolean hasEnded = ENDED_STATES.contains(text(container.getState()));
            // A container that has crashed stays in the list, so that the crash is reported. One that someone has
            // stopped does not. Without Docker's events, the two cannot be told apart.
            boolean hasCrashed = hasEnded && signalsKnown && !toldToStop;
            if (!hasEnded || hasCrashed) {
                claimants.add(toClaimant(api, container, toldToStop));
            }
        }
        return List.copyOf(claimants);
    }

    /**
     * Collects, by container ID, the last signal sent to each container since its start, and returns whether Docker
     * has answered. Only Docker's events show that a container is being stopped.
     *
     * @param onEvent receives the ID of the container of each event
     */
    private static boolean readLastSignals(DockerApi api, Map<String, Signal> signals, Consumer<String> onEvent) {
        ApiReply<String> reply = api.readPastEvents(SIGNAL_EVENTS_FILTER, MAX_STOP_DURATION, event -> {
            String containerId = event.at("/Actor/ID").asText();
            Instant time = event.has("timeNano")
                    ? Instant.EPOCH.plusNanos(event.get("timeNano").asLong())
                    : Instant.now();
            onEvent.accept(containerId);
            switch (text(event, "Action")) {
                case "kill" ->
                    signals.put(
                            containerId,
                            new Signal(event.at("/Actor/Attributes/signal").asText(), time));
                // "docker stop" sends no signal to a container that is waiting for its restart.
                case "stop" -> signals.put(containerId, new Signal(SIGTERM, time));
                // The container has started again, so earlier signals no longer apply.
                default -> signals.remove(containerId);
            }
        });
        return reply instanceof ApiReply.Ok<String>;
    }

    /** Detects a start whose event Docker has forgotten too. */
    private static boolean hasStartedAfter(DockerApi api, String id, Instant time) {
        return api.get("/containers/" + id + "/json", JsonNode.class) instanceof ApiReply.Ok<JsonNode>(var container)
                && DockerJson.instant(text(container.path("State"), "StartedAt"))
                        .isAfter(time);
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

    private static Claimant toClaimant(DockerApi api, LabeledContainer container, boolean toldToStop) {
        Map<String, String> labels = orEmpty(container.getLabels());
        Optional<String> label = Optional.ofNullable(labels.get(Claimant.LABEL)).map(DockerJson::text);
        List<Claimant.Binding> bindings = bindings(container);
        String composeServiceOrName = labels.getOrDefault("com.docker.compose.service", name(container));
        String service = text(labels.getOrDefault("com.docker.swarm.service.name", composeServiceOrName));
        return new Claimant(
                name(container),
                service,
                DockerJson.nonEmpty(text(labels.get(TASK_ID_LABEL))),
                label,
                label.isPresent() && isLabelFromImage(api, container, label.get()),
                SwarmService.isEssential(labels),
                readState(container, toldToStop),
                !bindings.isEmpty() || isReachableOnlyByBindings(api, container),
                bindings);
    }

    /** Returns the container's own name. Docker also lists its aliases in legacy links, as {@code /OTHER/ALIAS}. */
    private static String name(LabeledContainer container) {
        return Stream.ofNullable(container.getNames())
                .flatMap(Stream::of)
                .map(name -> text(name).replaceFirst("^/", ""))
                .filter(name -> !name.contains("/"))
                .findFirst()
                .orElse(text(container.getId()));
    }

    private static Claimant.State readState(LabeledContainer container, boolean toldToStop) {
        if (!"running".equals(container.getState())) {
            return Claimant.State.DOWN;
        }
        return toldToStop ? Claimant.State.STOPPING : readHealth(text(container.getStatus()));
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
        return api.get("/networks/" + network, JsonNode.class) instanceof ApiReply.Ok<JsonNode>(var found)
                && found.path("Ingress").asBoolean();
    }

    private static List<Claimant.Binding> bindings(LabeledContainer container) {
        // After a power failure, Docker still lists the ports of the containers that it has found stopped.
        if (ENDED_STATES.contains(text(container.getState()))) {
            return List.of();
        }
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
