package dev.holdfast.swarm.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalTest {

    private static final Duration UNKNOWN = Duration.ofSeconds(60);
    private static final Plan.Act PLAN =
            new Plan.Act(Action.FORCE, "10.0.0.1", Reason.QUORUM_LOST, "Zürich antwortet nicht", false);

    @TempDir
    Path directory;

    private final FakeClock clock = new FakeClock();

    private Journal journal() {
        return new Journal(StateFolder.in(directory), clock);
    }

    private List<ForceAttempts.Call> forces() throws IOException {
        return ForceAttempts.of(journal().entries(Action.FORCE), clock.nanos(), UNKNOWN)
                .calls();
    }

    private void attempt(String id) throws IOException {
        journal().before(id, PLAN, Swarms.managers(2, 0));
    }

    /** The limits are counted in the journal: as seen, an engine was restarted 30 times in 50 minutes. */
    @Test
    void nothingIsDoneWhereTheJournalCantBeWritten() {
        Journal journal = new Journal(
                new MemoryFiles(() -> {
                    throw new IOException("Read-only file system");
                }),
                clock);
        List<String> done = new ArrayList<>();
        Plan.Act restart = new Plan.Act(Action.RESTART_ENGINE, "m1", Reason.NETWORK_DEAD, "", false);
        journal.perform(restart, () -> {
            done.add("restarted");
            return new ApiReply.Ok<>("");
        });
        assertThat(done).isEmpty();
    }

    @Test
    void whatWasWrittenIsReadBack() throws IOException {
        attempt("a");
        clock.advance(Duration.ofSeconds(10));
        journal().after("a", Action.FORCE, ForceResult.FAILURE, Duration.ofSeconds(3), "no");
        clock.advance(Duration.ofSeconds(10));
        attempt("b");
        journal().after("b", Action.FORCE, ForceResult.SUCCESS, Duration.ZERO, "");
        attempt("c");
        journal().cancelled("c", "no longer MASTER");
        attempt("d");
        journal().decision(new Plan.Wait(Reason.HOLD, "", 0), SwarmState.NO_LEADER);
        clock.advance(Duration.ofSeconds(5));

        long now = clock.nanos();
        assertThat(forces())
                .containsExactly(
                        new ForceAttempts.Call(now - 15_000_000_000L, ForceResult.FAILURE, 3_000_000_000L),
                        new ForceAttempts.Call(now - 5_000_000_000L, ForceResult.SUCCESS, 0),
                        new ForceAttempts.Call(now - 5_000_000_000L, null, UNKNOWN.toNanos()));
    }

    @Test
    void aLineTornAtAnyByteIsSkippedAndTheNextIsWhole() throws IOException {
        attempt("a");
        Path file = directory.resolve(Journal.FILE);
        byte[] first = Files.readAllBytes(file);
        attempt("b");
        byte[] both = Files.readAllBytes(file);
        for (int length = 0; length <= both.length; length++) {
            Files.write(file, Arrays.copyOf(both, length));
            // A line that lacks only its end is complete.
            int whole = (length >= first.length - 1 ? 1 : 0) + (length >= both.length - 1 ? 1 : 0);
            assertThat(forces()).as("cut at byte %d", length).hasSize(whole);
            attempt("c");
            assertThat(forces()).as("appended at byte %d", length).hasSize(whole + 1);
        }
    }

    @Test
    void twoThatWriteAtOnceLoseNoLine() throws Exception {
        Callable<Void> writer = () -> {
            Journal own = journal();
            for (int i = 0; i < 50; i++) {
                own.note("policy", "observe");
            }
            return null;
        };
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Void> written : threads.invokeAll(List.of(writer, writer, writer))) {
                written.get();
            }
        }
        assertThat(journal().tail(1000)).hasSize(150);
    }

    @Test
    void foreignLinesSayNothing() throws IOException {
        Files.writeString(directory.resolve(Journal.FILE), """
                not json
                []
                42
                {"event":"attempt"}
                {"event":"attempt","action":"force","id":"x","at":"yesterday"}
                {"event":"result","action":"force","id":"x","at":"2026-03-01T00:00:00Z","result":"perhaps"}
                {"event":"attempt","action":"force","id":"ancient","at":"-999999999-01-01T00:00:00Z"}
                \u0000\u0000\u0000
                """);
        assertThat(forces()).hasSize(1);
    }

    @Test
    void aWallClockSetBackWaitsLongerAndNotShorter() throws IOException {
        attempt("a");
        clock.setWall(clock.now().minus(Duration.ofDays(1)));
        assertThat(forces()).containsExactly(new ForceAttempts.Call(clock.nanos(), null, UNKNOWN.toNanos()));
    }

    @Test
    void aCancelledForceDoesNotHideAnUnfinishedOne() throws IOException {
        Plan.Act force = new Plan.Act(Action.FORCE, "10.0.0.1", Reason.QUORUM_LOST, "", false);
        journal().before("a", force, List.of());
        journal().before("b", force, List.of());
        journal().cancelled("b", "");
        assertThat(journal().unfinished(Action.FORCE))
                .extracting(Journal.Entry::id)
                .isEqualTo("a");
        journal().end("a", Action.FORCE, true, "");
        assertThat(journal().unfinished(Action.FORCE)).isNull();
    }

    @Test
    void aLongJournalIsRotatedAndStillRead() throws IOException {
        attempt("a");
        Plan.Refuse chatty = new Plan.Refuse(Reason.WITNESS_SILENT, "x".repeat(10_000));
        for (int i = 0; i < 120; i++) {
            journal().decision(chatty, SwarmState.NO_LEADER);
        }
        attempt("b");
        assertThat(directory.resolve(Journal.FILE + ".1")).exists();
        assertThat(Files.size(directory.resolve(Journal.FILE))).isLessThan(1 << 20);
        assertThat(forces()).hasSize(2);
    }
}
