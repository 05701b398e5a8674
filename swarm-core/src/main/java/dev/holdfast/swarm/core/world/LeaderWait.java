package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.time.Timestamp;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tracks how long this manager has been waiting for a Swarm leader, and what it has learned in that time. The
 * conditions for forcing a new cluster measure their delays ({@code swarm.heal.hold} and {@code patience}) from
 * here.
 *
 * @param since when the Swarm last had a leader, or may have had one that this host could not see
 * @param hadLeader whether this run of the agent has observed a leader
 * @param leaderLost whether Docker has explicitly reported "no leader" since it last had one
 * @param startup the progress of a Docker daemon that started without a quorum
 * @param cutOffSince since when a {@link Witness} has been unreachable, which suggests that this host is
 *     isolated
 * @param newerState evidence that another node has newer Raft state. It is kept until there is a leader again,
 *     because the agent that supplied it may become unreachable
 */
public record LeaderWait(
        Timestamp since,
        boolean hadLeader,
        boolean leaderLost,
        Startup startup,
        Optional<Timestamp> cutOffSince,
        Optional<NewerStateEvidence> newerState) {
    /** Two agents may notice the same loss of the leader this far apart. */
    public static final Duration MAX_DETECTION_SKEW = SwarmSnapshot.MAX_AGE.multipliedBy(2);

    /**
     * Evidence that the Swarm has moved on without this node.
     *
     * @param agent the agent whose report is the evidence
     * @param healed true if the agent's state stems from a later force; false if a newer leader made its node
     *     discard its state
     */
    public record NewerStateEvidence(String agent, boolean healed) {
        public String describe() {
            return healed ? agent + " has healed it" : "a newer leader has made " + agent + " drop its copy";
        }
    }

    /**
     * The startup of a Docker daemon without a quorum, which reports {@code pending} until it finds a leader. A poll
     * that times out keeps the timer running; a stopped daemon resets it.
     *
     * @param stopped whether the daemon was last found not running
     * @param pendingSince since when the node has been pending
     */
    public record Startup(boolean stopped, Optional<Timestamp> pendingSince) {
        private static final Startup INITIAL = new Startup(false, Optional.empty());

        /** After this time, a slow DHCP server no longer explains a missing address. */
        private static final Duration MAX_ADDRESS_WAIT = Duration.ofMinutes(30);

        private Startup update(SwarmSnapshot snapshot, World world) {
            if (snapshot.state() == SwarmState.DOCKER_DOWN) {
                return snapshot.hasFault(ConnectionFault.NOT_RUNNING) ? new Startup(true, Optional.empty()) : this;
            }
            // If the node restarts itself while it is pending, Docker reports "error" from then on.
            boolean starting = snapshot.localState() == SwarmSnapshot.LocalState.PENDING
                    || (snapshot.localState() == SwarmSnapshot.LocalState.ERROR
                            && (stopped || pendingSince.isPresent()));
            if (!starting) {
                return INITIAL;
            }
            boolean restartTimer = pendingSince.isEmpty() || lacksAddress(snapshot, world);
            return new Startup(false, restartTimer ? Optional.of(world.now()) : pendingSince);
        }

        /**
         * Returns whether this host is still waiting for its IP address. After a power cut the DHCP server may boot
         * last, and until then the other managers have no address either.
         */
        private static boolean lacksAddress(SwarmSnapshot snapshot, World world) {
            Optional<InetAddress> ownAddress = AdvertiseAddress.parseLiteral(snapshot.nodeAddress());
            return ownAddress.isPresent()
                    && !ownAddress.get().isAnyLocalAddress()
                    && world.transientState().startedAt().isWithin(MAX_ADDRESS_WAIT, world.now())
                    && world.result(new Query.ListLocalAddresses())
                            .filter(addresses -> !addresses.contains(ownAddress.get()))
                            .isPresent();
        }
    }

    static LeaderWait initial(Timestamp now) {
        return startingAt(now, /* hadLeader= */ false);
    }

    private static LeaderWait startingAt(Timestamp since, boolean hadLeader) {
        return new LeaderWait(
                since, hadLeader, /* leaderLost= */ false, Startup.INITIAL, Optional.empty(), Optional.empty());
    }

    LeaderWait update(Observation observation, World world) {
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
        if (snapshot.state() != SwarmState.NO_LEADER) {
            return new LeaderWait(
                    since, hadLeader, leaderLost, startup.update(snapshot, world), cutOffSince, newerState);
        }
        // A peer that sees a leader restarts the wait, since that leader may outlive the peer. Right after the loss,
        // though, the peer may just not have noticed yet.
        boolean leaderElsewhere = !world.docker().leaderSeenAt().isWithin(MAX_DETECTION_SKEW, world.now())
                && world.clusterReports(SwarmSnapshot.MAX_AGE).stream().anyMatch(AgentReport::seesLeader);
        return new LeaderWait(
                leaderElsewhere ? world.now() : since,
                hadLeader,
                /* leaderLost= */ true,
                startup.update(snapshot, world),
                cutOffSince,
                findNewerState(world).or(() -> newerState));
    }

    private LeaderWait withWitnessResult(Timestamp at, World world) {
        boolean allReachable = world.config().heal().effectiveWitnesses().stream()
                .allMatch(witness -> world.result(new Query.ProbeWitness(witness))
                        .map(result -> result.outcome() == Witness.Outcome.ANSWERED)
                        .orElse(cutOffSince.isEmpty()));
        // The wait restarts when this host's isolation ends, because another manager may be in the middle of a force,
        // during which its port is closed.
        boolean wasCutOff =
                allReachable && cutOffSince.isPresent() && !cutOffSince.get().isWithin(ProbeHistory.MIN_OUTAGE, at);
        return new LeaderWait(
                wasCutOff ? world.now() : since,
                hadLeader,
                leaderLost,
                startup,
                allReachable ? Optional.empty() : Optional.of(cutOffSince.orElse(at)),
                newerState);
    }

    private static Optional<NewerStateEvidence> findNewerState(World world) {
        // The epoch counts the forces in the history of a Raft state.
        long ownEpoch = world.stateVersion().epoch();
        Stream<NewerStateEvidence> healers = world.peers().all().stream()
                .filter(peer -> peer.report().stateVersion().epoch() > ownEpoch
                        && hasDivergedState(peer, world.docker())
                        && world.isSameCluster(peer.report()))
                .map(peer -> new NewerStateEvidence(peer.name(), true));
        Stream<NewerStateEvidence> evicted = world.clusterReports(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> hasDiscardedState(report)
                        && wasManager(report, world.membership().views()))
                .map(report -> new NewerStateEvidence(report.agent(), false));
        return Stream.concat(healers, evicted).findFirst();
    }

    /** Excludes a peer under the same leader, which may just have learned of the latest force before this agent. */
    private static boolean hasDivergedState(KnownPeers.Peer peer, DockerState docker) {
        Optional<String> leader = peer.report().swarm().leaderId();
        return !docker.leaderSeenAt().isWithin(SwarmSnapshot.MAX_AGE, peer.reportedAt())
                || (leader.isPresent() && !docker.wasLastLeader(leader.get()));
    }

    /**
     * Returns whether the peer has discarded its Raft state. Only a leader can cause that, by making the node a
     * worker; the node then has no state version until it follows a leader again.
     */
    private static boolean hasDiscardedState(AgentReport report) {
        return report.isIn(SwarmState.WORKER)
                || (!report.isIn(SwarmState.HAS_LEADER)
                        && !report.swarm().clusterId().isEmpty()
                        && report.stateVersion().equals(StateVersion.INITIAL));
    }

    /** Returns whether the peer's node is a manager according to every known list of managers. */
    private static boolean wasManager(AgentReport report, List<List<Manager>> views) {
        if (report.nodeId().isEmpty()) {
            // A Docker daemon that fails to rejoin forgets its node id.
            return report.isIn(SwarmState.BROKEN);
        }
        return !views.isEmpty()
                && views.stream()
                        .allMatch(view -> view.stream().map(Manager::id).anyMatch(report.nodeId()::equals));
    }
}
