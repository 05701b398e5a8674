package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Who heals: a MASTER, or the one host that it asks because it can't or has the older copy. */
public final class Healers {

    /** An agent misses the changes after its last poll, so equal versions may be different copies. The one that lacks some may refuse for ever. */
    static final Comparator<AgentReport> NEWEST = Comparator.comparing(AgentReport::lineage)
            .thenComparingLong(AgentReport::logEnd)
            .thenComparing(AgentReport::agent);

    private static final Duration FIRST_NEWS_WITHIN = Duration.ofMinutes(1);

    private Healers() {}

    /** {@return whether another agent sees a leader, or is MASTER and can heal} Two MASTERs must not both leave it to the other. */
    public static boolean canLeaveHealingToOthers(World world, boolean observes) {
        // A host that never had a Swarm has none to compare with.
        List<AgentReport> others =
                world.memory().everInSwarm() ? world.agents(Hosts.PRESENT) : world.heard(Hosts.PRESENT);
        return others.stream()
                .anyMatch(report -> report.seesLeader()
                        || (world.memory().everInSwarm()
                                && !world.role().isMaster()
                                && (observes ? report.master() : report.mayHeal())
                                && report.runsWithoutLeader()));
    }

    /** {@return whether this host, which has no leader, should leave the addresses with their MASTER} */
    public static boolean isInDoubt(World world) {
        // On a busy host the engine answers before the channel is open.
        boolean awaitsNews = !world.hosts().off()
                && world.hosts().all().isEmpty()
                && world.timers().started().isWithin(FIRST_NEWS_WITHIN, world.now());
        return !world.role().isMaster()
                && (awaitsNews
                        || world.timers().waiting().cutOffSince() != null
                        || world.agents(Hosts.PRESENT).stream()
                                .anyMatch(report -> report.master() && report.seesLeader()));
    }

    /** {@return since when it is up to this host: as MASTER, or because it is asked} */
    public static Optional<Moment> since(World world) {
        if (world.role().isMaster() || world.role().requests().isEmpty()) {
            return Optional.ofNullable(world.role().masterSince());
        }
        return world.role().requests().stream()
                .filter(request -> request.value().request() instanceof PeerRequest.Heal
                        && mayAsk(request.value().agent(), world))
                .map(Timed::since)
                .min(Moment::compareTo)
                // Otherwise that MASTER heals, and only one may.
                .filter(_ -> world.agents(SwarmSnapshot.MAX_AGE).stream()
                        .noneMatch(other -> isHealer(other) && other.lineage().compareTo(world.version()) >= 0));
    }

    /** {@return whether that agent's request to heal counts} One that does not act makes no other host act either. */
    public static boolean mayAsk(String agent, World world) {
        return world.hosts()
                .named(agent)
                .filter(host -> !host.report().observes())
                .isPresent();
    }

    /** {@return the one agent that this host asks to heal now} All conditions apply there. */
    public static Optional<AgentReport> toAsk(World world) {
        return deputy(world).or(() -> withNewerCopy(world));
    }

    private static Optional<AgentReport> withNewerCopy(World world) {
        if (!world.engine().is(SwarmState.NO_LEADER) || since(world).isEmpty()) {

            return Optional.empty();
        }
        return NewestCopyHere.newest(world)
                .filter(host -> host.heard().isWithin(SwarmSnapshot.MAX_AGE, world.now()))
                .map(Hosts.Host::report)
                .filter(report -> report.state() == SwarmState.NO_LEADER && !mayHaveLeader(world));
    }

    /** {@return the agent that is to heal because this MASTER can't} */
    public static Optional<AgentReport> deputy(World world) {
        if (!world.role().isMaster() || world.hasLeader()) {
            return Optional.empty();
        }
        // Only a manager that runs can be trusted to know its cluster.
        List<AgentReport> others = world.engine().is(SwarmState.NO_LEADER)
                ? world.agents(SwarmSnapshot.MAX_AGE)
                : world.heard(SwarmSnapshot.MAX_AGE);
        // After a force of its own, this node can look like a worker or be down, and still come up as leader.
        boolean mayHaveForced = world.history().intent(world.now()) != null || Attempts.inARow(world) > 0;
        if (mayHaveForced || others.stream().anyMatch(other -> isHealer(other) || other.seesLeader())) {
            return Optional.empty();
        }
        return others.stream()
                .filter(other -> other.intent() == Action.FORCE
                        || (other.state() == SwarmState.NO_LEADER && other.obstacle() == null && !other.observes()))
                .max(Comparator.comparing((AgentReport other) -> other.intent() == Action.FORCE)
                        .thenComparing(NEWEST))
                .filter(_ -> Obstacles.first(world) != null && !mayHaveLeader(world));
    }

    static boolean isHealer(AgentReport other) {
        return other.mayHeal() && other.runsWithoutLeader();
    }

    /** The agent that is asked may not see what hides the managers here. */
    private static boolean mayHaveLeader(World world) {
        return !world.knows(Evidence.needs(world))
                || Stream.of(new NobodySeesLeader(), new NoManagerHidden())
                        .anyMatch(condition -> condition.objection(world) != null);
    }

    public static Question.Ask request(AgentReport other) {
        return new Question.Ask(other.agent(), new PeerRequest.Heal());
    }

    /** {@return what the asked agent says, as this host's plan} */
    public static Plan answerOf(AgentReport other, Reason reason, World world) {
        return switch (world.answer(request(other)).orElse(null)) {
            case null -> new Plan.Wait(reason, other.agent() + ": not asked yet", world.now());
            case PeerReply.Done(String detail) ->
                new Plan.Wait(reason, other.agent() + " says: " + detail, world.now());
            case PeerReply refusal -> new Plan.Refuse(reason, other.agent() + ": " + refusal.objection());
        };
    }
}
