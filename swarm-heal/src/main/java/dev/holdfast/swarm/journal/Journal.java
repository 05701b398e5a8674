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
 * Records calls and decisions in {@value #FILE}: for operators, and so that limits and procedures outlive the process. A call is on disk
 * before it is made. A line torn by a crash is skipped. Thread-safe.
 */
public final class Journal {

    /** The file in the state folder. */
    public static final String FILE = "heal-journal.jsonl";

    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);
    private static final String OLDER_FILE = FILE + ".1";
    private static final int ROTATE_AT = 1 << 20;

    /** More are dropped while the disk hangs. They are in the log. */
    private static final int MAX_NOTES = 200;

    /** An action and how it ended, to be counted. */
    public record Outcome(Action action, Result result) {}

    private final StateFolder folder;
    private final HealClock clock;
    private final Consumer<History.Entry> recorded;
    private final BlockingQueue<String> notes = new LinkedBlockingQueue<>(MAX_NOTES);
    private final Map<Outcome, Long> counts = new ConcurrentHashMap<>();

    /** Null until the files are read. */
    private @Nullable History history;

    private boolean writeFailed;

    /** @param recorded gets each form of each call, except those that {@link #load} returns */
    public Journal(StateFolder folder, HealClock clock, Consumer<History.Entry> recorded) {
        this.folder = folder;
        this.clock = clock;
        this.recorded = recorded;
    }

    /** {@return the calls of earlier runs} It writes nothing. If the files can't be read, {@link #check} reports that and tries again. */
    public synchronized History load() {
        try {
            history = read();
            return history;
        } catch (IOException _) {
            return History.EMPTY;
        }
    }

    /** {@return whether a call could be recorded now} It reads the calls of earlier runs if {@link #load} has not. */
    public synchronized Storage check() {
        try {
            if (history == null) {
                history = read();
                history.entries().forEach(recorded);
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

    private History read() throws IOException {
        History all = History.EMPTY;
        for (History.Entry entry : JournalCodec.calls(text(), clock.moment()).toList()) {
            all = all.with(entry);
        }
        return all;
    }

    /** Records that a call is about to be made. After an exception it must not be. */
    public synchronized History.Entry begin(long id, Plan.Act act) throws IOException {
        writeNotes();
        write(JournalCodec.call(History.Entry.begin(id, act, clock.moment())));
        return publish(History.Entry.begin(id, act, clock.moment()));
    }

    /** Records that its arguments have changed meanwhile. */
    public synchronized History.Entry amend(History.Entry entry, Plan.Act act) throws IOException {
        History.Entry amended = History.Entry.begin(entry.id(), act, entry.begun());
        write(JournalCodec.amended(amended));
        return publish(amended);
    }

    /** Records and logs how it ended. */
    public synchronized History.Entry end(History.Entry entry, Result result, String answer) {
        return finish(entry.end(result, answer, clock.moment()));
    }

    /** Records, once, that a call has worked whose end no agent saw. It keeps its time. */
    public synchronized void confirm(History.Entry entry) {
        if (history != null && history.entries().contains(entry)) {
            finish(entry.end(Result.SUCCESS, "the agent stopped meanwhile, but the call has worked", entry.ended()));
        }
    }

    private History.Entry finish(History.Entry ended) {
        Result result = ended.result();
        String answer = ended.answer();
        String action = ended.action().label();
        counts.merge(new Outcome(ended.action(), result), 1L, Long::sum);
        switch (result) {
            case SUCCESS -> LOG.warn("Swarm: {}: {}", action, answer);
            case FAILURE -> LOG.error("Swarm: {} failed: {}", action, answer);
            default -> LOG.info("Swarm: {} {}: {}", action, result.label(), answer);
        }
        // An interrupted thread can't write.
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
        recorded.accept(entry);
        return entry;
    }

    private void write(String line) throws IOException {
        writeFailed = true;
        folder.withReserve(line.length(), () -> folder.append(FILE, line));
        writeFailed = false;
    }

    /** Notes a plan that differs from the one before. Never blocks. */
    public void decision(Rules rule, Plan plan, @Nullable SwarmState state) {
        var _ = notes.offer(JournalCodec.decision(clock.now(), rule, plan, state));
    }

    /** Notes and logs something else, such as an operator's command. Never blocks. */
    public void note(String event, String detail) {
        LOG.warn("Swarm: {}", detail);
        var _ = notes.offer(JournalCodec.note(clock.now(), event, detail));
    }

    public boolean hasNotes() {
        return !notes.isEmpty();
    }

    /** Writes the notes. On a full disk they are dropped: the reserve is for calls. */
    public synchronized void writeNotes() {
        try {
            // In one write, because an urgent call may be waiting.
            List<String> lines = new ArrayList<>();
            if (notes.drainTo(lines) > 0) {
                folder.append(FILE, String.join("\n", lines));
            }
            rotateIfLong();
        } catch (IOException e) {
            writeFailed = true;
        }
    }

    /** The new file begins with the calls that still count, so that notes never push them out. */
    private void rotateIfLong() throws IOException {
        if (history != null && folder.size(FILE) >= ROTATE_AT) {
            List<String> kept = new ArrayList<>();
            int room = ROTATE_AT / 2;
            for (History.Entry entry : history.entries().reversed()) {
                String line = JournalCodec.call(entry);
                room -= line.length();
                if (room > 0) {
                    kept.addFirst(line);
                }
            }
            folder.rename(FILE, OLDER_FILE);
            folder.append(FILE, String.join("\n", kept));
        }
    }

    /** {@return the calls of this process} */
    public Map<Outcome, Long> counts() {
        return Map.copyOf(counts);
    }

    /**
     * {@return the latest lines, oldest first}
     *
     * @throws IOException if a file exists but cannot be read
     */
    public synchronized List<String> tail(int count) throws IOException {
        writeNotes();
        List<String> all = JournalCodec.lines(text()).distinct().toList();
        return List.copyOf(all.subList(Math.max(0, all.size() - count), all.size()));
    }

    /** Decoded leniently: a torn line may end within a character. */
    private String text() throws IOException {
        StringBuilder text = new StringBuilder();
        for (String file : List.of(OLDER_FILE, FILE)) {
            byte[] content = folder.read(file);
            text.append(content == null ? "" : new String(content, StandardCharsets.UTF_8))
                    .append('\n');
        }
        return text.toString();
    }
}
