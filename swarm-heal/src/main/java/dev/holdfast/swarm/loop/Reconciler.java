package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.address.AddressPolicy;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.PlanLog;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.whatif.Forecaster;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.HealEnvironment;
import dev.holdfast.swarm.sense.Sensors;
import dev.holdfast.swarm.sense.SignedReports;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reconciliation loop of self-healing.
 *
 * <pre>
 * sensors --> World --> rules, in order --> Gate --> Executor --> Docker, kernel
 * </pre>
 *
 * <p>The {@link World} is an immutable snapshot of everything that the agent knows. Each rule proposes actions for one
 * kind of problem, and the {@link Gate} applies the safety checks that are common to all rules.
 *
 * <p>Each <em>round</em> evaluates all rules against the current world, starts the queries that are due, and starts at
 * most one action. Actions run one at a time, except that an urgent one {@linkplain Action#mayOvertake may overtake} a
 * slow one. A round never blocks: queries, actions and disk writes run on other threads.
 *
 * <p>Only one thread may call {@link #runRound}. All other methods are thread-safe.
 */
public final class Reconciler {

    /** The file in the state directory that holds the {@link PersistentState}. */
    public static final String PERSISTENT_STATE_FILE = "memory.json";

    private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

    /** Rounds must also run periodically, because neither a peer's report nor its absence triggers one. */
    private static final Duration MAX_ROUND_INTERVAL = Duration.ofSeconds(2);

    private final HealEnvironment environment;
    private final Gate gate;
    private final HealListener listener;
    private final Runnable requestRound;
    private final CurrentWorld world;
    private final Journal journal;
    private final QueryScheduler queries;
    private final Executor executor;
    private final HealRequests healRequests;
    private final RejoinRequestHandler rejoinRequests;
    private final DecisionLog decisionLog;
    private final QuarantineKeeper quarantine;
    private final KeepRequests keepRequests;
    /** Whether a background write is running. There is at most one; a later round saves what changes meanwhile. */
    private final AtomicBoolean saving = new AtomicBoolean();
    /** The state that was last loaded or successfully written. */
    private volatile PersistentState savedState;

    /**
     * The action history as of the last successful {@link Journal#recordSettled}, which saves the results that were
     * determined afterward from Docker's state, for example for an action that a crash interrupted.
     */
    private volatile ActionHistory savedHistory = ActionHistory.EMPTY;
    /** The state at the start of the last background write. Used only by the thread that runs the rounds. */
    private @Nullable PersistentState lastSaveAttempt;
    /** The actions in progress. A round adds each one, and the executor's thread removes it. */
    private final Map<Rules, Plan.Act> running = new ConcurrentHashMap<>();

    /**
     * Creates the loop, and loads the persistent state and the journal of earlier runs.
     *
     * @param requestRound schedules a round as soon as possible; must not block
     */
    public Reconciler(
            SwarmConfig config, HealEnvironment environment, Gate gate, HealListener listener, Runnable requestRound) {
        this.environment = environment;
        this.gate = gate;
        this.listener = listener;
        this.requestRound = requestRound;
        this.savedState = environment
                .stateDirectory()
                .tryLoad(PERSISTENT_STATE_FILE, PersistentState.class)
                .orElse(PersistentState.INITIAL);
        this.world = new CurrentWorld(
                World.initial(environment.clock().timestamp(), config, savedState),
                environment,
                requestRound,
                listener);
        this.journal = new Journal(
                environment.stateDirectory(),
                environment.clock(),
                entry -> world.submit(new Observation.ActionRecorded(entry)));
        // The journal is loaded before the first poll. After a crash, the agent would otherwise mistake its own
        // --force-new-cluster for an operator's.
        journal.load().entries().forEach(entry -> world.apply(new Observation.ActionRecorded(entry)));
        this.queries = new QueryScheduler(environment, new Sensors(environment, journal), world);
        this.healRequests = new HealRequests(environment.clock(), gate, world, queries, journal);
        this.quarantine = new QuarantineKeeper(environment, world, journal);
        this.keepRequests = new KeepRequests(environment, world, quarantine, healRequests, journal);
        this.executor = new Executor(environment, gate, world, queries, journal, quarantine);
        this.rejoinRequests = new RejoinRequestHandler(world, environment.administration());
        this.decisionLog = new DecisionLog(journal, listener, savedState);
    }

    /** Runs one round, and returns the maximum delay until the next one. */
    public Duration runRound() {
        // Read this before the world. Otherwise an action could end between the two reads, and this round would start
        // it again, based on a world that lacks its result.
        Map<Rules, Plan.Act> runningBefore = new HashMap<>(running);
        advanceQuarantine();
        assessAddresses();
        Round round = currentRound();
        world.apply(round.toObservation());
        Timestamp now = round.world().now();
        Timestamp nextRound = queries.startDueQueries(round, now.plus(MAX_ROUND_INTERVAL));
        round.findNextToRun(runningBefore).ifPresent(rule -> executeInBackground(rule, (Plan.Act) round.plan(rule)));
        for (Plan plan : round.plans().values()) {
            if (plan instanceof Plan.Wait wait && now.isBefore(wait.until())) {
                nextRound = Timestamp.earlier(nextRound, wait.until());
            }
        }
        try {
            decisionLog.record(round);
        } catch (RuntimeException e) {
            listener.onInternalError(e);
        }
        saveInBackground(round.world());
        return nextRound.since(now);
    }

    private void advanceQuarantine() {
        try {
            quarantine.advance();
            keepRequests.forceIfChosen(recentWorld());
        } catch (RuntimeException e) {
            listener.onInternalError(e);
        }
    }

    /** Evaluates how well this host can serve its VIPs, and reports that to the listener. */
    private void assessAddresses() {
        try {
            AddressTracking tracking = AddressPolicy.evaluate(world.get());
            world.apply(new Observation.AddressesAssessed(tracking));
            listener.onAddressesAssessed(tracking);
        } catch (RuntimeException e) {
            listener.onInternalError(e);
        }
    }

    private void executeInBackground(Rules rule, Plan.Act act) {
        running.put(rule, act);
        environment.threads().start(() -> {
            try {
                ActionHistory.Entry ended = executor.run(rule, act);
                listener.onActionEnded(ended);
            } finally {
                running.remove(rule);
                requestRound.run();
            }
            if (act.action() == Action.FORCE) {
                // After forcing a new cluster, the rules need a poll at once to keep services with their data. The
                // regular poll may still be blocked in the Swarm node that Docker has just stopped.
                queries.run(new Query.PollDocker());
            }
        });
    }

    /** Writes the persistent state and pending journal notes in the background, if anything has changed. */
    private void saveInBackground(World current) {
        PersistentState state = current.persistentState();
        boolean shouldSave = shouldSaveState(current);
        boolean historyChanged = !current.history().equals(savedHistory);
        boolean hasWork = journal.hasPendingNotes() || shouldSave || historyChanged;
        if (!hasWork || !saving.compareAndSet(false, true)) {
            return;
        }
        lastSaveAttempt = state;
        environment.threads().start(() -> {
            try {
                if (shouldSave) {
                    writeState(state);
                }
                if (historyChanged && recordSettled(current)) {
                    savedHistory = current.history();
                }
                journal.flushNotes();
            } finally {
                saving.set(false);
            }
        });
    }

    /** Returns whether the state is unsaved. A failed write is repeated only once the storage is healthy again. */
    private boolean shouldSaveState(World current) {
        PersistentState state = current.persistentState();
        boolean storageHealthy = current.queryResults().is(new Query.CheckStorage(), StorageStatus.HEALTHY);
        boolean alreadyAttempted = state.equals(lastSaveAttempt);
        return !state.equals(savedState) && (storageHealthy || !alreadyAttempted);
    }

    private boolean recordSettled(World current) {
        return journal.recordSettled(
                current.history(), entry -> LOG.warn("{}", PlanLog.lineForLateResult(entry, current)));
    }

    private void writeState(PersistentState state) {
        boolean saved = environment.stateDirectory().trySave(PERSISTENT_STATE_FILE, state);
        if (saved) {
            savedState = state;
        }
    }

    /** Evaluates all rules now, without acting. A rule whose action is running keeps that action as its plan. */
    public Round currentRound() {
        Map<Rules, Plan.Act> runningBefore = new HashMap<>(running);
        return Round.evaluate(world.get(), gate).withPlans(runningBefore);
    }

    /** Returns the current world. */
    public World world() {
        return world.get();
    }

    /**
     * A much cheaper version of {@link #world}. The result includes all observations, but its clock and peer reports
     * may be up to a second old.
     */
    public World recentWorld() {
        return world.recent(Duration.ofSeconds(1));
    }

    /** Queues an observation and triggers a round. Never blocks. */
    public void submit(Observation observation) {
        world.submit(observation);
    }

    /** Triggers a round. Never blocks. */
    public void wake() {
        requestRound.run();
    }

    /** Runs a query immediately and waits for its result. */
    public <T> T query(Query<T> query) {
        return queries.run(query);
    }

    /**
     * Turns the forecast of a forced recovery into a refusal if a proxy or plugin would block the request to Docker.
     */
    private PeerReply.Forecast checkWriteAccess(PeerReply.Forecast forecast) {
        if (forecast.verdict() != PeerReply.Forecast.Verdict.FORCE) {
            return forecast;
        }
        return environment
                .swarm()
                .findSwarmWriteRejection()
                .map(rejection ->
                        Forecaster.refusal(new Plan.Refuse(Reason.DOCKER_SOCKET_RESTRICTED, rejection), world.get()))
                .orElse(forecast);
    }

    /** Replies to another agent within about two seconds. A request for an action is passed on to the rules. */
    public PeerReply handlePeerRequest(String requester, PeerRequest request) {
        return switch (request) {
            case PeerRequest.WhatIf whatIf -> {
                queries.run(new Query.CheckStorage());
                World current = world.get().hasLeader()
                        ? queries.runAndGetWorld(
                                List.of(new Query.InspectDaemon(), new Query.ListStandaloneContainers()))
                        : world.get();
                yield checkWriteAccess(Forecaster.forecast(current, whatIf, gate));
            }
            case PeerRequest.Images(Set<String> names) ->
                environment.services().listImageTags() instanceof ApiReply.Ok<Set<String>>(var tags)
                        ? new PeerReply.Images(
                                names.stream().filter(tags::contains).collect(Collectors.toSet()))
                        : new PeerReply.NoAnswer("Docker does not list its images");
            case PeerRequest.Heal _ -> healRequests.handlePeerRequest(requester);

            case PeerRequest.TasksEnd _ -> {
                submit(new Observation.PeerRequested(requester, request));
                yield new PeerReply.Done("");
            }

            case PeerRequest.Standing(String nodeId) -> rejoinRequests.nodeStatus(nodeId);
            case PeerRequest.Attest attest -> new SignedReports(environment).answer(attest, world.get());
            case PeerRequest.Inventory _ -> rejoinRequests.inventory();
            case PeerRequest.Readmit readmit -> rejoinRequests.readmit(requester, readmit);

            default -> new PeerReply.Refused("unknown-request", "not a recovery request");
        };
    }

    public HealRequests healRequests() {
        return healRequests;
    }

    public KeepRequests keepRequests() {
        return keepRequests;
    }

    public Journal journal() {
        return journal;
    }

    /** Returns, for each reason, how often a rule has started to refuse since this process started. */
    public Map<Reason, Long> refusalCounts() {
        return decisionLog.refusalCounts();
    }
}
