package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.cluster.CheckResult;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Chooses the least disruptive fix for an unreachable service. Pure.
 *
 * <p>A fix stops running tasks, so it is used only for faults that a firewall does not explain: a name that resolves to
 * old tasks, a published port that answers only on other nodes, a task that local containers no longer reach, or a dead
 * or split overlay network.
 */
public final class CurePolicy {

    /**
     * Wait this long after the last change of the nodes and of the service: a host that returns was seen to need up to
     * 77 s.
     */
    static final Duration FAULT_GRACE = Duration.ofSeconds(90);

    /** An engine's own port is open within 12 s of its start, or stays closed. */
    static final Duration NETWORK_GRACE = Duration.ofSeconds(30);

    /**
     * Delay between the engine restarts of two agents. They check every 10 s, so they notice an engine that is down.
     */
    static final Duration ENGINE_STAGGER = Duration.ofSeconds(30);

    /** Delay between two agents that see the same fault. Longer than the longest check interval. */
    static final Duration SERVICE_STAGGER = Duration.ofSeconds(75);

    /** An older result must be checked again before acting. */
    static final Duration MAX_RESULT_AGE = Duration.ofSeconds(5);

    /** Limit per hour for each kind of fix. For engine restarts the limit is one. */
    static final int MAX_FIXES_PER_HOUR = 3;

    /** Faults of the engine while its tasks run. They explain wrong names and ports, and only a restart of the engine ends them. */
    static final Set<CheckResult.Kind> NEEDS_ENGINE_RESTART =
            Set.of(CheckResult.Kind.GOSSIP, CheckResult.Kind.OWN_GOSSIP, CheckResult.Kind.LOAD_BALANCER);

    /** Faults that a force leaves in the engine. No firewall explains them, so they are cured even if their check never passed. */
    static final Set<CheckResult.Kind> LEFT_BY_FORCE =
            Set.of(CheckResult.Kind.OWN_GOSSIP, CheckResult.Kind.LOAD_BALANCER);

    private CurePolicy() {}

    /**
     * Decides from this node's view; each agent fixes what it sees.
     *
     * @param seen a poll of a Swarm with a leader
     * @param canRestart whether there is a command that restarts the engine
     * @param begun how many fixes of a kind were begun within the last hour
     * @param risk {@link ServiceGateway#restartRisk} by the id of a service, and {@link ServiceGateway#engineRestartRisk} by that of this node
     */
    public static Plan decide(
            ServiceHealth health,
            SwarmSnapshot seen,
            HealMode mode,
            boolean canRestart,
            ToIntFunction<Action> begun,
            UnaryOperator<String> risk,
            long nowNanos) {
        boolean engineFault = health.faults().stream()
                .anyMatch(fault -> NEEDS_ENGINE_RESTART.contains(fault.check().kind()));
        List<Plan> plans = health.faults().stream()
                .filter(fault -> !engineFault || cure(fault.check()) != Action.REFRESH_SERVICE)
                .filter(fault -> isCurable(fault.check(), seen.nodeId()))
                // A worker knows the tasks only from another agent, so it stops none of them.
                .filter(fault ->
                        seen.state() != SwarmState.WORKER || fault.check().kind() == CheckResult.Kind.NETWORK)
                // Without the engine's network no name resolves, so nothing else is tried.
                .filter(fault -> health.networkUp() || fault.check().kind() == CheckResult.Kind.NETWORK)
                .sorted(Comparator.comparing((ServiceHealth.Fault fault) -> !fault.worked())
                        .thenComparing(fault -> cure(fault.check())))
                .map(fault -> {
                    Plan plan = plan(fault, seen, health, mode, canRestart, begun, nowNanos);
                    if (plan instanceof Plan.Act act) {
                        plan = ifSafe(act, fault.check().subject(), seen, health, risk);
                    }
                    // Last, so that a refusal stays in the status between two checks.
                    boolean stale = nowNanos - fault.seenNanos() > MAX_RESULT_AGE.toNanos();
                    return plan instanceof Plan.Act && stale
                            ? new Plan.Wait(Reason.SETTLING, plan.detail(), nowNanos)
                            : plan;
                })
                .toList();
        return plans.stream()
                .filter(Plan.Act.class::isInstance)
                .findFirst()
                .orElse(plans.isEmpty() ? Plan.allWell() : plans.getFirst());
    }

