package dev.holdfast.swarm;

import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.condition.Conditions;
import dev.holdfast.swarm.condition.Situation;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.Maintenance;
import dev.holdfast.swarm.once.PartitionTieBreaker;
import dev.holdfast.swarm.promise.PromiseStore;
import dev.holdfast.swarm.repair.StaleVxlanCleaner;
import dev.holdfast.swarm.repair.StalledConnectionResetter;
import dev.holdfast.swarm.services.StaleLoadBalancers;
import dev.holdfast.swarm.services.StoppedTasks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link HealCycle} on its own thread; other threads only pass requests to it. From VRRP it learns only whether
 * this host is MASTER, and since when.
 *
 * <p>The healer writes its own log lines: one when the state changes, one when the decision changes, one for each force
 * call and its result.
 */
public final class SwarmHealer implements AutoCloseable {

    /** Poll interval while MASTER. */
    public static final Duration MASTER_POLL = Duration.ofSeconds(2);

    /** Poll interval otherwise. Less than {@link SwarmSnapshot#MAX_AGE}. */
    public static final Duration IDLE_POLL = Duration.ofSeconds(10);

    /** How soon a deploy is noticed. A task needs about as long to start. */
    private static final Duration CHANGE_POLL = Duration.ofSeconds(1);

    /** How long another agent's request to heal is valid. It is renewed in each round. */
    private static final Duration HEAL_REQUEST_VALIDITY = Duration.ofSeconds(15);

    private static final int ORDER_ROUNDS = 3;
    /** Shared by the classes of this package. */
    static final Logger LOG = LoggerFactory.getLogger(SwarmHealer.class);

    /**
     * The latest poll of the engine.
     *
     * @param stateSinceNanos since when every poll has had this state, without a gap, on the healer's clock
     * @param everInSwarm whether the engine was ever seen in a Swarm, also before a restart
     */
    public record Poll(SwarmSnapshot snapshot, long stateSinceNanos, boolean everInSwarm) {}

    /** A period as MASTER. The number distinguishes periods with the same start time. */
    private record MasterTerm(long number, long sinceNanos) {}

    /** Another agent's request that this host should act as if it were MASTER. */
    private record HealRequest(MasterTerm term, long untilNanos) {}

    /**
     * The active settings.
     *
     * @param ordered the policy that an operator set, or null
     */
    private record Settings(
            SwarmConfig configured,
            @Nullable HealMode ordered,
            @Nullable Instant since) {
        SwarmConfig config() {
            return ordered == null ? configured : configured.withMode(ordered);
        }

        HealMode mode() {
            return config().heal().mode();
        }
    }

    private final HealDependencies dependencies;
    private final HealClock clock;
    private final ExecutorService probes;
    private final Journal journal;
    private final HealRecorder recorder;
    private final EngineWatcher engine;
    private final PeerCoordinator peers;
    private final HealCycle cycle;
    private final StateVersionTracker versions;
    private final PromiseStore promises;
    private final Maintenance maintenance;
    private final Semaphore wake = new Semaphore(0);

    private final Queue<Runnable> commands = new ConcurrentLinkedQueue<>();

    private volatile Settings settings;
    private volatile boolean fastPolling;
    private volatile @Nullable MasterTerm term;
    private volatile @Nullable HealRequest healRequest;
    private long termCounter;
    private volatile boolean closed;
    private volatile HealStatus status;
    private volatile @Nullable Thread thread;

