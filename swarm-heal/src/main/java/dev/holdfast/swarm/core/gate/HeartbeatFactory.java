package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.force.HealBlockers;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.recovery.DuplicateAddressRule;
import dev.holdfast.swarm.core.recovery.NodeHolds;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.recovery.RejoinGossipRule;
import dev.holdfast.swarm.core.recovery.RestoreContainersRule;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.QueryResults;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds the {@link Heartbeat} that this agent sends to its peers every second. */
public final class HeartbeatFactory {

    /** A working Docker daemon lists its containers within this time after an event. */
    private static final Duration CONTAINER_LIST_TIME = Duration.ofSeconds(1);

    private HeartbeatFactory() {}

    /** Returns the report of an agent on which Swarm support is disabled. */
    public static Heartbeat withoutSwarm(String agent, boolean master) {
        return new Heartbeat(
                agent,
                master,
                Heartbeat.SwarmStatus.INITIAL,
                Heartbeat.Containers.EMPTY,
                Heartbeat.Healing.INITIAL,
                AddressReport.EMPTY);
    }

    public static Heartbeat create(String agent, World world) {
        return new Heartbeat(
                agent,
                world.responsibilities().isMaster(),
                swarmStatus(world),
                containers(world),
                healing(world),
                world.addressTracking().report());
    }

    private static Heartbeat.SwarmStatus swarmStatus(World world) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        Optional<SwarmSnapshot> fresh = freshSnapshot(world);
        long stateMillis = 0;
        if (fresh.isPresent()) {
            Timed<DockerState.PollResult> poll = world.docker().lastPoll().orElseThrow();
            stateMillis = poll.receivedAt().since(poll.unchangedSince()).toMillis();
        }
        // Peers need the log index only to choose the manager that performs the recovery, so it is omitted in any
        // other state.
        Optional<Long> lastLogIndex =
                world.docker().is(SwarmState.NO_LEADER) ? LocalFacts.of(world).lastIndex() : Optional.empty();
        return new Heartbeat.SwarmStatus(
                fresh.map(SwarmSnapshot::state),
                stateMillis,
                snapshot.flatMap(SwarmSnapshot::nodeId),
                snapshot.flatMap(SwarmSnapshot::nodeAddress),
                world.clusterId(),
                fresh.flatMap(SwarmSnapshot::leader).map(Manager::id),
                world.stateVersion(),
                lastLogIndex);
    }

    private static Heartbeat.Containers containers(World world) {
        Optional<List<TaskContainer>> containers = world.successfulResult(new Query.ListTaskContainers());
        return new Heartbeat.Containers(
                listsServices(world) ? containers.map(TaskContainer::serviceIds) : Optional.empty(),
                isContainerListOverdue(world) ? Optional.empty() : containers.map(TaskContainer::dataByService),
                world.sharedVolumes().keySet(),
                TaskContainer.unreadyTaskIds(world.containers()),
                world.successfulResult(new Query.ListStandaloneData()),
                containers.map(TaskContainer::volumesOf),
                DuplicateAddressRule.findLocalClashes(world));
    }

    /**
     * Returns whether the report has to list the running services. While there is a leader, Swarm's task list shows
     * them, except for those that another leader has started, before a forced recovery replaced its state.
     */
    private static boolean listsServices(World world) {
        if (world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .anyMatch(report -> report.healing().forces().hasQuarantine())) {
            return true;
        }
        SwarmSnapshot snapshot = freshSnapshot(world).orElse(null);
        return snapshot != null
                && (snapshot.state() != SwarmState.HAS_LEADER
                        || snapshot.self()
                                .filter(SwarmNode::isDrainedByHoldfast)
                                .isPresent());
    }

    /**
     * Returns whether Docker has announced a change of its containers, but has not listed them since. With socket
     * activation, requests hang instead of failing while the daemon restarts, so this is the only early sign of that.
     */
    private static boolean isContainerListOverdue(World world) {
        Query<?> query = new Query.ListTaskContainers();
        QueryResults results = world.queryResults();
        return results.get(query)
                        .filter(list -> results.hasEventSince(query, list.requestedAt()))
                        .isPresent()
                && !results.hasEventSince(query, world.now().minus(CONTAINER_LIST_TIME));
    }

    private static Heartbeat.Healing healing(World world) {
        return new Heartbeat.Healing(
                world.policy(),
                world.history().announcedAction(world.now()),
                HealBlockers.findReasonToDelegate(world),
                world.persistentState().foreignForce(),
                new ForceReport(
                        timeSinceOwnForce(world).map(age -> Math.clamp(age.toSeconds(), 0, Integer.MAX_VALUE)),
                        Recovery.of(world).isPresent(),
                        Optional.of(world.transientState().quarantine().stored().phase())),
                NodeHolds.clearedForRestart(world),
                // needsRestart: ask to be drained only if nothing else keeps this host from restarting Docker.
                RejoinGossipRule.needsDrain(world) && Gate.isReadyForClearance(Rules.REJOIN_GOSSIP, world),
                Optional.of(RestoreContainersRule.activatedWorkers(world)));
    }

    /** Returns the time since the latest forced recovery on this node, whether the agent or an operator ran it. */
    private static Optional<Duration> timeSinceOwnForce(World world) {
        Stream<Duration> byAgent = world.history().executed(Action.FORCE).stream()
                .filter(ActionHistory.Entry::succeeded)
                .map(entry -> world.now().since(entry.startedAt()));
        Stream<Duration> byOperator = world.persistentState().foreignForce().stream()
                .filter(force -> isOwnManager(force.host(), world))
                .map(force -> Duration.between(force.noticedAt(), world.now().wall()));
        return Stream.concat(byAgent, byOperator).min(Comparator.naturalOrder());
    }

    /** Returns the last snapshot unless it is stale, as it is while Docker hangs. */
    private static Optional<SwarmSnapshot> freshSnapshot(World world) {
        return world.docker().isFresh(world.now()) ? world.docker().snapshot() : Optional.empty();
    }

    private static boolean isOwnManager(String name, World world) {
        return world.ownManager().filter(manager -> manager.name().equals(name)).isPresent();
    }
}
