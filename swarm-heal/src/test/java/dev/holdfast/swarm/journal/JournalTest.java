package dev.holdfast.swarm.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the {@link Journal} preserves operations across restarts, corruption, clock changes and full disks.
 * {@code begin(id, action)} and {@code end} each write one JSON line. Notes are lines for operators, and are buffered
 * until they are flushed.
 */
class JournalTest {
    /** Mounts a small ext4 file system over the directory that holds its image. Unmounting releases the loop device. */
    private static final String MOUNT_EXT4 =
            "/sbin/mkfs.ext4 -q -b 4096 -N 128 $0/image 64M && mount -o loop $0/image $0";

    /** The file size at which the journal is rotated. */
    private static final int ROTATION_BYTES = 1 << 20;

    /** The sample operation. Its umlaut lets a truncation fall within a UTF-8 character. */
    private static final Plan.Act DEMOTION =
            new Plan.Act(new Operation.Demote("Zürich"), Reason.STALE_NODE_ENTRY, RequiredPolicy.ANY);

    @TempDir
    Path directory;

    private final FakeClock clock = new FakeClock();

    /** Opens the journal like a newly started agent. Checking the storage reads the existing entries. */
    private Journal openJournal() {
        Journal journal = new Journal(StateDirectory.in(directory), clock, _ -> {});
        journal.checkStorage();
        return journal;
    }

    /** Returns the executed operations that a restarted agent would read from the journal. */
    private List<ActionHistory.Entry> readEntries() {
        List<ActionHistory.Entry> entries = new ArrayList<>();
        new Journal(StateDirectory.in(directory), clock, entries::add).checkStorage();
        return new ActionHistory(entries).executed(Action.DEMOTE);
    }

    @Test
    void readsBackFailedAndUnfinishedOperations() throws IOException {
        Journal journal = openJournal();
        ActionHistory.Entry begun = journal.begin(1, DEMOTION);
        clock.advance(Duration.ofSeconds(10));
        ActionHistory.Entry failed = journal.end(begun, Result.FAILURE, "no");
        // This operation never ends in the journal. Its negative ID also tests the encoding of IDs.
        ActionHistory.Entry unfinished = journal.begin(-2, DEMOTION);
        ActionHistory.Entry crashed =
                unfinished.end(Result.UNKNOWN, "the agent stopped before the action finished", clock.timestamp());
        // A canceled operation does not count as executed.
        journal.end(journal.begin(3, DEMOTION), Result.CANCELED, "");
        clock.advance(Duration.ofSeconds(5));
        assertThat(readEntries()).containsExactly(failed, crashed);
    }

    @Test
    void countsOperationsOfEarlierRuns() throws IOException {
        Journal journal = openJournal();
        journal.end(journal.begin(1, DEMOTION), Result.SUCCESS, "");
        Files.copy(directory.resolve(Journal.FILE), directory.resolve(Journal.FILE + ".1"));

        assertThat(openJournal().counts()).isEqualTo(Map.of(new Journal.Outcome(Action.DEMOTE, Result.SUCCESS), 1L));
    }

    @Test
    void skipsLineTruncatedAtAnyByteAndAppendsAfterIt() throws IOException {
        Path file = directory.resolve(Journal.FILE);
        openJournal().begin(1, DEMOTION);
        long firstLineLength = Files.size(file);
        openJournal().begin(2, DEMOTION);
        byte[] twoLines = Files.readAllBytes(file);
        for (int length = 0; length <= twoLines.length; length++) {
            Files.write(file, Arrays.copyOf(twoLines, length));
            // A line that lacks only its newline is complete.
            int completeLines = (length >= firstLineLength - 1 ? 1 : 0) + (length >= twoLines.length - 1 ? 1 : 0);
            assertThat(readEntries()).as("cut at byte %d", length).hasSize(completeLines);
            openJournal().begin(3, DEMOTION);
            assertThat(readEntries()).as("appended at byte %d", length).hasSize(completeLines + 1);
        }
    }

    @Test
    void readsTheEndOfAnOversizedFile() throws IOException {
        Path file = directory.resolve(Journal.FILE);
        Files.writeString(file, "a line that was added by hand\n".repeat(400_000));
        openJournal().begin(1, DEMOTION);

        assertThat(readEntries()).hasSize(1);
        assertThat(openJournal().checkStorage()).isEqualTo(StorageStatus.HEALTHY);
    }

    @Test
    void losesNoLineUnderConcurrentWrites() throws IOException {
        Journal journal = openJournal();
        IntStream.range(0, 150).parallel().forEach(i -> {
            journal.note("policy", "line " + i);
            journal.flushNotes();
        });
        assertThat(validLines(Files.readString(directory.resolve(Journal.FILE))))
                .hasSize(150);
    }

