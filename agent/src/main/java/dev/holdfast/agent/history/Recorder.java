package dev.holdfast.agent.history;

import dev.holdfast.agent.schedule.Scheduler;
import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.vrrp.engine.ffi.BootClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the history. Each host notes what it does ({@link Move}) and sees ({@link Observer}). The hosts trade their notes ({@link EventLog}),
 * and each makes the same {@link Timeline} of them. Without news, nothing is written or sent.
 */
public final class Recorder implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** A host that starts writes nothing until it has another host's notes and clock, or for so long. A slow one connects after 15 s. */
    private static final Duration CATCH_UP = Duration.ofSeconds(30);

    private static final Duration RECENT_BOOT = Duration.ofMinutes(5);
    private static final int MAX_MOVES = 1_024;
    private static final int MAX_MESSAGE_CHARACTERS = 128 << 10;

    private final Supplier<String> self;
    private final Supplier<Peers> peers;
    private final NoteFile file;
    private final Moment started = HealClock.system().moment();
    private final Observer observer = new Observer(started);

    /** The boot clock counts on while the host is suspended, like the wall clock. */
    private final EventLog log = new EventLog(
            Long.toHexString(ThreadLocalRandom.current().nextLong()),
            () -> new Moment(BootClock.nanos(), Instant.now()));

    private final Queue<Move> moves = new LinkedBlockingQueue<>(MAX_MOVES);
    private final AtomicReference<@Nullable HostSnapshot> snapshot = new AtomicReference<>();
    private final Scheduler.Job job;
    private final CountDownLatch finished = new CountDownLatch(1);

    /** The hosts that have all notes of {@code shared}. */
    private final Set<String> upToDate = new HashSet<>();

    private Timeline shared = log.timeline();
    private boolean loaded;
    private boolean writing;
    private volatile boolean running;
    private volatile @Nullable Moment stopped;

    public Recorder(Path stateDir, Supplier<String> self, Supplier<Peers> peers, Scheduler scheduler) {
        this.file = new NoteFile(stateDir);
        this.self = self;
        this.peers = peers;
        this.job = scheduler.every("history", this::pause, this::run);
    }

    public void start() {
        running = true;
        job.wake();
    }

    /** {@return the events of all hosts, oldest first} */
    public List<Event> events() {
        return log.timeline().events();
    }

    /** May be called on the event loop. */
    public void moved(Move move) {
        if (moves.offer(move)) {
            job.wake();
        }
    }

    /**
     * Takes what this host sees now. To be called every few seconds; never blocks.
     *
     * @param members the names of the other hosts
     */
    public void look(List<String> members, Optional<Round> round, List<Finding> findings, boolean linkDown) {
        snapshot.set(new HostSnapshot(
                self.get(), HealClock.system().moment(), members, peers.get().hosts(), round, findings, linkDown));
        job.wake();
    }

    /**
     * Announces something once, in the history and in a message. Any number of hosts may announce the same thing.
     *
     * @param key identifies the occurrence; further notices with this key are ignored
     * @param text one sentence, without secrets
     */
    public void notice(String key, String text) {
        write(Fact.notice(key, text));
    }

    /** Records a delivered message, so that no host repeats it. */
    public void delivered(String receiver, Receipt receipt) {
        write(Fact.delivered(receiver, receipt));
    }

    private void write(Fact fact) {
        log.write(self.get(), List.of(fact));
        job.wake();
    }

    /** Returns what a receiver has been told, and what has happened since. */
    public AlertHistory alertHistory(String receiver) {
        return log.alertHistory(receiver);
    }

    /** Returns whether the agent of that host is known to have run. */
    public boolean knows(String host) {
        return log.timeline().knows(host);
    }

    private Duration pause() {
        return writing && moves.isEmpty() ? Scheduler.UNTIL_WOKEN : Duration.ofSeconds(1);
    }

    private void run() {
        if (!running) {
            return;
        }
        if (!loaded) {
            loaded = true;
            log.add(file.load());
        }
        boolean last = stopped != null;
        if (writing || last || hasCaughtUp()) {
            log.write(self.get(), facts(last));
            share();
        }
        if (last) {
            running = false;
            finished.countDown();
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
        HostSnapshot seen = snapshot.getAndSet(null);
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
            observer.look(seen, log.timeline()).forEach(fact -> facts.add(fact.olderBy(now.since(seen.now()))));
        }
        return facts;
    }

    /** Brings the disk and the other hosts up to date. */
    private void share() {
        Timeline timeline = log.timeline();
        if (!timeline.equals(shared)) {
            shared = timeline;
            upToDate.clear();
            file.save(timeline.notes());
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
        return log.exchange(letter -> peers.get().ask(host, new PeerRequest.Notes(document(letter)), TIMEOUT)
                        instanceof PeerReply.Notes(PeerReply.Document theirs)
                ? read(theirs, EventLog.Letter.class)
                : Optional.empty());
    }

    /** Answers another agent. What it brings is saved and passed on at the next look. */
    public PeerReply answer(PeerRequest.Notes request) {
        return read(request.letter(), EventLog.Letter.class)
                .<PeerReply>map(letter -> new PeerReply.Notes(document(log.answer(letter))))
                .orElseGet(() -> new PeerReply.Refused(PeerRefusal.MALFORMED.label(), "the notes can't be read"));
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
        job.wake();
        await(TIMEOUT.dividedBy(8));
    }

    /** Waits for the last note to reach the disk. */
    @Override
    public void close() {
        await(TIMEOUT);
    }

    private void await(Duration limit) {
        try {
            boolean _ = !running || finished.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
