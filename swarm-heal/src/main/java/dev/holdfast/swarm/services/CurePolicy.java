package dev.holdfast.swarm.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides whether to restart the engine for a fault that this agent's own force has left. That is the second chance: a restart right after the force
 * may have been unsafe, and a split shows only when the others return. Any other fault is only reported. Pure.
 */
public final class CurePolicy {
    /** A host that returns was seen to need up to 77 s to join the gossip. */
    private static final Duration SPLIT_GRACE = Duration.ofSeconds(90);

    /** An engine's own port is open within 12 s of its start, or stays closed. */
    private static final Duration GRACE = Duration.ofSeconds(30);

    /** Two hosts may have forced in turn. They poll every 10 s, so the second notices that the first has restarted its engine. */
    private static final Duration STAGGER = Duration.ofSeconds(30);

    /** An older result must be checked again before acting. */
    private static final Duration MAX_RESULT_AGE = Duration.ofSeconds(5);

    /** A later fault is not put down to the force. A stale load balancer is, because it has no other cause. */
    private static final Duration AFTERMATH = Duration.ofHours(1);

    /** What a force can break. The engine itself shows each of these, so no container has a say. */
    private static final Map<CheckResult.Kind, Reason> LEFT_BY_FORCE = Map.of(
            CheckResult.Kind.NETWORK, Reason.NETWORK_DEAD,
            CheckResult.Kind.OWN_GOSSIP, Reason.GOSSIP_DEAD,
            CheckResult.Kind.LOAD_BALANCER, Reason.STALE_LOAD_BALANCER,
            CheckResult.Kind.GOSSIP, Reason.OVERLAY_SPLIT);

    private CurePolicy() {}

    /**
     * {@return the plan for a host that has forced}
     *
     * @param seen a poll of a Swarm with a leader
     * @param sinceForce the time since this agent's last force
     * @param tried whether there was such a restart since that force
     * @param risk why a restart of this engine could do harm; empty if there is no known risk
     */
    public static Plan decide(
            ServiceHealth health,
            SwarmSnapshot seen,
            HealConfig heal,
            Duration sinceForce,
            BooleanSupplier tried,
            Supplier<String> risk,
            long nowNanos) {
        ServiceHealth.Fault fault = health.faults().stream()
                .filter(each -> LEFT_BY_FORCE.containsKey(each.check().kind()))
                .filter(each ->
                        sinceForce.compareTo(AFTERMATH) < 0 || each.check().kind() == CheckResult.Kind.LOAD_BALANCER)
                .min(Comparator.comparing(each -> each.check().kind() == CheckResult.Kind.GOSSIP))
                .orElse(null);
        if (fault == null) {
            return Plan.allWell();
        }
        Reason reason = Objects.requireNonNull(LEFT_BY_FORCE.get(fault.check().kind()));
        String text = fault.check().text();
        boolean split = reason == Reason.OVERLAY_SPLIT;
        long rank = seen.managers().stream()
                .filter(manager -> manager.id().compareTo(seen.nodeId()) < 0)
                .count();
        long until = fault.sinceNanos()
                + (split ? SPLIT_GRACE : GRACE).plus(STAGGER.multipliedBy(rank)).toNanos();
        if (until - nowNanos > 0) {
            return new Plan.Wait(Reason.SETTLING, text, until);
        }
        // A restart opens no firewall.
        if (tried.getAsBoolean()
                || (split && !health.texts(CheckResult.Kind.OVERLAY).isEmpty())) {
            return new Plan.Refuse(Reason.NO_CURE, text);
        }
        if (heal.restartEngine().isEmpty()) {
            return new Plan.Refuse(reason, "restart the engine: systemctl restart docker");
        }
        if (isNeededForQuorum(seen)) {
            return new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, "when this host's engine restarts");
        }
        String harm = harm(health, seen, risk);
        if (!harm.isEmpty()) {
            return new Plan.Refuse(Reason.RESTART_UNSAFE, text + "; " + harm);
        }
        // Last, so that a refusal stays in the status between two checks.
        return nowNanos - fault.seenNanos() > MAX_RESULT_AGE.toNanos()
                ? new Plan.Wait(Reason.SETTLING, text, nowNanos)
                : new Plan.Act(Action.RESTART_ENGINE, seen.nodeId(), reason, text, heal.mode() == HealMode.OBSERVE);
    }

    private static String harm(ServiceHealth health, SwarmSnapshot seen, Supplier<String> risk) {
        if (seen.cluster() != null && seen.cluster().autolock()) {
            return "the engine would start locked";
        }
        if (seen.self().filter(SwarmNode::isPaused).isPresent()) {
            return "this node is paused, and would start no new task";
        }
        // A dead network explains why tasks do not start. Any other cause may also keep those away that the restart
        // stops.
        boolean lacksTasks = health.networkUp()
                && health.missing().stream().anyMatch(text -> !text.contains(ServiceCheck.PORT_DEAD));
        return lacksTasks ? "not all tasks start" : risk.get();
    }

    private static boolean isNeededForQuorum(SwarmSnapshot seen) {
        int all = seen.managers().size();
        long others = seen.reachedManagers().stream()
                .filter(manager -> !manager.id().equals(seen.nodeId()))
                .count();
        return all > 1 && others <= all / 2;
    }
}
