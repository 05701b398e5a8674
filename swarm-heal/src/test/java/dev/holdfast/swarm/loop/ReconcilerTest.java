package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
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
 * Tests the path from a rule's plan to the Docker call, including crashes, slow disks and failing sensors. The
 * example action is the "force" ({@code docker swarm init --force-new-cluster}), which the agent runs once the
 * Swarm has had no leader for the hold time of 30 s. See {@link Rig} for the initial cluster.
 */
class ReconcilerTest {

    private MemoryFiles.Sync onWrite = () -> {};
    private final Rig fixture = new Rig(new MemoryFiles(() -> onWrite.run()));

    private String journalText() {
        return new String(((MemoryFiles) fixture.folder).read(Journal.FILE), StandardCharsets.UTF_8);
    }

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
        whenDockerReceivesForce(
                () -> assertThat(journalText()).contains("\"reason\":\"hold\"", "\"event\":\"attempt\"", "host2"));
        fixture.loseLeader().run(600);
        assertThat(fixture.forced).containsExactly(new ForceRequest(Swarms.ip("10.0.0.1"), 2377, Swarms.CLUSTER));
        assertThat(fixture.heard).containsSubsequence("wait hold", "force quorum-lost", "nothing-to-do has-leader");
        assertThat(fixture.restart().run(1).results()).containsExactly(Result.SUCCESS);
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
                    fixture.loop.tell(new Observation.Configured(Rig.config(HealMode.OBSERVE)));
                case ELECTION_STARTED -> fixture.onProbe = () -> fixture.engine = () -> Swarms.electing(2);
                case MANAGER_RETURNED -> fixture.answering.add(Swarms.endpoint(2));
                case AGENT_STOPPED -> Thread.currentThread().interrupt();
            }
        });
        fixture.loseLeader().run(300);
        assertThat(Thread.interrupted()).isEqualTo(event == LateEvent.AGENT_STOPPED);
        assertThat(fixture.forced).isEmpty();
        assertThat(journalText()).contains("\"result\":\"cancelled\"");
        assertThat(fixture.restart().run(1).results()).isEmpty();
    }

    enum ForceReply {
        OK,
        TIMEOUT,
        EXCEPTION
    }

    @ParameterizedTest
    @CsvSource({"TIMEOUT, 0, 1, SUCCESS", "EXCEPTION, 0, 1, SUCCESS", "OK, 40, 1, SUCCESS", "OK, 0, 2, FAILURE"})
    void judgesForceByResultingLeaderNotByReply(ForceReply reply, int electionSeconds, int leader, Result expected) {
        fixture.onForce = _ -> {
            Moment ready = fixture.clock.moment().plus(Duration.ofSeconds(electionSeconds));
            fixture.engine = () ->
                    fixture.clock.moment().isBefore(ready) ? Swarms.electing(2) : Swarms.hasLeader(leader, leader);
            return switch (reply) {
                case TIMEOUT -> new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "Read timed out");
                case EXCEPTION -> throw new IllegalStateException("connection reset");
                case OK -> new ApiReply.Ok<>("m1");
            };
        };
        assertThat(fixture.loseLeader().run(600).results()).containsExactly(expected);
    }

    /** A write to an SD card can take seconds, and so can a poll of a Docker daemon without a quorum. */
    @ParameterizedTest
    @CsvSource({"0, 0, 0", "3, 0, 0", "10, 0, 0", "0, 7, 0", "0, 6, 4"})
    void forcesOnFreshPollEvenOnSlowHost(int writeSeconds, int pollSeconds, int probeSeconds) {
        List<Moment> polls = new ArrayList<>();
        onWrite = () -> fixture.clock.advance(Duration.ofSeconds(writeSeconds));
        fixture.onProbe = () -> fixture.clock.advance(Duration.ofSeconds(probeSeconds));
        fixture.engine = () -> {
            fixture.clock.advance(Duration.ofSeconds(pollSeconds));
            polls.add(fixture.clock.moment());
            return Swarms.noLeader(2);
        };
        whenDockerReceivesForce(
                () -> assertThat(fixture.clock.moment().since(polls.getLast())).isLessThan(Gate.LAST_LOOK));
        assertThat(fixture.master(true).run(600).forced).hasSize(1);
    }

    @Test
    void backsOffWhenFinalCheckIsAlwaysTooSlow() {
        fixture.onProbe = () -> fixture.clock.advance(
                Duration.ofSeconds(fixture.loop.world().history().running().isPresent() ? 7 : 0));
        fixture.engine = () -> {
            fixture.onProbe.run();
            return Swarms.noLeader(2);
        };
        assertThat(fixture.master(true).run(600).forced).isEmpty();
        assertThat(journalText()).contains("stale-evidence");
        assertThat(journalText().lines()).hasSizeLessThan(100);
    }

    @Test
    void countsForcesInterruptedByCrashTowardsCooldown() {
        fixture.onForce = _ -> {
            throw new InternalError("the agent is killed");
        };
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> fixture.loseLeader().run(180)).isInstanceOf(InternalError.class);
            fixture.restart();
        }
        assertThat(fixture.loseLeader().run(300).forced).hasSize(3);
        assertThat(fixture.plan().reason()).isEqualTo(Reason.COOLDOWN);
    }

    @Test
    void doesNotForceUntilJournalIsWritable() {
        onWrite = () -> {
            throw new IOException("Input/output error");
        };
        assertThat(fixture.loseLeader().run(600).forced).isEmpty();
        assertThat(fixture.plan().reason()).isEqualTo(Reason.STATE_NOT_SAVED);
        onWrite = () -> {};
        assertThat(fixture.run(60).forced).hasSize(1);
    }

    @Test
    void doesNotForceIfJournalIsUnreadable(@TempDir Path folder) throws IOException {
        Files.createDirectories(folder.resolve(Journal.FILE + ".1"));
        Rig other = new Rig(StateFolder.in(folder)).loseLeader().run(600);
        assertThat(other.forced).isEmpty();
        assertThat(other.plan().reason()).isEqualTo(Reason.STATE_NOT_SAVED);
    }

    @Test
    void onlyReportsForceUntilPolicyLeavesObserve() {
        fixture.loop.tell(new Observation.Configured(Rig.config(HealMode.OBSERVE)));
        assertThat(fixture.loseLeader().run(3600).forced).isEmpty();
        assertThat(fixture.plan().kind()).isEqualTo("would-force");
        fixture.loop.tell(new Observation.Configured(Rig.config(HealMode.GUARDED)));
        assertThat(fixture.run(10).forced).hasSize(1);
    }

    @Test
    void retriesFailingSensorAtNormalIntervalAndStillHeals() {
        AtomicInteger queryCount = new AtomicInteger();
        fixture.run(120).methods.put("services", _ -> {
            throw new IllegalStateException("sensor " + queryCount.incrementAndGet());
        });
        fixture.run(60);
        assertThat(queryCount).hasValueBetween(1, 10);
        assertThat(fixture.loseLeader().run(60).forced).hasSize(1);
    }

    @Test
    void writesNothingWhenIdleAndPollsImmediatelyOnEvent() {
        fixture.master(true).run(300);
        AtomicInteger writes = new AtomicInteger();
        onWrite = writes::incrementAndGet;
        fixture.run(3600);
        assertThat(writes).hasValue(0);

        fixture.engine = Swarms::down;
        Moment stopped = fixture.clock.moment();
        fixture.loop.tell(new Observation.Changed(Question.Change.ENGINE, stopped));
        Timed<Engine.Reading> poll = fixture.run(1).loop.world().engine().poll();
        assertThat(poll.value().snapshot().state()).isEqualTo(SwarmState.DOCKER_DOWN);
        assertThat(poll.since().since(stopped)).isLessThan(Duration.ofMillis(100));
    }

    @Test
    void keepsRunningOnRealThreadsDespiteHangingSensorAndFailingListener() {
        fixture.methods.put("services", _ -> {
            while (!Thread.currentThread().isInterrupted()) {
                LockSupport.park();
            }
            return new ApiReply.NotAsked<>();
        });
        HealListener failing = new HealListener() {
            @Override
            public void decided(Rules rule, Plan plan) {
                throw new IllegalStateException("listener");
            }
        };
        try (SwarmHealer healer = new SwarmHealer(
                fixture.loop.world().settings(), threads -> fixture.ports(HealClock.system(), threads), failing)) {
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> healer.loop().world().engine().is(SwarmState.HAS_LEADER));
            fixture.engine = Swarms::down;
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> healer.loop().world().engine().is(SwarmState.DOCKER_DOWN));
        }
        Awaitility.await()
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals("swarm-healer")));
    }

    @Test
    void forcesPromptlyWhenHoldTimeEnds() {
        Duration probeTime = Duration.ofMillis(1500);
        Duration hold = Duration.ofSeconds(30);
        Duration pollDelays = Duration.ofSeconds(3);
        // Three probes may add to the delay, including the probe of the final check.
        Duration maxDelay = hold.plus(pollDelays).plus(probeTime.multipliedBy(3));
        fixture.master(true).run(10);
        fixture.onProbe = () -> fixture.clock.advance(probeTime);
        Moment lostAt = fixture.clock.moment();
        whenDockerReceivesForce(
                () -> assertThat(fixture.clock.moment().since(lostAt)).isLessThanOrEqualTo(maxDelay));
        assertThat(fixture.loseLeader().run(120).forced).hasSize(1);
    }

    /** Kills the agent at its first write, then at its second, and so on, until a heal completes undisturbed. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void forcesExactlyOnceWhenKilledAtAnyWrite(boolean writeReachesDisk) {
        int kills = 0;
        boolean killed = true;
        while (killed) {
            AtomicInteger writesUntilCrash = new AtomicInteger();
            Rig host = new Rig(crashingFolder(writesUntilCrash, writeReachesDisk));
            writesUntilCrash.set(kills + 1);
            try {
                host.loseLeader().run(60);
                killed = false;
            } catch (InternalError e) {
                kills++;
                host.restart().master(true).run(100);
            }
            assertThat(host.forced).as("write %d", kills).hasSize(1);
            assertThat(host.results()).as("write %d", kills).containsOnlyOnce(Result.SUCCESS);
        }
        assertThat(kills).isGreaterThan(5);
    }

    /** Returns a folder that kills the agent during the write that counts {@code writesUntilCrash} down to zero. */
    private static StateFolder crashingFolder(AtomicInteger writesUntilCrash, boolean writeReachesDisk) {
        MemoryFiles files = new MemoryFiles();
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (Set.of("append", "replace").contains(method.getName()) && writesUntilCrash.decrementAndGet() == 0) {
                if (writeReachesDisk) {
                    method.invoke(files, arguments);
                }
                throw new InternalError("the agent is killed");
            }
            return method.isDefault()
                    ? InvocationHandler.invokeDefault(proxy, method, arguments)
                    : method.invoke(files, arguments);
        };
        return (StateFolder)
                Proxy.newProxyInstance(StateFolder.class.getClassLoader(), new Class<?>[] {StateFolder.class}, handler);
    }

    @Test
    void diagnosesAddressChangeAfterForceWithNewAddress() {
        fixture.addresses = new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return Set.of(Swarms.ip("10.0.0.99"));
            }

            @Override
            public Source sourceFor(InetAddress other) {
                return new Source("eth0", Swarms.ip("10.0.0.99"));
            }
        };
        var info = new EngineReplies.EngineInfo("active", true, "m1", "10.0.0.99", "", List.of(), Swarms.CLUSTER);
        fixture.engine = () -> new EngineReplies(
                new ApiReply.Ok<>(info), Swarms.hasLeader(1, 1).nodes());
        assertThat(Diagnosis.of(fixture.restart().run(30).loop.world()).reason())
                .isEqualTo(Reason.ADDRESS_CHANGED);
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
    @CsvSource({"false, 0", "true, 2"})
    void warnsAboutMissingDockerOrSwarmOnlyIfHostWasInSwarm(boolean wasInSwarm, int expectedWarnings) {
        if (!wasInSwarm) {
            fixture.folder = new MemoryFiles();
        }
        List<String> warnings = captureWarnings(Decisions.class, () -> {
            fixture.engine = Swarms::down;
            fixture.restart().master(true).run(10);
            fixture.engine = Swarms::inactive;
            fixture.run(10);
        });
        assertThat(warnings).hasSize(expectedWarnings);
    }

    @Test
    void journalsEndOfHealOnceAndReportsMissingRestartCommand() {
        fixture.methods.put("daemon", _ -> new ApiReply.Ok<>(new Daemon("first", null)));

        fixture.loseLeader().run(150).restart().run(10);
        assertThat(journalText()).containsOnlyOnce("quorum healed").contains("cannot-restart");
    }

    /** Two runs of a query overlap when the executor's final check repeats a query that a round has started. */
    @Test
    void doesNotDelayNextQueryAfterOverlappingRuns() {
        AtomicInteger queryCount = new AtomicInteger();
        fixture.methods.put("services", _ -> {
            if (queryCount.incrementAndGet() == 1) {
                fixture.clock.advance(Duration.ofMillis(1));
                fixture.loop.ask(new Question.Services());
                fixture.clock.advance(Duration.ofMillis(1));
            }
            return new ApiReply.Ok<>(List.of());
        });
        for (int event = 0; event < 2; event++) {
            fixture.loop.tell(new Observation.Changed(Question.Change.SERVICE, fixture.clock.moment()));
            fixture.run(1);
        }
        assertThat(queryCount).hasValue(3);
    }

    /** Adds a service with local data, which must be pinned to this host by a constraint after a force. */
    private void deployDatabase() {
        var db = new SwarmService(
                "db", "db", 1, Map.of(), List.of(), 1, false, true, false, SwarmService.Template.of(List.of()));
        var task = new SwarmTask("t", "db", "m1", 1, "running", "running", "", Instant.EPOCH, Map.of());
        fixture.methods.put("services", _ -> new ApiReply.Ok<>(List.of(db)));
        fixture.methods.put("tasks", _ -> new ApiReply.Ok<>(List.of(task)));
    }

    @Test
    void doesNotForceUntilRequiredPinWatchdogStarts() {
        deployDatabase();
        var original = fixture.methods.put("startPinWatchdog", _ -> {
            throw new IllegalStateException("no memory");
        });
        fixture.run(20).loseLeader().run(120);
        assertThat(fixture.forced).isEmpty();
        assertThat(fixture.loop.world().history().entries().getLast()).satisfies(force -> {
            assertThat(force.result()).isEqualTo(Result.CANCELLED);
            assertThat(force.answer()).contains("no-pin-watchdog");
        });
        fixture.methods.put("startPinWatchdog", original);
        whenDockerReceivesForce(() -> assertThat(fixture.watched).containsExactly(new Call.Tie("db", "db", "host1")));
        assertThat(fixture.run(60).forced).hasSize(1);
    }

    @Test
    void pinsImmediatelyAfterForceEvenIfRegularPollHangs() {
        deployDatabase();
        List<Moment> callTimes = new ArrayList<>();
        fixture.methods.put("pin", _ -> {
            callTimes.add(fixture.clock.moment());
            return new ApiReply.Ok<>("");
        });
        fixture.methods.put("observe", _ -> {
            fixture.clock.advance(Duration.ofMillis(1));
            return fixture.engine.get();
        });
        whenDockerReceivesForce(() -> {
            fixture.clock.advance(Duration.ofSeconds(9));
            fixture.hang();
            callTimes.add(fixture.clock.moment());
        });
        fixture.run(20).loseLeader().run(60);
        assertThat(callTimes).hasSize(2);
        assertThat(callTimes.getLast().since(callTimes.getFirst())).isLessThan(Duration.ofMillis(100));
    }

    enum FailingPart {
        RULE,
        ADDRESS_POLICY,
        WORLD_UPDATE
    }

    /** Each case injects a null that makes one part of the loop throw. */
    @ParameterizedTest
    @EnumSource
    void healsAndReportsFindingsDespiteExceptionInOnePart(FailingPart part) {
        List<String> errors = new ArrayList<>();
        fixture.onBug = errors::add;
        switch (part) {
            case RULE -> fixture.methods.put("linksDown", _ -> Collections.singletonMap(1, null));
            case ADDRESS_POLICY ->
                fixture.loop.tell(new Observation.Routers(
                        "a", List.of(new Serving.Router(null, Serving.Kind.CONFIGURED, Serving.Part.HOLDS, null))));
            case WORLD_UPDATE -> whenDockerReceivesForce(() -> fixture.loop.tell(new Observation.Recorded(null)));
        }
        assertThat(Findings.of(fixture.run(40).loseLeader().run(10).loop.round(), "a"))
                .extracting(Finding::code)
                .contains(Code.SWARM_NO_LEADER);
        assertThat(fixture.run(30).results()).containsExactly(Result.SUCCESS);
        assertThat(errors).isNotEmpty();
    }
}
