package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.time.Moment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long this manager has been waiting for a Swarm leader, and what it has learned in that time. The
 * conditions for forcing a new cluster measure their delays ({@code swarm.heal.hold} and {@code patience}) from
 * here.
 *
 * @param since when the Swarm last had a leader, or may have had one that this host could not see
 * @param hadLeader whether this run of the agent has observed a leader
 * @param lost whether Docker has explicitly reported "no leader" since it last had one
 * @param start the progress of a Docker daemon that started without a quorum
 * @param cutOffSince since when a {@link Witness} has been unreachable, which suggests that this host is
 *     isolated
 * @param newerCopy evidence that another node has newer Raft state. It is kept until there is a leader again,
 *     because the agent that supplied it may become unreachable
 */
public record Waiting(
        Moment since,
        boolean hadLeader,
        boolean lost,
        Start start,
        @Nullable Moment cutOffSince,
        @Nullable Sign newerCopy) {
    /** Two agents may notice the same loss of the leader this far apart. */
    public static final Duration SAME_LOSS = SwarmSnapshot.MAX_AGE.multipliedBy(2);

    /**
     * Evidence that the Swarm has moved on without this node.
     *
     * @param agent the agent whose report is the evidence
     * @param healed true if the agent's state stems from a later force; false if a newer leader made its node
     *     discard its state
     */
    public record Sign(String agent, boolean healed) {
        public String text() {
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
    public record Start(boolean stopped, @Nullable Moment pendingSince) {
        private static final Start INITIAL = new Start(false, null);

        /** After this time a slow router no longer explains a missing address. */
        private static final Duration MAX_ADDRESS_WAIT = Duration.ofMinutes(30);

        private Start after(SwarmSnapshot snapshot, World world) {
            if (snapshot.state() == SwarmState.DOCKER_DOWN) {
                return snapshot.fault() == ConnectionFault.NOT_RUNNING ? new Start(true, null) : this;
            }
            // If the node restarts itself while it is pending, Docker reports "error" from then on.
            boolean starting = snapshot.localState() == SwarmSnapshot.LocalState.PENDING
                    || (snapshot.localState() == SwarmSnapshot.LocalState.ERROR && (stopped || pendingSince != null));
            if (!starting) {
                return INITIAL;
            }
            boolean restartTimer = pendingSince == null || lacksAddress(snapshot, world);
            return new Start(false, restartTimer ? world.now() : pendingSince);
        }

        /** After a power cut the DHCP server may boot last. While this host has no address, nor do the others. */
        private static boolean lacksAddress(SwarmSnapshot snapshot, World world) {
            InetAddress ownAddress = AdvertiseAddress.literal(snapshot.nodeAddress());
            return ownAddress != null
                    && !ownAddress.isAnyLocalAddress()
                    && world.timers().started().isWithin(MAX_ADDRESS_WAIT, world.now())
                    && world.answer(new Question.Addresses())
                            .filter(addresses -> !addresses.contains(ownAddress))
                            .isPresent();
        }
    }

    static Waiting initial(Moment now) {
        return new Waiting(now, false, false, Start.INITIAL, null, null);
    }

    Waiting after(Observation observation, World world) {
        if (!(observation instanceof Observation.Answered<?> completed)) {
            return this;
        }
        return switch (completed.value()) {
            case Engine.Reading poll -> withPoll(poll.snapshot(), world);
            case Witness.Answer _
            when world.engine().is(SwarmState.NO_LEADER)
                    || world.engine().is(SwarmState.ELECTING)
                    || SuspectedLoss.of(world).isPresent() -> withWitnessResult(completed.asked(), world);
            default -> this;
        };
    }

    private Waiting withPoll(SwarmSnapshot snapshot, World world) {
        if (snapshot.state() == SwarmState.HAS_LEADER) {
            return new Waiting(world.engine().leaderSeen(), true, false, Start.INITIAL, null, null);
        }
        if (snapshot.state() != SwarmState.NO_LEADER) {
            return new Waiting(since, hadLeader, lost, start.after(snapshot, world), cutOffSince, newerCopy);
        }
        // A peer that sees a leader restarts the wait, since that leader may outlive the peer. Right after the loss,
        // though, the peer may just not have noticed yet.
        boolean leaderElsewhere = !world.engine().leaderSeen().isWithin(SAME_LOSS, world.now())
                && world.agents(SwarmSnapshot.MAX_AGE).stream().anyMatch(AgentReport::seesLeader);
        return new Waiting(
                leaderElsewhere ? world.now() : since,
                hadLeader,
                true,
                start.after(snapshot, world),
                cutOffSince,
                findNewerState(world).orElse(newerCopy));
    }

    private Waiting withWitnessResult(Moment at, World world) {
        boolean allReachable = world.settings().heal().effectiveWitnesses().stream()
                .allMatch(witness -> world.answer(new Question.AskWitness(witness))
                        .map(answer -> answer.outcome() == Witness.Outcome.ANSWERED)
                        .orElse(cutOffSince == null));
        // The wait restarts when this host's isolation ends: another manager may be in mid-force, with its port
        // closed.
        boolean wasCutOff = allReachable && cutOffSince != null && !cutOffSince.isWithin(Sightings.MIN_OUTAGE, at);
        return new Waiting(
                wasCutOff ? world.now() : since,
                hadLeader,
                lost,
                start,
                allReachable ? null : Objects.requireNonNullElse(cutOffSince, at),
                newerCopy);
    }

    private static Optional<Sign> findNewerState(World world) {
        Stream<Sign> healers = world.hosts().all().stream()
                .filter(peer ->
                        peer.report().lineage().epoch() > world.version().epoch()
                                && hasDivergedState(peer, world.engine())
                                && world.isSameCluster(peer.report()))
                .map(peer -> new Sign(peer.name(), true));
        Stream<Sign> evicted = world.agents(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> hasDiscardedState(report)
                        && wasManager(report, world.membership().views()))
                .map(report -> new Sign(report.agent(), false));
        return Stream.concat(healers, evicted).findFirst();
    }

    /** Excludes a peer under the same leader, which may just have learned of the latest force before this agent. */
    private static boolean hasDivergedState(Hosts.Host peer, Engine docker) {
        String leader = peer.report().leaderId();
        return !docker.leaderSeen().isWithin(SwarmSnapshot.MAX_AGE, peer.heard())
                || (!leader.isEmpty() && !leader.equals(docker.lastLeaderId()));
    }

    /**
     * Returns whether the peer has discarded its Raft state. Only a leader can cause that, by making the node a
     * worker; the node then has no state version until it follows a leader again.
     */
    private static boolean hasDiscardedState(AgentReport report) {
        return report.state() == SwarmState.WORKER
                || (report.state() != SwarmState.HAS_LEADER
                        && !report.clusterId().isEmpty()
                        && report.lineage().equals(StateVersion.NONE));
    }

    /** Returns whether the peer's node is a manager according to every known list of managers. */
    private static boolean wasManager(AgentReport report, List<List<Manager>> views) {
        if (report.nodeId().isEmpty()) {
            // A Docker daemon that fails to rejoin forgets its node id.
            return report.state() == SwarmState.BROKEN;
        }
        return !views.isEmpty()
                && views.stream()
                        .allMatch(view -> view.stream().map(Manager::id).anyMatch(report.nodeId()::equals));
    }
}
