package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.address.AddressPolicy;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.RejoinGossip;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.whatif.Forecasts;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.Ports;
import dev.holdfast.swarm.sense.Sensors;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The control loop that heals the Swarm.
 *
 * <pre>
 * sensors --> World --> rules, in order --> Gate --> Executor (one at a time) --> Docker, kernel
 * </pre>
 *
 * <p>Each <em>round</em> evaluates all rules against the current {@link World}, starts the queries that are due, and
 * starts at most one action. A round never blocks: queries, actions and disk writes run on other threads.
 *
 * <p>Only one thread may call {@link #step}. All other methods are thread-safe.
 */
public final class Reconciler {

    /** The file in the state folder that holds the {@link Memory}. */
    public static final String MEMORY_FILE = "memory.json";

    /** Rounds must also run periodically, because neither a peer's report nor its absence triggers one. */
    private static final Duration MAX_ROUND_INTERVAL = Duration.ofSeconds(2);

    private final Ports environment;
    private final Gate gate;
    private final HealListener listener;
    private final Runnable requestRound;
    private final CurrentWorld world;
    private final Journal journal;
    private final Senses queries;
    private final Executor executor;
    private final Orders orders;
    private final DroppedChanges dropped;
    private final RejoinAnswers rejoinRequests;
    private final Decisions decisionLog;
    private final AtomicBoolean saving = new AtomicBoolean();
    private volatile Memory savedState;
    private @Nullable Memory lastSaveAttempt;
    private volatile @Nullable RunningAction running;

    private record RunningAction(Rules rule, Plan.Act act) {}

    /**
     * Creates the loop, and loads the persistent state and the journal of earlier runs.
     *
     * @param requestRound schedules a round as soon as possible; must not block
     */
    public Reconciler(Settings settings, Ports environment, Gate gate, HealListener listener, Runnable requestRound) {
        this.environment = environment;
        this.gate = gate;
        this.listener = listener;
        this.requestRound = requestRound;
        this.savedState =
                Objects.requireNonNullElse(environment.folder().loadOrNull(MEMORY_FILE, Memory.class), Memory.EMPTY);
        this.world = new CurrentWorld(
                World.start(environment.clock().moment(), settings, savedState), environment, requestRound, listener);
        this.journal = new Journal(
                environment.folder(), environment.clock(), entry -> world.tell(new Observation.Recorded(entry)));
        // The journal is loaded before the first poll. After a crash, the agent would otherwise mistake its own
        // --force-new-cluster for an operator's.
        journal.load().entries().forEach(entry -> world.apply(new Observation.Recorded(entry)));
        this.queries = new Senses(environment, new Sensors(environment, journal), world);
        this.orders = new Orders(environment.clock(), gate, world, queries, journal);
        this.executor = new Executor(environment, gate, world, queries, journal);
        this.dropped = new DroppedChanges(environment, world, queries, journal);
        this.rejoinRequests = new RejoinAnswers(world, environment.administration());
        this.decisionLog = new Decisions(journal, listener, savedState);
    }

    /** Runs one round, and returns the maximum delay until the next one. */
    public Duration step() {
        // Read before the world, so that an idle executor implies that the world has the last action's result.
        boolean executorIdle = running == null;
        assessAddresses();
        Round round = round();
        world.apply(round.planned());
        Moment now = round.world().now();
        Moment nextRound = queries.askWhatIsDue(round, now.plus(MAX_ROUND_INTERVAL));
        for (Rules rule : Rules.values()) {
            if (round.plan(rule) instanceof Plan.Act act && executorIdle) {
                executorIdle = false;
                execute(rule, act);
            } else if (round.plan(rule) instanceof Plan.Wait wait && now.isBefore(wait.until())) {
                nextRound = Moment.earlier(nextRound, wait.until());
            }
        }
        try {
            decisionLog.tell(round);
        } catch (RuntimeException e) {
            listener.failed(e);
        }
        save(round.world());
        return nextRound.since(now);
    }

    private void assessAddresses() {
        try {
            Following tracking = AddressPolicy.follow(world.get());
            world.apply(new Observation.Followed(tracking));
            listener.followed(tracking);
        } catch (RuntimeException e) {
            listener.failed(e);
        }
    }

    private void execute(Rules rule, Plan.Act act) {
        running = new RunningAction(rule, act);
        environment.threads().start(() -> {
            try {
                listener.acted(executor.run(rule, act));
            } finally {
                running = null;
                requestRound.run();
            }
            if (act.action() == Action.FORCE) {
                // Services must be pinned to their data at once, and the regular poll may hang on the old node.
                queries.ask(new Question.Poll());
            }
        });
    }

    /** Writes the persistent state and pending journal notes in the background, if anything has changed. */
    private void save(World current) {
        Memory state = current.memory();
        // A failed write is retried only once the storage is healthy again.
        boolean storageHealthy = current.answer(new Question.Disk()).equals(Optional.of(Storage.WELL));
        boolean shouldSave = !state.equals(savedState) && (storageHealthy || !state.equals(lastSaveAttempt));
        // If the agent crashed during a force, the force has succeeded if this node is now the only manager.
        Optional<History.Entry> confirmedForce = Recovery.of(current)
                .map(Recovery::entry)
                .filter(force ->
                        force.result() == Result.UNKNOWN && current.engine().leadsAlone());
        if ((journal.hasNotes() || shouldSave || confirmedForce.isPresent()) && saving.compareAndSet(false, true)) {
            lastSaveAttempt = state;
            environment.threads().start(() -> {
                try {
                    if (shouldSave && environment.folder().trySave(MEMORY_FILE, state)) {
                        savedState = state;
                    }
                    confirmedForce.ifPresent(journal::confirm);
                    journal.writeNotes();
                } finally {
                    saving.set(false);
                }
            });
        }
    }

    /** Evaluates all rules now, without acting. A rule whose action is running keeps that action as its plan. */
    public Round round() {
        RunningAction action = running;
        Round round = Round.of(world.get(), gate);
        return action == null ? round : round.with(action.rule(), action.act());
    }

    /** Returns the current world. */
    public World world() {
        return world.get();
    }

    /** Queues an observation and triggers a round. Never blocks. */
    public void tell(Observation observation) {
        world.tell(observation);
    }

    /** Triggers a round. Never blocks. */
    public void wake() {
        requestRound.run();
    }

    /** Runs a query immediately and waits for its result. */
    public <T> T ask(Question<T> query) {
        return queries.ask(query);
    }

    /** Replies to another agent within about two seconds. A request for an action is passed on to the rules. */
    public PeerReply answer(String requester, PeerRequest request) {
        return switch (request) {
            case PeerRequest.WhatIf whatIf -> {
                queries.ask(new Question.Disk());
                yield Forecasts.of(world.get(), whatIf, gate);
            }
            case PeerRequest.Heal _ -> orders.askedToHeal(requester);

            case PeerRequest.TasksEnd _ -> {
                tell(new Observation.Requested(requester, request));
                yield new PeerReply.Done("");
            }

            case PeerRequest.Drain _ -> {
                tell(new Observation.Requested(requester, request));
                yield RejoinGossip.answer(requester, world());
            }
            case PeerRequest.Dismiss _ -> dropped.dismiss(requester);

            case PeerRequest.Standing(String nodeId) -> rejoinRequests.standing(nodeId);
            case PeerRequest.Inventory _ -> rejoinRequests.inventory();
            case PeerRequest.Readmit readmit -> rejoinRequests.readmit(requester, readmit);

            default -> new PeerReply.Refused("unknown-request", "not about healing");
        };
    }

    public Orders orders() {
        return orders;
    }

    public DroppedChanges dropped() {
        return dropped;
    }

    public Journal journal() {
        return journal;
    }

    /** Returns, for each reason, how often a rule has started to refuse since this process started. */
    public Map<Reason, Long> refusals() {
        return decisionLog.refusals();
    }
}
