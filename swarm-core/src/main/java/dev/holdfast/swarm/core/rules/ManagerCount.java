package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmNode.Membership;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.NodeTimers;
import dev.holdfast.swarm.core.world.Partition;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the number of managers, so that the Swarm survives the next failure. Only the MASTER does.
 *
 * <p><b>A dead member is replaced.</b> A promoted node may fail at once, and then only makes the quorum larger. So the promotion
 * comes first only if the Swarm could bear that. Otherwise (2 of 3 reached, 3 of 5) the dead member is demoted first.
 *
 * <p><b>Without a replacement it stays</b> if the number is odd: one less tolerates no more, and it could come back.
 *
 * <p><b>A manager outside raft is never demoted</b>, because the engine refuses that. A force leaves such entries. They get
 * {@code dead-after} to return, and then count for nothing. Nor is a member that is reached, even beyond the target.
 *
 * <p>As in HashiCorp's raft-autopilot, a member is dead only if the leader has not reached it for all of {@code dead-after}. One risk
 * remains: if it returns and another one dies before the leader notices, the demotion removes a needed vote.
 */
final class ManagerCount implements Rule {
    /** How long a change must have been in effect before the next one. */
    static final Duration STABLE = Duration.ofSeconds(30);

    /** Longer than a manager needs to return and rejoin. */
    private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(5);
    /** How long a node is not promoted after its demotion, or after a promotion that failed. */
    private static final Duration PASSED_OVER = Duration.ofMinutes(10);

    @Override
    public List<Need> needs(World world) {
        return change(world, Set.of()) instanceof Plan.Act
                ? List.of(new Need(new Question.Services(), STABLE))
                : List.of();
    }

    @Override
    public Plan decide(World world) {
        Plan plan = change(world, Set.of());
        if (!(plan instanceof Plan.Act)) {
            return plan;
        }
        // A new manager would not know of the rival, and would let once tasks run.
        if (Partition.hasRival(world)) {
            return new Plan.Refuse(
                    Reason.WITNESS_SILENT,
                    "now, or when a manager went silent; that manager may be alive in a split network");
        }
        return switch (world.answer(new Question.Services()).orElse(null)) {
            case null -> new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
            case ApiReply.Ok<Workload>(Workload workload) ->
                sparingTasks(world, Placements.of(workload, world.nodes()));
            case ApiReply<Workload> failure -> new Plan.Refuse(Reason.CALL_FAILED, "list the tasks; " + failure.text());
        };
    }

    /** Decides again, without the workers whose promotion would stop a task. A demotion may count on a promotion, too. */
    private static Plan sparingTasks(World world, Placements placements) {
        Map<String, String> stopped = placements.stoppedByPromotion();
        Plan plan = change(world, stopped.keySet());
        if (!(plan instanceof Plan.Refuse)) {
            return plan;
        }
        List<String> tasks = placements.nodes().stream()
                .filter(node -> stopped.containsKey(node.id()))
                .map(node -> stopped.get(node.id()) + " on " + node.hostname())
                .toList();
        return new Plan.Refuse(
                plan.reason(),
                plan.detail() + "; a promotion would stop what needs a worker: " + Excerpt.join(", ", tasks));
    }

