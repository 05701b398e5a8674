package dev.holdfast.swarm;

import dev.holdfast.swarm.SwarmHealer.HealOutcome;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.KnownManagers;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.Outage;
import dev.holdfast.swarm.cluster.RaftMembership;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.condition.Conditions;
import dev.holdfast.swarm.condition.Situation;
import dev.holdfast.swarm.config.HealConfig;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.config.SwarmConfig;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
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
import java.util.concurrent.CompletableFuture;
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
     * @param configLasts whether the configuration, with an operator's policy, is still this one; asked right before a
     *     call
     * @param lasts whether all of this still holds; asked right before a force
     */
    record Authority(
            SwarmConfig config, @Nullable Long masterSinceNanos, BooleanSupplier configLasts, BooleanSupplier lasts) {}

    private final HealDependencies ports;
    private final HealClock clock;
    private final StateFolder folder;
    private final Executor executor;
    /** Updates the status before the slow force call. */
    private final Runnable acting;

    private final HealRecorder recorder;
    private final EngineWatcher engine;
    private final EvidenceGatherer evidence;
    private final PeerCoordinator peers;
    private final PromiseStore promises;
    private final Proposer proposer;
    private final ServiceWatcher services;
    private final BrokenNodeWatcher diagnoses;
    private final OverlayNetworkRecovery revival;
    private final Journal journal;
    private final CureRunner cures;
    private Outage outage;
    /** What stopped the last force right before the call, and when another one may be tried. */
    private @Nullable Plan stopped;

    private long retryNanos;

    HealCycle(
            HealDependencies ports,
            Journal journal,
            HealRecorder recorder,
            EngineWatcher engine,
            PeerCoordinator peers,
            PromiseStore promises,
            Executor executor,
            Runnable acting) {
        this.ports = ports;
        this.clock = ports.clock();
        this.folder = journal.folder();
        this.executor = executor;
        this.acting = acting;
        this.recorder = recorder;
        this.engine = engine;
        this.evidence = new EvidenceGatherer(ports, executor);
        this.peers = peers;
        this.promises = promises;
        this.proposer = new Proposer(ports.peers(), promises, clock, ports.random(), executor);
        this.services = new ServiceWatcher(ports.services(), ports.peers(), ports.managers(), folder, clock, executor);
        this.diagnoses = new BrokenNodeWatcher(ports, engine, folder, executor);
        this.revival = new OverlayNetworkRecovery(ports, engine, folder, journal);
        this.journal = journal;
        this.cures = new CureRunner(ports, services, journal);
        this.outage = Outage.unknown(clock.nanos(), 0);
    }

    /** Runs one round; {@return the resulting plan} */
    Plan run(Authority mine) {
        if (!mine.config().enabled()) {
            engine.forget();
            return Conditions.decide(situation(mine));
        }
        load(mine.config());
        SwarmSnapshot seen = poll(mine);
        revival.finish();
        ask(mine);
        Plan plan = Conditions.decide(situation(mine));
        if (plan instanceof Plan.Act act && !act.dryRun()) {
            HealOutcome outcome = stopped != null && retryNanos - clock.nanos() > 0
                    ? HealOutcome.refused(stopped)
                    : force(mine, act, false);
            plan = outcome.result() == null ? outcome.plan() : Conditions.decide(situation(mine));
        }
        proposer.release();
        services.refreshRunningHere(seen.state());
        cures.run(engine.snapshot(), mine.config().heal(), mine.configLasts());
        return plan;
    }

    // ---- poll

    /** Loads the saved state. Nothing is forced until this succeeds, because earlier attempts must count. */
    private void load(SwarmConfig config) {
        if (recorder.loadOnce(config.heal().backoffMax())) {
            engine.load();
            revival.resume();
        }
    }

    private SwarmSnapshot poll(Authority mine) {
        SwarmSnapshot seen = engine.poll();
        recorder.finish(seen);
        services.polled(seen);
        diagnoses.polled(seen, mine.config().vips(), recorder.attempts());

        return seen;
    }

    /** Polls and probes for an operator, even if not MASTER. Several rounds tolerate a lost packet. */
    Situation examine(Authority mine, int rounds) {
        load(mine.config());
        poll(mine);
        for (int i = 0; i < rounds && (i == 0 || clock.pause()); i++) {
            gather(mine, false);
        }
        // A leader may have been elected meanwhile.
        poll(mine);
        return situation(mine);
    }

    // ---- ask the others

    /**
     * Probes in every round without a leader, so that sightings cover the whole hold. It starts during the election, to
     * notice managers that return later because this host was cut off.
     */
    private void ask(Authority mine) {
        evidence.learn(engine.snapshot());
        SwarmState state = mine.masterSinceNanos() == null ? null : engine.state();
        switch (state) {
            case NO_LEADER -> gather(mine, mine.config().heal().mode() != HealMode.OBSERVE);
            case ELECTING -> {
                evidence.gather(engine.membership(), List.of(), null, peers.present());
                peers.forget();
            }
            case null, default -> {
                evidence.forget();
                peers.forget();
            }
        }
    }

    /** @param asking whether the agent with the newer copy is asked to heal */
    private void probe(Authority mine, boolean asking) {
        HealConfig heal = mine.config().heal();
        RaftMembership membership = engine.membership();
        CompletableFuture<List<AgentReport>> open = CompletableFuture.supplyAsync(
                        () -> ports.statuses().ask(membership.others()), executor)
                .exceptionally(_ -> List.of());
        SwarmSnapshot seen = engine.snapshot();
        boolean wasCutOff = evidence.gather(
                membership,
                heal.mode() == HealMode.EAGER ? List.of() : heal.effectiveWitnesses(),
                seen == null ? null : AdvertiseAddress.literal(seen.nodeAddress()),
                peers.present());
        if (wasCutOff) {
            // Another host may be forcing right now, with its port closed.
            engine.reconnected();
        }
        peers.consult(heal, asking, open.join());
    }

    /** Probes, and finds out which services still run. */
    private void gather(Authority mine, boolean asking) {
        probe(mine, asking);
        SwarmSnapshot seen = engine.snapshot();
        long since = engine.waitingSince();
        long hold = mine.config().heal().hold().toNanos();
        outage = seen == null
                ? Outage.unknown(since, 0)
                : services.outage(seen, peers.services(), expectedBack(engine.leaderlessSince()), since, hold);
    }

    /** {@return the managers whose agents announced a temporary absence: the reason by node id} */
    private Map<String, String> expectedBack(long lostNanos) {
        Map<String, String> agents = ports.peers().expectedBack(lostNanos);
        Map<String, String> expected = new HashMap<>();
        for (Manager manager : engine.membership().others()) {
            Endpoint there = manager.endpoint();
            String why = there == null ? null : agents.get(ports.peers().beside(there));
            why = why != null ? why : ports.statuses().expectedBack(manager, lostNanos);
            if (why != null) {
                expected.put(manager.id(), why);
            }
        }
        return expected;
    }

    /** {@return all that is known, for the conditions} */
    Situation situation(Authority mine) {
        SwarmConfig config = mine.config();
        SwarmSnapshot seen = engine.snapshot();
        Set<InetAddress> local =
                engine.state() == SwarmState.NO_LEADER ? ports.addresses().current() : Set.of();
        return new Situation(
                config.enabled(),
                config.heal(),
                mine.masterSinceNanos(),
                seen,
                diagnoses.latest(),
                engine.stateSince(),
                engine.graceUntil(config.heal().bootGrace()),
                engine.membership(),
                engine.cluster(),
                evidence.latest(),
                peers.latest(),
                outage,
                AdvertiseAddress.choose(
                        config.advertiseAddress(), seen == null ? "" : seen.nodeAddress(), local, config.vips()),
                recorder.attempts(),
                clock.nanos());
    }

    // ---- force

    /**
     * Forces a new cluster.
     *
     * @param ordered whether an operator's order replaces the precautions and the others' promises
     */
    HealOutcome force(Authority mine, Plan.Act decided, boolean ordered) {
        SwarmSnapshot seen = engine.snapshot();
        if (!recorder.isLoaded() || seen == null) {
            return HealOutcome.refused(new Plan.Refuse(Reason.STATE_NOT_SAVED, "the journal cannot be read"));
        }
        boolean promised = mine.config().heal().mode() == HealMode.QUORUM && !ordered;
        Plan denied = promised ? proposer.ask(peers.view(seen.nodeId()), engine.membership()) : null;
        if (denied != null) {
            return HealOutcome.refused(denied);
        }
        // Write first: a slow disk must not delay the call after the final poll.
        KnownManagers before = engine.managersBefore(seen);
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
        Runnable notStopped = () -> {};
        try {
            engine.poll();
            notStopped = services.beforeStoppingAll();
            stopped = finalPoll(mine, seen.nodeId(), ordered ? Conditions::order : Conditions::decide, promised);
        } catch (CancellationException e) {
            stopped = new Plan.Refuse(Reason.MASTERSHIP_LOST, "the agent stops");
        }
        if (stopped != null) {
            // An interrupted thread can't write files, and the attempt would count.
            boolean interrupted = Thread.interrupted();
            retryNanos = clock.nanos() + RETRY.toNanos();
            promises.takeBack(lastCall);
            notStopped.run();
            journal.cancelled(id, stopped.explanation());
            if (interrupted) {
                Thread.currentThread().interrupt();
                throw new CancellationException("the agent stopped before a force");
            }
            return HealOutcome.refused(stopped);
        }
        // Only log it: the journal already has the attempt.
        recorder.decided(decided, seen.state(), false);
        acting.run();
        InetAddress address = InetAddress.ofLiteral(decided.subject());
        return call(
                mine,
                decided,
                id,
                new SwarmGateway.ForceRequest(address, engine.raftPort(seen.nodeId()), engine.dataPathPort()));
    }

    /** Polls until a result is fresh enough; {@return null if the engine may be called now} */
    private @Nullable Plan finalPoll(
            Authority mine, String nodeId, Function<Situation, Plan> decide, boolean promised) {
        for (int i = 0; i < FINAL_POLL_TRIES; i++) {
            // A slow engine alone can use up the time, so later tries poll it first.
            // An election after that needs other managers, which the probes find.
            SwarmSnapshot seen = i == 0 ? null : poll(mine);
            long started = seen == null ? clock.nanos() : seen.observedNanos();
            Instant startedAt = clock.wall(started);
            if (seen == null) {
                gather(mine, false);
                seen = poll(mine);
            } else {
                probe(mine, false);
            }
            Plan again = decide.apply(situation(mine));
            if (!(again instanceof Plan.Act)) {
                return again;
            }
            if (!seen.nodeId().equals(nodeId)) {
                return new Plan.Wait(Reason.FIRST_LOOK, "the node has just changed", clock.nanos());
            }
            // Record the force, once. One without promises also gets an epoch, which marks its copy as newer.
            if (i == 0) {
                Reason late = promised ? proposer.begin(nodeId) : promises.beginUnpromised(nodeId);
                if (late != null) {
                    return new Plan.Refuse(late, "right before the call");
                }
            }
            if (!mine.lasts().getAsBoolean()) {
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

    private HealOutcome call(Authority mine, Plan.Act decided, String id, SwarmGateway.ForceRequest request) {
        String answer;
        boolean accepted = false;
        try {
            ApiReply<String> reply = ports.gateway().forceNewCluster(request);
            accepted = reply instanceof ApiReply.Ok<String>;
            answer = reply.text();
        } catch (RuntimeException e) {
            answer = "the call failed: " + e;
        }
        // The answer proves nothing: a force that succeeded can report an error. Only the state does.
        boolean leads = clock.await(engine::isLeaderNow, VERIFY_WITHIN);
        boolean network = leads && revival.ensure(request, accepted, mine.configLasts());
        // The call has changed the node, whatever it answered: the hold begins again.
        engine.breakHere(clock.nanos());
        SwarmSnapshot seen = engine.snapshot();
        ForceResult result = seen == null || !seen.selfIsLeader()
                ? ForceResult.FAILURE
                : network ? ForceResult.SUCCESS : ForceResult.NETWORK_DEAD;
        long pause = result == ForceResult.FAILURE
                ? recorder.attempts().backoff(mine.config().heal(), ports.random())
                : 0;
        String detail = answer + "; afterwards: " + (seen == null ? "unknown" : seen.state() + ", " + seen.detail());
        recorder.forced(id, result, pause, detail);
        evidence.expire();
        return new HealOutcome(decided, result, detail);
    }

    // ---- for the status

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
