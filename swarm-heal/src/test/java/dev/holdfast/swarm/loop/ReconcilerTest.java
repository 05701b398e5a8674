package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.force.ManualRepair;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.host.FakeAddresses;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.journal.Journal;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests the path from a rule's plan to the Docker call, including crashes, slow disks and failing sensors. The example
 * action is the forced recovery. The agent journals the action, repeats its queries to decide once more (the "final
 * check"), and only then calls Docker.
 *
 * <p>The agent runs on m1, one of two managers. {@code loseLeader()} fails the leader m2 and makes m1 the VRRP
 * MASTER, which forces after the recovery delay of 30 s. Time is simulated, so long runs are cheap; they show that
 * nothing else happens later. An {@link InternalError} simulates a crash, because the agent does not catch it.
 */
class ReconcilerTest {
    /** After this many failed recoveries in a row, the agent pauses for a long cooldown. */
    private static final int MAX_CONSECUTIVE_FORCES = 3;

    /** Runs after each write to the state directory. */
    private InMemoryStateDirectory.Sync onWrite = () -> {};

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory(() -> onWrite.run()));

    private String journalText() {
        return ((InMemoryStateDirectory) fixture.stateDirectory).readText(Journal.FILE);
    }

    /** Runs the event once, between the recovery's first journal line ("attempt") and the final check. */
    private void afterForceIsJournaled(Runnable event) {
        onWrite = () -> {
            if (journalText().contains("\"attempt\"")) {
                onWrite = () -> {};
                event.run();
            }
        };
    }

    private void whenDockerReceivesForce(Runnable event) {
        var original = fixture.onForce;
        fixture.onForce = request -> {
            event.run();
            return original.apply(request);
        };
    }

    @Test
    void forcesOnceAndJournalsBeforeCallingDocker() {
        whenDockerReceivesForce(() ->
                assertThat(journalText()).contains("\"reason\":\"recovery-delay\"", "\"event\":\"attempt\"", "host2"));
        fixture.loseLeader().runSeconds(600);
        assertThat(fixture.forceRequests)
                .containsExactly(
                        new ForceRequest(SwarmFixtures.ip("10.0.0.1"), 2377, Optional.of(SwarmFixtures.CLUSTER)));
        assertThat(fixture.forceDecisions)
                .containsSubsequence("wait recovery-delay", "force quorum-lost", "nothing-to-do has-leader");
        assertThat(fixture.restart().runSeconds(1).forceResults()).containsExactly(Result.SUCCESS);
    }

    enum LateEvent {
        MASTERSHIP_LOST,
        POLICY_SET_TO_OBSERVE,
        ELECTION_STARTED,
        MANAGER_RETURNED,
        AGENT_STOPPED
    }

    @ParameterizedTest
    @EnumSource
    void cancelsForceIfSituationChangesAfterJournaling(LateEvent event) {
        afterForceIsJournaled(() -> {
            switch (event) {
                case MASTERSHIP_LOST -> fixture.master(false);
                case POLICY_SET_TO_OBSERVE ->
                    fixture.reconciler.submit(
                            new Observation.ConfigReloaded(ReconcilerFixture.config(RecoveryPolicy.OBSERVE)));
                // The election starts in the middle of the final check, which probes the witness before it polls
                // Docker.
                case ELECTION_STARTED ->
                    fixture.onWitnessProbe = () -> fixture.dockerReplies = () -> SwarmFixtures.electing(/* count= */ 2);
                case MANAGER_RETURNED -> fixture.reachableEndpoints.add(SwarmFixtures.endpoint(2));
                case AGENT_STOPPED -> Thread.currentThread().interrupt();
            }
        });
        fixture.loseLeader().runSeconds(300);
        assertThat(Thread.interrupted()).isEqualTo(event == LateEvent.AGENT_STOPPED);
        assertThat(fixture.forceRequests).isEmpty();
        assertThat(journalText()).contains("\"result\":\"canceled\"");
        assertThat(fixture.restart().runSeconds(1).forceResults()).isEmpty();
    }

    enum ForceReply {
        OK,
        TIMEOUT,
        EXCEPTION
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # Docker's reply, seconds until there is a leader, this node leads, result
            TIMEOUT,          0,                               true,            SUCCESS
            EXCEPTION,        0,                               true,            SUCCESS
            OK,               40,                              true,            SUCCESS
            OK,               0,                               false,           FAILURE
            """)
    void derivesForceResultFromLeaderNotFromReply(
            ForceReply reply, int electionSeconds, boolean thisNodeLeads, Result expected) {
        DockerReplies afterElection =
                thisNodeLeads ? SwarmFixtures.soleManager() : SwarmFixtures.hasLeader(/* count= */ 2, /* leader= */ 2);
        fixture.onForce = _ -> {
            Timestamp ready = fixture.clock.timestamp().plus(Duration.ofSeconds(electionSeconds));
            fixture.dockerReplies = () ->
                    fixture.clock.timestamp().isBefore(ready) ? SwarmFixtures.electing(/* count= */ 2) : afterElection;
            return switch (reply) {
                case TIMEOUT -> new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "Read timed out");
                case EXCEPTION -> throw new IllegalStateException("connection reset");
                case OK -> new ApiReply.Ok<>("m1");
            };
        };
        assertThat(fixture.loseLeader().runSeconds(600).forceResults()).containsExactly(expected);
    }

    @Test
    void recordsRejectedForceAtOnceWithDockersError() {
        fixture.onForce = _ -> new ApiReply.Refused<>(403, "Forbidden");
        fixture.loseLeader().runSeconds(600);
        ActionHistory.Entry force =
                fixture.reconciler.world().history().executed(Action.FORCE).getFirst();
        assertThat(force.result()).isEqualTo(Result.FAILURE);
        assertThat(force.message()).isEqualTo("Docker rejected the request (HTTP 403): Forbidden");
        assertThat(force.endedAt().since(force.startedAt())).isLessThan(Duration.ofSeconds(5));
    }

    /** Docker validates the cluster's settings only after it has formed the new cluster. */
    @Test
    void countsRejectedForceAsSuccessIfItTookEffect() {
        fixture.onForce = _ -> {
            fixture.dockerReplies = SwarmFixtures::soleManager;
            return new ApiReply.Refused<>(400, "error updating cluster settings");
        };
        assertThat(fixture.loseLeader().runSeconds(600).forceResults()).containsExactly(Result.SUCCESS);
    }

    @Test
    void forecastsNoRecoveryIfSocketRejectsForce() {
        HypotheticalLoss loss = new HypotheticalLoss(Set.of("m2"), Set.of(), Set.of(), Set.of(), Set.of());
        PeerRequest whatIf = new PeerRequest.WhatIf(loss, /* master= */ true, Optional.empty());
        fixture.master(true).runSeconds(60);
        PeerReply.Forecast unfiltered = (PeerReply.Forecast) fixture.reconciler.handlePeerRequest("a1", whatIf);
        assertThat(unfiltered.verdict()).isEqualTo(PeerReply.Forecast.Verdict.FORCE);

        fixture.stubs.put("findSwarmWriteRejection", _ -> Optional.of("HTTP 403: Forbidden"));
        PeerReply.Forecast filtered = (PeerReply.Forecast) fixture.reconciler.handlePeerRequest("a1", whatIf);
        assertThat(filtered.verdict()).isEqualTo(PeerReply.Forecast.Verdict.REFUSE);
        assertThat(filtered.explanation()).contains("HTTP 403: Forbidden");
    }

    /** A write to an SD card can take seconds, and so can a poll of a Docker daemon without a quorum. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # seconds per write, per poll, per probe
            0,                   0,        0
            3,                   0,        0
            10,                  0,        0
            0,                   7,        0
            0,                   6,        4
            """)
    void forcesOnFreshPollEvenOnSlowHost(int writeSeconds, int pollSeconds, int probeSeconds) {
        List<Timestamp> polls = new ArrayList<>();
        onWrite = () -> {
            // The fixture has one thread, whereas an agent keeps polling during a series of writes.
            if (writeSeconds > 0) {
                fixture.reconciler.query(new Query.PollDocker());
            }
            fixture.clock.advance(Duration.ofSeconds(writeSeconds));
        };
        fixture.onWitnessProbe = () -> fixture.clock.advance(Duration.ofSeconds(probeSeconds));
        fixture.dockerReplies = () -> {
            fixture.clock.advance(Duration.ofSeconds(pollSeconds));
            polls.add(fixture.clock.timestamp());
            return SwarmFixtures.noLeader(/* count= */ 2);
        };
        whenDockerReceivesForce(() ->
                assertThat(fixture.clock.timestamp().since(polls.getLast())).isLessThan(Gate.FINAL_CHECK_MAX_AGE));
        assertThat(fixture.master(true).runSeconds(600).forceRequests).hasSize(1);
    }

    @Test
    void backsOffWhenFinalCheckIsAlwaysTooSlow() {
        // During the final check, the probe and the poll each take so long that the other's result becomes too old.
        Runnable delayDuringFinalCheck = () -> {
            if (fixture.reconciler.world().history().running(Action.FORCE).isPresent()) {
                fixture.clock.advance(Gate.FINAL_CHECK_MAX_AGE.plusSeconds(1));
            }
        };
        fixture.onWitnessProbe = delayDuringFinalCheck;
        fixture.dockerReplies = () -> {
            delayDuringFinalCheck.run();
            return SwarmFixtures.noLeader(/* count= */ 2);
        };
        assertThat(fixture.master(true).runSeconds(600).forceRequests).isEmpty();
        assertThat(journalText()).contains(Reason.STALE_EVIDENCE.label());
        assertThat(journalText().lines())
                .as("the backoff keeps the attempts few")
                .hasSizeLessThan(100);
    }

    @Test
    void countsForcesInterruptedByCrashTowardCooldown() {
        fixture.onForce = _ -> {
            throw new InternalError("the agent is killed");
        };
        for (int i = 0; i < MAX_CONSECUTIVE_FORCES; i++) {
            assertThatThrownBy(() -> fixture.loseLeader().runSeconds(180)).isInstanceOf(InternalError.class);
            fixture.restart();
        }
        assertThat(fixture.loseLeader().runSeconds(300).forceRequests).hasSize(MAX_CONSECUTIVE_FORCES);
        assertThat(fixture.forcePlan().reason()).isEqualTo(Reason.COOLDOWN);
    }

    @Test
    void doesNotForceUntilJournalIsWritable() {
        onWrite = () -> {
            throw new IOException("Input/output error");
        };
        assertThat(fixture.loseLeader().runSeconds(600).forceRequests).isEmpty();
        assertThat(fixture.forcePlan().reason()).isEqualTo(Reason.STATE_NOT_SAVED);
        onWrite = () -> {};
        assertThat(fixture.runSeconds(60).forceRequests).hasSize(1);
    }

    @Test
    void doesNotForceIfJournalIsUnreadable(@TempDir Path directory) throws IOException {
        // A directory in place of the rotated journal file makes reading fail.
        Files.createDirectories(directory.resolve(Journal.FILE + ".1"));
        ReconcilerFixture other =
                new ReconcilerFixture(StateDirectory.in(directory)).loseLeader().runSeconds(600);
        assertThat(other.forceRequests).isEmpty();
        assertThat(other.forcePlan().reason()).isEqualTo(Reason.STATE_NOT_SAVED);
    }

    @Test
    void onlyReportsForceUntilPolicyLeavesObserve() {
        fixture.reconciler.submit(new Observation.ConfigReloaded(ReconcilerFixture.config(RecoveryPolicy.OBSERVE)));
        assertThat(fixture.loseLeader().runSeconds(3600).forceRequests).isEmpty();
        assertThat(fixture.forcePlan().kind()).isEqualTo("would-force");
        fixture.reconciler.submit(new Observation.ConfigReloaded(ReconcilerFixture.config(RecoveryPolicy.GUARDED)));
        assertThat(fixture.runSeconds(10).forceRequests).hasSize(1);
    }

    @Test
    void retriesFailingSensorAtNormalIntervalAndStillRecovers() {
        AtomicInteger queryCount = new AtomicInteger();
        fixture.runSeconds(120).stubs.put("listServices", _ -> {
            throw new IllegalStateException("sensor " + queryCount.incrementAndGet());
        });
        fixture.runSeconds(60);
        assertThat(queryCount).hasValueBetween(1, 10);
        assertThat(fixture.loseLeader().runSeconds(60).forceRequests).hasSize(1);
    }

    @Test
    void writesNothingWhenIdleAndPollsImmediatelyOnEvent() {
        fixture.master(true).runSeconds(300);
        AtomicInteger writes = new AtomicInteger();
        onWrite = writes::incrementAndGet;
        fixture.runSeconds(3600);
        assertThat(writes).hasValue(0);

        fixture.dockerReplies = SwarmFixtures::dockerDown;
        Timestamp stopped = fixture.clock.timestamp();
        fixture.reconciler.submit(new Observation.DockerEvent(Query.EventType.DAEMON, stopped));
        Timed<DockerState.PollResult> poll =
                fixture.runSeconds(1).reconciler.world().docker().lastPoll().orElseThrow();
        assertThat(poll.value().snapshot().state()).isEqualTo(SwarmState.DOCKER_DOWN);
        assertThat(poll.unchangedSince().since(stopped)).isLessThan(Duration.ofMillis(100));
    }

    @Test
    void keepsRunningOnRealThreadsDespiteHangingSensorAndFailingListener() {
        fixture.stubs.put("listServices", _ -> {
            while (!Thread.currentThread().isInterrupted()) {
                LockSupport.park();
            }
            return new ApiReply.NotSent<>();
        });
        HealListener failing = new IgnoringHealListener() {
            @Override
            public void onPlanChanged(Rules rule, Plan plan) {
                throw new IllegalStateException("listener");
            }
        };
        try (SwarmHealer healer = new SwarmHealer(
                fixture.reconciler.world().config(),
                threads -> fixture.environment(HealClock.system(), threads),
                failing)) {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> healer.reconciler().world().docker().is(SwarmState.HAS_LEADER));
            fixture.dockerReplies = SwarmFixtures::dockerDown;
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> healer.reconciler().world().docker().is(SwarmState.DOCKER_DOWN));
        }
        // Closing the healer must end all its threads, including the hanging one.
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals("swarm-healer")));
    }

    @Test
    void forcesPromptlyWhenRecoveryDelayEnds() {
        Duration probeTime = Duration.ofMillis(1500);
        Duration recoveryDelay = Duration.ofSeconds(30);
        Duration pollDelays = Duration.ofSeconds(3);
        // Three probes may add to the delay, including the probe of the final check.
        Duration maxDelay = recoveryDelay.plus(pollDelays).plus(probeTime.multipliedBy(3));
        fixture.master(true).runSeconds(10);
        fixture.onWitnessProbe = () -> fixture.clock.advance(probeTime);
        Timestamp lostAt = fixture.clock.timestamp();
        whenDockerReceivesForce(
                () -> assertThat(fixture.clock.timestamp().since(lostAt)).isLessThanOrEqualTo(maxDelay));
        assertThat(fixture.loseLeader().runSeconds(120).forceRequests).hasSize(1);
    }

    /** Kills the agent at its first write, then at its second, and so on, until a recovery completes undisturbed. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void forcesExactlyOnceWhenKilledAtAnyWrite(boolean writeReachesDisk) {
        int kills = 0;
        boolean killed = true;
        while (killed) {
            AtomicInteger writesUntilCrash = new AtomicInteger();
            ReconcilerFixture host = new ReconcilerFixture(crashingStateDirectory(writesUntilCrash, writeReachesDisk));
            writesUntilCrash.set(kills + 1);
            try {
                host.loseLeader().runSeconds(60);
                killed = false;
            } catch (InternalError e) {
                kills++;
                host.restart().master(true).runSeconds(100);
            }
            assertThat(host.forceRequests).as("write %d", kills).hasSize(1);
            assertThat(host.forceResults()).as("write %d", kills).containsOnlyOnce(Result.SUCCESS);
        }
        assertThat(kills).as("writes at which the agent was killed").isGreaterThan(5);
    }

    /** Returns a store that kills the agent during the write that counts {@code writesUntilCrash} down to zero. */
    private static StateDirectory crashingStateDirectory(AtomicInteger writesUntilCrash, boolean writeReachesDisk) {
        InMemoryStateDirectory files = new InMemoryStateDirectory();
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (Set.of("append", "replace").contains(method.getName()) && writesUntilCrash.decrementAndGet() == 0) {
                if (writeReachesDisk) {
                    method.invoke(files, arguments);
                }
                throw new InternalError("the agent is killed");
            }
            try {
                return method.isDefault()
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : method.invoke(files, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (StateDirectory) Proxy.newProxyInstance(
                StateDirectory.class.getClassLoader(), new Class<?>[] {StateDirectory.class}, handler);
    }

    @Test
    void diagnosesAddressChangeAfterForceWithNewAddress() {
        // The host and GET /info have the new address 10.0.0.99, but the node list still has m1 at 10.0.0.1.
        fixture.addresses = FakeAddresses.routedFrom(SwarmFixtures.ip("10.0.0.99"));
        var info = new DockerReplies.SwarmInfo(
                "active",
                true,
                Optional.of("m1"),
                Optional.of("10.0.0.99"),
                Optional.empty(),
                List.of(),
                Optional.of(SwarmFixtures.CLUSTER));
        fixture.dockerReplies = () -> new DockerReplies(
                new ApiReply.Ok<>(info), SwarmFixtures.soleManager().nodes());
        fixture.restart().runSeconds(30);
        assertThat(ManualRepair.find(fixture.reconciler.world()).map(ManualRepair::reason))
                .contains(Reason.ADDRESS_CHANGED);
    }

    private static List<String> captureWarnings(Class<?> source, Runnable events) {
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        var log = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(source);
        log.setLevel(ch.qos.logback.classic.Level.WARN);
        log.addAppender(lines);
        try {
            events.run();
        } finally {
            log.detachAppender(lines);
            log.setLevel(null);
        }
        return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # was in a Swarm, warnings (one for Docker, one for the Swarm)
            false,            0
            true,             2
            """)
    void warnsAboutMissingDockerOrSwarmOnlyIfHostWasInSwarm(boolean wasInSwarm, int expectedWarnings) {
        if (!wasInSwarm) {
            // The fixture has already saved that it saw a Swarm, so start over with empty state.
            fixture.stateDirectory = new InMemoryStateDirectory();
        }
        List<String> warnings = captureWarnings(DecisionLog.class, () -> {
            fixture.dockerReplies = SwarmFixtures::dockerDown;
            fixture.restart().master(true).runSeconds(10);
            fixture.dockerReplies = SwarmFixtures::inactive;
            fixture.runSeconds(10);
        });
        assertThat(warnings).hasSize(expectedWarnings);
    }

    @Test
    void journalsEndOfRecoveryOnceAndReportsMissingRestartCommand() {
        // The recovery would restart this daemon, but no restart command is configured.
        fixture.stubs.put(
                "inspectDaemon",
                _ -> new ApiReply.Ok<>(new DaemonInfo(Optional.of("first"), List.of(), Optional.empty())));

        fixture.loseLeader().runSeconds(150).restart().runSeconds(10);
        assertThat(journalText()).containsOnlyOnce("quorum recovered").contains("cannot-restart");
    }

    /** Two runs of a query overlap when the executor's final check repeats a query that a round has started. */
    @Test
    void doesNotDelayNextQueryAfterOverlappingRuns() {
        AtomicInteger queryCount = new AtomicInteger();
        fixture.stubs.put("listServices", _ -> {
            if (queryCount.incrementAndGet() == 1) {
                fixture.clock.advance(Duration.ofMillis(1));
                fixture.reconciler.query(new Query.ListServices());
                fixture.clock.advance(Duration.ofMillis(1));
            }
            return new ApiReply.Ok<>(List.of());
        });
        for (int event = 0; event < 2; event++) {
            fixture.reconciler.submit(new Observation.DockerEvent(Query.EventType.SERVICE, fixture.clock.timestamp()));
            fixture.runSeconds(1);
        }
        // Each of the two events causes one run, and the overlapping run is the third.
        assertThat(queryCount).hasValue(3);
    }

    /** Activating a node whose global service has missed an update would start the new task beside the old one. */
    @ParameterizedTest
    @CsvSource({"false, activate", "true, drain"})
    void seesAServiceUpdateThatArrivesDuringTheFinalCheckOfAnActivation(boolean updated, String expectedChange) {
        SwarmService db = SwarmFixtures.globalServiceWithLocalData("db");
        SwarmTask task = SwarmFixtures.runningTask("db", /* onOverlay= */ false);
        Set<String> upToDateTasks = new HashSet<>(Set.of(task.id()));
        List<String> changes = new ArrayList<>();
        fixture.stubs.put("listServices", _ -> new ApiReply.Ok<>(List.of(db)));
        fixture.stubs.put("listTasks", _ -> new ApiReply.Ok<>(List.of(task)));
        fixture.stubs.put("listUpToDateTasks", _ -> new ApiReply.Ok<>(Set.copyOf(upToDateTasks)));
        fixture.stubs.put("setDrained", arguments -> {
            changes.add((boolean) arguments[1] ? "drain" : "activate");
            return new ApiReply.Ok<>("done");
        });
        fixture.dockerReplies = () -> {
            if (updated && journalText().contains("\"activate\"")) {
                upToDateTasks.clear();
            }
            return SwarmFixtures.soleManagerPausedByHoldfast();
        };

        fixture.runSeconds(60);

        assertThat(changes).startsWith(expectedChange);
    }

    /** Adds a stateful service, which must be pinned to this host after a forced recovery. */
    private void deployDatabase() {
        SwarmService db = SwarmFixtures.serviceWithLocalData("db");
        SwarmTask task = SwarmFixtures.runningTask("db", /* onOverlay= */ false);
        fixture.stubs.put("listServices", _ -> new ApiReply.Ok<>(List.of(db)));
        fixture.stubs.put("listTasks", _ -> new ApiReply.Ok<>(List.of(task)));
    }

    @Test
    void doesNotForceUntilRequiredDataWatchdogStarts() {
        deployDatabase();
        var workingWatchdog = fixture.stubs.get("startDataWatchdog");
        fixture.stubs.put("startDataWatchdog", _ -> {
            throw new IllegalStateException("no memory");
        });
        fixture.runSeconds(20).loseLeader().runSeconds(120);
        assertThat(fixture.forceRequests).isEmpty();
        assertThat(fixture.reconciler.world().history().entries().getLast()).satisfies(force -> {
            assertThat(force.result()).isEqualTo(Result.CANCELED);
            assertThat(force.message()).contains("no-pin-watchdog");
        });
        fixture.stubs.put("startDataWatchdog", workingWatchdog);
        whenDockerReceivesForce(
                () -> assertThat(fixture.watchdogPins).containsExactly(new Operation.ServicePin("db", "db", "host1")));
        assertThat(fixture.runSeconds(60).forceRequests).hasSize(1);
    }

    @Test
    void forcesWithoutDataWatchdogIfNoPinIsNeeded() {
        deployDatabase();
        fixture.stubs.put("listTasks", _ -> new ApiReply.Ok<>(List.of()));
        AtomicInteger starts = new AtomicInteger();
        fixture.stubs.put("startDataWatchdog", _ -> {
            starts.incrementAndGet();
            throw new IllegalStateException("no memory");
        });
        fixture.runSeconds(20).loseLeader().runSeconds(120);

        assertThat(starts).hasValue(1);
        assertThat(fixture.forceRequests).hasSize(1);
    }

    @Test
    void forcesOnlyOnOperatorRequestIfDataWatchdogExitsBeforeItIsArmed() {
        deployDatabase();
        HostGateway.Watchdog exitedWatchdog = new FakeWatchdog(_ -> {
            throw new IllegalStateException("the watchdog has exited");
        });
        fixture.stubs.put("startDataWatchdog", _ -> exitedWatchdog);

        fixture.runSeconds(20).loseLeader().runSeconds(120);
        assertThat(fixture.forceRequests).isEmpty();
        String refusal =
                fixture.reconciler.world().history().entries().getLast().message();

        // The request sleeps while it waits for the reconciler.
        fixture.clock.onSleep = () -> fixture.runSeconds(1);
        fixture.reconciler.healRequests().heal();

        assertThat(fixture.forceRequests).hasSize(1);
        assertThat(refusal).contains("no-pin-watchdog", "holdfast heal now");
    }

    @Test
    void pinsImmediatelyAfterForceEvenIfRegularPollHangs() {
        deployDatabase();
        List<Timestamp> forceTimes = new ArrayList<>();
        List<Timestamp> pinTimes = new ArrayList<>();
        fixture.stubs.put("pin", _ -> {
            pinTimes.add(fixture.clock.timestamp());
            return new ApiReply.Ok<>("");
        });
        // Polls take a moment, so that their times are distinct from the end of the forced recovery.
        fixture.stubs.put("observe", _ -> {
            fixture.clock.advance(Duration.ofMillis(1));
            return fixture.dockerReplies.get();
        });
        whenDockerReceivesForce(() -> {
            // Forcing takes 9 s. Meanwhile a round starts the regular poll, which never returns.
            fixture.clock.advance(Duration.ofSeconds(9));
            fixture.runRoundWithHangingQueries();
            forceTimes.add(fixture.clock.timestamp());
        });
        fixture.runSeconds(20).loseLeader().runSeconds(60);
        assertThat(forceTimes).hasSize(1);
        assertThat(pinTimes).hasSize(1);
        assertThat(pinTimes.getFirst().since(forceTimes.getFirst())).isLessThan(Duration.ofMillis(100));
    }

    @Test
    void restoresPinWhileContainerIsStillStarting() {
        deployDatabase();
        List<String> calls = new ArrayList<>();
        fixture.stubs.put("pin", _ -> {
            calls.add("pin");
            deployDatabase();
            return new ApiReply.Ok<>("");
        });
        fixture.runSeconds(20).loseLeader().runSeconds(40);
        fixture.dockerReplies = SwarmFixtures::soleManagerWithWorker;
        calls.clear();

        whileStandaloneContainerStarts(() -> {
            calls.add("start begins");
            // A deploy has removed the pin, and Swarm is about to place the task.
            fixture.stubs.put("listTasks", _ -> new ApiReply.Ok<>(List.of()));
            fixture.reconciler.submit(new Observation.DockerEvent(Query.EventType.SERVICE, fixture.clock.timestamp()));
            fixture.runSeconds(1);
            calls.add("start ends");
        });

        assertThat(calls).containsExactly("start begins", "pin", "start ends");
        assertThat(fixture.restart().reconciler.world().history().executed(Action.START_CONTAINER))
                .extracting(ActionHistory.Entry::result)
                .containsExactly(Result.SUCCESS);
    }

    /** Lists a container that Docker has failed to start, and runs the event during the agent's call to start it. */
    private void whileStandaloneContainerStarts(Runnable event) {
        List<StandaloneContainer> stopped = new ArrayList<>(List.of(new StandaloneContainer(
                "c1",
                "standalone",
                /* running= */ false,
                /* startsWithDaemon= */ true,
                /* awaitsNetwork= */ true,
                /* attachTimedOut= */ false,
                Instant.EPOCH,
                /* autoRemove= */ Optional.of(false))));
        fixture.stubs.put("listStandaloneContainers", _ -> new ApiReply.Ok<>(List.copyOf(stopped)));
        fixture.stubs.put("start", _ -> {
            event.run();
            stopped.clear();
            return new ApiReply.Ok<>("done");
        });
        fixture.runSeconds(120);
    }

    enum FailingPart {
        RULE,
        ADDRESS_POLICY,
        WORLD_UPDATE
    }

    /** Each case injects a null that makes one part of the loop throw. */
    @ParameterizedTest
    @EnumSource
    void recoversDespiteExceptionInOnePart(FailingPart part) {
        List<String> errors = new ArrayList<>();
        fixture.onError = errors::add;
        switch (part) {
            case RULE -> fixture.stubs.put("listDownLinks", _ -> Collections.singletonMap(1, null));
            case ADDRESS_POLICY ->
                fixture.reconciler.submit(new Observation.RoutersChanged(
                        "a",
                        List.of(new AddressReport.Router(
                                null,
                                AddressReport.Kind.CONFIGURED,
                                AddressReport.ElectionRole.HOLDER,
                                Optional.empty()))));
            case WORLD_UPDATE ->
                whenDockerReceivesForce(() -> fixture.reconciler.submit(new Observation.ActionRecorded(null)));
        }
        fixture.runSeconds(40).loseLeader().runSeconds(10);
        assertThat(fixture.runSeconds(30).forceResults()).containsExactly(Result.SUCCESS);
        assertThat(errors).isNotEmpty();
    }
}
