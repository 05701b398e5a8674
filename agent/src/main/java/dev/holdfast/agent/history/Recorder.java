package dev.holdfast.agent.history;

import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.vrrp.engine.ffi.BootClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the history. Each host notes what it does ({@link Move}) and sees ({@link Observer}). The hosts trade their notes ({@link Notebook}),
 * and each makes the same {@link Story} of them. Without news, nothing is written or sent.
 *
 * <p>A host trades its new notes with all that it hears, and only then asks whether one of them gives a line. By then it has every earlier
 * note, so exactly one host announces each event, without a leader. Only fresh notes are announced, so a restart repeats nothing.
 */
public final class Recorder implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Recorder.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** A host that starts writes nothing until it has another host's notes and clock, or for so long. A slow one connects after 15 s. */
    private static final Duration CATCH_UP = Duration.ofSeconds(30);

    private static final Duration RECENT_BOOT = Duration.ofMinutes(5);
    private static final int MAX_MOVES = 1_024;
    private static final int MAX_MESSAGE_CHARACTERS = 128 << 10;

    /** They explain other events, which are announced. */
    private static final Set<Event.Kind> QUIET =
            EnumSet.of(Event.Kind.AGENT_STARTED, Event.Kind.AGENT_STOPPED, Event.Kind.ADDRESS_RELEASED);

    private final Supplier<String> self;
    private final Supplier<Peers> peers;
    private final Predicate<Event> announcer;
    private final NoteFile file;
    private final Moment started = HealClock.system().moment();
    private final Observer observer = new Observer(started);

    /** The boot clock counts on while the host is suspended, like the wall clock. */
    private final Notebook notebook = new Notebook(
            Long.toHexString(ThreadLocalRandom.current().nextLong()),
            () -> new Moment(BootClock.nanos(), Instant.now()));

    private final Queue<Move> moves = new LinkedBlockingQueue<>(MAX_MOVES);
    private final AtomicReference<@Nullable Sight> sight = new AtomicReference<>();
    private final Semaphore wake = new Semaphore(0);
    private final Thread thread = Thread.ofVirtual().name("history").unstarted(this::run);

    /** The hosts that have all notes of {@code shared}. */
    private final Set<String> upToDate = new HashSet<>();

    private Story shared = notebook.story();
    private boolean writing;
    private volatile @Nullable Moment stopped;

    /** @param announcer sends an event to people, without blocking; false if this host has no way to */
    public Recorder(Path stateDir, Supplier<String> self, Supplier<Peers> peers, Predicate<Event> announcer) {
        this.file = new NoteFile(stateDir);
        this.self = self;
        this.peers = peers;
        this.announcer = announcer;
    }

    public void start() {
        thread.start();
    }

    /** {@return the events of all hosts, oldest first} */
    public List<Event> events() {
        return notebook.story().events();
    }

    /** May be called on the event loop. */
    public void moved(Move move) {
        if (moves.offer(move)) {
            wake.release();
        }
    }

    /**
     * Takes what this host sees now. To be called every few seconds; never blocks.
     *
     * @param members the names of the other hosts
     */
    public void look(List<String> members, Optional<Round> round, List<Finding> findings) {
        sight.set(new Sight(
                self.get(), HealClock.system().moment(), members, peers.get().hosts(), round, findings));
        wake.release();
    }

    private void run() {
        notebook.add(file.load());
        try {
            while (true) {
                boolean last = stopped != null;
                try {
                    round(last);
                } catch (RuntimeException e) {
                    LOG.error("History: a round failed", e);
                }
                if (last) {
                    return;
                }
                if (stopped == null) {
                    boolean _ = wake.tryAcquire(1, writing && moves.isEmpty() ? TimeUnit.DAYS : TimeUnit.SECONDS);
                }
                wake.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void round(boolean last) {
        if (!writing && !last && !hasCaughtUp()) {
            return;
        }
        List<Note> written = notebook.write(self.get(), facts(last));
        share();
        for (Note note : written) {
            notebook.story()
                    .toldBy(note)
                    .filter(event -> !QUIET.contains(event.kind()))
                    .ifPresent(this::announce);
        }
    }

    private boolean hasCaughtUp() {
        share();
        return !upToDate.isEmpty()
                || peers.get().hosts().off()
                || !started.isWithin(CATCH_UP, HealClock.system().moment());
    }

    private List<Fact> facts(boolean last) {
        String host = self.get();
        Sight seen = sight.getAndSet(null);
        Moment now = HealClock.system().moment();
        List<Fact> facts = new ArrayList<>();
        if (!writing) {
            writing = true;
            String boot = BootClock.nanos() < RECENT_BOOT.toNanos() ? ", which has just booted" : "";
            facts.add(new Fact(
                    Fact.Step.HAPPENS,
                    Event.Kind.AGENT_STARTED,
                    "agent/" + host,
                    "Holdfast starts on " + host + boot,
                    now.since(started)));
        }
        while (!moves.isEmpty() && (last || moves.element().isDue(now.nanos()))) {
            Move first = moves.element();
            List<Move> together =
                    moves.stream().filter(move -> move.goesWith(first)).toList();
            moves.removeAll(together);
            facts.addAll(Move.facts(together, host, peers.get().hosts().byAddress(), now.nanos()));
        }
        Moment then = stopped;
        if (last && then != null) {
            facts.add(new Fact(
                    Fact.Step.HAPPENS,
                    Event.Kind.AGENT_STOPPED,
                    "agent/" + host,
                    "Holdfast is stopped on " + host,
                    now.since(then)));
        } else if (seen != null) {
            observer.look(seen, notebook.story()).forEach(fact -> facts.add(fact.olderBy(now.since(seen.now()))));
        }
        return facts;
    }

    /** Brings the disk and the other hosts up to date. */
    private void share() {
        Story story = notebook.story();
        if (!story.equals(shared)) {
            shared = story;
            upToDate.clear();
            file.save(story.notes());
        }
        List<String> behind = present().filter(host -> !upToDate.contains(host)).toList();
        if (!behind.isEmpty()) {
            behind.stream()
                    .gather(Gatherers.mapConcurrent(
                            behind.size(), host -> Optional.of(host).filter(this::exchange)))
                    .forEach(done -> done.ifPresent(upToDate::add));
        }
    }

    private Stream<String> present() {
        return peers.get().hosts().heardWithin(Hosts.PRESENT, HealClock.system().moment()).stream()
                .map(AgentReport::agent);
    }

    private boolean exchange(String host) {
        return notebook.exchange(letter -> peers.get().ask(host, new PeerRequest.Notes(document(letter)), TIMEOUT)
                        instanceof PeerReply.Notes(PeerReply.Document theirs)
                ? read(theirs, Notebook.Letter.class)
                : Optional.empty());
    }

    /** If this host can't reach people, the first other one that can does it. */
    private void announce(Event event) {
        boolean _ = announcer.test(event)
                || present()
                        .filter(upToDate::contains)
                        .anyMatch(host -> peers.get().ask(host, new PeerRequest.Announce(document(event)), TIMEOUT)
                                instanceof PeerReply.Done);
    }

    /** Answers another agent. What it brings is saved and passed on at the next look. */
    public PeerReply answer(PeerRequest.Notes request) {
        return read(request.letter(), Notebook.Letter.class)
                .<PeerReply>map(letter -> new PeerReply.Notes(document(notebook.answer(letter))))
                .orElseGet(() -> new PeerReply.Refused(PeerRefusal.MALFORMED.label(), "the notes can't be read"));
    }

    /** Answers another agent. */
    public PeerReply answer(PeerRequest.Announce request) {
        return read(request.event(), Event.class)
                        .filter(events()::contains)
                        .filter(announcer)
                        .isPresent()
                ? new PeerReply.Done("")
                : PeerReply.refused(Reason.DISABLED, "");
    }

    private static PeerReply.Document document(Record content) {
        return new PeerReply.Document(JsonCodec.verbatim(content));
    }

    /** One at a time, because hostile JSON takes many times its length in memory. */
    private synchronized <T> Optional<T> read(PeerReply.Document document, Class<T> type) {
        try {
            return document.json().length() > MAX_MESSAGE_CHARACTERS
                    ? Optional.empty()
                    : Optional.of(JsonCodec.read(document.json(), type));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Notes that the agent stops, while the channel is still open. The hand-over follows, so this waits only briefly. */
    public void stop() {
        stopped = HealClock.system().moment();
        wake.release();
        await(TIMEOUT.dividedBy(8));
    }

    /** Waits for the last note to reach the disk. */
    @Override
    public void close() {
        await(TIMEOUT);
    }

    private void await(Duration limit) {
        try {
            thread.join(limit.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
