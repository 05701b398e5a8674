package dev.holdfast.swarm;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.condition.Conditions;
import dev.holdfast.swarm.condition.Situation;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.promise.PromiseStore;
import dev.holdfast.swarm.promise.Proposer;
import dev.holdfast.swarm.services.ServiceWatcher;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One round of healing: poll, probe the others, check the conditions, write the journal, poll again, force, verify, and
 * fix the services. Healer thread only.
 */
final class HealCycle {

    /**
     * How old the last poll may be when the engine is called: longer than its probes take, shorter than an election.
     */
    static final Duration FINAL_POLL_MAX_AGE = Duration.ofSeconds(6);

    /** If this many final polls are all too slow, the round does not force. */
    private static final int FINAL_POLL_TRIES = 3;

    /** Pause after the final poll cancelled a force, because each try writes to disk and asks the other agents. */
    private static final Duration RETRY = Duration.ofSeconds(10);

    /** How long a force may take to show this node as leader. */
    static final Duration VERIFY_WITHIN = Duration.ofSeconds(60);

    /**
     * The permission for a round to act.
     *
     * @param config the configuration of this round
     * @param masterSinceNanos null if this host is neither MASTER nor was asked to heal by one
     * @param configLasts whether the configuration, including an operator's policy, is unchanged; asked right before a
     *     call
     * @param lasts whether the configuration and the MASTER term are unchanged; asked right before a force
     */
    record Authority(
            SwarmConfig config, @Nullable Long masterSinceNanos, BooleanSupplier configLasts, BooleanSupplier lasts) {}

    private final HealDependencies dependencies;
    private final HealClock clock;
    private final StateFolder folder;
    /** Updates the status around slow calls. */
    private final Runnable updateStatus;

    private final HealRecorder recorder;
    private final EngineWatcher engine;
    private final EvidenceGatherer evidence;
    private final PeerCoordinator peers;
    private final PromiseStore promises;
    private final Proposer proposer;
    private final ServiceWatcher services;
    private final BrokenNodeWatcher diagnoses;
    private final OverlayNetworkRecovery overlayRecovery;
    private final EngineRestarter restarter;
    private final Journal journal;
    private final CureRunner cures;
    private Outage outage;
    /** Why the last force was cancelled right before the call; null if it was not. */
    private @Nullable Plan cancelReason;

    private long retryNanos;

    HealCycle(
            HealDependencies dependencies,
            Journal journal,
            HealRecorder recorder,
            EngineWatcher engine,
            PeerCoordinator peers,
            PromiseStore promises,
            Executor executor,
            Runnable updateStatus) {
        this.dependencies = dependencies;
        this.clock = dependencies.clock();
        this.folder = journal.folder();
        this.updateStatus = updateStatus;
        this.recorder = recorder;
        this.engine = engine;
        this.evidence = new EvidenceGatherer(dependencies, executor);
        this.peers = peers;
        this.promises = promises;
        this.proposer = new Proposer(dependencies.peers(), promises, clock, dependencies.random(), executor);
        this.services = new ServiceWatcher(
                dependencies.services(), dependencies.peers(), dependencies.managers(), folder, clock, executor);
        this.diagnoses = new BrokenNodeWatcher(dependencies, engine, folder);
        this.overlayRecovery = new OverlayNetworkRecovery(dependencies, engine, folder, journal);
        this.restarter = new EngineRestarter(dependencies, engine, services, journal, executor, updateStatus);
        this.journal = journal;
        this.cures = new CureRunner(dependencies, services, journal, restarter);
        this.outage = Outage.unknown(clock.nanos(), 0);
    }

    /** Runs one round; {@return the resulting plan} */
    Plan run(Authority authority) {
        if (!authority.config().enabled()) {
            engine.forget();
            return Conditions.decide(situation(authority));
        }
        load(authority.config());
        SwarmSnapshot snapshot = poll(authority);
        overlayRecovery.finish();
        restarter.startLeftStopped();
        probeIfLeaderless(authority);
        Plan plan = Conditions.decide(situation(authority));
        if (plan instanceof Plan.Act act && !act.dryRun()) {
            HealOutcome outcome = cancelReason != null && retryNanos - clock.nanos() > 0
                    ? HealOutcome.refused(cancelReason)
                    : force(authority, act, false);
            plan = outcome.result() == null ? outcome.plan() : Conditions.decide(situation(authority));
        }
        proposer.release();
        services.refreshRunningHere(snapshot.state());
        ForceAttempts.Call forced = recorder.attempts().last();
        if (forced != null) {
            cures.run(
                    engine.snapshot(),
                    authority.config().heal(),
                    Duration.ofNanos(clock.nanos() - forced.atNanos()),
                    authority.configLasts());
        }
        return plan;
    }

