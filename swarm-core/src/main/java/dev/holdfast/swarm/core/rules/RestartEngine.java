package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.RestartHarm;
import dev.holdfast.swarm.core.cluster.RestartHarm.Victim;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Aftermath;
import dev.holdfast.swarm.core.services.NetworkCheck;
import dev.holdfast.swarm.core.services.StoppedTasks;
import dev.holdfast.swarm.core.services.TaskCheck;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Calm;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Restarts the engine for what this agent's own force has broken. It costs least right after the force, which has just
 * stopped this host's tasks. One later restart is the second chance: the first may have been unsafe, and a split shows
 * only when the others return. Any other fault is only reported.
 */
final class RestartEngine implements Rule {

    /** After this time Swarm has started the tasks again, so that every harm to them counts. */
    static final Duration TASKS_RETURN = Duration.ofSeconds(15);

    /** A working engine joins the gossip of its networks right after it has opened its port. */
    private static final Duration GOSSIP_WITHIN = Duration.ofSeconds(5);

    /** An engine's own port is open within 12 s of its start, or stays closed. */
    private static final Duration SETTLE = Duration.ofSeconds(30);

    /** A host that returns was seen to need up to 77 s to join the gossip. */
    private static final Duration SPLIT_SETTLE = Duration.ofSeconds(90);

    /** A later fault is not put down to the force. A stale load balancer is, because it has no other cause. */
    private static final Duration BLAME = Duration.ofHours(1);

    private static final Duration QUICKLY = Duration.ofSeconds(2);

    private static final Map<CheckResult.Kind, Reason> LEFT_BY_FORCE = Map.of(
            CheckResult.Kind.NETWORK, Reason.NETWORK_DEAD,
            CheckResult.Kind.OWN_GOSSIP, Reason.GOSSIP_DEAD,
            CheckResult.Kind.LOAD_BALANCER, Reason.STALE_LOAD_BALANCER,
            CheckResult.Kind.GOSSIP, Reason.OVERLAY_SPLIT);

    /** What runs here, and what a restart would do to it. */
    private static final List<Question<?>> COSTS =
            List.of(new Question.Containers(), new Question.Standalone(), new Question.RestartHarms());

    @Override
    public Plan decide(World world) {
        Aftermath after = Aftermath.of(world).orElse(null);
        Plan plan = after == null ? Plan.allWell() : wish(world, after);
        if (after == null || !(plan instanceof Plan.Act wish)) {
            return plan;
        }
        if (COSTS.stream().anyMatch(question -> world.answer(question).isEmpty())) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        boolean justStopped = isWithForce(wish) && after.lastStep().ended().isWithin(TASKS_RETURN, world.now());
        return harms(world, wish).stream()
                // A stuck node runs no tasks.
                .filter(harm -> harm.victim() == Victim.HOST || wish.reason() != Reason.ENGINE_STUCK)
                .filter(harm -> harm.victim() != Victim.TASK || !justStopped)
                .findFirst()
                .<Plan>map(harm -> new Plan.Refuse(Reason.RESTART_UNSAFE, wish.explanation() + "; " + harm.text()))
                .orElse(wish);
    }

    @Override
    public List<Need> needs(World world) {
        Aftermath after = Aftermath.of(world).orElse(null);
        if (after == null) {
            return List.of();
        }
        Plan wish = wish(world, after);
        boolean early = after.lasts(world.now());
        List<Question<?>> questions = new ArrayList<>(wish instanceof Plan.Act ? COSTS : List.of());
        if (world.hasLeader() && (early || wish instanceof Plan.Act)) {
            questions.addAll(List.of(new Question.Listens(), new Question.Networks()));
        }
        if (wish instanceof Plan.Act act && !isWithForce(act)) {
            questions.addAll(List.of(new Question.Services(), new Question.LivingNodes()));
        }
        boolean urgent = after.lastStep().ended().isWithin(TASKS_RETURN, world.now())
                || (early && !(wish instanceof Plan.Nothing));
        return questions.stream()
                .map(question -> new Need(question, urgent ? QUICKLY : SETTLE))
                .toList();
    }

    /** {@return the plan, whatever a restart would cost} */
    private static Plan wish(World world, Aftermath after) {
        SwarmSnapshot seen = world.engine().snapshot();
        boolean early = after.lasts(world.now());
        // On a slow host the engine can fail to stop its node in time, and then refuses every call.
        if (early && seen != null && seen.isStuck()) {
            return tried(after, act -> act.reason() == Reason.ENGINE_STUCK)
                    ? Plan.allWell()
                    : restart(world, true, Reason.ENGINE_STUCK, "after the force");
        }
        if (seen == null || seen.state() != SwarmState.HAS_LEADER) {
            return Plan.allWell();
        }
        Plan plan = early && world.engine().leadsAlone() ? withForce(world, after) : Plan.allWell();
        return plan instanceof Plan.Nothing ? later(world, after, seen) : plan;
    }

    private static Plan withForce(World world, Aftermath after) {
        Overlay overlay = world.value(new Question.Networks()).orElse(null);
        Timed<Boolean> port = world.answers().to(new Question.Listens()).orElse(null);
        if (overlay == null || port == null) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        List<LoadBalancer> stale = world.memory().announcements().staleIn(overlay);
        if (stale.isEmpty() && !(port.value() && overlay.lacksGossip())) {
            return Plan.allWell();
        }
        // The command may return before the engine has stopped.
        if (tried(after, _ -> true) || (stale.isEmpty() && !after.hasHeld(port, GOSSIP_WITHIN))) {
            return new Plan.Wait(Reason.SETTLING, "after the force", world.now());
        }
        return stale.isEmpty()
                ? restart(world, true, Reason.GOSSIP_DEAD, "after the force")
                : restart(world, true, Reason.STALE_LOAD_BALANCER, LoadBalancer.networks(stale));
    }

