package dev.holdfast.swarm.journal;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write-ahead log of self-healing, {@value #FILE}. Every operation is on disk before it is executed, so that rate
 * limits and multi-step procedures survive a crash. The executor calls {@link #begin}, possibly {@link #amend}, and
 * then {@link #end}; each appends a line. An operation that never ended is loaded with the result {@code UNKNOWN}. A
 * line that a crash has truncated is skipped.
 *
 * <p>The journal also holds <em>notes</em>: decisions and events that are only of interest to operators. Notes
 * are buffered until {@link #flushNotes}, and may be lost.
 *
 * <p>This object's lock guards the files and the mutable fields, and is held during disk I/O. Queueing a note
 * and reading the counters take no lock, so that a hanging disk cannot block the control loop.
 */
public final class Journal {

    /** The name of the file in the state directory. */
    public static final String FILE = "heal-journal.jsonl";

    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);
    private static final String ROTATED_FILE = FILE + ".1";
    private static final int MAX_FILE_BYTES = 1 << 20;

    /**
     * Limits the notes that are queued while the disk hangs. Further notes are dropped, but still appear in the log.
     */
    private static final int MAX_PENDING_NOTES = 200;

    /** The key by which ended operations are counted for metrics. */
    public record Outcome(Action action, Result result) {}

    private final StateDirectory stateDirectory;
    private final HealClock clock;
    private final Optional<String> bootId;
    private final Consumer<ActionHistory.Entry> entryListener;
    private final BlockingQueue<String> notes = new LinkedBlockingQueue<>(MAX_PENDING_NOTES);
    private final Map<Outcome, Long> counts = new ConcurrentHashMap<>();

    /** The entries that a rotation carries over into the new file. Null until the files have been read. */
    private @Nullable ActionHistory history;

    /** Set by a failed write. {@link #checkStorage} then reports the storage as healthy only after a test write. */
    private boolean writeFailed;

    /**
     * Creates a journal without reading it yet.
     *
     * @param entryListener receives every new or updated entry, except the entries that {@link #load} returns
     */
    public Journal(StateDirectory stateDirectory, HealClock clock, Consumer<ActionHistory.Entry> entryListener) {
        this.stateDirectory = stateDirectory;
        this.clock = clock;
        this.bootId = clock.bootId();
        this.entryListener = entryListener;
    }

    /**
     * Reads the operations of earlier runs. If the files are unreadable, returns an empty history;
     * {@link #checkStorage} then reports the error and retries.
     */
    public synchronized ActionHistory load() {
        try {
            history = readHistory();
            return history;
        } catch (IOException _) {
            return ActionHistory.EMPTY;
        }
    }

    /** Checks whether an operation could be recorded now. Also reads the journal if {@link #load} has not. */
    public synchronized StorageStatus checkStorage() {
        try {
            if (history == null) {
                history = readHistory();
                history.entries().forEach(entryListener);
            }
            boolean hasFreeSpace = stateDirectory.reserveSpace(FILE);
            if (!hasFreeSpace) {
                return new StorageStatus(
                        StorageStatus.State.ON_RESERVE, stateDirectory.pathOf("") + " is on a full disk");
            }
            if (writeFailed) {
                stateDirectory.append(
                        FILE, JournalCodec.encodeNote(clock.now(), "journal", "the journal is writable again"));
                writeFailed = false;
            }
            return StorageStatus.HEALTHY;
        } catch (IOException e) {
            return new StorageStatus(
                    StorageStatus.State.UNUSABLE, stateDirectory.pathOf(FILE) + ": " + StateDirectory.describeError(e));
        }
    }

    private ActionHistory readHistory() throws IOException {
        ActionHistory loaded = ActionHistory.EMPTY;
        // A rotation copies entries, so both files may have them. Count each result only once for the metrics.
        Set<Map.Entry<Long, Result>> counted = new HashSet<>();
        for (ActionHistory.Entry entry : JournalCodec.decodeEntries(readText(), clock.timestamp(), bootId)
                .toList()) {
            loaded = loaded.with(entry);
            boolean succeededOrFailed = entry.wasAnswered();
            if (succeededOrFailed && counted.add(Map.entry(entry.id(), entry.result()))) {
                count(entry);
            }
        }
        return loaded;
    }

    /**
     * Records that an operation is about to be executed.
     *
     * @throws IOException if the write fails, in which case the operation must not be executed
     */
    public synchronized ActionHistory.Entry begin(long id, Plan.Act act) throws IOException {
        flushNotes();
        write(JournalCodec.encodeEntry(ActionHistory.Entry.begin(id, act, clock.timestamp()), bootId));
        // Query results from before an entry's start count as stale. A write can take seconds, so the published entry
        // gets a new start time, which also invalidates the results from during the write.
        return publish(ActionHistory.Entry.begin(id, act, clock.timestamp()));
    }

    /** Records that the arguments of an operation have changed since {@link #begin}. */
    public synchronized ActionHistory.Entry amend(ActionHistory.Entry entry, Plan.Act act) throws IOException {
        ActionHistory.Entry amended = ActionHistory.Entry.begin(entry.id(), act, entry.startedAt());
        write(JournalCodec.encodeAmendment(amended, bootId));
        return publish(amended);
    }

    /** Records the result of an operation. */
    public synchronized ActionHistory.Entry end(ActionHistory.Entry entry, Result result, String message) {
        ActionHistory.Entry ended = entry.end(result, message, clock.timestamp());
        count(ended);
        // The interrupt flag is cleared for the write, because file channels fail on an interrupted thread.
        boolean interrupted = Thread.interrupted();
        try {
            write(JournalCodec.encodeEntry(ended, bootId));
        } catch (IOException e) {
            LOG.warn("Swarm: cannot write the journal: {}", StateDirectory.describeError(e));
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return publish(ended);
    }

    /**
     * Records the results that {@link Outcomes} has determined afterward from Docker's state, because that evidence may
     * be gone by the agent's next start. Returns whether all of them are on disk.
     *
     * @param onRecorded called for each entry whose corrected result was written
     */
    public synchronized boolean recordSettled(ActionHistory settled, Consumer<ActionHistory.Entry> onRecorded) {
        for (ActionHistory.Entry entry : settled.entries()) {
            if (history != null && history.entries().stream().anyMatch(recorded -> corrects(entry, recorded))) {
                try {
                    write(JournalCodec.encodeEntry(entry, bootId));
                } catch (IOException _) {
                    return false;
                }
                history = history.with(entry);
                count(entry);
                onRecorded.accept(entry);
            }
        }
        return true;
    }

    /** Returns whether the entry is the same executed operation as the recorded one, but with a different result. */
    private static boolean corrects(ActionHistory.Entry entry, ActionHistory.Entry recorded) {
        return entry.id() == recorded.id() && entry.wasExecuted() && entry.result() != recorded.result();
    }

    /** Adds the entry to the in-memory history, and passes it to the listener. */
    private ActionHistory.Entry publish(ActionHistory.Entry entry) {
        if (history != null) {
            history = history.with(entry);
        }
        entryListener.accept(entry);
        return entry;
    }

    private void write(String line) throws IOException {
        // The flag stays set if the write throws.
        writeFailed = true;
        stateDirectory.writeUsingReserve(line.length(), () -> stateDirectory.append(FILE, line));
        writeFailed = false;
    }

    /** Queues a note that a rule's plan has changed. Never blocks. */
    public void noteDecision(Rules rule, Plan plan, Optional<SwarmState> state) {
        queueOrDrop(JournalCodec.encodeDecision(clock.now(), rule, plan, state));
    }

    /** Logs an event, such as an operator's command, and queues a note of it. Never blocks. */
    public void note(String event, String detail) {
        LOG.warn("Swarm: {}", detail);
        queueOrDrop(JournalCodec.encodeNote(clock.now(), event, detail));
    }

    private void queueOrDrop(String note) {
        var _ = notes.offer(note);
    }

    public boolean hasPendingNotes() {
        return !notes.isEmpty();
    }

    /** Writes the queued notes. On a full disk they are dropped, because the reserved space is for operations. */
    public synchronized void flushNotes() {
        try {
            // All notes go in one write, because an urgent operation may be waiting for the lock.
            List<String> lines = new ArrayList<>();
            if (notes.drainTo(lines) > 0) {
                stateDirectory.append(FILE, String.join("\n", lines));
            }
            rotateIfFull();
        } catch (IOException e) {
            writeFailed = true;
        }
    }

    /**
     * Rotates the file. The newest operations are copied to the new file, up to half its size limit. Otherwise a
     * flood of notes would rotate them away, and a restarted agent would forget its rate limits.
     */
    private void rotateIfFull() throws IOException {
        if (history != null && stateDirectory.size(FILE) >= MAX_FILE_BYTES) {
            List<String> kept = new ArrayList<>();
            int remainingBytes = MAX_FILE_BYTES / 2;
            for (ActionHistory.Entry entry : history.entries().reversed()) {
                String line = JournalCodec.encodeEntry(entry, bootId);
                remainingBytes -= line.length();
                if (remainingBytes > 0) {
                    kept.addFirst(line);
                }
            }
            stateDirectory.rename(FILE, ROTATED_FILE);
            stateDirectory.append(FILE, String.join("\n", kept));
        }
    }

    private void count(ActionHistory.Entry entry) {
        counts.merge(new Outcome(entry.action(), entry.result()), 1L, Long::sum);
    }

    /**
     * Returns how many operations have ended, by action and result. Operations of earlier runs count too, because a
     * recovery restarts Docker, and with it a containerized agent, possibly before Prometheus has scraped the counters.
     */
    public Map<Outcome, Long> counts() {
        return Map.copyOf(counts);
    }

    /** Reads both files. Invalid UTF-8 is tolerated, because a truncated line may end within a character. */
    private String readText() throws IOException {
        StringBuilder text = new StringBuilder();
        for (String file : List.of(ROTATED_FILE, FILE)) {
            text.append(new String(stateDirectory.readTail(file), StandardCharsets.UTF_8))
                    .append('\n');
        }
        return text.toString();
    }
}