    // ---- poll

    /** Loads the saved state. Nothing is forced until this succeeds, because earlier attempts must count. */
    private void load(SwarmConfig config) {
        if (recorder.loadOnce(config.heal().backoffMax())) {
            engine.load();
            overlayRecovery.resume();
        }
    }

    private SwarmSnapshot poll(Authority authority) {
        SwarmSnapshot snapshot = engine.poll();
        recorder.finish(snapshot);
        services.polled(snapshot);
        diagnoses.polled(snapshot, authority.config().vips(), recorder.attempts());
        return snapshot;
    }

    /** Polls and probes for an operator, even if not MASTER. Several rounds tolerate a lost packet. */
    Situation examine(Authority authority, int rounds) {
        load(authority.config());
        poll(authority);
        for (int i = 0; i < rounds && (i == 0 || clock.pause()); i++) {
            gather(authority, false);
        }
        // A leader may have been elected meanwhile.
        poll(authority);
        return situation(authority);
    }

    // ---- ask the others

    /**
     * Probes in every round without a leader, so that sightings cover the whole hold. It starts during the election, to
     * notice managers that return later because this host was cut off.
     */
    private void probeIfLeaderless(Authority authority) {
        evidence.learn(engine.snapshot());
        SwarmState state = authority.masterSinceNanos() == null ? null : engine.state();
        switch (state) {
            case NO_LEADER -> gather(authority, authority.config().heal().mode() != HealMode.OBSERVE);
            case ELECTING -> {
                evidence.gather(engine.membership(), List.of(), null, peers.present());
                peers.forget();
            }
            case null, default -> {
                if (engine.state() == SwarmState.NO_LEADER) {
                    // A host without a link is not MASTER. It must still notice the cut, for when it becomes one.
                    probeNetwork(authority.config().heal(), RaftMembership.UNKNOWN, List.of());
                    if (peers.anyAgent(report -> report.state() == SwarmState.HAS_LEADER)) {
                        engine.leaderSeenElsewhere();
                    }
                }
                evidence.forget();
                peers.forget();
            }
        }
    }

    /** @param requestHeal whether to ask the agent with the newer copy to heal */
    private void probe(Authority authority, boolean requestHeal) {
        HealConfig heal = authority.config().heal();
        RaftMembership membership = engine.membership();
        probeNetwork(heal, membership, peers.present());
        // The agent that is asked may not see what hides the managers here.
        boolean mayAsk = requestHeal && !Conditions.mayHideQuorum(situation(authority));
        peers.consult(heal, mayAsk);
        if (peers.latest().reports().stream().anyMatch(report -> report.state() == SwarmState.HAS_LEADER)) {
            engine.leaderSeenElsewhere();
        }
    }

    /** Probes the witnesses and these managers. */
    private void probeNetwork(HealConfig heal, RaftMembership membership, List<String> agents) {
        SwarmSnapshot snapshot = engine.snapshot();
        boolean wasCutOff = evidence.gather(
                membership,
                heal.mode() == HealMode.EAGER ? List.of() : heal.effectiveWitnesses(),
                snapshot == null ? null : AdvertiseAddress.literal(snapshot.nodeAddress()),
                agents);
        if (wasCutOff) {
            // Another host may be forcing right now, with its port closed.
            engine.restartWaiting();
        }
    }

    /** Probes, and finds out which services still run. */
    private void gather(Authority authority, boolean requestHeal) {
        probe(authority, requestHeal);
        SwarmSnapshot snapshot = engine.snapshot();
        long since = engine.waitingSince();
        long hold = authority.config().heal().hold().toNanos();
        outage = snapshot == null
                ? Outage.unknown(since, 0)
                : services.outage(snapshot, peers.services(), expectedBack(engine.leaderlessSince()), since, hold);
    }

    /** {@return the managers whose agents announced a temporary absence: the reason by node id} */
    private Map<String, String> expectedBack(long lostNanos) {
        Map<String, String> agents = dependencies.peers().expectedBack(lostNanos);
        Map<String, String> expected = new HashMap<>();
        for (Manager manager : engine.membership().others()) {
            Endpoint endpoint = manager.endpoint();
            String why =
                    endpoint == null ? null : agents.get(dependencies.peers().agentAt(endpoint));
            if (why != null) {
                expected.put(manager.id(), why);
            }
        }
        return expected;
    }

