package dev.holdfast.swarm.core.world.services;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Operation.ServicePin;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the host on which each stateful service belonged before the latest listing of the services. The
 * {@link TaskMap} only shows the result of a change, whereas this record shows that a deploy has removed a pin, or
 * that a service has only just started on another host.
 *
 * @param listedAt when the listing behind the current task map was requested
 * @param homes the homes by service ID
 */
public record ServiceHomes(Timestamp listedAt, Map<String, Home> homes) {

    /**
     * A pin may bring back a service that has run on another host for at most this long. After that, clients may have
     * stored data there, so only an operator can choose between the two volumes.
     */
    public static final Duration MAX_TIME_ELSEWHERE = Duration.ofSeconds(5);

    /**
     * The host that has a service's data.
     *
     * @param confirmedAt a time at which the service was not running anywhere else yet. It comes from this agent's
     *     clock, because the timestamp of a task comes from another host's clock and is renewed by an election
     * @param waiting whether a pin has kept the service waiting for the host, and the service has not run since
     */
    public record Home(String host, Timestamp confirmedAt, boolean waiting) {}

    public static ServiceHomes initial(Timestamp now) {
        // The task map from the agent's previous run may have any age.
        return new ServiceHomes(now.minus(MAX_TIME_ELSEWHERE), Map.of());
    }

    /** Returns the state after a listing. The world has that listing, but still the task map of the previous one. */
    public ServiceHomes update(World world) {
        if (world.workload().isEmpty()) {
            return this;
        }
        TaskMap taskMap = world.persistentState().taskMap();
        Map<String, Home> next = new HashMap<>();
        for (TaskMap.Service service : taskMap.services()) {
            findHome(service, taskMap).ifPresent(home -> next.put(service.spec().id(), home));
        }
        Timestamp requestedAt =
                world.queryResults().get(new Query.ListServices()).orElseThrow().requestedAt();
        return new ServiceHomes(requestedAt, next);
    }

    private Optional<Home> findHome(TaskMap.Service service, TaskMap taskMap) {
        SwarmService spec = service.spec();
        List<String> dataHosts = taskMap.dataNodesOf(service).current();
        if (dataHosts.size() != 1 || spec.isPinReleased()) {
            return Optional.empty();
        }
        String lastHost = dataHosts.getFirst();
        boolean stopped = !taskMap.isPlaced(service);
        if (spec.isPinned()) {
            String host = spec.labels().getOrDefault(SwarmService.PIN_LABEL, lastHost);
            return Optional.of(new Home(host, listedAt, stopped || !host.equals(lastHost)));
        }
        Home previous = homes.get(spec.id());
        if (previous != null && previous.waiting() && stopped) {
            return Optional.of(new Home(previous.host(), listedAt, /* waiting= */ true));
        }
        if (previous != null && !previous.host().equals(lastHost) && isRecent(previous, listedAt)) {
            return Optional.of(previous);
        }
        boolean hostIsDown = taskMap.nodes().values().stream()
                .noneMatch(
                        node -> node.host().equals(lastHost) && node.downSince().isEmpty());
        return Optional.of(new Home(lastHost, listedAt, spec.hasUnsavedConstraint() && hostIsDown));
    }

    private static boolean isRecent(Home home, Timestamp now) {
        return home.confirmedAt().isYoungerThan(MAX_TIME_ELSEWHERE, now);
    }

    /**
     * Takes a pin to the host on which a service last ran. Returns a pin to the service's previous host instead if the
     * service has hardly run since it left that host, and if the operator has not chosen the move.
     */
    public ServicePin redirect(ServicePin pin, World world) {
        Home home = homes.get(pin.serviceId());
        if (home == null || home.host().equals(pin.host())) {
            return pin;
        }
        TaskMap taskMap = world.persistentState().taskMap();
        TaskMap.Service service = taskMap.findService(pin.service()).orElseThrow();
        boolean mayReturn = (isRecent(home, world.now()) || (home.waiting() && !taskMap.isRunning(service)))
                && taskMap.dataNodesOf(service).former().contains(home.host())
                && !service.spec().isPinReleased()
                && !world.hasLeftoverContainer(pin.serviceId())
                && taskMap.nodes().values().stream()
                        .anyMatch(node -> node.host().equals(home.host()) && service.isAllowedOn(node.id()));
        return mayReturn ? new ServicePin(pin.serviceId(), pin.service(), home.host()) : pin;
    }

    /** Returns whether the service was already waiting for the pin's host, and is not running there yet. */
    public boolean isWaitingFor(ServicePin pin, World world) {
        Home home = homes.get(pin.serviceId());
        if (home == null || !home.waiting() || !home.host().equals(pin.host())) {
            return false;
        }
        TaskMap taskMap = world.persistentState().taskMap();
        TaskMap.Service service = taskMap.findService(pin.service()).orElseThrow();
        return !taskMap.isPlaced(service)
                || !taskMap.dataNodesOf(service).current().contains(pin.host());
    }

    public boolean isAnyWaiting() {
        return homes.values().stream().anyMatch(Home::waiting);
    }
}