    @Test
    void ignoresMalformedLines() throws IOException {
        Files.writeString(directory.resolve(Journal.FILE), """
                not json
                []
                42
                {"event":"before"}
                {"action":"demote","reason":"stale-node-entry","id":"1","at":"yesterday","call":{"subject":"m"}}
                {"action":"demote","reason":"stale-node-entry","id":"2","at":"2026-03-01T00:00:00Z","call":{}}
                {"action":"demote","reason":"stale-node-entry","id":"3","at":"-999999999-01-01T00:00:00Z","call":{"subject":"m"}}
                \0\0\0
                """);
        // Entry 1 has an invalid time, and entry 2 lacks its argument. Entry 3 is absurdly old, but valid.
        assertThat(readEntries()).extracting(ActionHistory.Entry::id).containsExactly(3L);
    }

    @Test
    void treatsEntryFromTheFutureAsJustEnded() throws IOException {
        openJournal().begin(1, DEMOTION);
        clock.reboot();
        clock.setWall(clock.now().minus(Duration.ofDays(1)));
        assertThat(readEntries().getFirst().endedAt().nanos()).isEqualTo(clock.nanos());
    }

    @Test
    void keepsOperationsWhenNotesCauseRotation() throws IOException {
        Journal journal = openJournal();
        journal.begin(1, DEMOTION);
        // These 4 MB of notes rotate the file three times, and only one rotated file is kept.
        for (int i = 0; i < 40; i++) {
            journal.noteDecision(
                    Rules.FORCE,
                    new Plan.Refuse(Reason.WITNESS_UNREACHABLE, "x".repeat(100_000)),
                    Optional.of(SwarmState.NO_LEADER));
            journal.flushNotes();
        }
        assertThat(Files.size(directory.resolve(Journal.FILE))).isLessThan(ROTATION_BYTES);
        assertThat(readEntries()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mount -t tmpfs -o size=2m tmpfs $0", MOUNT_EXT4})
    @Tag("e2e")
    void reportsFullDiskAndStillRecordsOperations(String mount) throws Exception {
        runOnDirectory("sh", "-c", mount);
        try {
            Journal journal = openJournal();
            for (int i = 0; i < 100; i++) {
                // Simulates a log file that consumes every block that becomes free.
                runOnDirectory("sh", "-c", "! dd if=/dev/zero bs=4k >>$0/log");
                // The journal now writes into disk space that it reserved in advance.
                assertThat(journal.checkStorage().state()).isEqualTo(StorageStatus.State.ON_RESERVE);
                journal.end(journal.begin(i, DEMOTION), Result.SUCCESS, "");
            }
            assertThat(readEntries()).hasSize(100).allMatch(entry -> entry.result() == Result.SUCCESS);
            Files.delete(directory.resolve("log"));
            assertThat(journal.checkStorage()).isEqualTo(StorageStatus.HEALTHY);

            runOnDirectory("mount", "-o", "remount,ro");
            assertThat(journal.checkStorage().state()).isEqualTo(StorageStatus.State.UNUSABLE);
        } finally {
            runOnDirectory("umount");
        }
    }

    @Test
    @Tag("e2e")
    void countsBlocksThatAreReservedForRootAsFree() throws Exception {
        runOnDirectory("sh", "-c", MOUNT_EXT4);
        try {
            runOnDirectory("sh", "-c", "fallocate -l " + directory.toFile().getUsableSpace() + " $0/log");
            assertThat(directory.toFile().getUsableSpace()).isZero();
            assertThat(openJournal().checkStorage()).isEqualTo(StorageStatus.HEALTHY);
        } finally {
            runOnDirectory("umount");
        }
    }

    @Test
    @Tag("e2e")
    void reportsDiskWithoutInodesAndStillRecordsOperations() throws Exception {
        runOnDirectory("sh", "-c", MOUNT_EXT4);
        try {
            Journal journal = openJournal();
            runOnDirectory("sh", "-c", "cd $0 && ! touch $(seq 128)");
            assertThat(StateDirectory.in(directory).trySave("state", "")).isFalse();
            assertThat(journal.checkStorage().state()).isEqualTo(StorageStatus.State.ON_RESERVE);
            journal.end(journal.begin(1, DEMOTION), Result.SUCCESS, "");
            assertThat(readEntries()).hasSize(1);
        } finally {
            runOnDirectory("umount");
        }
    }

    private void runOnDirectory(String... command) throws Exception {
        assertThat(new ProcessBuilder(Stream.concat(Stream.of(command), Stream.of(directory.toString()))
                                .toList())
                        .start()
                        .waitFor())
                .isZero();
    }

    @Test
    void losesOnlyTheCorruptedLine() throws IOException {
        int lineCount = 6;
        Plan.Act withJsonInDetail = new Plan.Act(
                DEMOTION.operation(),
                DEMOTION.reason(),
                RequiredPolicy.ANY,
                "a \"quoted\" {\"at\": detail}\nof two lines");
        Random random = new Random(1);
        for (int round = 0; round < 500; round++) {
            InMemoryStateDirectory files = new InMemoryStateDirectory();
            Journal journal = new Journal(files, clock, _ -> {});
            for (int id = 0; id < lineCount; id++) {
                journal.begin(id, withJsonInDetail);
            }

            corruptOneLine(files, lineCount, random);
            journal.begin(/* id= */ lineCount, DEMOTION);

            List<ActionHistory.Entry> entries = new ArrayList<>();
            new Journal(files, clock, entries::add).checkStorage();
            int written = lineCount + 1;
            assertThat(entries).hasSizeBetween(written - 1, written);
        }
    }

    /** Overwrites a random part of one line, possibly including its newline. All lines must be equally long. */
    private static void corruptOneLine(InMemoryStateDirectory files, int lineCount, Random random) throws IOException {
        byte[] content = files.read(Journal.FILE).orElseThrow();
        int lineLength = content.length / lineCount;
        int from = random.nextInt(content.length);
        int endOfLine = (from / lineLength + 1) * lineLength;
        int to = Math.min(endOfLine, from + 1 + random.nextInt(lineLength));
        IntStream.range(from, to).forEach(offset -> content[offset] = (byte) random.nextInt(256));
        files.replace(Journal.FILE, content);
    }

    @Test
    void keepsAgeOfOldEntryWhenClockIsResetTo1970() throws IOException {
        Journal journal = openJournal();
        journal.begin(1, DEMOTION);
        clock.advance(Duration.ofDays(30));
        // With the clock reset, this note's time is the only evidence that 30 days have passed.
        journal.note("policy", "later");
        journal.flushNotes();
        clock.reboot();
        clock.setWall(Instant.EPOCH);
        assertThat(clock.timestamp().since(readEntries().getFirst().endedAt())).isEqualTo(Duration.ofDays(30));
    }

    @Test
    void ignoresStepOfWallClockUntilReboot() throws IOException {
        openJournal().begin(1, DEMOTION);
        clock.setWall(clock.now().plus(Duration.ofHours(14)));
        assertThat(clock.timestamp().since(readEntries().getFirst().endedAt())).isZero();
        clock.reboot();
        assertThat(clock.timestamp().since(readEntries().getFirst().endedAt())).hasHours(14);
    }

    @Test
    void flushesPendingNotesInOneWriteBeforeOperation() throws IOException {
        AtomicInteger writes = new AtomicInteger();
        StateDirectory stateDirectory = new InMemoryStateDirectory(writes::incrementAndGet);
        Journal journal = new Journal(stateDirectory, clock, _ -> {});
        IntStream.range(0, 5).forEach(i -> journal.note("policy", "line " + i));
        journal.begin(1, DEMOTION);
        assertThat(writes).as("one write for the notes, one for the operation").hasValue(2);
        assertThat(validLines(new String(stateDirectory.read(Journal.FILE).orElseThrow(), StandardCharsets.UTF_8)))
                .hasSize(6);
    }

    @Test
    void keepsOrderAfterLateConfirmationAndRotation() throws IOException {
        // Two runs of the agent each crash during an operation. The third finds that the first operation succeeded.
        openJournal().begin(1, DEMOTION);
        openJournal().begin(2, DEMOTION);
        Journal journal = openJournal();
        ActionHistory.Entry first = readEntries().getFirst();
        journal.recordSettled(ActionHistory.EMPTY.with(first.end(Result.SUCCESS, "", first.endedAt())), _ -> {});
        journal.noteDecision(
                Rules.FORCE, new Plan.Refuse(Reason.WITNESS_UNREACHABLE, "x".repeat(ROTATION_BYTES)), Optional.empty());
        journal.flushNotes();
        assertThat(readEntries())
                .extracting(ActionHistory.Entry::result)
                .containsExactly(Result.SUCCESS, Result.UNKNOWN);
    }

    private static Stream<String> validLines(String text) {
        return JournalCodec.parseLines(text).map(Object::toString);
    }
}