    private static Plan later(World world, Aftermath after, SwarmSnapshot seen) {
        List<CheckResult> faults = NetworkCheck.of(world, seen).stream()
                .filter(check -> !check.good())
                .toList();
        boolean recent = after.force().ended().isWithin(BLAME, world.now());
        CheckResult fault = faults.stream()
                .filter(each ->
                        recent ? LEFT_BY_FORCE.containsKey(each.kind()) : each.kind() == CheckResult.Kind.LOAD_BALANCER)
                .findFirst()
                .orElse(null);
        if (fault == null) {
            return Plan.allWell();
        }
        Reason reason = Objects.requireNonNull(LEFT_BY_FORCE.get(fault.kind()));
        boolean split = reason == Reason.OVERLAY_SPLIT;
        Moment until = lastChange(world, after, reason).plus(split ? SPLIT_SETTLE : SETTLE);
        if (world.now().isBefore(until)) {
            return new Plan.Wait(Reason.SETTLING, fault.text(), until);
        }
        // A restart opens no firewall.
        return hadSecondChance(after, reason)
                        || (split && faults.stream().anyMatch(each -> each.kind() == CheckResult.Kind.OVERLAY))
                ? new Plan.Refuse(Reason.NO_CURE, fault.text())
                : restart(world, false, reason, fault.text());
    }

    /** Gossip needs time after a node has come or a firewall was opened. And no restart of a working engine may interrupt an update. */
    private static Moment lastChange(World world, Aftermath after, Reason fault) {
        Calm calm = world.timers().calm();
        List<Moment> changes =
                new ArrayList<>(List.of(calm.nodes().since(), after.lastStep().ended()));
        after.since().last(Action.RESTART_ENGINE).ifPresent(restart -> changes.add(restart.ended()));
        world.answers().to(new Question.Listens()).ifPresent(answer -> changes.add(answer.since()));
        if (fault != Reason.NETWORK_DEAD) {
            changes.add(calm.specs().since());
            world.answers().to(new Question.Networks()).ifPresent(answer -> changes.add(answer.since()));
            world.answers().to(new Question.LivingNodes()).ifPresent(answer -> changes.add(answer.since()));
        }
        return Collections.max(changes);
    }

    private static boolean tried(Aftermath after, Predicate<Plan.Act> which) {
        return after.since().of(Action.RESTART_ENGINE).stream()
                .map(History.Entry::act)
                .anyMatch(which);
    }

    /** A crash may have come before the call. On a dead network no task runs, so one more try costs little. */
    private static boolean hadSecondChance(Aftermath after, Reason fault) {
        List<Result> tries = after.since().of(Action.RESTART_ENGINE).stream()
                .filter(entry -> !isWithForce(entry.act()))
                .map(History.Entry::result)
                .toList();
        return !tries.isEmpty() && !(fault == Reason.NETWORK_DEAD && tries.equals(List.of(Result.UNKNOWN)));
    }

    private static boolean isWithForce(Plan.Act act) {
        return act.call() instanceof Call.RestartEngine restart && restart.withForce();
    }

    private static Plan restart(World world, boolean withForce, Reason reason, String detail) {
        if (world.settings().heal().restartEngine().isEmpty()) {
            return new Plan.Refuse(
                    reason, "swarm.heal.restart-engine names no command; restart the engine: systemctl restart docker");
        }
        Map<String, Instant> containers = new TreeMap<>();
        for (StandaloneContainer each : world.value(new Question.Standalone()).orElse(List.of())) {
            if (each.running() && each.meantToRun()) {
                containers.put(each.id(), each.startedAt());
            }
        }
        return new Plan.Act(new Call.RestartEngine(withForce, StoppedTasks.here(world), containers), reason, detail);
    }

    private static List<RestartHarm> harms(World world, Plan.Act wish) {
        List<RestartHarm> told = world.value(new Question.RestartHarms()).orElse(null);
        List<TaskContainer> tasks = world.value(new Question.Containers()).orElse(null);
        SwarmSnapshot seen = world.engine().snapshot();
        if (told == null
                || tasks == null
                || seen == null
                || world.value(new Question.Standalone()).isEmpty()) {
            return List.of(RestartHarm.Kind.CONTAINERS_UNKNOWN.of(""));
        }
        List<RestartHarm> harms = new ArrayList<>(told);
        ClusterFacts cluster = world.cluster();
        if (cluster != null && cluster.autolock()) {
            harms.add(RestartHarm.Kind.AUTOLOCK.of(""));
        }
        if (seen.self().filter(SwarmNode::isPaused).isPresent()) {
            harms.add(RestartHarm.Kind.NODE_PAUSED.of(""));
        }
        // The force, or a dead network, explains why tasks do not start.
        if (!isWithForce(wish) && wish.reason() != Reason.NETWORK_DEAD && lacksTasks(world, seen)) {
            harms.add(RestartHarm.Kind.TASKS_DO_NOT_START.of(""));
        }
        return List.copyOf(harms);
    }

    private static boolean lacksTasks(World world, SwarmSnapshot seen) {
        return world.value(new Question.Services()).stream()
                .flatMap(all -> TaskCheck.of(world, seen, all).stream())
                .anyMatch(check -> !check.good() && check.kind() == CheckResult.Kind.TASKS);
    }
}
