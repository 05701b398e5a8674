package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.PlannedPins;
import dev.holdfast.swarm.core.recovery.Writers;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.services.ServiceHomes;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.sense.Sensors;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects local data after a forced recovery, in case the agent fails to do so. No other manager is left that could.
 *
 * <p>Docker accepts no change before the new cluster is forced. Five seconds after it, Swarm reschedules tasks, so
 * stateful services must be pinned to the hosts with their data by then. After 30 seconds, Swarm marks the absent nodes
 * {@code Down}, so those must be paused ({@link HoldReason#NODE_MAY_BE_DOWN}). An agent that crashes, hangs or is
 * stopped would miss these deadlines, so the watchdog runs in a separate process. It pins only the services that the
 * recovery's journal entry names.
 */
public record DataWatchdog(
        SwarmGateway swarm,
        ServiceGateway services,
        SwarmAdministration administration,
        HealClock clock,
        Threads threads) {

    private static final Logger LOG = LoggerFactory.getLogger(DataWatchdog.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    /** How long the watchdog waits for the agent, which normally applies the pins itself. */
    private static final Duration AGENT_HEAD_START = Duration.ofSeconds(1);

    /** How long the watchdog waits for the agent to pause the nodes, and for the nodes to find the new leader. */
    private static final Duration PAUSE_DELAY = Duration.ofSeconds(10);

    /** Swarm's restart delay, plus how long a service may run elsewhere and still be brought back. */
    private static final Duration PIN_WINDOW = Duration.ofSeconds(5).plus(ServiceHomes.MAX_TIME_ELSEWHERE);

    /** Longer than forcing a new cluster can take. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Loads the Docker client's classes in advance, which can take more than five seconds on a small machine. */
    public void warmUp() {
        var _ = poll();
        var _ = services.listServices();
    }

    /**
     * Blocks until the data is protected, or for at most three minutes. Call it when the agent sends the request to
     * force a new cluster.
     */
    public void watch(List<Operation.ServicePin> pins) throws InterruptedException {
        Timestamp deadline = clock.timestamp().plus(TIMEOUT);
        Timestamp forcedAt = deadline;
        boolean pinned = pins.isEmpty();
        boolean paused = false;
        while (!(pinned && paused) && clock.timestamp().isBefore(deadline)) {
            SwarmSnapshot snapshot = poll();
            // Act only once this node is the sole manager. If other managers remain, no new cluster has been formed,
            // and the old quorum may have moved the services in the meantime.
            if (!snapshot.isSoleManager()) {
                clock.sleep(POLL_INTERVAL.toNanos());
                continue;
            }
            // The delays count from the first poll that gets here. Later polls keep that earlier time.
            forcedAt = Timestamp.earlier(forcedAt, clock.timestamp());
            Timestamp endOfHeadStart = clock.timestamp().plus(AGENT_HEAD_START);
            // The first listing is slow, so it runs during the head start.
            ApiReply<Workload> listing = Sensors.workload(services);
            clock.sleep(Math.max(0, endOfHeadStart.since(clock.timestamp()).toNanos()));
            if (listing instanceof ApiReply.Ok<Workload>(Workload workload)) {
                pinned = pinned || applyMissingPins(findAllowedPins(pins, workload, snapshot, forcedAt), snapshot);
                paused = paused || applyMissingPauses(workload, snapshot, forcedAt.plus(PAUSE_DELAY));
            }
        }
    }

    /** Once it is late, leaves out the services that run on another host, where clients may have stored data. */
    private List<Operation.ServicePin> findAllowedPins(
            List<Operation.ServicePin> planned, Workload workload, SwarmSnapshot snapshot, Timestamp forcedAt) {
        boolean isInTime = forcedAt.isYoungerThan(PIN_WINDOW, clock.timestamp());
        return planned.stream()
                .map(pin -> PlannedPins.correct(pin, workload, snapshot))
                .filter(pin -> isInTime || !PlannedPins.runsElsewhere(pin, workload, snapshot))
                .toList();
    }

    /** Pauses the absent nodes with local data, but not before the given time. Returns whether all are protected. */
    private boolean applyMissingPauses(Workload workload, SwarmSnapshot snapshot, Timestamp pauseAt) {
        // This node is the only Raft member now, so a node without a manager entry is any other node.
        List<SwarmNode> unguarded = snapshot.nodes().stream()
                .filter(node -> node.manager().isEmpty() && node.acceptsTasks())
                .filter(Writers.of(workload)::existOn)
                .toList();
        if (clock.timestamp().isBefore(pauseAt)) {
            return unguarded.isEmpty();
        }
        // A manager that the recovery has removed from Raft counts as absent even if it is ready, because Swarm may
        // mark it Down even after it has returned.
        List<SwarmNode> absent = unguarded.stream()
                .filter(node -> !node.isReady() || node.isOutsideRaft())
                .toList();
        List<SwarmNode> paused =
                threads.filter(absent, node -> administration.pause(node.id()) instanceof ApiReply.Ok<String>);
        paused.forEach(node ->
                LOG.warn("Swarm: the watchdog has paused {} [{}]", node.name(), HoldReason.NODE_MAY_BE_DOWN.label()));
        return paused.size() == absent.size();
    }

    private SwarmSnapshot poll() {
        return SwarmClassifier.classify(swarm.observe(), clock.nanos());
    }

    /** Applies the pins that the agent has not applied, local services first. Returns whether all succeeded. */
    private boolean applyMissingPins(List<Operation.ServicePin> pins, SwarmSnapshot snapshot) {
        if (!(services.listServices() instanceof ApiReply.Ok<List<SwarmService>>(var allServices))) {
            return false;
        }
        Set<String> unpinnedIds = allServices.stream()
                .filter(service -> !service.isPinned() && !service.isPinReleased())
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        List<Operation.ServicePin> missing = pins.stream()
                .filter(pin -> unpinnedIds.contains(pin.serviceId()))
                .toList();
        Predicate<Operation.ServicePin> isLocal = pin -> snapshot.isOwnHostname(pin.host());
        boolean localSucceeded = apply(missing.stream().filter(isLocal).toList());
        return apply(missing.stream().filter(isLocal.negate()).toList()) && localSucceeded;
    }

    /** Applies the pins in parallel, and returns whether all succeeded. */
    private boolean apply(List<Operation.ServicePin> pins) {
        List<Operation.ServicePin> applied =
                threads.filter(pins, pin -> services.pin(pin.serviceId(), pin.host()) instanceof ApiReply.Ok<String>);
        if (!applied.isEmpty()) {
            LOG.warn(
                    "Swarm: the watchdog has pinned {} [{}]",
                    Operation.ServicePin.describe(applied),
                    Reason.PIN_NEEDED.label());
        }
        return applied.size() == pins.size();
    }
}
