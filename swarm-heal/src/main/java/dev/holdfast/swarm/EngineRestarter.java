package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.services.GossipCheck;
import dev.holdfast.swarm.services.ServiceWatcher;
import dev.holdfast.swarm.services.StaleLoadBalancers;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * Restarts the engine: for a cure, or right after a force that has damaged it. The force has just stopped this host's tasks, so a restart costs least
 * then. Healer thread only.
 */
final class EngineRestarter {

    /** How long to wait for the engine to list its networks, and for frozen tasks to end. */
    private static final Duration READY_WITHIN = Duration.ofSeconds(10);

    /** A working engine joins the gossip of its networks right after it has opened its port. */
    private static final Duration GOSSIP_WITHIN = Duration.ofSeconds(5);

    /** How long to wait for a task with a long stop grace period to end. */
    private static final Duration STOPPED_WITHIN = Duration.ofSeconds(30);

    /** How long after a restart a container that has not started is put down to that restart. */
    private static final Duration RETURN_WITHIN = Duration.ofMinutes(3);

    private final HealDependencies dependencies;
    private final HealClock clock;
    private final ServiceGateway gateway;
    private final EngineWatcher engine;
    private final ServiceWatcher services;
    private final Journal journal;
    private final Executor executor;
    private final Runnable updateStatus;

    /** The containers outside of services that ran before the last restart and have not started since: their last start, by id. */
    private final Map<String, Instant> awaited = new HashMap<>();

    private long restartedNanos;

    EngineRestarter(
            HealDependencies dependencies,
            EngineWatcher engine,
            ServiceWatcher services,
            Journal journal,
            Executor executor,
            Runnable updateStatus) {
        this.dependencies = dependencies;
        this.clock = dependencies.clock();
        this.gateway = dependencies.services();
        this.engine = engine;
        this.services = services;
        this.journal = journal;
        this.executor = executor;
        this.updateStatus = updateStatus;
    }

    /**
     * Runs the command, and notes which containers must come back.
     *
     * @param stillWanted asked last, after every write
     */
    ApiReply<String> run(List<String> command, BooleanSupplier stillWanted) {
        awaited.clear();
        if (gateway.standalone() instanceof ApiReply.Ok<List<StandaloneContainer>>(List<StandaloneContainer> all)) {
            all.stream()
                    .filter(each -> each.running() && each.meantToRun())
                    .forEach(each -> awaited.put(each.id(), each.startedAt()));
        }
        Runnable undo = services.beforeStoppingAll();
        ApiReply<String> reply = stillWanted.getAsBoolean() ? runAndPoll(command) : new ApiReply.NotAsked<>();
        // A command that ran and failed may have stopped the containers all the same.
        if (reply.wasNotSent()) {
            undo.run();
        }
        restartedNanos = clock.nanos();
        if (!(reply instanceof ApiReply.Ok<String>) && engine.state() != SwarmState.DOCKER_DOWN) {
            // The engine has not stopped, so whoever stops a container now means it.
            awaited.clear();
        }
        return reply;
    }

