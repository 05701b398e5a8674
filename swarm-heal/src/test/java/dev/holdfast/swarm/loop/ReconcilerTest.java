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
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The way from a plan to a call, with the force as the example. */
class ReconcilerTest {

    private MemoryFiles.Sync onWrite = () -> {};
    private final Rig rig = new Rig(new MemoryFiles(() -> onWrite.run()));

    private String journal() {
        return new String(((MemoryFiles) rig.folder).read(Journal.FILE), StandardCharsets.UTF_8);
    }

    private void afterTheJournalLine(Runnable event) {
        onWrite = () -> {
            if (journal().contains("\"attempt\"")) {
                onWrite = () -> {};
                event.run();
            }
        };
    }

    private void beforeTheEngineActs(Runnable event) {
        var works = rig.onForce;
        rig.onForce = request -> {
            event.run();
            return works.apply(request);
        };
    }

    @Test
    void oneCallIsMadeAndItsLineComesFirst() {
        beforeTheEngineActs(
                () -> assertThat(journal()).contains("\"reason\":\"hold\"", "\"event\":\"attempt\"", "host2"));
        rig.loseLeader().run(600);
        assertThat(rig.forced).containsExactly(new ForceRequest(Swarms.ip("10.0.0.1"), 2377, Swarms.CLUSTER));
        assertThat(rig.heard).containsSubsequence("wait hold", "force quorum-lost", "nothing-to-do has-leader");
        assertThat(rig.restart().run(1).results()).containsExactly(Result.SUCCESS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"not master", "observe", "reload", "election", "manager answers", "stop"})
    void whatHappensAfterTheJournalLineCancelsTheCall(String event) {
        afterTheJournalLine(() -> {
            switch (event) {
                case "not master" -> rig.master(false);
                case "observe" -> rig.loop.tell(new Observation.Configured(Rig.config(HealMode.OBSERVE)));
                case "reload" -> rig.loop.tell(new Observation.Configured(Rig.config(HealMode.OBSERVE)));
                case "election" -> rig.onProbe = () -> rig.engine = () -> Swarms.electing(2);
                case "manager answers" -> rig.answering.add(Swarms.endpoint(2));
                default -> Thread.currentThread().interrupt();
            }
        });
        rig.loseLeader().run(300);
        assertThat(Thread.interrupted()).isEqualTo(event.equals("stop"));
        assertThat(rig.forced).isEmpty();
        assertThat(journal()).contains("\"result\":\"cancelled\"");
        assertThat(rig.restart().run(1).results()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"error, 0, 1, SUCCESS", "exception, 0, 1, SUCCESS", "200, 40, 1, SUCCESS", "200, 0, 2, FAILURE"})
    void onlyTheStateTellsWhetherAForceHasWorked(String answer, int seconds, int leader, Result expected) {
        rig.onForce = _ -> {
            Moment ready = rig.clock.moment().plus(Duration.ofSeconds(seconds));
            rig.engine =
                    () -> rig.clock.moment().isBefore(ready) ? Swarms.electing(2) : Swarms.hasLeader(leader, leader);
            return switch (answer) {
                case "error" -> new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "Read timed out");
                case "exception" -> throw new IllegalStateException("connection reset");
                default -> new ApiReply.Ok<>("m1");
            };
        };
        assertThat(rig.loseLeader().run(600).results()).containsExactly(expected);
    }

    /** An SD card can take seconds for a write, and an engine without a quorum for an answer. */
    @ParameterizedTest
    @CsvSource({"0, 0, 0", "3, 0, 0", "10, 0, 0", "0, 7, 0", "0, 6, 4"})
    void aSlowHostHealsOnAYoungLook(int write, int poll, int probe) {
        List<Moment> polls = new ArrayList<>();
        onWrite = () -> rig.clock.advance(Duration.ofSeconds(write));
        rig.onProbe = () -> rig.clock.advance(Duration.ofSeconds(probe));
        rig.engine = () -> {
            rig.clock.advance(Duration.ofSeconds(poll));
            polls.add(rig.clock.moment());
            return Swarms.noLeader(2);
        };
        beforeTheEngineActs(
                () -> assertThat(rig.clock.moment().since(polls.getLast())).isLessThan(Gate.LAST_LOOK));
        assertThat(rig.master(true).run(600).forced).hasSize(1);
    }

    @Test
    void aCallThatNoLookIsYoungEnoughForIsNotTriedEachSecond() {
        rig.onProbe = () -> rig.clock.advance(
                Duration.ofSeconds(rig.loop.world().history().running().isPresent() ? 7 : 0));
        rig.engine = () -> {
            rig.onProbe.run();
            return Swarms.noLeader(2);
        };
        assertThat(rig.master(true).run(600).forced).isEmpty();
        assertThat(journal()).contains("stale-evidence");
        assertThat(journal().lines()).hasSizeLessThan(100);
    }

    @Test
    void aCrashInACallCounts() {
        rig.onForce = _ -> {
            throw new InternalError("the agent is killed");
        };
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> rig.loseLeader().run(180)).isInstanceOf(InternalError.class);
            rig.restart();
        }
        assertThat(rig.loseLeader().run(300).forced).hasSize(3);
        assertThat(rig.plan().reason()).isEqualTo(Reason.COOLDOWN);
    }

    @Test
    void nothingIsDoneUntilTheJournalCanBeWrittenAgain() {
        onWrite = () -> {
            throw new IOException("Input/output error");
        };
        assertThat(rig.loseLeader().run(600).forced).isEmpty();
        assertThat(rig.plan().reason()).isEqualTo(Reason.STATE_NOT_SAVED);
        onWrite = () -> {};
        assertThat(rig.run(60).forced).hasSize(1);
    }

    @Test
    void nothingIsDoneIfTheJournalCannotBeRead(@TempDir Path folder) throws IOException {
        Files.createDirectories(folder.resolve(Journal.FILE + ".1"));
        Rig other = new Rig(StateFolder.in(folder)).loseLeader().run(600);
        assertThat(other.forced).isEmpty();
        assertThat(other.plan().reason()).isEqualTo(Reason.STATE_NOT_SAVED);
    }

    @Test
    void observeSaysWhatItWouldDoUntilThePolicyChanges() {
        rig.loop.tell(new Observation.Configured(Rig.config(HealMode.OBSERVE)));
        assertThat(rig.loseLeader().run(3600).forced).isEmpty();
        assertThat(rig.plan().kind()).isEqualTo("would-force");
        rig.loop.tell(new Observation.Configured(Rig.config(HealMode.GUARDED)));
        assertThat(rig.run(10).forced).hasSize(1);
    }

    @Test
    void aSensorThatFailsIsAskedAtItsUsualPaceAndStopsNoOther() {
        AtomicInteger asked = new AtomicInteger();
        rig.run(120).methods.put("services", _ -> {
            throw new IllegalStateException("sensor " + asked.incrementAndGet());
        });
        rig.run(60);
        assertThat(asked).hasValueBetween(1, 10);
        assertThat(rig.loseLeader().run(60).forced).hasSize(1);
    }

    @Test
    void aQuietDayWritesNothingAndAnEventIsFollowedAtOnce() {
        rig.master(true).run(300);
        AtomicInteger writes = new AtomicInteger();
        onWrite = writes::incrementAndGet;
        rig.run(3600);
        assertThat(writes).hasValue(0);

        rig.engine = Swarms::down;
        Moment stopped = rig.clock.moment();
        rig.loop.tell(new Observation.Changed(Question.Change.ENGINE, stopped));
        Timed<Engine.Reading> poll = rig.run(1).loop.world().engine().poll();
        assertThat(poll.value().snapshot().state()).isEqualTo(SwarmState.DOCKER_DOWN);
        assertThat(poll.since().since(stopped)).isLessThan(Duration.ofMillis(100));
    }

    @Test
    void onRealThreadsASensorThatHangsAndAListenerThatFailsStopNoRound() {
        rig.methods.put("services", _ -> {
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
                rig.loop.world().settings(), threads -> rig.ports(HealClock.system(), threads), failing)) {
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> healer.loop().world().engine().is(SwarmState.HAS_LEADER));
            rig.engine = Swarms::down;
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> healer.loop().world().engine().is(SwarmState.DOCKER_DOWN));
        }
        Awaitility.await()
                .until(() -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals("swarm-healer")));
    }

    @Test
    void theForceComesWithTheEndOfTheHoldAndNotALookLater() {
        rig.master(true).run(10).onProbe = () -> rig.clock.advance(Duration.ofMillis(1500));
        Moment lost = rig.clock.moment();
        // The hold, the pauses around it, the probes that decide and those of the last look.
        beforeTheEngineActs(() -> assertThat(rig.clock.moment().since(lost))
                .isLessThanOrEqualTo(Duration.ofSeconds(30 + 2 + 1).plusMillis(3 * 1500)));
        assertThat(rig.loseLeader().run(120).forced).hasSize(1);
    }

    /** A kill before a write leaves the disk of the write before, but the engine may have acted since. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKillAtAnyWriteLeadsToExactlyOneForce(boolean written) {
        int kills = 0;
        for (boolean killed = true; killed; ) {
            AtomicInteger left = new AtomicInteger();
            MemoryFiles files = new MemoryFiles();
            Rig host = new Rig((StateFolder) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {StateFolder.class}, (proxy, method, arguments) -> {
                        if (Set.of("append", "replace").contains(method.getName()) && left.decrementAndGet() == 0) {
                            if (written) {
                                method.invoke(files, arguments);
                            }
                            throw new InternalError("the agent is killed");
                        }
                        return method.isDefault()
                                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                                : method.invoke(files, arguments);
                    }));
            left.set(kills + 1);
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

    @Test
    void aHostThatWasForcedWithItsNewAddressIsFoundAfterwards() {
        rig.addresses = new LocalAddresses() {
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
        rig.engine = () -> new EngineReplies(
                new ApiReply.Ok<>(info), Swarms.hasLeader(1, 1).nodes());
        assertThat(Diagnosis.of(rig.restart().run(30).loop.world()).reason()).isEqualTo(Reason.ADDRESS_CHANGED);
    }

    private static List<String> warnings(Class<?> source, Runnable events) {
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
    void aMissingEngineOrSwarmIsAWarningOnlyOnAHostThatWasInOne(boolean was, int count) {
        rig.folder = was ? rig.folder : new MemoryFiles();
        rig.engine = Swarms::down;
        assertThat(warnings(Decisions.class, () -> {
                    rig.restart().master(true).run(10).engine = Swarms::inactive;
                    rig.run(10);
                }))
                .hasSize(count);
    }

    @Test
    void notesTheEndOfAHealOnceAndNamesAMissingRestartCommand() {
        rig.methods.put("daemon", _ -> new ApiReply.Ok<>(new Daemon("first", null)));

        rig.loseLeader().run(150).restart().run(10);
        assertThat(journal()).containsOnlyOnce("quorum healed").contains("cannot-restart");
    }

    /** The last look asks the same questions as the round beside it. */
    @Test
    void anAnswerThatWasOvertakenDoesNotDelayTheNext() {
        AtomicInteger asked = new AtomicInteger();
        rig.methods.put("services", _ -> {
            if (asked.incrementAndGet() == 1) {
                rig.clock.advance(Duration.ofMillis(1));
                rig.loop.ask(new Question.Services());
                rig.clock.advance(Duration.ofMillis(1));
            }
            return new ApiReply.Ok<>(List.of());
        });
        for (int event = 0; event < 2; event++) {
            rig.loop.tell(new Observation.Changed(Question.Change.SERVICE, rig.clock.moment()));
            rig.run(1);
        }
        assertThat(asked).hasValue(3);
    }

    private void runsADatabase() {
        var db = new SwarmService(
                "db", "db", 1, Map.of(), List.of(), 1, false, true, false, SwarmService.Template.of(List.of()));
        var task = new SwarmTask("t", "db", "m1", 1, "running", "running", "", Instant.EPOCH, Map.of());
        rig.methods.put("services", _ -> new ApiReply.Ok<>(List.of(db)));
        rig.methods.put("tasks", _ -> new ApiReply.Ok<>(List.of(task)));
    }

    @Test
    void aForceThatNeedsPinsWaitsForItsWatchdog() {
        runsADatabase();
        var works = rig.methods.put("startPinWatchdog", _ -> {
            throw new IllegalStateException("no memory");
        });
        rig.run(20).loseLeader().run(120);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.loop.world().history().entries().getLast()).satisfies(force -> {
            assertThat(force.result()).isEqualTo(Result.CANCELLED);
            assertThat(force.answer()).contains("no-pin-watchdog");
        });
        rig.methods.put("startPinWatchdog", works);
        beforeTheEngineActs(() -> assertThat(rig.watched).containsExactly(new Call.Tie("db", "db", "host1")));
        assertThat(rig.run(60).forced).hasSize(1);
    }

    @Test
    void thePinsDoNotWaitForAPollThatHangsSinceTheForce() {
        runsADatabase();
        List<Moment> calls = new ArrayList<>();
        rig.methods.put("pin", _ -> {
            calls.add(rig.clock.moment());
            return new ApiReply.Ok<>("");
        });
        rig.methods.put("observe", _ -> {
            rig.clock.advance(Duration.ofMillis(1));
            return rig.engine.get();
        });
        beforeTheEngineActs(() -> {
            rig.clock.advance(Duration.ofSeconds(9));
            rig.hang();
            calls.add(rig.clock.moment());
        });
        rig.run(20).loseLeader().run(60);
        assertThat(calls).hasSize(2);
        assertThat(calls.getLast().since(calls.getFirst())).isLessThan(Duration.ofMillis(100));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rule", "address", "observation"})
    void aBugInOnePartStopsNeitherTheHealNorTheFindings(String part) {
        List<String> told = new ArrayList<>();
        rig.onBug = told::add;
        switch (part) {
            case "rule" -> rig.methods.put("linksDown", _ -> Collections.singletonMap(1, null));
            case "address" ->
                rig.loop.tell(new Observation.Routers(
                        "a", List.of(new Serving.Router(null, Serving.Kind.CONFIGURED, Serving.Part.HOLDS, null))));
            default -> beforeTheEngineActs(() -> rig.loop.tell(new Observation.Recorded(null)));
        }
        assertThat(Findings.of(rig.run(40).loseLeader().run(10).loop.round(), "a"))
                .extracting(Finding::code)
                .contains(Code.SWARM_NO_LEADER);
        assertThat(rig.run(30).results()).containsExactly(Result.SUCCESS);
        assertThat(told).isNotEmpty();
    }
}
