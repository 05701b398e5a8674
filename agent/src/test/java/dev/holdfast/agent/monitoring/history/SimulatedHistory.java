package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.problems.OpenAlert;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A stand-in for {@link HistoryRecorder} in alerting tests: one host's real {@link EventLog} on a virtual
 * clock, without threads or I/O.
 */
public final class SimulatedHistory {
    private final String self;
    private final Supplier<Timestamp> clock;
    private EventLog log;
    private int runs;
    private final OperationEvents operations = new OperationEvents();

    public SimulatedHistory(String self, Supplier<Timestamp> clock) {
        this.self = self;
        this.clock = clock;
        this.log = new EventLog(self, clock);
    }

    /** Synchronizes both event logs. */
    public void syncWith(SimulatedHistory other) {

        log.syncWith(message -> Optional.of(other.log.handleSync(message)));
    }

    /** Records that this host has completed a forced recovery. */
    public void recordRecovery() {
        write(new LocalEvent(
                LocalEvent.Phase.ONE_OFF,
                Event.Kind.RECOVERED,
                "force/1/completed",
                Description.of(self, self + " recovered the Swarm"),
                Duration.ZERO));
    }

    public void recordOutcome(String title) {
        write(LocalEvent.outcome(title, Description.of(self, title), Duration.ZERO));
    }

    /** Records that this host has taken over the VIP after an outage of 3.6 s. */
    public void recordFailover() {
        write(new LocalEvent(
                LocalEvent.Phase.ONE_OFF,
                Event.Kind.VIP_MOVED,
                "address",
                Optional.of(Description.of("10.0.0.70", self + " takes over")),
                Duration.ZERO,
                Duration.ofMillis(3_600),
                Optional.empty()));
    }

    public void recordTransitions(Problems problems) {
        log.writeProblems(self, problems);
    }

    public void recordRepairs(Round round) {
        log.write(self, operations.collectNew(self, round, log.timeline()));
    }

    /** Starts a new run with the saved entries, and returns the problems that it resumes. */
    public List<Finding> recordStart(boolean justBooted) {
        List<LogEntry> saved = log.timeline().entries();
        log = new EventLog(self + runs++, clock);
        log.merge(saved);
        List<Finding> open = log.problemsToResume(self);
        write(LocalEvent.agentStarted(self, justBooted));
        return open;
    }

    public void recordStop() {
        write(LocalEvent.agentStopped(self));
    }

    public void recordMaintenance(boolean on) {
        write(LocalEvent.maintenance(self, on));
    }

    public void recordMove(AddressMove move, KnownPeers peers) {
        log.write(self, AddressMove.toEvents(List.of(move), self, peers.byAddress(), move.nanos()));
    }

    public void recordNotice(String key, Description text) {
        write(LocalEvent.notice(key, text));
    }

    public void recordNotice(String text) {
        write(LocalEvent.notice(text, Description.of(self, text)));
    }

    public void recordDelivery(String receiver, DeliveryReceipt receipt) {
        log.write(self, LocalEvent.deliveredInParts(receiver, receipt));
    }

    private void write(LocalEvent event) {
        log.write(self, List.of(event));
    }

    public List<OpenAlert> openAlerts() {
        return log.openAlerts();
    }

    public AlertHistory alertHistory(String receiver) {
        return log.alertHistory(receiver);
    }

    public List<Event> events() {
        return log.timeline().events();
    }
}