    /**
     * Creates a healer. It does nothing until {@link #start()}.
     *
     * @param maintenance called after each poll
     * @param probes runs blocking probes in parallel; the healer shuts it down
     */
    public SwarmHealer(
            SwarmConfig config,
            HealDependencies dependencies,
            Journal journal,
            HealListener listener,
            Maintenance maintenance,
            ExecutorService probes) {
        this.settings = new Settings(config, null, null);
        this.dependencies = dependencies;
        this.clock = dependencies.clock();
        this.probes = probes;
        this.journal = journal;
        StateFolder folder = journal.folder();
        this.recorder = new HealRecorder(journal, clock, listener);
        this.promises = new PromiseStore(folder, clock);
        this.versions = new StateVersionTracker(folder, promises, clock.nanos());
        this.engine = new EngineWatcher(dependencies, folder, versions, listener);
        this.peers = new PeerCoordinator(dependencies, engine, versions, promises);
        this.cycle = new HealCycle(
                dependencies, journal, recorder, engine, peers, promises, probes, () -> status = buildStatus());
        this.maintenance = maintenance;
        this.status = buildStatus();
    }

    // ---- the thread

    /** Starts the healer's thread. Call once. */
    public void start() {
        // A platform thread: the transport may pin its carrier for as long as the engine does not answer.
        thread = Thread.ofPlatform().daemon().name("swarm-healer").start(this::run);
    }

    /** Starts a thread that resets stalled connections and deletes stale VXLAN links. It ends with the healer. Call once. */
    public void startNetworkRepairs(StalledConnectionResetter.Connections connections, StaleVxlanCleaner.Links links) {
        Supplier<HealMode> policy = () -> closed ? HealMode.OBSERVE : settings.mode();
        var reconnector = new StalledConnectionResetter(
                connections, dependencies.managers(), dependencies.peers(), journal, clock, policy);
        var cleaner = new StaleVxlanCleaner(links, journal, clock, policy);
        Thread.ofPlatform().daemon().name("network-repairs").start(() -> {
            while (!closed) {
                if (!status.nodeId().isEmpty()) {
                    HealRecorder.runSafely(cleaner::run);
                }
                HealRecorder.runSafely(
                        () -> reconnector.run(status.managers(), status.state() == SwarmState.HAS_LEADER));
                LockSupport.parkNanos(StalledConnectionResetter.EVERY.toNanos());
            }
        });
    }

    private void run() {
        try {
            while (!closed) {
                pollAndWait();
            }
        } finally {
            // Not in close(), which would abort a running probe.
            probes.shutdownNow();
        }
    }

    private void pollAndWait() {
        long pause = IDLE_POLL.toNanos();
        try {
            pause = step();
        } catch (RuntimeException e) {
            if (!closed) {
                LOG.error("Swarm: a poll failed; trying again", e);
            }
        }
        try {
            awaitNextRound(pause);
        } catch (InterruptedException e) {
            LOG.debug("Swarm: interrupted between polls");
        }
    }

    private void awaitNextRound(long pause) throws InterruptedException {
        long end = System.nanoTime() + pause;
        while (!wake.tryAcquire(Math.min(end - System.nanoTime(), CHANGE_POLL.toNanos()), TimeUnit.NANOSECONDS)) {
            SwarmSnapshot seen = engine.snapshot();
            if (seen != null) {
                HealRecorder.runSafely(() -> cycle.services().betweenPolls(seen));
            }
            if (end - System.nanoTime() <= 0) {
                return;
            }
        }
        wake.drainPermits();
    }

    /**
     * One round: poll, decide, act, report.
     *
     * @return nanoseconds until the next round is due
     */
    long step() {
        runQueuedCommands();
        Plan plan = cycle.run(authority(false));
        if (plan.reason() == Reason.NOT_MASTER && healingTerm() != null) {
            // This host became MASTER during the poll.
            plan = new Plan.Wait(Reason.FIRST_LOOK, "", clock.nanos());
        }
        Poll poll = engine.latest();
        recorder.decided(plan, engine.state(), settings.config().enabled(), poll != null && poll.everInSwarm());
        status = buildStatus();
        maintain();
        return pause(plan).toNanos();
    }

