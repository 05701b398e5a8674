package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.problems.OpenAlert;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.vrrp.engine.ffi.BootClock;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the cluster's history, which {@code holdfast history}, the status page and the alerts read.
 *
 * <p>Each host writes its own VIP moves ({@link AddressMove}), its repairs, and the transitions of its problem tracker
 * to its {@link EventLog}. The log is saved and replicated, so that all hosts derive the same {@link Timeline}. A
 * background job does this work, and passes through the {@link State}s in order.
 *
 * <p>All public methods may be called on any thread.
 */
public final class HistoryRecorder implements AutoCloseable {

    private enum State {
        NEW,
        /** {@link #start} has been called, and the job is about to read the log from disk. */
        LOADING,
        /**
         * The job waits for another host's log before it records events. This host's clock may be wrong after a boot,
         * and the other host's logical clock puts the new entries in order.
         */
        CATCHING_UP,
        /** The agent's start is recorded. Each run of the job records the queued moves and the latest repairs. */
        RECORDING,
        /** After {@link #stop}, the job has recorded the remaining moves and the agent's stop. */
        STOPPED
    }

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    /** The timeout of {@link #stop}. It is short, because the handover of the VIPs at shutdown waits for it. */
    private static final Duration STOP_TIMEOUT = Duration.ofMillis(250);

    /**
     * How long a starting agent waits for another host's entries and logical clock before it writes its own entries.
     * A slow host needs 15 s to connect.
     */
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

    /** An agent that starts within this uptime of its host is recorded as having started after a boot. */
    private static final Duration RECENT_BOOT = Duration.ofMinutes(5);

    private static final int MAX_QUEUED_MOVES = 1_024;

    private final Supplier<String> hostName;
    private final Peers peers;
    private final EventLogFile file;
    private final EventLogReplicator replicator;
    private final Timestamp started = HealClock.system().timestamp();
    private final OperationEvents operations = new OperationEvents();

    /**
     * Uses the boot clock, which keeps counting during a suspend, so that a suspend is not mistaken for a clock step.
     */
    private final EventLog log = new EventLog(
            Long.toHexString(ThreadLocalRandom.current().nextLong()),
            () -> new Timestamp(BootClock.nanos(), Instant.now()));

    private final Queue<AddressMove> moves = new LinkedBlockingQueue<>(MAX_QUEUED_MOVES);

    private final Scheduler.Job job;
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** Used only by the job. */
    private Timeline savedTimeline = log.timeline();

    /** After {@link #start}, only the job changes the state. */
    private volatile State state = State.NEW;

    private volatile Consumer<List<Finding>> resumeListener = _ -> {};
    private volatile @Nullable Timestamp stopRequestedAt;

    /** The reconciler's latest round, whose world includes the journal of repairs. */
    private volatile Optional<Round> round = Optional.empty();

    public HistoryRecorder(Path stateDir, Supplier<String> hostName, Peers peers, Scheduler scheduler) {
        this.file = new EventLogFile(stateDir);
        this.hostName = hostName;
        this.peers = peers;
        this.replicator = new EventLogReplicator(log, peers);
        this.job = scheduler.every("history", this::nextDelay, this::run);
    }

    /**
     * Starts the job. Must be called only once.
     *
     * @param onResume receives the problems that were open when the previous run ended, if it ended only recently
     */
    public void start(Consumer<List<Finding>> onResume) {
        resumeListener = onResume;
        state = State.LOADING;
        job.wake();
    }

    /** Returns the events of all hosts, oldest first. */
    public List<Event> events() {
        return log.timeline().events();
    }

    /** Queues a VIP move for recording. Never blocks, so it may be called on the event loop. */
    public void recordMove(AddressMove move) {
        if (moves.offer(move)) {
            job.wake();
        }
    }

    /** Records the repairs in the self-healing journal. Must be called every few seconds, and never blocks. */
    public void recordRepairs(Optional<Round> latest) {
        round = latest;
        job.wake();
    }

    /** Records the problems that have started or ended. */
    public void recordTransitions(Problems problems) {
        log.writeProblems(hostName.get(), problems);
        job.wake();
    }

    /**
     * Announces something once, in the history and in a notification. Any number of hosts may announce the same thing.
     *
     * @param key identifies the occurrence; further notices with this key are ignored
     * @param text the announcement, without secrets
     */
    public void recordNotice(String key, Description text) {
        write(LocalEvent.notice(key, text));
    }

    /** Records that this host has entered or left maintenance. Unlike a notice, this causes no alert. */
    public void recordMaintenance(boolean on) {
        write(LocalEvent.maintenance(hostName.get(), on));
    }

