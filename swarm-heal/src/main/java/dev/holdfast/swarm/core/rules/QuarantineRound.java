package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Evidence;
import dev.holdfast.swarm.core.quarantine.Evidence.Activity;
import dev.holdfast.swarm.core.quarantine.Fork;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.quarantine.OldManager;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.quarantine.QuarantineMachine;
import dev.holdfast.swarm.core.quarantine.QuarantineState;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.rejoin.RejoinProcedure;
import dev.holdfast.swarm.core.rejoin.YieldRule;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.nodes.ManagerReports;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Advances the quarantine once in each reconciliation round. It is not a rule, because an action has to wait for the
 * previous one, and a block must end within seconds even while this host is restarting Docker.
 */
public final class QuarantineRound {

    /** Docker can still be forcing a new cluster after the request has timed out. */
    private static final Duration FORCE_SETTLE_TIME = Duration.ofSeconds(30);

    /** A stopping daemon reports that it is in no Swarm too. */
    private static final Duration INACTIVE_DEBOUNCE = Duration.ofMinutes(1);

    /** The forcer's agent is back within this time after a crash, or after a restart of Docker if it is a container. */
    private static final Duration AGENT_RESTART_TIME = Duration.ofSeconds(90);

    private QuarantineRound() {}

    public static QuarantineTracking advance(World world) {
        QuarantineTracking tracking = world.transientState().quarantine();
        List<ManagerReport> others = ManagerReports.recent(world);
        boolean isIdle = world.quarantine().phase() == Quarantine.Phase.NONE
                && others.stream()
                        .allMatch(report ->
                                report.forks().isEmpty() && report.decision().isEmpty());
        QuarantineState state = isIdle
                ? QuarantineState.NONE
                : QuarantineMachine.next(tracking.state(), collectEvidence(world, others));
        return new QuarantineTracking(
                state, updateBaseline(tracking.baseline(), others, world), tracking.stored(), tracking.blockFailure());
    }

    private static Evidence collectEvidence(World world, List<ManagerReport> others) {
        Map<Endpoint, Timed<PortOutcome>> probes = new HashMap<>();
        // An open port counts against a manager that has not reported, so a new agent first waits for the reports.
        boolean isStarting = world.transientState().startedAt().isYoungerThan(KnownPeers.PRESENCE_TIMEOUT, world.now());
        Set<Endpoint> watched =
                world.transientState().quarantine().state().ports().keySet();
        for (OldManager manager : world.quarantine().blockedManagers()) {
            world.queryResults()
                    .get(new Query.ProbeSwarmPort(manager.endpoint()))
                    .filter(probe ->
                            !isStarting || probe.value() != PortOutcome.OPEN || watched.contains(manager.endpoint()))
                    .ifPresent(probe -> probes.put(manager.endpoint(), probe));
        }
        // A reading from before the last operation may show the log as it was before a forced recovery.
        Optional<LogPosition> logEnd = world.queryResults()
                .get(new Query.ReadLogEnd())
                .filter(result -> !world.history().hasChangedSince(result.requestedAt()))
                .flatMap(Timed::value);
        return new Evidence(
                world.now(),
                OwnManagerReport.of(world, logEnd),
                findActivity(world),
                RejoinProcedure.findInProgress(world).map(RejoinProcedure::minEpochToJoin),
                findAwaitedForcers(world, others),
                world.swarmPort(),
                world.docker()
                        .snapshotWithLeader()
                        .map(snapshot ->
                                snapshot.nodes().stream().map(SwarmNode::id).collect(Collectors.toSet())),
                world.docker().snapshotWithLeader().stream()
                        .flatMap(snapshot -> snapshot.nodes().stream())
                        .filter(SwarmNode::isReady)
                        .flatMap(node -> node.hostAddress().stream())
                        .collect(Collectors.toSet()),
                others,
                probes,
                YieldRule.findObstacle(world));
    }

    /** Only a forcer knows when it is ready, so a node that has not joined it yet follows it while its agent runs. */
    private static Set<String> findAwaitedForcers(World world, List<ManagerReport> others) {
        return Stream.concat(
                        world.quarantine().forks().stream(), others.stream().flatMap(report -> report.forks().stream()))
                .filter(fork -> world.quarantine().nodeId().equals(Optional.of(fork.forcerId()))
                        ? Recovery.isBeforeStableLeader(world)
                        : !world.hasLeader() && isKeptByForcer(fork, world))
                .map(Fork::forcerId)
                .collect(Collectors.toSet());
    }

    private static boolean isKeptByForcer(Fork fork, World world) {
        return fork.forcerEndpoint()
                .flatMap(world.peers()::agentAt)
                .flatMap(world.peers()::findByName)
                .filter(peer -> peer.reportedAt().isYoungerThan(AGENT_RESTART_TIME, world.now())
                        && peer.report().healing().forces().isQuarantine(Quarantine.Phase.ACTIVE))
                .isPresent();
    }

    private static Activity findActivity(World world) {
        if (world.history().running(Action.FORCE).isPresent()) {
            return Activity.FORCING;
        }
        Timed<DockerState.PollResult> poll = world.docker().lastPoll().orElse(null);
        boolean isLeaving = world.history().running(Action.LEAVE).isPresent();
        if (poll == null || !world.docker().isFresh(world.now()) || isLeaving) {
            return Activity.UNKNOWN;
        }
        if (OwnManagerReport.hasLeftToRejoin(world)) {
            return Activity.REJOINING;
        }
        if (world.docker().is(SwarmState.INACTIVE) && poll.wasUnchangedFor(INACTIVE_DEBOUNCE)) {
            return Activity.OUTSIDE_SWARM;
        }
        boolean forceMayContinue = world.history()
                .lastExecuted(Action.FORCE)
                .filter(force -> force.endedAt().isYoungerThan(FORCE_SETTLE_TIME, poll.requestedAt()))
                .isPresent();
        if (world.docker().is(SwarmState.NO_LEADER) && !forceMayContinue) {
            return Activity.LEADERLESS;
        }
        return poll.value().snapshot().nodeId().isPresent() ? Activity.IN_SWARM : Activity.UNKNOWN;
    }

    /** Keeps the contents and the other managers' addresses up to date while there is a leader. */
    private static Baseline updateBaseline(Baseline baseline, List<ManagerReport> others, World world) {
        if (!world.hasLeader()) {
            return baseline;
        }
        Map<String, Set<String>> addresses = new TreeMap<>();
        for (Manager manager : world.otherManagers()) {
            Set<String> known = others.stream()
                    .filter(report -> report.isFrom(manager.id()))
                    .findFirst()
                    .map(ManagerReport::addresses)
                    .orElse(baseline.addresses().getOrDefault(manager.id(), Set.of()));
            // The leader lists the address from which the node connects, which covers NAT and hosts without an agent.
            Set<String> all = new HashSet<>(known);
            world.node(manager.id()).flatMap(SwarmNode::address).ifPresent(all::add);
            addresses.put(manager.id(), all);
        }
        return new Baseline(world.successfulResult(new Query.ReadContents()).or(baseline::contents), addresses);
    }
}