    /** {@return all that is known, for the conditions} */
    Situation situation(Authority authority) {
        SwarmConfig config = authority.config();
        SwarmSnapshot snapshot = engine.snapshot();
        Set<InetAddress> local = engine.state() == SwarmState.NO_LEADER
                ? dependencies.addresses().current()
                : Set.of();
        ClusterFacts cluster = engine.cluster();
        if (cluster == null
                && engine.state() == SwarmState.NO_LEADER
                && dependencies.gateway().isKeyEncrypted()) {
            // The agent has never seen a leader here, and only a leader tells the settings.
            cluster = new ClusterFacts("", true, 0, null, 0);
        }
        return new Situation(
                config.enabled(),
                config.heal(),
                authority.masterSinceNanos(),
                snapshot,
                diagnoses.latest(),
                engine.stateSince(),
                engine.graceUntil(config.heal().bootGrace()),
                engine.membership(),
                cluster,
                evidence.latest(),
                peers.latest(),
                outage,
                AdvertiseAddress.choose(
                        config.advertiseAddress(),
                        snapshot == null ? "" : snapshot.nodeAddress(),
                        local,
                        config.vips()),
                recorder.attempts(),
                clock.nanos());
    }

    // ---- force

    /**
     * Forces a new cluster.
     *
     * @param ordered whether an operator's order replaces the overridable conditions and the other agents' promises
     */
    HealOutcome force(Authority authority, Plan.Act decided, boolean ordered) {
        SwarmSnapshot snapshot = engine.snapshot();
        if (!recorder.isLoaded() || snapshot == null) {
            return HealOutcome.refused(new Plan.Refuse(Reason.STATE_NOT_SAVED, "the journal cannot be read"));
        }
        boolean needsPromises = authority.config().heal().mode() == HealMode.QUORUM && !ordered;
        Plan denied = needsPromises ? proposer.ask(peers.view(snapshot.nodeId()), engine.membership()) : null;
        if (denied != null) {
            return HealOutcome.refused(denied);
        }
        // Write first: a slow disk must not delay the call after the final poll.
        KnownManagers before = engine.managersBefore(snapshot);
        String id = UUID.randomUUID().toString();
        try {
            folder.save(KnownManagers.FILE_BEFORE_HEAL, before.content(clock.now()));
            // Avoid a gap in polling if writes are slow.
            engine.poll();
            journal.before(id, decided, before.managers());
        } catch (IOException e) {
            return HealOutcome.refused(new Plan.Refuse(Reason.STATE_NOT_SAVED, e.toString()));
        }
        PromiseStore.Called lastCall = promises.called();
        Runnable undoStoppedTasks = () -> {};
        try {
            engine.poll();
            undoStoppedTasks = services.beforeStoppingAll();
            // With a slow engine, too much time between two polls would restart the hold time.
            engine.poll();
            cancelReason = finalPoll(
                    authority, snapshot.nodeId(), ordered ? Conditions::order : Conditions::decide, needsPromises);
        } catch (CancellationException e) {
            cancelReason = new Plan.Refuse(Reason.MASTERSHIP_LOST, "the agent stops");
        }
        if (cancelReason != null) {
            // Clear the flag: an interrupted thread can't record the cancellation, so the attempt would count.
            boolean interrupted = Thread.interrupted();
            retryNanos = clock.nanos() + RETRY.toNanos();
            promises.takeBack(lastCall);
            undoStoppedTasks.run();
            journal.cancelled(id, cancelReason.explanation());
            if (interrupted) {
                Thread.currentThread().interrupt();
                throw new CancellationException("the agent stopped before a force");
            }
            return HealOutcome.refused(cancelReason);
        }
        // Only log it: the journal already has the attempt.
        recorder.decided(decided, snapshot.state(), /* enabled= */ false, /* everInSwarm= */ true);
        updateStatus.run();
        InetAddress address = InetAddress.ofLiteral(decided.subject());
        return call(
                authority,
                decided,
                id,
                new SwarmGateway.ForceRequest(address, engine.raftPort(snapshot.nodeId()), engine.cluster()));
    }