    private static Plan ifSafe(
            Plan.Act act, String subject, SwarmSnapshot seen, ServiceHealth health, UnaryOperator<String> risk) {
        boolean engine = act.action() == Action.RESTART_ENGINE;
        boolean lacksTasks = health.faults().stream()
                .map(ServiceHealth.Fault::check)
                .filter(check -> !check.text().contains(ServiceCheck.PORT_DEAD))
                .anyMatch(check -> check.kind() == CheckResult.Kind.TASKS
                        && (engine || check.subject().equals(subject)));
        String why = seen.nodes().stream()
                .filter(node -> node.isReady() && node.isPaused())
                .filter(node -> !engine || node.id().equals(seen.nodeId()))
                .findFirst()
                .map(node -> "the node " + node.hostname() + " is paused, and would start no new task")
                // An engine with a dead network serves nobody, so there is nothing to lose.
                .orElseGet(() -> act.reason() == Reason.NETWORK_DEAD
                        ? ""
                        : lacksTasks ? "not all tasks start" : risk.apply(subject));
        return why.isEmpty() ? act : new Plan.Refuse(Reason.RESTART_UNSAFE, act.detail() + "; " + why);
    }

    private static Action cure(CheckResult check) {
        return switch (check.kind()) {
            case NETWORK, GOSSIP, OWN_GOSSIP, LOAD_BALANCER -> Action.RESTART_ENGINE;
            case LOCAL_TASK -> Action.RESTART_TASK;
            default -> Action.REFRESH_SERVICE;
        };
    }

