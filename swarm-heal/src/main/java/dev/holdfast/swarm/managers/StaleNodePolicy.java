package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides which entries of nodes are to be removed. Pure. A host that leaves and joins again is a new node; the old one
 * stays in the list, down for ever, and if it was a manager it still counts in raft and makes the quorum larger.
 *
 * <p>An old entry is one that is down, while another node of the same host name and the same address is ready: on one
 * address there is one engine. Both must have been so for {@link ManagerCountPolicy#STABLE}. A member of raft is demoted
 * first, and never if the leader reaches it. An entry stays while it has labels that the new node lacks: a join by hand
 * does not copy them, and nothing else remembers them.
 *
 * <p>An entry is also removed if its node has reported no name or address for {@link #NEVER}. A manager's join leaves
 * such an entry if the leader can't connect back.
 */
final class StaleNodePolicy {

    /** A node that joins is heard within seconds. */
    static final Duration NEVER = Duration.ofMinutes(10);

    private StaleNodePolicy() {}

    /** {@return what to do about the first old entry; nothing if there is none, or this agent is not responsible} */
    static Plan decide(ManagerCountPolicy.Inputs in) {
        if (in.config().rejoin() == ManagersConfig.RejoinMode.OFF || ManagerCountPolicy.mayChange(in) != null) {
            return Plan.allWell();
        }
        Plan kept = Plan.allWell();
        for (SwarmNode node : in.snapshot().nodes()) {
            if (hasNeverCome(node, in)) {
                return new Plan.Act(Action.REMOVE, node.id(), Reason.NEVER_CAME, node.id(), false);
            }
            SwarmNode successor = successorOf(node, in);
            if (successor == null) {
                continue;
            }
            if (node.manager() == null) {
                if (successor.labels().containsAll(node.labels())) {
                    return new Plan.Act(Action.REMOVE, node.id(), Reason.OLD_ENTRY, name(node, successor), false);
                }
                kept = new Plan.Refuse(
                        Reason.LABELS_WOULD_BE_LOST,
                        name(node, successor)
                                + "; copy them with docker node update --label-add, or run docker node rm "
                                + node.id());
                continue;
            }
            if (!node.isManagerByRole()) {
                // Demoted already; raft has not removed it yet.
                return Plan.allWell();
            }
            long stableAt = in.history().membersSince() + ManagerCountPolicy.STABLE.toNanos();
            if (stableAt - in.nowNanos() > 0) {
                return new Plan.Wait(Reason.STABILISING, name(node, successor), stableAt);
            }
            Plan plan = ManagerCountPolicy.demotion(node, Reason.OLD_ENTRY, in);
            return plan instanceof Plan.Act act
                    ? new Plan.Act(act.action(), act.subject(), act.reason(), name(node, successor), false)
                    : plan;
        }
        return kept;
    }

    private static boolean hasNeverCome(SwarmNode node, ManagerCountPolicy.Inputs in) {
        return node.state().equals("unknown")
                && node.hostname().isEmpty()
                && node.address().isEmpty()
                && node.manager() == null
                && in.history().goneFor(node, in.nowNanos()) >= NEVER.toNanos();
    }

    private static @Nullable SwarmNode successorOf(SwarmNode old, ManagerCountPolicy.Inputs in) {
        String address = old.reachedAt();
        long stable = ManagerCountPolicy.STABLE.toNanos();
        long now = in.nowNanos();
        if (!old.state().equals("down")
                || old.hostname().isEmpty()
                || address.isEmpty()
                || in.history().goneFor(old, now) < stable) {
            return null;
        }
        return in.snapshot().nodes().stream()
                .filter(node -> !node.id().equals(old.id()))
                .filter(node -> node.isReady() && in.history().wellFor(node, now) >= stable)
                .filter(node -> node.hostname().equals(old.hostname())
                        && node.reachedAt().equals(address))
                .findFirst()
                .orElse(null);
    }

    private static String name(SwarmNode old, SwarmNode successor) {
        return ManagerCountPolicy.name(old) + ", " + old.id() + ", is now " + successor.id();
    }
}