    /** Polls until a result is fresh enough; {@return null if the engine may be called now} */
    private @Nullable Plan finalPoll(
            Authority authority, String nodeId, Function<Situation, Plan> decide, boolean needsPromises) {
        for (int i = 0; i < FINAL_POLL_TRIES; i++) {
            // A slow engine alone can use up the time, so later tries poll it first.
            // An election after that needs other managers, which the probes find.
            SwarmSnapshot snapshot = i == 0 ? null : poll(authority);
            long started = snapshot == null ? clock.nanos() : snapshot.observedNanos();
            Instant startedAt = clock.wall(started);
            if (snapshot == null) {
                gather(authority, false);
                snapshot = poll(authority);
            } else {
                probe(authority, false);
            }
            Plan again = decide.apply(situation(authority));
            if (!(again instanceof Plan.Act)) {
                return again;
            }
            if (!snapshot.nodeId().equals(nodeId)) {
                return new Plan.Wait(Reason.FIRST_LOOK, "the node has just changed", clock.nanos());
            }
            // Record the force, once. A force without promises also gets an epoch, which marks its copy as newer.
            if (i == 0) {
                Reason refusal = needsPromises ? proposer.begin(nodeId) : promises.beginUnpromised(nodeId);
                if (refusal != null) {
                    return new Plan.Refuse(refusal, "right before the call");
                }
            }
            if (!authority.lasts().getAsBoolean()) {
                return new Plan.Refuse(Reason.MASTERSHIP_LOST, "right before the call");
            }
            // Check both clocks: the monotonic one stops while the host is suspended.
            if (clock.nanos() - started <= FINAL_POLL_MAX_AGE.toNanos()
                    && Duration.between(startedAt, clock.now()).compareTo(FINAL_POLL_MAX_AGE) <= 0) {
                return null;
            }
        }
        return new Plan.Refuse(Reason.STALE_EVIDENCE, "this host is too slow to act on what it has just seen");
    }

    private HealOutcome call(Authority authority, Plan.Act decided, String id, SwarmGateway.ForceRequest request) {
        Instant calledAt = clock.now();
        String answer;
        boolean accepted = false;
        try {
            ApiReply<String> reply = dependencies.gateway().forceNewCluster(request);
            accepted = reply instanceof ApiReply.Ok<String>;
            answer = reply.text();
        } catch (RuntimeException e) {
            answer = "the call failed: " + e;
        }
        // The answer proves nothing: a force that succeeded can report an error. Only the state does.
        boolean leads = clock.await(engine::isLeaderNow, VERIFY_WITHIN);
        updateStatus.run();
        // After a call that failed, this node may have won an ordinary election.
        boolean forced = leads && (accepted || engine.leadsAloneNow());
        boolean restarted = forced && restarter.renewLoadBalancers(authority, calledAt);
        boolean networkWorks =
                leads && overlayRecovery.ensure(request, accepted && !restarted, authority.configLasts());
        if (networkWorks && !restarted && restarter.isGossipDead()) {
            restarted = restarter.renewGossip(authority);
            networkWorks = restarted && overlayRecovery.isAlive(request) && !restarter.isGossipDead();
        }
        if (restarter.startStuckNode(authority)) {
            restarted = true;
            networkWorks = overlayRecovery.isAlive(request);
        }
        // The call has changed the node, whatever it answered: restart the hold time.
        engine.restartStateTimer(clock.nanos());
        SwarmSnapshot snapshot = engine.snapshot();
        ForceResult result = snapshot == null || !snapshot.selfIsLeader()
                ? ForceResult.FAILURE
                : networkWorks ? ForceResult.SUCCESS : ForceResult.NETWORK_DEAD;
        long pause = result == ForceResult.FAILURE
                ? recorder.attempts().backoff(authority.config().heal(), dependencies.random())
                : 0;
        String detail = answer + "; afterwards: "
                + (snapshot == null ? "unknown" : snapshot.state() + ", " + snapshot.detail());
        if (forced && !restarted) {
            // The engine keeps the option in memory, and uses it for every start of its manager.
            detail +=
                    "; restart Docker on this host when the other managers are back: until then, a disk error makes it force again by itself."
                            + " That stops this host's tasks once more: run holdfast handover before it, and holdfast test after it";
        }
        recorder.forced(id, result, pause, detail);
        evidence.expire();
        services.forced();
        return new HealOutcome(decided, result, detail);
    }

    // ---- for the status

    /** {@link EvidenceGatherer#isCutOff} */
    boolean isCutOff() {
        return evidence.isCutOff();
    }

    Plan cure() {
        return cures.plan();
    }

    /** {@return what the services have lost, as of the latest round without a leader} */
    Outage outage() {
        return outage;
    }

    ServiceWatcher services() {
        return services;
    }

    /** {@return the current diagnosis, or null} */
    @Nullable
    BrokenNodeDiagnosis diagnosis() {
        return diagnoses.latest();
    }
}
