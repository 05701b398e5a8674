package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Compares this host with its peers by how well their overlay traffic gets through, for one round of
 * {@link AddressPolicy}. Each pair of hosts exchanges test packets, and the link between them is dead if the packets
 * are lost. A single dead link does not show which end is at fault, but a host that drops overlay packets has more dead
 * links than the other hosts.
 */
final class OverlayRanking {

    /**
     * The normal probe interval. It is short enough to detect a fault within a minute, including the confirmation by
     * the other host.
     */
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(45);

    /** Probe interval while a link is dead or lacks a result. */
    private static final Duration FAST_PROBE_INTERVAL = Duration.ofSeconds(6);

    private OverlayRanking() {}

    /** Returns the request to test the overlay, or empty if this host has nothing to test. */
    static Optional<PollRequest> pollRequest(World world) {
        AddressTracking local = world.addressTracking();
        if (local.report().overlayProbes().isEmpty()) {
            return Optional.empty();
        }
        Collection<OverlayOutcome> links = linksOf(local.agentName().orElseThrow(), world);
        // A link exists only once both hosts report on each other, so this host's own pending tests are checked too.
        boolean inDoubt = links.contains(OverlayOutcome.LOST)
                || links.contains(OverlayOutcome.PENDING)
                || local.report().overlayProbes().containsValue(OverlayOutcome.PENDING);
        return Optional.of(new PollRequest(new Query.ProbeOverlay(), inDoubt ? FAST_PROBE_INTERVAL : PROBE_INTERVAL));
    }

    /** Returns the results to report, by agent name. If a busy peer has missed a test, its previous result is kept. */
    static Map<String, OverlayOutcome> localResults(World world) {
        AddressTracking local = world.addressTracking();
        boolean inSwarm =
                world.docker().snapshot().flatMap(SwarmSnapshot::nodeAddress).isPresent();
        if (!inSwarm || local.overlayPort().isEmpty()) {
            return Map.of();
        }
        Map<String, OverlayOutcome> latest =
                world.result(new Query.ProbeOverlay()).orElse(Map.of());
        Map<String, OverlayOutcome> results = new TreeMap<>();
        for (String peer : Measurements.overlayPeers(world).keySet()) {
            OverlayOutcome previous = local.report().overlayProbes().getOrDefault(peer, OverlayOutcome.PENDING);
            OverlayOutcome outcome = latest.getOrDefault(peer, previous);
            boolean missed = outcome == OverlayOutcome.UNTESTED && previous != OverlayOutcome.PENDING;
            results.put(peer, missed ? previous : outcome);
        }
        return Collections.unmodifiableMap(results);
    }

    /**
     * Returns whether the peer has at least one working link, and has fewer dead links than this host even if all of
     * its pending links turn out to be dead.
     */
    static boolean isBetterThanThisHost(String peer, World world) {
        int localDeadLinks = Collections.frequency(
                linksOf(world.addressTracking().agentName().orElseThrow(), world), OverlayOutcome.LOST);
        Collection<OverlayOutcome> peerLinks = linksOf(peer, world);
        return peerLinks.contains(OverlayOutcome.ARRIVES)
                && Collections.frequency(peerLinks, OverlayOutcome.LOST)
                                + Collections.frequency(peerLinks, OverlayOutcome.PENDING)
                        < localDeadLinks;
    }

    private static Collection<OverlayOutcome> linksOf(String host, World world) {
        return Measurements.overlayLinks(host, Measurements.reports(world)).values();
    }
}