    private static Plan plan(
            ServiceHealth.Fault fault,
            SwarmSnapshot seen,
            ServiceHealth health,
            HealMode mode,
            boolean canRestart,
            ToIntFunction<Action> begun,
            long nowNanos) {
        CheckResult check = fault.check();
        Action action = cure(check);
        boolean task = action == Action.RESTART_TASK;
        boolean engine = action == Action.RESTART_ENGINE;
        boolean network = check.kind() == CheckResult.Kind.NETWORK;
        boolean leftByForce = LEFT_BY_FORCE.contains(check.kind());
        Reason reason = switch (check.kind()) {
            case NETWORK -> Reason.NETWORK_DEAD;
            case OWN_GOSSIP -> Reason.GOSSIP_DEAD;
            case LOAD_BALANCER -> Reason.STALE_LOAD_BALANCER;
            default -> Reason.NOT_REACHED;
        };
        // All managers see the same split. If the restart of one does not help, that of the others would not either.
        if (check.kind() == CheckResult.Kind.GOSSIP && rank(seen, health) > 0) {
            return leaveToFirstManager(fault, seen, nowNanos);
        }
        long until = fault.sinceNanos() + grace(check, rank(seen, health)).toNanos();
        if (until - nowNanos > 0) {
            return new Plan.Wait(Reason.SETTLING, check.text(), until);
        }
        if (!fault.worked() || (!task && !network && !leftByForce && isRestartUseless(check, health, begun))) {
            return network
                    ? new Plan.Refuse(
                            Reason.NETWORK_DEAD, "restarting the engine did not help; see journalctl -u docker")
                    : new Plan.Refuse(Reason.NO_CURE, check.text());
        }
        // Without a leader, the tasks that a restart stops would not come back.
        boolean leaderUnknown =
                seen.state() == SwarmState.WORKER && !health.readyNodes().contains(seen.nodeId());
        if (engine && (!canRestart || leaderUnknown)) {
            String first = leaderUnknown ? "if docker node ls answers on a manager, " : "";
            return new Plan.Refuse(reason, first + "restart the engine: systemctl restart docker");
        }
        if (engine && seen.cluster() != null && seen.cluster().autolock()) {
            return new Plan.Refuse(Reason.RESTART_UNSAFE, check.text() + "; the engine would start locked");
        }
        if (engine && (isNeededForQuorum(seen) || (!network && seen.managers().size() == 2))) {
            return new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, "when this host's engine restarts");
        }
        if (begun.applyAsInt(action) >= (engine ? 1 : MAX_FIXES_PER_HOUR)) {
            return new Plan.Refuse(Reason.CURED_LATELY, check.text());
        }
        return new Plan.Act(
                action, task ? check.target() : check.subject(), reason, check.text(), mode == HealMode.OBSERVE);
    }

    private static Plan leaveToFirstManager(ServiceHealth.Fault fault, SwarmSnapshot seen, long nowNanos) {
        String detail = fault.check().text()
                + seen.managers().stream()
                        .min(Comparator.comparing(Manager::id))
                        .map(first -> "; only the agent on " + first.displayName() + " does that")
                        .orElse("");
        long until = fault.sinceNanos() + grace(fault.check(), 1).toNanos();
        return until - nowNanos > 0
                ? new Plan.Wait(Reason.SETTLING, detail, until)
                : new Plan.Refuse(Reason.NO_CURE, detail);
    }

    /** Where several agents may act on the same fault, they take turns by their rank. */
    private static Duration grace(CheckResult check, long rank) {
        return switch (check.kind()) {
            case NETWORK, OWN_GOSSIP, LOAD_BALANCER -> NETWORK_GRACE.plus(ENGINE_STAGGER.multipliedBy(rank));
            case LOCAL_TASK -> FAULT_GRACE;
            default -> FAULT_GRACE.plus(SERVICE_STAGGER.multipliedBy(rank));
        };
    }

    /** A restart does not help while gossip is blocked, which spreads the names, or VXLAN, which the mesh uses, or if a refresh did not help. */
    private static boolean isRestartUseless(CheckResult check, ServiceHealth health, ToIntFunction<Action> begun) {
        return health.faults().stream().anyMatch(fault -> switch (fault.check().kind()) {
            case OVERLAY -> true;
            case ADDRESS -> check.kind() == CheckResult.Kind.MESH;
            case NAME ->
                check.kind() != CheckResult.Kind.GOSSIP
                        && !fault.worked()
                        && begun.applyAsInt(Action.REFRESH_SERVICE) > 0;
            default -> false;
        });
    }

    private static boolean isCurable(CheckResult check, String ownNodeId) {
        return switch (check.kind()) {
            case NODE, OVERLAY, TASKS, PORT, CONTAINER, ADDRESS, NOT_CHECKED -> false;
            case NETWORK, GOSSIP, OWN_GOSSIP, LOAD_BALANCER, NAME, LOCAL_TASK -> true;
            // Between this host and another there may be a firewall.
            case MESH -> check.target().startsWith(ownNodeId + ":");
        };
    }

    /** {@return how many nodes act before this one: the managers by id, then the workers} */
    private static long rank(SwarmSnapshot seen, ServiceHealth health) {
        List<String> managers = seen.managers().stream().map(Manager::id).toList();
        boolean worker = seen.state() == SwarmState.WORKER;
        Stream<String> sameRole =
                worker ? health.readyNodes().stream().filter(id -> !managers.contains(id)) : managers.stream();
        return (worker ? managers.size() : 0)
                + sameRole.filter(id -> id.compareTo(seen.nodeId()) < 0).count();
    }

    /**
     * {@return whether the quorum is lost without this manager} False with two managers or fewer, where a
     * restart always interrupts the quorum.
     */
    private static boolean isNeededForQuorum(SwarmSnapshot seen) {
        long all = seen.managers().size();
        long others = seen.managers().stream()
                .filter(manager -> !manager.id().equals(seen.nodeId()) && manager.isReached())
                .count();
        return seen.state() != SwarmState.WORKER && all > 2 && others <= all / 2;
    }
}
