package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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
                case "observe" -> rig.loop.tell(new Observation.PolicySet(HealMode.OBSERVE));
                case "reload" ->
                    rig.loop.tell(new Observation.Configured(Rig.config(HealMode.OBSERVE), ManagersConfig.defaults()));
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
        rig.loop.tell(new Observation.PolicySet(HealMode.OBSERVE));
        assertThat(rig.loseLeader().run(3600).forced).isEmpty();
        assertThat(rig.plan().kind()).isEqualTo("would-force");
        rig.loop.tell(new Observation.PolicySet(HealMode.GUARDED));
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
            public void stateChanged(SwarmSnapshot snapshot) {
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
}
