package dev.holdfast.swarm.core.world.traffic;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How well this host can serve each of its VIPs, based on its containers and published ports. {@code AddressPolicy}
 * derives each value from the previous one in every reconciliation round. The agent turns it into VRRP priorities, so
 * that a VIP moves to a host where its service works.
 *
 * @param agentName this agent's name; empty until the agent has registered its routers
 * @param routers this host's VRRP routers
 * @param containers the local containers that a VIP may follow, as Docker last listed them
 * @param proxyPorts the ports of the standalone proxies on all hosts, and when they were last published; empty unless
 *     the VIPs follow such a proxy
 * @param proxies the names of this host's standalone proxies that should be running; empty until Docker has listed them
 * @param assessments the assessment of this host for each VIP
 * @param report the part of this state that is sent to the other agents
 */
public record AddressTracking(
        Optional<String> agentName,
        List<AddressReport.Router> routers,
        List<Claimant> containers,
        Optional<Timed<List<Integer>>> proxyPorts,
        Optional<List<String>> proxies,
        Map<String, Assessment> assessments,
        AddressReport report) {
    public static final AddressTracking INITIAL = new AddressTracking(
            Optional.empty(), List.of(), List.of(), Optional.empty(), Optional.empty(), Map.of(), AddressReport.EMPTY);

    /** How suitable this host is to own a VIP, from best to worst. */
    public enum Fitness {
        /** This host can serve the VIP. */
        FIT,
        /** No peer has reached this host's ports yet, so its router does not preempt. */
        UNPROVEN,
        /** Another host would serve the VIP better, so this router has the lowest priority. */
        OUTDONE,
        /** No local container serves the VIP, so the router is in the FAULT state. */
        UNFIT
    }

    /**
     * The assessment of this host for one VIP.
     *
     * @param explanation the reason for the fitness, for display only
     * @param lastHandover when this host last decided to hand the VIP over
     * @param lastClaimed when a container on any host last claimed the VIP; empty if none has done so recently
     */
    public record Assessment(
            Fitness fitness,
            String explanation,
            Optional<Timestamp> lastHandover,
            Optional<Timestamp> lastClaimed,
            PortStatus portStatus) {}

    /**
     * How this host's published ports compare with the same ports on the other hosts.
     *
     * @param comparison the result of the latest comparison
     * @param since when that result last changed
     * @param proven whether this host has had a stable result other than {@code BEHIND} since its router joined the
     *     election
     * @param missingPorts the ports that count as failed on this host
     * @param worseSince when this host's ports became worse than another host's, whether or not that host could take
     *     over the VIP; empty if they are not worse. Until the first comparison, this is the time at which tracking
     *     started
     */
    public record PortStatus(
            PortComparison comparison,
            Timestamp since,
            boolean proven,
            List<Integer> missingPorts,
            Optional<Timestamp> worseSince) {}

    /** The result of comparing this host's reachable ports with those of the other hosts. */
    public enum PortComparison {
        /** The ports are not known, or have not all been probed. */
        UNKNOWN,
        /** A port is reachable on another host, but not on this one. */
        BEHIND,
        /** This host is no worse than the others. */
        LEVEL
    }

    /** Returns the published ports by which the hosts are compared; none while they are unknown. */
    public List<Integer> comparedPorts() {
        return proxyPorts
                .map(Timed::value)
                .or(() -> report.paths().map(AddressReport.ClientPaths::ports))
                .orElse(List.of());
    }

    /** Returns the UDP port of the overlay networks, if a service is known to use one. */
    public Optional<Integer> overlayPort() {
        return report.paths().flatMap(AddressReport.ClientPaths::overlayPort);
    }

    public AddressTracking update(Observation observation) {
        return switch (observation) {
            case Observation.RoutersChanged changed ->
                new AddressTracking(
                        Optional.of(changed.agentName()),
                        changed.routers(),
                        containers,
                        proxyPorts,
                        proxies,
                        assessments,
                        report);
            // The assessment does not overwrite the name and the routers, which only the VRRP side sets.
            case Observation.AddressesAssessed(AddressTracking next) ->
                new AddressTracking(
                        agentName,
                        routers,
                        next.containers,
                        next.proxyPorts,
                        next.proxies,
                        next.assessments,
                        next.report);
            default -> this;
        };
    }
}
