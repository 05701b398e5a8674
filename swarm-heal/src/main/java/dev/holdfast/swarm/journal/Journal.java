package dev.holdfast.swarm.journal;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The healer's write-ahead log, {@value #FILE}. Every operation is on disk before it is executed, so that rate
 * limits and multi-step procedures survive a crash. A line that a crash has truncated is skipped on reading.
 *
 * <p>The journal also holds <em>notes</em>: decisions and events that are only of interest to operators. Notes
 * are buffered and may be lost. Thread-safe.
 */
public final class Journal {

    /** The file in the state folder. */
    public static final String FILE = "heal-journal.jsonl";

    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);
    private static final String ROTATED_FILE = FILE + ".1";
    private static final int MAX_FILE_BYTES = 1 << 20;

    /** Further notes are dropped while the disk hangs. They still appear in the log. */
    private static final int MAX_PENDING_NOTES = 200;

    /** The key by which ended operations are counted for metrics. */
    public record Outcome(Action action, Result result) {}

    private final StateFolder folder;
    private final HealClock clock;
    private final Consumer<History.Entry> entryListener;
    private final BlockingQueue<String> notes = new LinkedBlockingQueue<>(MAX_PENDING_NOTES);
    private final Map<Outcome, Long> counts = new ConcurrentHashMap<>();

    /** Null until the files are read. */
    private @Nullable History history;

    private boolean writeFailed;

    /**
     * Creates a journal without reading it yet.
     *
     * @param entryListener receives every new or updated entry, except the entries that {@link #load} returns
     */
    public Journal(StateFolder folder, HealClock clock, Consumer<History.Entry> entryListener) {
        this.folder = folder;
        this.clock = clock;
        this.entryListener = entryListener;
    }

    /**
     * Reads the operations of earlier runs. If the files are unreadable, returns an empty history; {@link #check}
     * then reports the error and retries.
     */
    public synchronized History load() {
        try {
            history = readHistory();
            return history;
        } catch (IOException _) {
            return History.EMPTY;
        }
    }

    /** Checks whether an operation could be recorded now. Also reads the journal if {@link #load} has not. */
    public synchronized Storage check() {
        try {
            if (history == null) {
                history = readHistory();
                history.entries().forEach(entryListener);
            }
            if (!folder.reserve(FILE)) {
                return new Storage(Storage.State.ON_RESERVE, folder.pathOf("") + " is on a full disk");
            }
            if (writeFailed) {
                folder.append(FILE, JournalCodec.note(clock.now(), "journal", "the journal can be written again"));
                writeFailed = false;
            }
            return Storage.WELL;
        } catch (IOException e) {
            return new Storage(Storage.State.UNUSABLE, folder.pathOf(FILE) + ": " + StateFolder.explain(e));
        }
    }

    private History readHistory() throws IOException {
        History loaded = History.EMPTY;
        for (History.Entry entry :
                JournalCodec.calls(readText(), clock.moment()).toList()) {
            loaded = loaded.with(entry);
        }
        return loaded;
    }

    /**
     * Records that an operation is about to be executed.
     *
     * @throws IOException if the write fails, in which case the operation must not be executed
     */
    public synchronized History.Entry begin(long id, Plan.Act act) throws IOException {
        writeNotes();
        write(JournalCodec.call(History.Entry.begin(id, act, clock.moment())));
        // The entry in memory starts after the write, so that query results from during a slow write count as stale.
        return publish(History.Entry.begin(id, act, clock.moment()));
    }

    /** Records that the arguments of an operation have changed since {@link #begin}. */
    public synchronized History.Entry amend(History.Entry entry, Plan.Act act) throws IOException {
        History.Entry amended = History.Entry.begin(entry.id(), act, entry.begun());
        write(JournalCodec.amended(amended));
        return publish(amended);
    }

    /** Records and logs the result of an operation. */
    public synchronized History.Entry end(History.Entry entry, Result result, String message) {
        return finish(entry.end(result, message, clock.moment()));
    }

    /** Records that an operation with an unknown result has in fact succeeded. Idempotent; keeps the entry's time. */
    public synchronized void confirm(History.Entry entry) {
        if (history != null && history.entries().contains(entry)) {
            finish(entry.end(Result.SUCCESS, "the agent stopped meanwhile, but the call has worked", entry.ended()));
        }
    }

    private History.Entry finish(History.Entry ended) {
        Result result = ended.result();
        String message = ended.answer();
        String action = ended.action().label();
        counts.merge(new Outcome(ended.action(), result), 1L, Long::sum);
        switch (result) {
            case SUCCESS -> LOG.warn("Swarm: {}: {}", action, message);
            case FAILURE -> LOG.error("Swarm: {} failed: {}", action, message);
            default -> LOG.info("Swarm: {} {}: {}", action, result.label(), message);
        }
        // The interrupt flag is cleared for the write, because file channels fail on an interrupted thread.
        boolean interrupted = Thread.interrupted();
        try {
            write(JournalCodec.call(ended));
        } catch (IOException e) {
            LOG.warn("Swarm: cannot write the journal: {}", StateFolder.explain(e));
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return publish(ended);
    }

    private History.Entry publish(History.Entry entry) {
        history = history == null ? null : history.with(entry);
        entryListener.accept(entry);
        return entry;
    }

    private void write(String line) throws IOException {
        writeFailed = true;
        folder.withReserve(line.length(), () -> folder.append(FILE, line));
        writeFailed = false;
    }

    /** Queues a note that a rule's plan has changed. Never blocks. */
    public void decision(Rules rule, Plan plan, @Nullable SwarmState state) {
        var _ = notes.offer(JournalCodec.decision(clock.now(), rule, plan, state));
    }

    /** Logs an event, such as an operator's command, and queues a note of it. Never blocks. */
    public void note(String event, String detail) {
        LOG.warn("Swarm: {}", detail);
        var _ = notes.offer(JournalCodec.note(clock.now(), event, detail));
    }

    public boolean hasNotes() {
        return !notes.isEmpty();
    }

    /** Writes the queued notes. On a full disk they are dropped, because the reserved space is for operations. */
    public synchronized void writeNotes() {
        try {
            // All notes go in one write, because an urgent operation may be waiting for the lock.
            List<String> lines = new ArrayList<>();
            if (notes.drainTo(lines) > 0) {
                folder.append(FILE, String.join("\n", lines));
            }
            rotateIfFull();
        } catch (IOException e) {
            writeFailed = true;
        }
    }

    /** Rotates the file. The new file starts with the retained entries, so that notes never displace them. */
    private void rotateIfFull() throws IOException {
        if (history != null && folder.size(FILE) >= MAX_FILE_BYTES) {
            List<String> kept = new ArrayList<>();
            int remainingBytes = MAX_FILE_BYTES / 2;
            for (History.Entry entry : history.entries().reversed()) {
                String line = JournalCodec.call(entry);
                remainingBytes -= line.length();
                if (remainingBytes > 0) {
                    kept.addFirst(line);
                }
            }
            folder.rename(FILE, ROTATED_FILE);
            folder.append(FILE, String.join("\n", kept));
        }
    }

    /** Returns how many operations have ended since this process started, by action and result. */
    public Map<Outcome, Long> counts() {
        return Map.copyOf(counts);
    }

    /**
     * Returns the last {@code count} lines, oldest first.
     *
     * @throws IOException if a file exists but cannot be read
     */
    public synchronized List<String> tail(int count) throws IOException {
        writeNotes();
        List<String> lines = JournalCodec.lines(readText()).distinct().toList();
        return List.copyOf(lines.subList(Math.max(0, lines.size() - count), lines.size()));
    }

    /** Reads both files. Invalid UTF-8 is tolerated, because a truncated line may end within a character. */
    private String readText() throws IOException {
        StringBuilder text = new StringBuilder();
        for (String file : List.of(ROTATED_FILE, FILE)) {
            byte[] content = folder.read(file);
            text.append(content == null ? "" : new String(content, StandardCharsets.UTF_8))
                    .append('\n');
        }
        return text.toString();
    }
}