    private static Plan change(World world, Set<String> spared) {
        ManagersConfig config = world.settings().managers();
        if (!config.keepsCount()) {
            return new Plan.Nothing(Reason.DISABLED, "swarm.managers.mode is not on");
        }
        if (!world.role().isMaster()) {
            return new Plan.Nothing(Reason.NOT_MASTER, "");
        }
        SwarmSnapshot seen = world.engine().withLeader().orElse(null);
        if (seen == null) {
            return new Plan.Refuse(Reason.NO_LEADER, "");
        }
        Quorum quorum = Quorum.reached(seen.managers());
        Plan unrest = quorum.holds() ? unrest(world, seen) : new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, quorum.text());
        if (unrest != null) {
            return unrest;
        }
        NodeTimers timers = world.timers().nodes();
        List<SwarmNode> gone = seen.nodes().stream()
                .filter(node -> node.isManagerByRole() && !node.isHealthy())
                .filter(node -> node.manager() != null || !timers.wasGoneFor(node, config.deadAfter()))
                .sorted(Comparator.comparing(timers::healthSince))
                .toList();
        List<SwarmNode> candidates = candidates(world, seen, spared);
        if (gone.isEmpty()) {
            return grow(quorum.members(), config.target(), candidates);
        }
        return timers.wasGoneFor(gone.getFirst(), config.deadAfter())
                ? replace(world, gone.getFirst(), quorum, candidates)
                : new Plan.Wait(
                        Reason.MANAGER_GONE,
                        gone.stream().map(SwarmNode::name).collect(Collectors.joining(", ")),
                        timers.healthSince(gone.getFirst()).plus(config.deadAfter()));
    }

    private static @Nullable Plan unrest(World world, SwarmSnapshot seen) {
        for (SwarmNode node : seen.nodes()) {
            boolean joins = node.membership() == Membership.MANAGER_OUTSIDE && node.isHealthy();
            if (joins || node.membership() == Membership.LEAVING) {
                Moment end = world.timers().nodes().membershipSince(node).plus(CHANGE_TIMEOUT);
                return world.now().isBefore(end)
                        ? new Plan.Wait(
                                Reason.CHANGE_UNDER_WAY,
                                node.name() + (joins ? " becomes a manager" : " becomes a worker"),
                                end)
                        : new Plan.Refuse(
                                Reason.CHANGE_STUCK,
                                node.name()
                                        + (joins
                                                ? " has not joined raft; open its raft port, or leave and join on that host"
                                                : " is still a member of raft"));
            }
        }
        return stabilising(world);
    }

    /** {@return the wait after the last change; null if it is over} A promotion that failed may still take effect. */
    static @Nullable Plan stabilising(World world) {
        Moment stable = world.history().last(Action.PROMOTE).stream()
                .map(History.Entry::ended)
                .reduce(world.timers().nodes().membersSince(), Moment::later)
                .plus(STABLE);
        return world.timers().nodes().polled().isBefore(stable) ? new Plan.Wait(Reason.STABILISING, "", stable) : null;
    }

    private static Plan replace(World world, SwarmNode dead, Quorum quorum, List<SwarmNode> candidates) {
        boolean tooFew = quorum.votes() < world.settings().managers().target();
        if (tooFew && candidates.isEmpty() && quorum.members() % 2 != 0) {
            return new Plan.Refuse(
                    Reason.NOT_ENOUGH_NODES,
                    dead.name() + " is gone, and no healthy worker can take its place; " + quorum.text());
        }
        return tooFew && !candidates.isEmpty() && quorum.plus(false).holds()
                ? promote(
                        candidates.getFirst(),
                        Reason.MANAGER_DEAD,
                        "in the place of " + dead.name() + ", " + quorum.text())
                : demote(world, dead, Reason.MANAGER_DEAD, dead.name() + ": " + quorum.text());
    }

    /** A list that calls the leader or this node unreachable is wrong. */
    static Plan demote(World world, SwarmNode gone, Reason reason, String detail) {
        return gone.manager() == null || gone.manager().leader() || gone.id().equals(world.nodeId())
                ? new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, detail)
                : new Plan.Act(new Call.Demote(gone.id()), reason, detail);
    }

    private static Plan promote(SwarmNode node, Reason reason, String detail) {
        return new Plan.Act(new Call.Promote(node.id()), reason, node.name() + ": " + detail);
    }

    private static Plan grow(int members, int target, List<SwarmNode> candidates) {
        if (members >= target) {
            return new Plan.Nothing(Reason.AS_IT_SHOULD_BE, members + " managers, " + target + " wanted");
        }
        int possible = Math.min(target, members + candidates.size());
        // An even number tolerates no more failures than the odd one below it.
        int odd = possible % 2 == 0 ? possible - 1 : possible;
        return odd > members
                ? promote(candidates.getFirst(), Reason.TOO_FEW_MANAGERS, members + " of " + target)
                : new Plan.Refuse(
                        Reason.NOT_ENOUGH_NODES,
                        target + " wanted, " + members + " there, and " + candidates.size()
                                + " more that could be one (an even number is avoided)");
    }

    /** {@return the workers to promote, first those with an agent} */
    private static List<SwarmNode> candidates(World world, SwarmSnapshot seen, Set<String> spared) {
        Set<String> withAgent = world.heard(SwarmSnapshot.MAX_AGE).stream()
                .map(AgentReport::nodeId)
                .collect(Collectors.toSet());
        Set<String> passedOver = Stream.concat(
                        world.history().of(Action.DEMOTE).stream(),
                        world.history().of(Action.PROMOTE).stream().filter(entry -> entry.result() == Result.FAILURE))
                .filter(entry -> entry.ended().isWithin(PASSED_OVER, world.now()))
                .map(entry -> entry.act().subject())
                .collect(Collectors.toSet());
        return seen.nodes().stream()
                .filter(node -> node.membership() == Membership.WORKER && node.isActive())
                .filter(node -> world.timers().nodes().wasHealthyFor(node, STABLE))
                .filter(node -> !passedOver.contains(node.id()) && !spared.contains(node.id()))
                .sorted(Comparator.comparing((SwarmNode node) -> !withAgent.contains(node.id()))
                        .thenComparing(SwarmNode::hostname)
                        .thenComparing(SwarmNode::id))
                .toList();
    }
}