    /** Records a delivered notification, so that no host repeats it. */
    public void recordDelivery(String receiver, DeliveryReceipt receipt) {
        log.write(hostName.get(), LocalEvent.deliveredInParts(receiver, receipt));
        job.wake();
    }

    private void write(LocalEvent event) {
        log.write(hostName.get(), List.of(event));
        job.wake();
    }

    /** Returns the alerts that any host has sent to any receiver, and that no host has resolved. */
    public List<OpenAlert> openAlerts() {
        return log.openAlerts();
    }

    /** Returns what was last sent to an alert receiver, and what has happened since. */
    public AlertHistory alertHistory(String receiver) {
        return log.alertHistory(receiver);
    }

    /** Handles another agent's request to synchronize the logs. The job's next run saves and forwards new entries. */
    public PeerReply handleSync(PeerRequest.Notes request) {
        return replicator.handleSync(request);
    }

    private Duration nextDelay() {
        return switch (state) {
            case NEW, LOADING, CATCHING_UP -> POLL_INTERVAL;
            case RECORDING, STOPPED -> moves.isEmpty() ? Scheduler.UNTIL_WOKEN : POLL_INTERVAL;
        };
    }

    private boolean isRunning() {
        return state != State.NEW && state != State.STOPPED;
    }

    private void run() {
        if (!isRunning()) {
            return;
        }
        if (state == State.LOADING) {
            state = State.CATCHING_UP;
            log.merge(file.load());
            resumeListener.accept(log.problemsToResume(hostName.get()));
        }
        Optional<Timestamp> stopTime = Optional.ofNullable(stopRequestedAt);
        boolean stopping = stopTime.isPresent();
        if (state == State.CATCHING_UP && !stopping) {
            // Replication works in both directions, so this fetches the other hosts' entries.
            saveAndReplicate();
            if (!isCatchUpOver()) {
                return;
            }
        }
        recordPendingEvents(stopTime);
        saveAndReplicate();
        if (stopping) {
            state = State.STOPPED;
            stopped.countDown();
        }
    }

    private boolean isCatchUpOver() {
        boolean timedOut =
                started.hasReachedAge(CATCH_UP_TIMEOUT, HealClock.system().timestamp());
        return replicator.isSyncedWithAnyHost() || peers.hosts().channelDisabled() || timedOut;
    }

    /** Records the agent's start (the first time), the queued moves, the new repairs, and the stop. */
    private void recordPendingEvents(Optional<Timestamp> stopTime) {
        String host = hostName.get();

        Timestamp now = HealClock.system().timestamp();
        List<LocalEvent> events = new ArrayList<>();
        if (state == State.CATCHING_UP) {
            state = State.RECORDING;
            events.add(LocalEvent.agentStarted(host, BootClock.nanos() < RECENT_BOOT.toNanos())
                    .backdatedBy(now.since(started)));
        }
        while (!moves.isEmpty() && (stopTime.isPresent() || moves.element().isDue(now.nanos()))) {
            List<AddressMove> batch = removeOldestBatchOfMoves();
            events.addAll(AddressMove.toEvents(batch, host, peers.hosts().byAddress(), now.nanos()));
        }
        round.ifPresent(latest -> operations
                .collectNew(host, latest, log.timeline())
                .forEach(event ->
                        events.add(event.backdatedBy(now.since(latest.world().now())))));
        stopTime.ifPresent(time -> events.add(LocalEvent.agentStopped(host).backdatedBy(now.since(time))));
        log.write(host, events);
    }

    /** Removes the oldest move from the queue, along with the moves that belong to the same batch. */
    private List<AddressMove> removeOldestBatchOfMoves() {
        AddressMove oldest = moves.element();
        List<AddressMove> batch =
                moves.stream().filter(move -> move.isInBatchOf(oldest)).toList();
        moves.removeAll(batch);
        return batch;
    }

    private void saveAndReplicate() {
        Timeline timeline = log.timeline();
        if (!timeline.equals(savedTimeline)) {
            savedTimeline = timeline;
            replicator.onLogChanged();
            file.save(timeline.entries());
        }
        replicator.replicate();
    }

    /** Records that the agent is stopping. Must be called while the peer channel is still open. */
    public void stop() {
        stopRequestedAt = HealClock.system().timestamp();
        job.wake();
        awaitStopped(STOP_TIMEOUT);
    }

    /** Waits for the last entry to be saved. */
    @Override
    public void close() {
        awaitStopped(CLOSE_TIMEOUT);
    }

    private void awaitStopped(Duration limit) {
        if (!isRunning()) {
            return;
        }
        try {
            boolean _ = stopped.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
