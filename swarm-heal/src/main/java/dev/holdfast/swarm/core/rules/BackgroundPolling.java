package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.ForceEvidence;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.recovery.NodeHolds;
import dev.holdfast.swarm.core.rejoin.LostAddresses;
import dev.holdfast.swarm.core.rejoin.RejoinProcedure;
import dev.holdfast.swarm.core.services.ServiceCheckSchedule;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lists the queries that the agent polls regardless of any {@link Rule}, to keep its persistent state, its
 * report to the other agents and its status current. The intervals are long in a healthy cluster and shrink at
 * signs of trouble.
 */
public final class BackgroundPolling {

    private static final Duration URGENT_INTERVAL = Duration.ofSeconds(1);
    private static final Duration FAST_INTERVAL = Duration.ofSeconds(2);
    private static final Duration NORMAL_INTERVAL = Duration.ofSeconds(6);

    /**
     * Interval for listing the services and checking the disk. The services must be polled, because a task that moves
     * between two other hosts causes no Docker event on this host.
     */
    private static final Duration SLOW_INTERVAL = Duration.ofSeconds(15);

    /** Interval for checking Docker's configuration, because no event announces an edit. */
    private static final Duration SETTINGS_INTERVAL = Duration.ofSeconds(30);

    /** Interval for data that rarely changes, or whose changes Docker announces with events. */
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(1);

    /** How long polling stays fast after a sign of trouble. Docker detects the loss of a host within this time. */
    private static final Duration TROUBLE_WINDOW = Duration.ofMinutes(1);

    private BackgroundPolling() {}

    /** Returns the queries to poll now, each with its interval. */
    public static List<PollRequest> pollRequests(World world) {
        boolean canWrite = world.queryResults().is(new Query.CheckStorage(), StorageStatus.HEALTHY);
        List<PollRequest> requests = new ArrayList<>();
        requests.add(new PollRequest(new Query.PollDocker(), swarmStateInterval(world)));
        requests.add(new PollRequest(new Query.CheckStorage(), canWrite ? SLOW_INTERVAL : NORMAL_INTERVAL));
        boolean inSwarm = world.nodeId().isPresent();
        if (inSwarm) {
            requests.add(new PollRequest(new Query.ListTaskContainers(), containersInterval(world)));
            requests.add(new PollRequest(new Query.FindSharedVolumes(), IDLE_INTERVAL));
            requests.add(new PollRequest(new Query.ListStandaloneData(), IDLE_INTERVAL));
        }
        if (world.hasLeader()) {
            requests.add(
                    new PollRequest(new Query.ListServices(), mayMoveTasks(world) ? FAST_INTERVAL : SLOW_INTERVAL));
        }
        boolean autolock = world.cluster().filter(ClusterFacts::autolock).isPresent()
                || world.docker().is(SwarmState.LOCKED);
        if (world.hasLeader() || (canWrite && (autolock || isCertainlyNotManager(world)))) {
            // A manager with a leader saves the join tokens for a later rejoin, and any other node deletes them. With
            // autolock, the tokens are never saved, because a stolen disk must not give access to the Swarm.
            Query<Boolean> syncTokens = new Query.SyncJoinTokens(world.hasLeader() && !autolock);
            boolean tokensSynced = world.result(syncTokens).orElse(false);
            // Docker has no event for a rotation, and managers reject each other's settings until all have noticed it.
            Duration settled = world.hasLeader() ? SLOW_INTERVAL : IDLE_INTERVAL;
            requests.add(new PollRequest(syncTokens, tokensSynced ? settled : NORMAL_INTERVAL));
        }
        if (Outcomes.isUnknown(Action.RESTART_DOCKER, world) || Outcomes.isUnknown(Action.FORCE, world)) {
            requests.add(new PollRequest(new Query.InspectDaemon(), FAST_INTERVAL));
        } else if (world.hasLeader() || world.docker().is(SwarmState.WORKER)) {
            requests.add(new PollRequest(new Query.InspectDaemon(), SETTINGS_INTERVAL));
        }
        LostAddresses.pollRequest(world).ifPresent(requests::add);
        RaftFlush.pollRequest(world).ifPresent(requests::add);
        requests.addAll(NodeHolds.pollRequests(world));
        requests.addAll(ServiceCheckSchedule.pollRequests(world));
        requests.addAll(ForceEvidence.backgroundPollRequests(world));
        requests.addAll(QuarantinePolling.pollRequests(world));
        return requests;
    }

