package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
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
 * Records the cluster's history, which {@code holdfast history}, the status page and the alerts read.
 *
 * <p>Each host writes its own address moves ({@link AddressMove}) and observations ({@link EventDetector}) to
 * its {@link EventLog}, and replicates the log, so that all hosts derive the same {@link Timeline}. A background
 * job does this work in three phases:
 * <ol>
 * <li>After {@link #start}, it loads the log from disk and <em>catches up</em> with another host. This host's
 * clock may be wrong after a boot, and the other host's logical clock puts the new entries in order.
 * <li>It records the agent's start. Then, whenever it is woken, it records the queued moves and the latest
 * snapshot, and saves and replicates the log if that has changed.
 * <li>After {@link #stop}, it records the remaining moves and the agent's stop, and ends.
 * </ol>
 *
 * <p>All public methods may be called on any thread. Only the job uses the file, the detector and the plain
 * mutable fields.
 */
public final class HistoryRecorder implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Short, because the hand-over of the virtual addresses waits for {@link #stop}. */
    private static final Duration STOP_TIMEOUT = Duration.ofMillis(250);

    /**
     * How long a starting agent waits for another host's entries and logical clock before it writes its own entries.
     * A slow host needs 15 s to connect.
     */
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration RECENT_BOOT = Duration.ofMinutes(5);
    private static final int MAX_QUEUED_MOVES = 1_024;
    private static final int MAX_MESSAGE_CHARACTERS = 128 << 10;

    private final Supplier<String> hostName;
    private final Supplier<Peers> peers;
    private final EventLogFile file;
    private final Timestamp started = HealClock.system().timestamp();
    private final EventDetector detector = new EventDetector(started);

    /** Uses the boot clock, which keeps counting during a suspend, so that a suspend is not taken for a clock step. */
    private final EventLog log = new EventLog(
            Long.toHexString(ThreadLocalRandom.current().nextLong()),
            () -> new Timestamp(BootClock.nanos(), Instant.now()));

    private final Queue<AddressMove> moves = new LinkedBlockingQueue<>(MAX_QUEUED_MOVES);
    private final AtomicReference<@Nullable HostSnapshot> pendingSnapshot = new AtomicReference<>();
    private final Scheduler.Job job;
    private final CountDownLatch finished = new CountDownLatch(1);

    /** The hosts that have all entries of {@code savedTimeline}. */
    private final Set<String> syncedHosts = new HashSet<>();

    private Timeline savedTimeline = log.timeline();
    private boolean loaded;
    private boolean startRecorded;
    private volatile boolean running;
    private volatile @Nullable Timestamp stoppedAt;

    public HistoryRecorder(Path stateDir, Supplier<String> hostName, Supplier<Peers> peers, Scheduler scheduler) {
        this.file = new EventLogFile(stateDir);
        this.hostName = hostName;
        this.peers = peers;
        this.job = scheduler.every("history", this::nextDelay, this::run);
    }

    public void start() {
        running = true;
        job.wake();
    }

    /** Returns the events of all hosts, oldest first. */
    public List<Event> events() {
        return log.timeline().events();
    }

    /** Queues an address move for recording. Never blocks, so it may be called on the event loop. */
    public void recordMove(AddressMove move) {
        if (moves.offer(move)) {
            job.wake();
        }
    }

    /**
     * Submits this host's current view of the cluster. Must be called every few seconds, and never blocks.
     * {@link HostSnapshot} describes the parameters.
     */
    public void submitSnapshot(List<String> members, Optional<Round> round, List<Finding> findings, boolean linkDown) {
        pendingSnapshot.set(new HostSnapshot(
                hostName.get(),
                HealClock.system().timestamp(),
                members,
                peers.get().hosts(),
                round,
                findings,
                linkDown));
        job.wake();
    }

    /**
     * Announces something once, in the history and in a message. Any number of hosts may announce the same thing.
     *
     * @param key identifies the occurrence; further notices with this key are ignored
     * @param text one sentence, without secrets
     */
    public void recordNotice(String key, String text) {
        write(LocalEvent.notice(key, text));
    }

    /** Records a delivered message, so that no host repeats it. */
    public void recordDelivery(String receiver, DeliveryReceipt receipt) {
        write(LocalEvent.delivered(receiver, receipt));
    }

    private void write(LocalEvent event) {
        log.write(hostName.get(), List.of(event));
        job.wake();
    }

    /** Returns what was last sent to an alert receiver, and what has happened since. */
    public AlertHistory alertHistory(String receiver) {
        return log.alertHistory(receiver);
    }

    /** Returns whether the agent of that host is known to have run. */
    public boolean hasAgentRun(String host) {
        return log.timeline().hasAgentRun(host);
    }

    private Duration nextDelay() {
        return startRecorded && moves.isEmpty() ? Scheduler.UNTIL_WOKEN : Duration.ofSeconds(1);
    }

    private void run() {
        if (!running) {
            return;
        }
        if (!loaded) {
            loaded = true;
            log.merge(file.load());
        }
        boolean stopping = stoppedAt != null;
        boolean mayWrite = startRecorded || stopping;
        if (!mayWrite) {
            // Replication works in both directions, so this fetches the other hosts' entries.
            saveAndReplicate();
            mayWrite = isCatchUpOver();
        }
        if (mayWrite) {
            log.write(hostName.get(), drainEvents(stopping));
            saveAndReplicate();
        }
        if (stopping) {
            running = false;
            finished.countDown();
        }
    }

    private boolean isCatchUpOver() {
        boolean timedOut =
                !started.isYoungerThan(CATCH_UP_TIMEOUT, HealClock.system().timestamp());
        return !syncedHosts.isEmpty() || peers.get().hosts().channelDisabled() || timedOut;
    }

    /** Removes the due moves and the pending snapshot from their queues, and converts them to events. */
    private List<LocalEvent> drainEvents(boolean stopping) {
        String host = hostName.get();
        HostSnapshot snapshot = pendingSnapshot.getAndSet(null);
        Timestamp now = HealClock.system().timestamp();
        List<LocalEvent> events = new ArrayList<>();
        if (!startRecorded) {
            startRecorded = true;
            String boot = BootClock.nanos() < RECENT_BOOT.toNanos() ? ", which has just booted" : "";
            events.add(new LocalEvent(
                    LocalEvent.Phase.ONE_OFF,
                    Event.Kind.AGENT_STARTED,
                    "agent/" + host,
                    "Holdfast starts on " + host + boot,
                    now.since(started)));
        }
        while (!moves.isEmpty() && (stopping || moves.element().isDue(now.nanos()))) {
            AddressMove first = moves.element();
            List<AddressMove> batch =
                    moves.stream().filter(move -> move.isInBatchOf(first)).toList();
            moves.removeAll(batch);
            events.addAll(AddressMove.toEvents(batch, host, peers.get().hosts().byAddress(), now.nanos()));
        }
        Timestamp stopTime = stoppedAt;
        if (stopping && stopTime != null) {
            events.add(new LocalEvent(
                    LocalEvent.Phase.ONE_OFF,
                    Event.Kind.AGENT_STOPPED,
                    "agent/" + host,
                    "Holdfast is stopped on " + host,
                    now.since(stopTime)));
        } else if (snapshot != null) {
            detector.detect(snapshot, log.timeline())
                    .forEach(event -> events.add(event.backdatedBy(now.since(snapshot.now()))));
        }
        return events;
    }

    /** Brings the disk and the other hosts up to date. */
    private void saveAndReplicate() {
        Timeline timeline = log.timeline();
        if (!timeline.equals(savedTimeline)) {
            savedTimeline = timeline;
            syncedHosts.clear();
            file.save(timeline.entries());
        }
        List<String> unsyncedHosts =
                reachableHosts().filter(host -> !syncedHosts.contains(host)).toList();
        if (!unsyncedHosts.isEmpty()) {
            // Synchronize with all hosts concurrently, and remember those with which it succeeded.
            unsyncedHosts.stream()
                    .gather(Gatherers.mapConcurrent(
                            unsyncedHosts.size(), host -> Optional.of(host).filter(this::syncWith)))
                    .forEach(synced -> synced.ifPresent(syncedHosts::add));
        }
    }

    private Stream<String> reachableHosts() {
        return peers
                .get()
                .hosts()
                .reportsWithin(KnownPeers.PRESENCE_TIMEOUT, HealClock.system().timestamp())
                .stream()
                .map(AgentReport::agent);
    }

    private boolean syncWith(String host) {
        return log.syncWith(message -> send(host, message));
    }

    private Optional<EventLog.SyncMessage> send(String host, EventLog.SyncMessage message) {
        PeerReply reply = peers.get().ask(host, new PeerRequest.Notes(encode(message)), TIMEOUT);
        if (reply instanceof PeerReply.Notes(PeerReply.Document document)) {
            return decode(document);
        }
        return Optional.empty();
    }

    /** Handles another agent's synchronization request. The next run of the job saves and forwards the new entries. */
    public PeerReply handleSync(PeerRequest.Notes request) {
        return decode(request.events())
                .<PeerReply>map(message -> new PeerReply.Notes(encode(log.handleSync(message))))
                .orElseGet(() -> new PeerReply.Refused(PeerRefusal.MALFORMED.label(), "the notes can't be read"));
    }

    private static PeerReply.Document encode(Record content) {
        return new PeerReply.Document(JsonCodec.writeVerbatim(content));
    }

    /** Parses a peer's message. Synchronized to bound memory: malicious JSON can take many times its length. */
    private synchronized Optional<EventLog.SyncMessage> decode(PeerReply.Document document) {
        if (document.json().length() > MAX_MESSAGE_CHARACTERS) {
            return Optional.empty();
        }
        try {
            return Optional.of(JsonCodec.read(document.json(), EventLog.SyncMessage.class));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Records that the agent is stopping. Must be called while the peer channel is still open. */
    public void stop() {
        stoppedAt = HealClock.system().timestamp();
        job.wake();
        await(STOP_TIMEOUT);
    }

    /** Waits for the last entry to be saved. */
    @Override
    public void close() {
        await(TIMEOUT);
    }

    private void await(Duration limit) {
        if (!running) {
            return;
        }
        try {
            boolean _ = finished.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