    private Duration pause(Plan plan) {
        if (healingTerm() == null) {
            return fastPolling || peers.isAnyoneLeaderless() ? MASTER_POLL : IDLE_POLL;
        }
        if (engine.state() != SwarmState.NO_LEADER) {
            return MASTER_POLL;
        }
        // Wake up early if the wait ends before the next poll.
        Duration left = plan instanceof Plan.Wait wait
                ? Duration.ofNanos(wait.untilNanos() - clock.nanos())
                : Conditions.URGENT_POLL;
        return left.isPositive() && left.compareTo(Conditions.URGENT_POLL) < 0 ? left : Conditions.URGENT_POLL;
    }

    private void maintain() {
        SwarmSnapshot snapshot = engine.snapshot();
        if (snapshot != null) {
            HealRecorder.runSafely(() -> maintenance.maintain(new Maintenance.Round(
                    snapshot, term != null, clock.nanos(), () -> closed || settings.mode() == HealMode.OBSERVE)));
        }
    }

    /** Interrupts the healer's thread and waits up to a second for it. Does not undo a running force call. */
    @Override
    public void close() {
        closed = true;
        term = null;
        healRequest = null;
        wake.release();
        Thread running = thread;
        if (running != null) {
            running.interrupt();
            try {
                running.join(Duration.ofSeconds(1));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        runQueuedCommands();
        if (running == null) {
            probes.shutdownNow();
        }
    }

    // ---- permission to heal

    /**
     * Reports that this host is MASTER. Repeated calls change nothing.
     *
     * @param sinceNanos since when, on {@link HealClock#nanos()}, which is {@link System#nanoTime()}
     */
    public synchronized void masterSince(long sinceNanos) {
        if (term == null) {
            term = new MasterTerm(++termCounter, sinceNanos);
            wake.release();
        }
    }

    /** Reports that this host is not MASTER. Cancels a force call that has not started. */
    public synchronized void notMaster() {
        if (term != null) {
            term = null;
            wake.release();
        }
    }

    /** {@return the handler for healing requests: promises, a request to heal, and requests about services} */
    public PeerRequestHandler answers() {
        return (from, request) -> switch (request) {
            case PeerRequest.Promise promise ->
                promises.answer(
                        from,
                        promise,
                        peers.view(versions.nodeId()),
                        dependencies.peers().configured());
            case PeerRequest.Release release -> promises.release(from, release);
            case PeerRequest.Heal() -> acceptHealRequest(from);
            case PeerRequest.CheckServices() -> {
                requestServiceCheck();
                yield new PeerReply.Done("");
            }
            default -> new PeerReply.Refused("unknown-request", "not about healing");
        };
    }

    /** Checks the services again soon. May be called from any thread. */
    public void requestServiceCheck() {
        if (cycle.services().requestCheck()) {
            wake.release();
        }
    }

    /** The MASTER asks this node to heal because its copy is newer. All other conditions still apply. */
    private synchronized PeerReply acceptHealRequest(String from) {
        SwarmConfig now = settings.config();
        Poll poll = engine.latest();
        SwarmState state = poll == null ? null : poll.snapshot().state();
        if (closed || !now.enabled()) {
            return PeerReply.refused(Reason.DISABLED, "");
        }
        if (now.heal().mode() == HealMode.OBSERVE) {
            return PeerReply.refused(Reason.POLICY_OBSERVE, "");
        }
        if (state != SwarmState.NO_LEADER) {
            return new PeerReply.Refused("other-state", state == null ? "not polled yet" : state.name());
        }
        long nanos = clock.nanos();
        HealRequest before = healRequest;
        MasterTerm running = before != null && before.untilNanos() - nanos > 0 ? before.term() : null;
        MasterTerm given = running == null ? new MasterTerm(++termCounter, nanos) : running;
        healRequest = new HealRequest(given, nanos + HEAL_REQUEST_VALIDITY.toNanos());
        if (running == null) {
            LOG.info("Swarm: {} asks this node to heal because its state is newer", from);
            wake.release();
        }
        return new PeerReply.Done(status.plan().explanation());
    }

    /** {@return this host's term as MASTER, else the term of a valid request from a MASTER, else null} */
    private @Nullable MasterTerm healingTerm() {
        MasterTerm activeTerm = term;
        HealRequest given = healRequest;
        return activeTerm != null
                        || given == null
                        || given.untilNanos() - clock.nanos() <= 0
                        || !peers.isNewerThanMasters()
                ? activeTerm
                : given.term();
    }

    /** @param ordered whether an operator ordered it; that needs no MASTER, but a policy change cancels it */
    private HealCycle.Authority authority(boolean ordered) {
        SwarmConfig now = settings.config();
        MasterTerm activeTerm = ordered ? term : healingTerm();
        BooleanSupplier configUnchanged = () -> !closed && now.equals(settings.config());
        BooleanSupplier stillValid = () ->
                configUnchanged.getAsBoolean() && (ordered || (activeTerm != null && activeTerm.equals(healingTerm())));
        return new HealCycle.Authority(
                now, activeTerm == null ? null : activeTerm.sinceNanos(), configUnchanged, stillValid);
    }

    /**
     * Takes a new configuration from the next poll on. A different {@code dockerHost} needs a new healer. An
     * operator's policy stays unless the configured policy changed.
     */
    public synchronized void reconfigure(SwarmConfig changed) {
        Settings now = settings;
        boolean modeUnchanged = changed.heal().mode() == now.configured().heal().mode();
        settings = new Settings(changed, modeUnchanged ? now.ordered() : null, modeUnchanged ? now.since() : null);
        wake.release();
    }

    /** Sets whether to poll at the MASTER's rate even while not MASTER. */
    public void watchClosely(boolean wanted) {
        fastPolling = wanted;
        wake.release();
    }

    // ---- operator commands

    /**
     * Sets the policy, until the agent ends or a reload changes the configured one. It applies at once: it cancels a
     * pending force, but not one already sent to the engine.
     */
    public HealStatus setPolicy(HealMode mode) {
        HealMode configured;
        synchronized (this) {
            SwarmConfig file = settings.configured();
            configured = file.heal().mode();
            settings = mode == configured ? new Settings(file, null, null) : new Settings(file, mode, clock.now());
        }
        journal.note("policy", "policy " + mode.label() + ", set by an operator; configured: " + configured.label());
        wake.release();
        return status();
    }

    /** Polls and probes as {@link #order()} does, but changes nothing. Done on the healer's thread between two rounds. */
    public CompletableFuture<Situation> preview() {
        return submit(() -> cycle.examine(authority(true), 1));
    }

    /**
     * Forces a new cluster on an operator's order, if {@link Conditions#order} allows it: polls, probes, records,
     * calls, and verifies. May take several minutes. The order can be cancelled until it starts.
     */
    public CompletableFuture<HealOutcome> order() {
        return submit(() -> {
            LOG.warn("Swarm: an operator orders to heal now");
            HealCycle.Authority operator = authority(true);
            Plan plan = Conditions.order(cycle.examine(operator, ORDER_ROUNDS));
            HealOutcome outcome =
                    plan instanceof Plan.Act act ? cycle.force(operator, act, true) : HealOutcome.refused(plan);
            if (outcome.result() == null) {
                Plan why = outcome.plan();
                journal.note(
                        "order",
                        "order to heal not carried out: " + why.explanation() + " [" + why.reasonLabel() + "]");
            }
            status = buildStatus();
            return outcome;
        });
    }

    private <T> CompletableFuture<T> submit(Supplier<T> work) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        commands.add(() -> {
            if (closed || answer.isDone()) {
                answer.cancel(false);
                return;
            }
            try {
                answer.complete(work.get());
            } catch (RuntimeException e) {
                answer.completeExceptionally(e);
            }
        });
        wake.release();
        return answer;
    }

    private void runQueuedCommands() {
        for (Runnable order = commands.poll(); order != null; order = commands.poll()) {
            order.run();
        }
    }

    /**
     * The latest lines of the journal, oldest first.
     *
     * @throws IOException if it cannot be read
     */
    public List<String> journal(int lines) throws IOException {
        return journal.tail(lines);
    }

    // ---- status

    /** {@return the tasks that healing has stopped} */
    public StoppedTasks stoppedTasks() {
        return cycle.services().stopped();
    }

    /** {@return what is known about the load balancers that a force has cut off} */
    public StaleLoadBalancers loadBalancers() {
        return cycle.services().loadBalancers();
    }

    /** {@return the status after the latest poll, with the current policy} */
    public HealStatus status() {
        Settings now = settings;
        return status.withLatest(now.mode(), now.configured().heal().mode(), now.since(), term != null);
    }

    /** {@return the latest poll of the engine, null before the first} */
    public @Nullable Poll latest() {
        return engine.latest();
    }

    /** {@return what the guard of once tasks needs to know} */
    public PartitionTieBreaker.View onceView() {
        Poll poll = engine.latest();
        return new PartitionTieBreaker.View(settings.config().heal(), poll == null ? null : poll.snapshot());
    }

    /** {@return whether another agent sees a leader, or is MASTER and can heal} */
    public boolean canLeaveHealingToOthers() {
        return peers.canLeaveHealingToOthers(term != null, settings.mode() == HealMode.OBSERVE);
    }

    /**
     * {@return whether this host, which has no leader, should leave the addresses with their MASTER} It may be returning after a heal, with no tasks
     * or old ones. It need not heal if a MASTER sees a leader, and it can't while it is cut off.
     */
    public boolean isInDoubt() {
        return term == null
                && (cycle.isCutOff()
                        || peers.anyAgent(report -> report.master() && report.state() == SwarmState.HAS_LEADER));
    }

    /** {@return this node's id, also while the engine does not report it; empty if it is in no Swarm} */
    public String lastNodeId() {
        return versions.nodeId();
    }

    /** {@return how new this node's copy of the cluster is} */
    public StateVersion stateVersion() {
        return versions.stateVersion();
    }

    private HealStatus buildStatus() {
        Settings currentSettings = settings;
        SwarmConfig now = currentSettings.config();
        SwarmSnapshot snapshot = engine.snapshot();
        ClusterFacts cluster = engine.cluster();
        Plan plan = recorder.plan();
        ForceAttempts attempts = recorder.attempts();
        ForceAttempts.Call last = attempts.last();
        boolean leaderless = term != null && engine.state() == SwarmState.NO_LEADER;
        return new HealStatus(
                engine.state(),
                snapshot == null ? "" : snapshot.detail(),
                snapshot == null ? null : snapshot.fault(),
                snapshot == null ? null : engine.stateSinceWall(),
                snapshot == null ? null : clock.wall(snapshot.observedNanos()),
                now.heal().mode(),
                term != null,
                plan,
                plan instanceof Plan.Wait wait ? clock.wall(wait.untilNanos()) : null,
                attempts.inARow(clock.nanos(), now.heal().cooldown().toNanos()),
                recorder.forces(),
                recorder.refusals(),
                snapshot == null ? "" : snapshot.nodeId(),
                cluster != null ? cluster.id() : SwarmState.isOutOfOrder(engine.state()) ? versions.clusterId() : "",
                managers(),
                snapshot == null ? null : snapshot.leader().orElse(null),
                currentSettings.configured().heal().mode(),
                currentSettings.since(),
                last == null ? null : new HealStatus.LastForce(clock.wall(last.atNanos()), last.result()),
                versions.stateVersion(),
                leaderless ? cycle.outage() : null,
                cycle.services().health(),
                cycle.cure(),
                journal.counts(),
                now.enabled() ? cycle.diagnosis() : null,
                leaderless ? Conditions.all(cycle.situation(authority(false))) : List.of(),
                cycle.services().runningHere());
    }

    /** Without a leader nobody can tell who is reachable. */
    private List<Manager> managers() {
        return engine.state() == SwarmState.HAS_LEADER
                ? engine.managers()
                : engine.managers().stream()
                        .map(m -> new Manager(m.id(), m.hostname(), m.endpoint(), "", false))
                        .toList();
    }
}
