package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.managers.NodeHistory.Membership;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes are managers, so that the Swarm survives the next failure. Pure.
 *
 * <p>Let N be the members of raft, Q = N/2 + 1 the quorum, R the members that are reached; R - Q more members may fail.
 * Changes need a leader, so R &gt;= Q.
 *
 * <p><b>A dead member is replaced</b>, in one of two orders. Each step keeps R - Q or raises it by one: a promotion raises R
 * and N by one, and demoting an unreachable member lowers only N. The risk lies between the steps: if a promoted node fails
 * at once, R is unchanged but N is greater. So promotion comes first only if the Swarm then tolerates one more failure.
 * Otherwise (2 of 3 reached, 3 of 5) the dead member is demoted first.
 *
 * <p><b>A dead member without a replacement stays</b> if N is odd: without it N is even, which tolerates no more, and
 * the member could come back. If N is even, it is demoted, because the Swarm then tolerates one more failure.
 *
 * <p><b>A manager outside raft is never demoted</b>, because the engine refuses that. A force leaves such entries. They get
 * {@code dead-after} to return, and then count for nothing.
 *
 * <p><b>No other member is demoted</b>: neither a member that is reached, nor the leader, nor one beyond the target. As in
 * HashiCorp's raft-autopilot, a member is dead only if the leader has reported it unreachable for all of
 * {@code dead-after}. Every change keeps a quorum, and waits until the previous one has been in effect for
 * {@link #STABLE_TIME}. Swarm's own role manager checks once more before it takes a member out of raft.
 *
 * <p><b>Remaining risk.</b> The leader needs some seconds to notice a failure. If the dead member returns and another
 * one dies in those seconds, the demotion removes a needed vote.
 */
final class ManagerCountPolicy {

    /** How long a change must have been in effect before the next one. */
    static final Duration STABLE_TIME = Duration.ofSeconds(30);

    /** A change that has not taken effect after this time is reported. Longer than a manager needs to return and rejoin. */
    static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(5);

    private ManagerCountPolicy() {}

    /**
     * The input of {@link ManagerCountPolicy} and {@link StaleNodePolicy}. All times are on the same monotonic clock.
     *
     * @param master whether this host is MASTER
     * @param snapshot the latest poll
     * @param history up to that poll
     * @param agentNodes node ids of hosts whose agent was heard recently
     * @param passedOver node ids not to promote now, after a recent demotion or failed call
     */
    record Inputs(
            ManagersConfig config,
            boolean master,
            SwarmSnapshot snapshot,
            NodeHistory history,
            Set<String> agentNodes,
            Set<String> passedOver,
            long nowNanos) {

        Inputs passingOver(Set<String> more) {
            Set<String> all = new HashSet<>(passedOver);
            all.addAll(more);
            return new Inputs(config, master, snapshot, history, agentNodes, all, nowNanos);
        }

        int members() {
            return snapshot.managers().size();
        }

        int reached() {
            return snapshot.reachedManagers().size();
        }
    }

    static Plan decide(Inputs in) {
        if (in.config().mode() == ManagersConfig.MaintenanceMode.OFF) {
            return new Plan.Nothing(Reason.DISABLED, "swarm.managers.mode is off");
        }
        Plan blocked = whyNoChange(in);
        if (blocked != null) {
            return blocked;
        }
        long now = in.nowNanos();
        if (in.reached() < quorum(in.members())) {
            return new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, quorumSummary(in));
        }
        Plan inProgress = changeInProgress(in);
        if (inProgress != null) {
            return inProgress;
        }
        long stableAt = in.history().membersSince() + STABLE_TIME.toNanos();
        if (stableAt - now > 0) {
            return new Plan.Wait(Reason.STABILISING, "", stableAt);
        }
        long deadAfter = in.config().deadAfter().toNanos();
        List<SwarmNode> gone = in.snapshot().nodes().stream()
                .filter(SwarmNode::isManagerByRole)
                .filter(node -> !NodeHistory.isHealthy(node))
                .filter(node -> node.manager() != null || in.history().goneFor(node, now) < deadAfter)
                .sorted(Comparator.comparingLong(
                        (SwarmNode node) -> -in.history().goneFor(node, now)))
                .toList();
        if (gone.isEmpty()) {
            return growToTarget(in);
        }
        long longest = in.history().goneFor(gone.getFirst(), now);
        String names = gone.stream().map(ManagerCountPolicy::name).collect(Collectors.joining(", "));
        return longest >= deadAfter
                ? replace(gone.getFirst(), in)
                : new Plan.Wait(Reason.MANAGER_GONE, names, now + deadAfter - longest);
    }

    /** {@return why the members must not be changed now, or null} */
    static @Nullable Plan whyNoChange(Inputs in) {
        if (!in.master()) {
            return new Plan.Nothing(Reason.NOT_MASTER, "");
        }
        if (in.snapshot().state() != SwarmState.HAS_LEADER) {
            return new Plan.Refuse(Reason.NO_LEADER, in.snapshot().detail());
        }
        if (in.snapshot().isStale(in.nowNanos())) {
            return new Plan.Refuse(Reason.STALE_EVIDENCE, "");
        }
        return null;
    }

    private static @Nullable Plan changeInProgress(Inputs in) {
        long now = in.nowNanos();
        for (SwarmNode node : in.snapshot().nodes()) {
            Membership membership = NodeHistory.membershipOf(node);
            boolean promoting = membership == Membership.MANAGER_OUTSIDE && NodeHistory.isHealthy(node);
            if (!promoting && membership != Membership.LEAVING) {
                continue;
            }
            long end = in.history().membershipSince(node, now) + CHANGE_TIMEOUT.toNanos();
            if (end - now > 0) {
                return new Plan.Wait(
                        Reason.CHANGE_UNDER_WAY,
                        name(node) + (promoting ? " becomes a manager" : " becomes a worker"),
                        end);
            }
            return new Plan.Refuse(
                    Reason.CHANGE_STUCK,
                    name(node)
                            + (promoting
                                    ? " has not joined raft; open its raft port, or leave and join on that host"
                                    : " is still a member of raft"));
        }
        return null;
    }

    private static Plan replace(SwarmNode dead, Inputs in) {
        int members = in.members();
        int reached = in.reached();
        List<SwarmNode> candidates = candidates(in);
        boolean tooFew = reached < in.config().target();
        if (tooFew && candidates.isEmpty() && members % 2 != 0) {
            return new Plan.Refuse(
                    Reason.NOT_ENOUGH_NODES,
                    name(dead) + " is gone, and no healthy worker can take its place; " + quorumSummary(in));
        }
        boolean safeToPromoteFirst = reached + 1 - quorum(members + 1) >= 1;
        if (tooFew && !candidates.isEmpty() && safeToPromoteFirst) {
            String detail = "in the place of " + name(dead) + ", " + quorumSummary(in);
            return act(Action.PROMOTE, candidates.getFirst(), Reason.MANAGER_DEAD, detail, in);
        }
        return demotion(dead, Reason.MANAGER_DEAD, in);
    }

    /** The demotion of a manager that is gone, if it can do no harm. */
    static Plan demotion(SwarmNode dead, Reason reason, Inputs in) {
        Manager raft = dead.manager();
        boolean harmless = raft != null
                && !raft.leader()
                && !NodeHistory.isHealthy(dead)
                && !dead.id().equals(in.snapshot().nodeId())
                && in.reached() >= quorum(in.members() - 1);
        return harmless
                ? act(Action.DEMOTE, dead, reason, quorumSummary(in), in)
                : new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, name(dead) + ", " + quorumSummary(in));
    }

    private static Plan growToTarget(Inputs in) {
        int target = in.config().target();
        int members = in.members();
        if (members >= target) {
            return new Plan.Nothing(Reason.AS_IT_SHOULD_BE, members + " managers, " + target + " wanted");
        }
        List<SwarmNode> candidates = candidates(in);
        int possible = Math.min(target, members + candidates.size());
        // An even number tolerates no more failures than the odd one below it.
        int oddCount = possible % 2 == 0 ? possible - 1 : possible;
        return oddCount > members
                ? act(Action.PROMOTE, candidates.getFirst(), Reason.TOO_FEW_MANAGERS, members + " of " + target, in)
                : new Plan.Refuse(
                        Reason.NOT_ENOUGH_NODES,
                        target + " wanted, " + members + " there, and " + candidates.size()
                                + " more that could be one (an even number is avoided)");
    }

    private static List<SwarmNode> candidates(Inputs in) {
        return in.snapshot().nodes().stream()
                .filter(node -> NodeHistory.membershipOf(node) == Membership.WORKER)
                .filter(node -> node.isReady() && node.isActive())
                .filter(node -> in.history().healthyFor(node, in.nowNanos()) >= STABLE_TIME.toNanos())
                .filter(node -> !in.passedOver().contains(node.id()))
                .sorted(Comparator.comparing(
                                (SwarmNode node) -> !in.agentNodes().contains(node.id()))
                        .thenComparing(SwarmNode::hostname)
                        .thenComparing(SwarmNode::id))
                .toList();
    }

    static int quorum(int members) {
        return members / 2 + 1;
    }

    private static String quorumSummary(Inputs in) {
        return "%d of %d managers reached, quorum is %d".formatted(in.reached(), in.members(), quorum(in.members()));
    }

    static Plan.Act act(Action action, SwarmNode node, Reason reason, String detail, Inputs in) {
        boolean dryRun = in.config().mode() == ManagersConfig.MaintenanceMode.OBSERVE;
        return new Plan.Act(action, node.id(), reason, name(node) + ": " + detail, dryRun);
    }

    static String name(SwarmNode node) {
        return node.hostname().isEmpty() ? node.id() : node.hostname();
    }
}
