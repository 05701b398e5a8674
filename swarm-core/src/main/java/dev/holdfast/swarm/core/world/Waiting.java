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
 * The wait for a leader.
 *
 * @param since when there last was a leader, or may have been one elsewhere; hold and patience count from here
 * @param hadLeader whether this run of the agent has seen one
 * @param lost whether the engine has said since then that there is none
 * @param cutOffSince null unless a witness is silent
 * @param newerCopy it counts until there is a leader again, because the agent that gave it may fall silent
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

    /** A sign that the Swarm went on without this node: an agent has healed it, or has had to drop its copy. */
    public record Sign(String agent, boolean healed) {
        public String text() {
            return healed ? agent + " has healed it" : "a newer leader has made " + agent + " drop its copy";
        }
    }

    /**
     * The engine says {@code pending} after a start without a quorum, until it has seen a leader. A time-out keeps the
     * timer; a stopped engine resets it.
     */
    public record Start(boolean stopped, @Nullable Moment pendingSince) {
        private static final Start NONE = new Start(false, null);

        /** After this time a slow router no longer explains a missing address. */
        private static final Duration MAX_ADDRESS_WAIT = Duration.ofMinutes(30);

        private Start after(SwarmSnapshot seen, World world) {
            if (seen.state() == SwarmState.DOCKER_DOWN) {
                return seen.fault() == ConnectionFault.NOT_RUNNING ? new Start(true, null) : this;
            }
            // If the node restarts itself while it is pending, the engine reports "error" from then on.
            boolean starting = seen.localState() == SwarmSnapshot.LocalState.PENDING
                    || (seen.localState() == SwarmSnapshot.LocalState.ERROR && (stopped || pendingSince != null));
            return starting
                    ? new Start(false, pendingSince == null || lacksAddress(seen, world) ? world.now() : pendingSince)
                    : NONE;
        }

        /** After a power cut the router may boot last. Until this host has an address, the others have none either. */
        private static boolean lacksAddress(SwarmSnapshot seen, World world) {
            InetAddress own = AdvertiseAddress.literal(seen.nodeAddress());
            return own != null
                    && !own.isAnyLocalAddress()
                    && world.timers().started().isWithin(MAX_ADDRESS_WAIT, world.now())
                    && world.answer(new Question.Addresses())
                            .filter(all -> !all.contains(own))
                            .isPresent();
        }
    }

    static Waiting start(Moment now) {
        return new Waiting(now, false, false, Start.NONE, null, null);
    }

    Waiting after(Observation seen, World world) {
        if (!(seen instanceof Observation.Answered<?> answer)) {
            return this;
        }
        return switch (answer.value()) {
            case Engine.Reading reading -> polled(reading.snapshot(), world);
            case Witness.Answer _
            when world.engine().is(SwarmState.NO_LEADER)
                    || world.engine().is(SwarmState.ELECTING)
                    || SuspectedLoss.of(world).isPresent() -> witnessed(answer.asked(), world);
            default -> this;
        };
    }

    private Waiting polled(SwarmSnapshot seen, World world) {
        if (seen.state() == SwarmState.HAS_LEADER) {
            return new Waiting(world.engine().leaderSeen(), true, false, Start.NONE, null, null);
        }
        if (seen.state() != SwarmState.NO_LEADER) {
            return new Waiting(since, hadLeader, lost, start.after(seen, world), cutOffSince, newerCopy);
        }
        // An agent that sees a leader may stop while that leader lives on. But at first it may only be late.
        boolean leaderElsewhere = !world.engine().leaderSeen().isWithin(SAME_LOSS, world.now())
                && world.agents(SwarmSnapshot.MAX_AGE).stream().anyMatch(AgentReport::seesLeader);
        return new Waiting(
                leaderElsewhere ? world.now() : since,
                hadLeader,
                true,
                start.after(seen, world),
                cutOffSince,
                sign(world).orElse(newerCopy));
    }

    private Waiting witnessed(Moment at, World world) {
        boolean allAnswer = world.settings().heal().effectiveWitnesses().stream()
                .allMatch(witness -> world.answer(new Question.AskWitness(witness))
                        .map(answer -> answer.outcome() == Witness.Outcome.ANSWERED)
                        .orElse(cutOffSince == null));
        // At the end of a cut another host may be forcing, with its port closed.
        boolean wasCutOff = allAnswer && cutOffSince != null && !cutOffSince.isWithin(Sightings.MIN_OUTAGE, at);
        return new Waiting(
                wasCutOff ? world.now() : since,
                hadLeader,
                lost,
                start,
                allAnswer ? null : Objects.requireNonNullElse(cutOffSince, at),
                newerCopy);
    }

    private static Optional<Sign> sign(World world) {
        Stream<Sign> healers = world.hosts().all().stream()
                .filter(host ->
                        host.report().lineage().epoch() > world.version().epoch()
                                && isOfAnotherCopy(host, world.engine())
                                && world.isSameCluster(host.report()))
                .map(host -> new Sign(host.name(), true));
        Stream<Sign> followers = world.agents(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> hasNoCopy(report)
                        && wasManager(report, world.membership().views()))
                .map(report -> new Sign(report.agent(), false));
        return Stream.concat(healers, followers).findFirst();
    }

    /** An agent under the same leader may only have learned the epoch sooner than this one. */
    private static boolean isOfAnotherCopy(Hosts.Host host, Engine engine) {
        String leader = host.report().leaderId();
        return !engine.leaderSeen().isWithin(SwarmSnapshot.MAX_AGE, host.heard())
                || (!leader.isEmpty() && !leader.equals(engine.lastLeaderId()));
    }

    /** Only a leader makes a worker of a manager. Such a node has no version until it has a leader again. */
    private static boolean hasNoCopy(AgentReport report) {
        return report.state() == SwarmState.WORKER
                || (report.state() != SwarmState.HAS_LEADER
                        && !report.clusterId().isEmpty()
                        && report.lineage().equals(StateVersion.NONE));
    }

    /** An engine that fails to join again forgets its node id. */
    private static boolean wasManager(AgentReport report, List<List<Manager>> views) {
        return report.nodeId().isEmpty()
                ? report.state() == SwarmState.BROKEN
                : !views.isEmpty()
                        && views.stream()
                                .allMatch(view -> view.stream().map(Manager::id).anyMatch(report.nodeId()::equals));
    }
}