    /** Polls meanwhile, so that {@code track.swarm} and the other agents learn that the engine is down. */
    private ApiReply<String> runAndPoll(List<String> command) {
        FutureTask<ApiReply<String>> reply =
                new FutureTask<>(() -> dependencies.commands().apply(command));
        executor.execute(reply);
        while (true) {
            try {
                return reply.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                poll();
            } catch (ExecutionException e) {
                return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, String.valueOf(e.getCause()));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "the agent stops");
            }
        }
    }

    /**
     * Starts the containers that the last restart has left stopped, once each. For {@code unless-stopped} the engine takes any signal from
     * {@code docker kill} for a stop by hand, also the HUP of a reload. This only undoes what the agent did, so it asks for no policy.
     */
    void startLeftStopped() {
        if (clock.nanos() - restartedNanos > RETURN_WITHIN.toNanos()) {
            awaited.clear();
        }
        if (awaited.isEmpty()
                || !(gateway.standalone()
                        instanceof ApiReply.Ok<List<StandaloneContainer>>(List<StandaloneContainer> all))) {
            return;
        }
        for (StandaloneContainer each : all) {
            if (!each.running() && awaited.remove(each.id(), each.startedAt())) {
                Plan.Act act =
                        new Plan.Act(Action.START_CONTAINER, each.id(), Reason.STOPPED_BY_RESTART, each.name(), false);
                journal.perform(act, () -> gateway.start(each.id()));
            }
        }
        // The others still run on the old engine: the command may return before that has stopped.
        awaited.keySet()
                .retainAll(all.stream()
                        .filter(each -> each.startedAt().equals(awaited.get(each.id())))
                        .map(StandaloneContainer::id)
                        .toList());
    }

    private SwarmSnapshot poll() {
        SwarmSnapshot snapshot = engine.poll();
        updateStatus.run();
        return snapshot;
    }

    /** Restarts the engine if a service uses one of its {@link StaleLoadBalancers}; {@return whether it did} */
    boolean renewLoadBalancers(HealCycle.Authority authority, Instant forcedAt) {
        clock.await(() -> stale(forcedAt) instanceof ApiReply.Ok<List<LoadBalancer>>, READY_WITHIN);
        if (!(stale(forcedAt) instanceof ApiReply.Ok<List<LoadBalancer>>(List<LoadBalancer> stale))
                || stale.isEmpty()) {
            return false;
        }
        // The command may return before the engine has stopped. Only the old engine has the stale load balancers.
        BooleanSupplier renewed = () -> poll().selfIsLeader()
                && stale(Instant.MIN) instanceof ApiReply.Ok<List<LoadBalancer>>(List<LoadBalancer> left)
                && left.isEmpty();
        return restartIfSafe(authority, Reason.STALE_LOAD_BALANCER, StaleLoadBalancers.networks(stale), renewed);
    }

    /** {@return whether the engine has no gossip although its port is open} See {@link GossipCheck#isDead}. */
    boolean isGossipDead() {
        SwarmSnapshot snapshot = engine.snapshot();
        return snapshot != null
                && !clock.await(() -> !GossipCheck.isDead(gateway, snapshot.nodeAddress()), GOSSIP_WITHIN)
                && !Thread.currentThread().isInterrupted();
    }

    /** Restarts an engine without gossip; {@return whether it did} */
    boolean renewGossip(HealCycle.Authority authority) {
        return restartIfSafe(
                authority, Reason.GOSSIP_DEAD, "after the force", () -> poll().selfIsLeader() && !isGossipDead());
    }

    private boolean restartIfSafe(HealCycle.Authority authority, Reason reason, String detail, BooleanSupplier done) {
        String obstacle = obstacle(authority.config().heal());
        if (obstacle.isEmpty() && !gateway.slowStopRisk().text().isEmpty()) {
            obstacle = awaitSafeRestart();
        }
        if (obstacle.isEmpty() && !engine.leadsAloneNow()) {
            obstacle = "this node is no longer the only manager";
        }
        if (!obstacle.isEmpty()) {
            logSkipped(reason, detail, obstacle);
            return false;
        }
        return restart(authority, reason, detail, engine::leadsAloneNow, done);
    }

    private static void logSkipped(Reason reason, String detail, String obstacle) {
        LOG.warn(
                "Swarm: {} ({}); the agent does not restart it now: {} [{}]",
                reason.text(),
                detail,
                obstacle,
                reason.label());
    }

    /** Swarm starts other tasks again while a slow one stops, so every risk counts from now on. {@return the risk that stays} */
    private String awaitSafeRestart() {
        clock.await(
                () -> poll().selfIsLeader()
                        && gateway.engineRestartRisk().text().isEmpty(),
                STOPPED_WITHIN);
        return gateway.engineRestartRisk().text();
    }

    private ApiReply<List<LoadBalancer>> stale(Instant forcedAt) {
        SwarmSnapshot snapshot = engine.snapshot();
        return snapshot == null
                ? new ApiReply.NotAsked<>()
                : services.loadBalancers().find(gateway, snapshot.nodeAddress(), forcedAt);
    }

    private String obstacle(HealConfig heal) {
        if (heal.restartEngine().isEmpty()) {
            return "swarm.heal.restart-engine names no command";
        }
        if (heal.mode() == HealMode.OBSERVE) {
            return "the policy is observe";
        }
        // An engine can't end a frozen container, and would lose track of it.
        if (!clock.await(() -> gateway.containers().equals(gateway.allContainers()), READY_WITHIN)) {
            return "a task is frozen";
        }
        String risk = gateway.startRisk().text();
        return risk.isEmpty() ? gateway.standaloneRisk().text() : risk;
    }

    /**
     * On a slow host the engine can fail to stop its node in time, and then refuses every call. {@return whether this node leads after a restart}
     */
    boolean startStuckNode(HealCycle.Authority authority) {
        BooleanSupplier stuck = () -> BrokenNodeDiagnosis.isStuck(engine.poll());
        if (engine.state() != SwarmState.BROKEN || !stuck.getAsBoolean()) {
            return false;
        }
        String obstacle = obstacle(authority.config().heal());
        if (!obstacle.isEmpty()) {
            logSkipped(Reason.ENGINE_STUCK, "after the force", obstacle);
            return false;
        }
        return restart(authority, Reason.ENGINE_STUCK, "", stuck, () -> poll().selfIsLeader()) && engine.isLeaderNow();
    }

    /**
     * {@return whether the command succeeded}
     *
     * @param stillWanted asked again right before the command
     */
    private boolean restart(
            HealCycle.Authority authority,
            Reason reason,
            String detail,
            BooleanSupplier stillWanted,
            BooleanSupplier done) {
        // Without a subject it does not use up the one later restart that CurePolicy allows.
        Plan.Act act = new Plan.Act(Action.RESTART_ENGINE, "", reason, detail, false);
        ApiReply<String> reply = journal.perform(
                act,
                () -> run(
                        authority.config().heal().restartEngine(),
                        () -> stillWanted.getAsBoolean()
                                && authority.configLasts().getAsBoolean()));
        if (!(reply instanceof ApiReply.Ok<String>)) {
            return false;
        }
        clock.await(done, HealCycle.VERIFY_WITHIN);
        startLeftStopped();
        return true;
    }
}
