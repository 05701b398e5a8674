package dev.holdfast.swarm.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalTest {

    private static final Plan.Act ACT = new Plan.Act(new Call.Demote("Zürich"), Reason.OLD_ENTRY, "");

    @TempDir
    Path directory;

    private final FakeClock clock = new FakeClock();

    private Journal journal() {
        Journal journal = new Journal(StateFolder.in(directory), clock, _ -> {});
        journal.check();
        return journal;
    }

    /** {@return the calls, as the next agent finds them} */
    private List<History.Entry> calls() {
        List<History.Entry> read = new ArrayList<>();
        new Journal(StateFolder.in(directory), clock, read::add).check();
        return new History(read).of(Action.DEMOTE);
    }

    @Test
    void whatWasWrittenIsReadBack() throws IOException {
        Journal journal = journal();
        History.Entry begun = journal.begin(1, ACT);
        clock.advance(Duration.ofSeconds(10));
        History.Entry failed = journal.end(begun, Result.FAILURE, "no");
        History.Entry crashed =
                journal.begin(-2, ACT).end(Result.UNKNOWN, "the agent stopped meanwhile", clock.moment());
        journal.end(journal.begin(3, ACT), Result.CANCELLED, "");
        clock.advance(Duration.ofSeconds(5));
        assertThat(calls()).containsExactly(failed, crashed);
    }

    @Test
    void aLineTornAtAnyByteIsSkippedAndTheNextIsWhole() throws IOException {
        Path file = directory.resolve(Journal.FILE);
        journal().begin(1, ACT);
        long first = Files.size(file);
        journal().begin(2, ACT);
        byte[] both = Files.readAllBytes(file);
        for (int length = 0; length <= both.length; length++) {
            Files.write(file, Arrays.copyOf(both, length));
            // A line that lacks only its end is complete.
            int whole = (length >= first - 1 ? 1 : 0) + (length >= both.length - 1 ? 1 : 0);
            assertThat(calls()).as("cut at byte %d", length).hasSize(whole);
            journal().begin(3, ACT);
            assertThat(calls()).as("appended at byte %d", length).hasSize(whole + 1);
        }
    }

    @Test
    void threadsThatWriteAtOnceLoseNoLine() throws IOException {
        Journal journal = journal();
        IntStream.range(0, 150).parallel().forEach(i -> {
            journal.note("policy", "line " + i);
            journal.writeNotes();
        });
        assertThat(journal().tail(1000)).hasSize(150);
    }

    @Test
    void foreignLinesSayNothing() throws IOException {
        Files.writeString(directory.resolve(Journal.FILE), """
                not json
                []
                42
                {"event":"before"}
                {"action":"demote","reason":"old-entry","id":"1","at":"yesterday","call":{"subject":"m"}}
                {"action":"demote","reason":"old-entry","id":"2","at":"2026-03-01T00:00:00Z","call":{}}
                {"action":"demote","reason":"old-entry","id":"3","at":"-999999999-01-01T00:00:00Z","call":{"subject":"m"}}
                \0\0\0
                """);
        assertThat(calls()).extracting(History.Entry::id).containsExactly(3L);
    }

    @Test
    void aWallClockSetBackWaitsLongerAndNotShorter() throws IOException {
        journal().begin(1, ACT);
        clock.setWall(clock.now().minus(Duration.ofDays(1)));
        assertThat(calls().getFirst().ended().nanos()).isEqualTo(clock.nanos());
    }

    @Test
    void notesNeverPushACallOut() throws IOException {
        Journal journal = journal();
        journal.begin(1, ACT);
        for (int i = 0; i < 40; i++) {
            journal.decision(
                    Rules.FORCE, new Plan.Refuse(Reason.WITNESS_SILENT, "x".repeat(100_000)), SwarmState.NO_LEADER);
            journal.writeNotes();
        }
        assertThat(Files.size(directory.resolve(Journal.FILE))).isLessThan(1 << 20);
        assertThat(calls()).hasSize(1);
    }

    @Test
    @Tag("e2e")
    void aFullDiskIsToldAndStillTakesTheCallsOfAHeal() throws Exception {
        run("mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs");
        try {
            Journal journal = journal();
            for (int i = 0; i < 100; i++) {
                // Whatever has filled the disk takes each block that comes free.
                assertThatIOException()
                        .isThrownBy(() -> Files.write(
                                directory.resolve("log"),
                                new byte[2 << 20],
                                StandardOpenOption.CREATE,
                                StandardOpenOption.APPEND));
                assertThat(journal.check().state()).isEqualTo(Storage.State.ON_RESERVE);
                journal.end(journal.begin(i, ACT), Result.SUCCESS, "");
            }
            assertThat(calls()).hasSize(100).allMatch(call -> call.result() == Result.SUCCESS);
            Files.delete(directory.resolve("log"));
            assertThat(journal.check()).isEqualTo(Storage.WELL);

            run("mount", "-o", "remount,ro");
            assertThat(journal.check().state()).isEqualTo(Storage.State.UNUSABLE);
        } finally {
            run("umount");
        }
    }

    private void run(String... command) throws Exception {
        assertThat(new ProcessBuilder(Stream.concat(Stream.of(command), Stream.of(directory.toString()))
                                .toList())
                        .start()
                        .waitFor())
                .isZero();
    }

    @Test
    void aHoleLosesNoMoreThanItsLine() throws IOException {
        Random random = new Random(1);
        for (int round = 0; round < 500; round++) {
            MemoryFiles files = new MemoryFiles();
            Journal journal = new Journal(files, clock, _ -> {});
            for (int id = 0; id < 6; id++) {
                journal.begin(
                        id, new Plan.Act(ACT.call(), ACT.reason(), "a \"quoted\" {\"at\": detail}\nof two lines"));
            }
            byte[] content = files.read(Journal.FILE);
            int line = content.length / 6;
            int from = random.nextInt(content.length);
            int to = Math.min((from / line + 1) * line, from + 1 + random.nextInt(line));
            IntStream.range(from, to).forEach(at -> content[at] = (byte) random.nextInt(256));
            files.replace(Journal.FILE, content);
            journal.begin(6, ACT);
            List<History.Entry> read = new ArrayList<>();
            new Journal(files, clock, read::add).check();
            assertThat(read).hasSizeBetween(6, 7);
        }
    }

    @Test
    void aBootWithoutAClockDoesNotMakeAnOldCallNew() throws IOException {
        Journal journal = journal();
        journal.begin(1, ACT);
        clock.advance(Duration.ofDays(30));
        journal.note("policy", "later");
        journal.writeNotes();
        clock.setWall(Instant.EPOCH);
        assertThat(clock.moment().since(calls().getFirst().ended())).isEqualTo(Duration.ofDays(30));
    }

    @Test
    void notesDelayACallByOneWriteAtMost() throws IOException {
        AtomicInteger writes = new AtomicInteger();
        Journal journal = new Journal(new MemoryFiles(writes::incrementAndGet), clock, _ -> {});
        IntStream.range(0, 5).forEach(i -> journal.note("policy", "line " + i));
        journal.begin(1, ACT);
        assertThat(writes).hasValue(2);
        assertThat(journal.tail(10)).hasSize(6);
    }

    @Test
    void neitherALateResultNorARotationChangesTheOrder() throws IOException {
        journal().begin(1, ACT);
        journal().begin(2, ACT);
        Journal journal = journal();
        journal.confirm(calls().getFirst());
        journal.decision(Rules.FORCE, new Plan.Refuse(Reason.WITNESS_SILENT, "x".repeat(1 << 20)), null);
        journal.writeNotes();
        assertThat(calls()).extracting(History.Entry::result).containsExactly(Result.SUCCESS, Result.UNKNOWN);
    }
}
