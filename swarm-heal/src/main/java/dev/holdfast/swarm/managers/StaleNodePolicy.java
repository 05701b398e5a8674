package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node entries to remove. Pure. A host that leaves and joins again is a new node; the old one
 * stays in the list, down for ever, and if it was a manager it still counts in raft and makes the quorum larger.
 *
 * <p>An old entry is one that is down, while another node of the same host name and the same address is ready: an address
 * has only one engine. Both states must have lasted for {@link ManagerCountPolicy#STABLE_TIME}. A member of raft is demoted
 * first, and never if the leader reaches it. An entry stays while it has labels that the new node lacks: a join by hand does
 * not copy them, and nothing else remembers them.
 *
 * <p>An entry is also removed if its node has reported no name or address for {@link #NEVER_CONNECTED_TIMEOUT}. A manager's join leaves
 * such an entry if the leader can't connect back.
 */
final class StaleNodePolicy {

    /** A node that joins is heard within seconds. */
    static final Duration NEVER_CONNECTED_TIMEOUT = Duration.ofMinutes(10);

    /** The leader needs three heartbeats to notice that a node has left. Two that were ready together for longer are two hosts behind one NAT. */
    private static final Duration MAX_OVERLAP = Duration.ofMinutes(5);

    private StaleNodePolicy() {}

    /** {@return what to do about the first old entry; nothing if there is none, or this agent is not responsible} */
    static Plan decide(ManagerCountPolicy.Inputs in) {
        if (in.config().rejoin() == ManagersConfig.RejoinMode.OFF || ManagerCountPolicy.whyNoChange(in) != null) {
            return Plan.allWell();
        }
        Plan fallback = Plan.allWell();
        for (SwarmNode node : in.snapshot().nodes()) {
            if (hasNeverConnected(node, in)) {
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
                fallback = new Plan.Refuse(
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
            long stableAt = in.history().membersSince() + ManagerCountPolicy.STABLE_TIME.toNanos();
            if (stableAt - in.nowNanos() > 0) {
                return new Plan.Wait(Reason.STABILISING, name(node, successor), stableAt);
            }
            Plan plan = ManagerCountPolicy.demotion(node, Reason.OLD_ENTRY, in);
            return plan instanceof Plan.Act act
                    ? new Plan.Act(act.action(), act.subject(), act.reason(), name(node, successor), false)
                    : plan;
        }
        return fallback;
    }

    private static boolean hasNeverConnected(SwarmNode node, ManagerCountPolicy.Inputs in) {
        return node.isUnknown()
                && node.hostname().isEmpty()
                && node.address().isEmpty()
                && node.manager() == null
                && in.history().goneFor(node, in.nowNanos()) >= NEVER_CONNECTED_TIMEOUT.toNanos();
    }

    private static @Nullable SwarmNode successorOf(SwarmNode old, ManagerCountPolicy.Inputs in) {
        String address = old.hostAddress();
        long stable = ManagerCountPolicy.STABLE_TIME.toNanos();
        long now = in.nowNanos();
        if (!old.state().equals("down")
                || old.hostname().isEmpty()
                || address.isEmpty()
                || in.history().goneFor(old, now) < stable) {
            return null;
        }
        return in.snapshot().nodes().stream()
                .filter(node -> !node.id().equals(old.id()))
                .filter(node -> node.isReady() && in.history().healthyFor(node, now) >= stable)
                .filter(node ->
                        in.history().healthyFor(node, now) - in.history().goneFor(old, now) <= MAX_OVERLAP.toNanos())
                .filter(node -> node.hostname().equals(old.hostname())
                        && node.hostAddress().equals(address))
                .findFirst()
                .orElse(null);
    }

    private static String name(SwarmNode old, SwarmNode successor) {
        return ManagerCountPolicy.name(old) + ", " + old.id() + ", is now " + successor.id();
    }
}
