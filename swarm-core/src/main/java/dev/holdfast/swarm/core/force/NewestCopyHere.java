package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.Waiting;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Only the survivor with the newest state may force. */
final class NewestCopyHere implements OverridableCondition {

    @Override
    public String sentence() {
        return "No other agent has a newer state of the Swarm.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        return newest(world)
                .map(host -> leaveTo(host, world))
                .or(() -> unfitWithNewerCopy(world))
                .or(() -> awayWithNewerCopy(world))
                .orElse(null);
    }

    /** {@return the host with the newest copy, unless that is this one} This one wins a tie. */
    static Optional<Hosts.Host> newest(World world) {
        // An agent that is silent for the hold time counts as gone.
        return world.hosts().all().stream()
                .filter(host -> host.heard().isWithin(SwarmSnapshot.MAX_AGE, world.now())
                        || host.heard().isWithin(world.settings().heal().hold(), world.now()))
                .filter(host -> isNewer(host.report(), world.version()) && world.isSameCluster(host.report()))
                .max(Comparator.comparing(Hosts.Host::report, Healers.NEWEST));
    }

    /**
     * A later epoch always wins, because the result of a force must not be forked. A greater index wins only if that
     * host can heal; otherwise a dead leader could never be replaced.
     */
    private static boolean isNewer(AgentReport report, StateVersion own) {
        return report.lineage().epoch() > own.epoch()
                || (report.runsWithoutLeader()
                        && report.obstacle() == null
                        && report.lineage().compareTo(own) > 0);
    }

    private static Plan leaveTo(Hosts.Host newer, World world) {
        AgentReport report = newer.report();
        if (!newer.heard().isWithin(SwarmSnapshot.MAX_AGE, world.now())) {
            return refuse(
                    report,
                    "it was last heard " + world.now().since(newer.heard()).toSeconds() + " s ago");
        }
        return switch (report.state()) {
            case NO_LEADER -> Healers.answerOf(report, Reason.BETTER_CANDIDATE, world);
            case DOCKER_DOWN, BROKEN -> needsRepair(report);
            case null, default -> refuse(report, "its engine is " + report.state());
        };
    }

    /** Finds a manager that kept working without this node, and can't heal. A force here would lose its changes. */
    private static Optional<Plan> unfitWithNewerCopy(World world) {
        StateVersion own = world.version();
        return world.agents(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> SwarmState.isOutOfOrder(report.state()) || report.runsWithoutLeader())
                .filter(report -> report.lineage().epoch() >= own.epoch()
                        && report.lineage().index() > own.index()
                        && !onlySeemsNewer(report, world))
                .findFirst()
                .map(NewestCopyHere::needsRepair);
    }

    /** Its agent may have polled later, or this agent has restarted. */
    private static boolean onlySeemsNewer(AgentReport other, World world) {
        Moment stopped = world.now().minus(Duration.ofMillis(Math.clamp(other.stateMillis(), 0, Integer.MAX_VALUE)));
        // A node's version is the index of the entry before the one that changed it. A leader's log may end with
        // entries that nobody else has.
        return (world.timers().waiting().hadLeader()
                        && world.engine().leaderSeen().isWithin(Waiting.SAME_LOSS, stopped))
                || (!world.engine().lastLeaderId().equals(world.nodeId())
                        && LocalFacts.of(world).lastIndex() > other.lineage().index());
    }

    /** Another host may have healed the Swarm and been lost after that. It gets time to return. */
    private static Optional<Plan> awayWithNewerCopy(World world) {
        Waiting waiting = world.timers().waiting();
        Moment until = waiting.since().plus(world.settings().heal().patience());
        return Optional.ofNullable(waiting.newerCopy())
                .filter(_ -> world.now().isBefore(until))
                .map(sign -> new Plan.Wait(Reason.NEWER_COPY_AWAY, sign.text(), until));
    }

    private static Plan needsRepair(AgentReport newer) {
        Reason obstacle = newer.runsWithoutLeader() ? newer.obstacle() : null;
        return refuse(
                newer,
                (obstacle == null ? "start or repair Docker there" : obstacle.text())
                        + "; holdfast heal now gives its changes up");
    }

    private static Plan refuse(AgentReport newer, String detail) {
        return new Plan.Refuse(Reason.BETTER_CANDIDATE, newer.agent() + ": " + detail);
    }
}
