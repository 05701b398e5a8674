package dev.holdfast.agent.monitoring.history;

import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * A stand-in for {@link Recorder} in alerting tests: one host's real {@link EventLog} and {@link Observer} on a
 * virtual clock, without threads or I/O.
 */
public final class SimulatedHistory {
    private final String self;
    private final Supplier<Moment> clock;
    private final EventLog log;
    private final Observer detector;
    private final Map<String, Hosts.Host> lastReports = new TreeMap<>();

    public SimulatedHistory(String self, Supplier<Moment> clock) {
        this.self = self;
        this.clock = clock;
        this.log = new EventLog(self, clock);
        this.detector = new Observer(clock.get());
    }

    /** Receives a heartbeat from the other host, and synchronizes both event logs. */
    public void exchange(SimulatedHistory other) {
        lastReports.put(other.self, Hosts.Host.of(OwnReport.withoutSwarm(other.self, false), clock.get()));
        log.exchange(message -> Optional.of(other.log.answer(message)));
    }

    /** Takes a snapshot with the given peers and findings, and records the resulting events. */
    public void observe(List<String> members, List<Finding> findings) {
        Hosts hosts = new Hosts(false, 3, List.copyOf(lastReports.values()), Set.of(), Map.of());
        log.write(
                self,
                detector.look(
                        new HostSnapshot(self, clock.get(), members, hosts, Optional.empty(), findings, false),
                        log.timeline()));
    }

    /** Records that this host has forced a new Swarm cluster. */
    public void force() {
        write(new Fact(Fact.Step.HAPPENS, Event.Kind.FORCED, "force/1", self + " forces", Duration.ZERO));
    }

    /** Records that this host has taken over the virtual address after an outage of 3.6 s. */
    public void takeOver() {
        write(new Fact(
                Fact.Step.HAPPENS,
                Event.Kind.ADDRESS_MOVED,
                "address",
                self + " takes over",
                Duration.ZERO,
                Duration.ofMillis(3_600),
                null));
    }

    public void notice(String text) {
        write(Fact.notice(text, text));
    }

    public void delivered(String receiver, Receipt receipt) {
        write(Fact.delivered(receiver, receipt));
    }

    private void write(Fact event) {
        log.write(self, List.of(event));
    }

    public AlertHistory alertHistory(String receiver) {
        return log.alertHistory(receiver);
    }

    public List<Event> events() {
        return log.timeline().events();
    }
}