    /**
     * Returns whether this node is certainly not a manager. Docker also reports a manager that has dropped out or is
     * rejoining as a worker or inactive, so the saved role and the journal must agree.
     */
    private static boolean isCertainlyNotManager(World world) {
        boolean worker = world.docker().is(SwarmState.WORKER)
                && !world.persistentState().nodeRoles().wasManager();
        return (worker || world.docker().is(SwarmState.INACTIVE))
                && world.history().running().isEmpty()
                && RejoinProcedure.findInProgress(world).isEmpty()
                && !mustProveThatItLeft(world);
    }

    /** A manager that has just left the Swarm needs the tokens to prove that to a host that has quarantined it. */
    private static boolean mustProveThatItLeft(World world) {
        return isRecent(world.docker().lastPoll().map(Timed::unchangedSince), world.now())
                && world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                        .anyMatch(peer -> peer.healing().forces().isQuarantine(Quarantine.Phase.ACTIVE));
    }

    /** Polls fast after a container event, because Docker still lists a container for some seconds after its exit. */
    private static Duration containersInterval(World world) {
        if (world.queryResults()
                .hasEventSince(new Query.ListTaskContainers(), world.now().minus(NORMAL_INTERVAL))) {
            return FAST_INTERVAL;
        }
        return world.successfulResult(new Query.ListTaskContainers()).isPresent() ? IDLE_INTERVAL : NORMAL_INTERVAL;
    }

    /** Returns whether a node or a service has changed recently, after which Swarm may reschedule tasks. */
    private static boolean mayMoveTasks(World world) {
        return Stream.of(Query.EventType.NODE, Query.EventType.SERVICE)
                .map(world.queryResults().lastEvents()::get)
                .anyMatch(changed -> changed != null && changed.isYoungerThan(SLOW_INTERVAL, world.now()));
    }

    /**
     * Returns the interval for Docker's Swarm state. Docker emits no event when the leader is lost, so the other
     * agents' reports, or their absence, serve as the early warning.
     */
    private static Duration swarmStateInterval(World world) {
        Optional<SwarmState> state = world.docker().state();
        if (state.isEmpty()) {
            return URGENT_INTERVAL;
        }
        return switch (state.get()) {
            // The VRRP MASTER is the host that recovers the Swarm, so it needs the freshest data.
            case NO_LEADER -> world.responsibilities().isMaster() ? URGENT_INTERVAL : FAST_INTERVAL;
            case ELECTING, STARTING -> FAST_INTERVAL;
            default -> hasRecentTrouble(world) ? FAST_INTERVAL : NORMAL_INTERVAL;
        };
    }

    private static boolean hasRecentTrouble(World world) {
        Timestamp now = world.now();
        boolean dockerStateChanged = isRecent(world.docker().lastPoll().map(Timed::unchangedSince), now);
        boolean becameMaster = isRecent(world.responsibilities().masterSince(), now);
        boolean acted = world.history().hasChangedSince(now.minus(TROUBLE_WINDOW));
        boolean peerInTrouble = world.peers().all().stream()
                .filter(host -> host.reportedAt().isYoungerThan(TROUBLE_WINDOW, now))
                .anyMatch(host -> isInTrouble(host, now));
        return dockerStateChanged || becameMaster || acted || peerInTrouble;
    }

    private static boolean isInTrouble(KnownPeers.Peer host, Timestamp now) {
        boolean stoppedReporting = host.reportedAt().hasReachedAge(KnownPeers.PRESENCE_TIMEOUT, now);
        return stoppedReporting || host.report().runsWithoutLeader() || isRecent(host.dockerDownSince(), now);
    }

    private static boolean isRecent(Optional<Timestamp> event, Timestamp now) {
        return event.filter(time -> time.isYoungerThan(TROUBLE_WINDOW, now)).isPresent();
    }
}
