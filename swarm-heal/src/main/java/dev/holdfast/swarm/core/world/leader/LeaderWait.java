package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * Tracks how long this manager has been waiting for a Swarm leader, and what it has learned in that time. The delays
 * before a forced recovery ({@code swarm.heal.hold} and {@code swarm.heal.patience}) are measured from {@link #since}.
 *
 * <p>A poll of Docker that shows a leader resets the whole record. Two other events only restart the timer, by setting
 * {@code since} to the current time:
 *
 * <ol>
 *   <li>Another agent reports a leader. That leader may keep running after the agent has stopped reporting, so the wait
 *       starts with the last such report.
 *   <li>This host is reconnected to the network: its witnesses (devices outside the Swarm, such as the gateway) respond
 *       again. Another manager may be forcing a new cluster at that moment. Docker closes that manager's Raft port
 *       while it does so, and this host could mistake the manager for dead.
 * </ol>
 *
 * @param since when the Swarm last had a leader, or may have had one that this host could not see
 * @param hadLeader whether this run of the agent has observed a leader
 * @param leaderLost whether Docker has explicitly reported "no leader" since it last had one
 * @param startup the progress of a Docker daemon that started without a quorum
 * @param cutOffSince when a {@link Witness} stopped responding, which suggests that this host is isolated; empty while
 *     all witnesses respond
 * @param newerState evidence that another node has newer Raft state. It is kept until there is a leader again, because
 *     the agent that supplied it may become unreachable
 */
@RecordBuilder
public record LeaderWait(
        Timestamp since,
        boolean hadLeader,
        boolean leaderLost,
        DockerStartup startup,
        Optional<Timestamp> cutOffSince,
        Optional<NewerStateEvidence> newerState)
        implements LeaderWaitBuilder.With {
    /** Two agents may notice the same loss of the leader this far apart. */
    public static final Duration MAX_DETECTION_SKEW = SwarmSnapshot.MAX_AGE.multipliedBy(2);

    public static LeaderWait initial(Timestamp now) {
        return startingAt(now, /* hadLeader= */ false);
    }

    private static LeaderWait startingAt(Timestamp since, boolean hadLeader) {
        return new LeaderWait(
                since,
                hadLeader,
                /* leaderLost= */ false,
                DockerStartup.NOT_STARTING,
                Optional.empty(),
                Optional.empty());
    }

    public LeaderWait update(Observation observation, World world) {
        if (!(observation instanceof Observation.QueryCompleted<?> completed)) {
            return this;
        }
        return switch (completed.value()) {
            case DockerState.PollResult poll -> withPoll(poll.snapshot(), world);
            case Witness.ProbeResult _ when mayLackLeader(world) -> withWitnessResult(completed.requestedAt(), world);
            default -> this;
        };
    }

    private static boolean mayLackLeader(World world) {
        return world.docker().is(SwarmState.NO_LEADER)
                || world.docker().is(SwarmState.ELECTING)
                || SuspectedQuorumLoss.detect(world).isPresent();
    }

    private LeaderWait withPoll(SwarmSnapshot snapshot, World world) {
        if (snapshot.state() == SwarmState.HAS_LEADER) {
            return startingAt(world.docker().leaderSeenAt(), /* hadLeader= */ true);
        }
        // While Docker is down, starting or electing, it is unknown whether there is a leader.
        if (snapshot.state() != SwarmState.NO_LEADER) {
            return withStartup(startup.update(snapshot, world));
        }

        return with().since(hasLeaderElsewhere(world) ? world.now() : since)
                .leaderLost(true)
                .startup(startup.update(snapshot, world))
                .newerState(NewerStateEvidence.find(world).or(() -> newerState))
                .build();
    }

    private static boolean hasLeaderElsewhere(World world) {
        // Right after the loss, an agent that still reports a leader may just not have noticed yet.
        boolean peersHadTimeToNotice = world.docker().leaderSeenAt().hasReachedAge(MAX_DETECTION_SKEW, world.now());
        return peersHadTimeToNotice
                && world.clusterReports(SwarmSnapshot.MAX_AGE).stream().anyMatch(Heartbeat::seesLeader);
    }

    private LeaderWait withWitnessResult(Timestamp probedAt, World world) {
        if (!reachesAllWitnesses(world)) {
            return withCutOffSince(Optional.of(cutOffSince.orElse(probedAt)));
        }
        // An interruption shorter than MIN_OUTAGE is probably just a lost packet, and does not restart the timer.
        boolean regainedNetwork =
                cutOffSince.isPresent() && cutOffSince.get().hasReachedAge(ProbeHistory.MIN_OUTAGE, probedAt);
        return withSince(regainedNetwork ? world.now() : since).withCutOffSince(Optional.empty());
    }

    /** Returns whether all witnesses respond. A witness without a result yet does not change the previous answer. */
    private boolean reachesAllWitnesses(World world) {
        boolean reachedAllBefore = cutOffSince.isEmpty();
        return world.config().heal().effectiveWitnesses().stream()
                .allMatch(witness -> world.result(new Query.ProbeWitness(witness))
                        .map(result -> result.outcome() == Witness.Outcome.ANSWERED)
                        .orElse(reachedAllBefore));
    }
}
