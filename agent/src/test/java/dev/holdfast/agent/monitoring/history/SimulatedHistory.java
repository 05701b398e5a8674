package dev.holdfast.agent.monitoring.history;

import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.AgentReportFactory;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * A stand-in for {@link HistoryRecorder} in alerting tests: one host's real {@link EventLog} and {@link EventDetector} on a
 * virtual clock, without threads or I/O.
 */
public final class SimulatedHistory {
    private final String self;
    private final Supplier<Timestamp> clock;
    private final EventLog log;
    private EventDetector detector;
    private final Map<String, KnownPeers.Peer> lastReports = new TreeMap<>();

    public SimulatedHistory(String self, Supplier<Timestamp> clock) {
        this.self = self;
        this.clock = clock;
        this.log = new EventLog(self, clock);
        this.detector = new EventDetector(clock.get());
    }

    /** Receives a heartbeat from the other host, and synchronizes both event logs. */
    public void syncWith(SimulatedHistory other) {
        lastReports.put(
                other.self, KnownPeers.Peer.of(AgentReportFactory.withoutSwarm(other.self, false), clock.get()));
        log.syncWith(message -> Optional.of(other.log.handleSync(message)));
    }

    /** Takes a snapshot with the given peers and findings, and records the resulting events. */
    public void observe(List<String> members, List<Finding> findings) {
        KnownPeers hosts = new KnownPeers(
                /* channelDisabled= */ false,
                /* memberCount= */ 3,
                List.copyOf(lastReports.values()),
                /* memberNames= */ Set.of(),
                /* byAddress= */ Map.of());
        log.write(
                self,
                detector.detect(
                        new HostSnapshot(
                                self,
                                clock.get(),
                                members,
                                hosts,
                                /* round= */ Optional.empty(),
                                findings,
                                /* linkDown= */ false),
                        log.timeline()));
    }

    /** Records that this host has forced a new Swarm cluster. */
    public void recordForce() {
        write(new LocalEvent(
                LocalEvent.Phase.ONE_OFF,
                Event.Kind.FORCED,
                "force/1",
                Description.of(self, self + " forces"),
                Duration.ZERO));
    }

    /** Records that this host has taken over the virtual address after an outage of 3.6 s. */
    public void recordFailover() {
        write(new LocalEvent(
                LocalEvent.Phase.ONE_OFF,
                Event.Kind.ADDRESS_MOVED,
                "address",
                Optional.of(Description.of("10.0.0.70", self + " takes over")),
                Duration.ZERO,
                Duration.ofMillis(3_600),
                Optional.empty()));
    }

    /** Takes a snapshot of a real round, and records the resulting events. */
    public void observe(Round round, List<Finding> findings, boolean linkDown) {
        KnownPeers peers = round.world().peers();
        List<String> members = peers.memberNames().stream().sorted().toList();
        log.write(
                self,
                detector.detect(
                        new HostSnapshot(self, clock.get(), members, peers, Optional.of(round), findings, linkDown),
                        log.timeline()));
    }

    public void recordStart(boolean justBooted) {
        detector = new EventDetector(clock.get());
        write(LocalEvent.agentStarted(self, justBooted));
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

    public Set<String> plannedAbsences(KnownPeers peers) {
        return PlannedAbsences.find(log, peers, clock.get());
    }

    public void recordNotice(String key, Description text) {
        write(LocalEvent.notice(key, text));
    }

    public void recordNotice(String text) {
        write(LocalEvent.notice(text, Description.of(self, text)));
    }

    public void recordDelivery(String receiver, DeliveryReceipt receipt) {
        write(LocalEvent.delivered(receiver, receipt));
    }

    private void write(LocalEvent event) {
        log.write(self, List.of(event));
    }

    public AlertHistory alertHistory(String receiver) {
        return log.alertHistory(receiver);
    }

    public List<Event> events() {
        return log.timeline().events();
    }
}
