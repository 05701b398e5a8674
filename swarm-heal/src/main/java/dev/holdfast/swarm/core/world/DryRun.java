package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.leader.OneWayPartition;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Simulates how the {@link World} would evolve after a hypothetical loss of hosts and of the quorum, for {@code
 * holdfast whatif}. It replaces the sensors: queries that the loss affects get simulated results, and all others keep
 * their real results.
 *
 * <p>The caller alternates between {@link #advanceTo}, evaluating the real rules on {@link #world}, and {@link
 * #simulateQuery} for the queries that the rules request. Each step returns a new instance.
 *
 * @param realWorld the actual world, before the loss
 * @param loss the hosts and witnesses that are assumed to be lost
 * @param world the simulated world
 */
public record DryRun(World realWorld, HypotheticalLoss loss, World world) {
    static DryRun begin(World real, HypotheticalLoss loss) {
        // The forecast is about automatic recovery, so it ignores a running "holdfast heal now".
        return new DryRun(real, loss, real.update(new Observation.OperatorRequested(OperatorRequest.IDLE)))
                .advanceTo(real.now());
    }

    public DryRun update(Observation observation) {
        return new DryRun(realWorld, loss, world.update(observation));
    }

    /** Advances the simulation to the given time, with fresh peer reports and a fresh poll of Docker. */
    public DryRun advanceTo(Timestamp now) {
        KnownPeers peers = realWorld.peers();
        List<KnownPeers.Peer> survivors = realWorld.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(report -> !loss.agents().contains(report.agent()))
                .map(report -> KnownPeers.Peer.of(withoutLeader(report), now))
                .toList();
        KnownPeers remaining = new KnownPeers(
                peers.channelDisabled(), peers.memberCount(), survivors, peers.memberNames(), peers.byAddress());
        return update(new Observation.Tick(now, remaining))
                .simulateQuery(new Query.CheckStorage())
                .simulateQuery(new Query.PollDocker());
    }

    /** Adds the predicted result of the query to the simulated world. Does nothing if there is no prediction. */
    @SuppressWarnings("unchecked")
    public <T> DryRun simulateQuery(Query<T> query) {
        Optional<?> predicted = predictResult(query);
        if (predicted.isEmpty()) {
            return this;
        }
        return update(new Observation.QueryCompleted<>(query, (T) predicted.get(), world.now(), world.now()));
    }

    private Optional<?> predictResult(Query<?> query) {
        return switch (query) {
            case Query.PollDocker _ ->
                realWorld
                        .docker()
                        .lastPoll()
                        .map(poll -> poll.value()
                                .withoutLeader(poll.value().snapshot().managers()));
            case Query.ProbeManager(Endpoint endpoint) -> Optional.of(predictProbe(endpoint));
            case Query.ProbeWitness witness -> realWorld.result(witness).map(this::predictWitness);
            case Query.CheckFence check -> Optional.of(predictFenceCheck(check));
            case Query.InspectDaemon _ -> Optional.of(new ApiReply.NotSent<>());
            case Query.FindUnreachableRouters _ ->
                Optional.of(new OneWayPartition.UnreachableRouters(
                        /* advertising= */ List.of(), /* remembered= */ List.of()));
            case Query.FindReachableNodes _ ->
                realWorld.docker().snapshotWithLeader().map(this::reachableNodes);
            default -> realWorld.result(query);
        };
    }

    private ProbeHistory.ProbeResult predictProbe(Endpoint endpoint) {
        boolean reachable = realWorld.managers().stream()
                .anyMatch(manager ->
                        manager.hasEndpoint(endpoint) && manager.isReachable() && staysReachable(manager.id()));
        return new ProbeHistory.ProbeResult(
                reachable ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT,
                /* reachedBy= */ List.of(),
                /* detour= */ Optional.empty());
    }

    /** Assumes that the fence check works, and that the hosts which fail have lost power. */
    private List<String> predictFenceCheck(Query.CheckFence check) {
        return check.managers().stream()
                .filter(manager -> loss.cutOff().contains(manager.nodeId()))
                .map(manager -> manager.name() + " would still be powered on")
                .toList();
    }

    private Set<String> reachableNodes(SwarmSnapshot snapshot) {
        return snapshot.readyNodeIds().stream()
                .filter(id -> !snapshot.isOwnNode(id) && staysReachable(id))
                .collect(Collectors.toSet());
    }

    private boolean staysReachable(String nodeId) {
        return !loss.nodes().contains(nodeId) && !loss.cutOff().contains(nodeId) && !isOwnNodeCutOff();
    }

    private boolean isOwnNodeCutOff() {
        return loss.cutOff().stream().anyMatch(realWorld::isOwnNode);
    }

    /** A {@link Witness} is probed over the Swarm's network, so a host that is isolated loses the witness too. */
    private Witness.ProbeResult predictWitness(Witness.ProbeResult actual) {
        String name = actual.witness().toString();
        boolean lost =
                loss.witnesses().contains(name) || (actual.outcome() == Witness.Outcome.ANSWERED && isOwnNodeCutOff());
        return lost ? new Witness.ProbeResult(actual.witness(), Witness.Outcome.SILENT, name) : actual;
    }

    /** Predicts a peer's report. Managers that share a leader are assumed to have this node's state version. */
    private Heartbeat withoutLeader(Heartbeat actual) {
        boolean seesLeader = actual.isIn(SwarmState.HAS_LEADER);
        Set<String> runningServices = realWorld.persistentState().taskMap().services().stream()
                .filter(service -> service.runningOn().stream().anyMatch(actual::isFromNode))
                .map(service -> service.spec().id())
                .collect(Collectors.toSet());
        Heartbeat.SwarmStatus swarm = new Heartbeat.SwarmStatus(
                seesLeader ? Optional.of(SwarmState.NO_LEADER) : actual.swarm().state(),
                actual.swarm().stateMillis(),
                actual.nodeId(),
                actual.swarm().nodeAddress(),
                actual.swarm().clusterId(),
                /* leaderId= */ Optional.empty(),
                seesLeader ? realWorld.persistentState().raftState().version() : actual.stateVersion(),
                /* lastLogIndex= */ Optional.empty());
        Heartbeat.Containers containers = new Heartbeat.Containers(
                Optional.of(runningServices),
                actual.containers().dataLocations(),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        Heartbeat.Healing healing = new Heartbeat.Healing(
                actual.healing().policy(),
                /* intent= */ Optional.empty(),
                actual.healing().blocker(),
                /* foreignForce= */ Optional.empty(),
                ForceReport.EMPTY,
                Set.of(),
                /* needsRestart= */ false,
                /* activatedWorkers= */ Optional.empty());
        boolean master = loss.masters().contains(actual.agent());
        return new Heartbeat(actual.agent(), master, swarm, containers, healing, actual.serving());
    }
}
