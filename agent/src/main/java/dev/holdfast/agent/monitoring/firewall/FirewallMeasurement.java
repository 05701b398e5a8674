package dev.holdfast.agent.monitoring.firewall;

import static dev.holdfast.agent.monitoring.firewall.FirewallProbePlan.toIpAddress;

import dev.holdfast.agent.monitoring.firewall.FirewallProbes.LostPacket;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes.Report;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.Probed;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;

/**
 * One run of the firewall test, on the host that starts it. It collects the test packets that were lost, and the
 * traffic that could not be tested. An instance serves one call: {@link #run} tests all required traffic with all other
 * hosts, whereas {@link #runOverlay} tests only the overlay network's port with one host, for self-healing.
 *
 * <p>Each other host is tested on its own thread, in rounds:
 * <ol>
 * <li>This host asks the other agent, over the peer channel, to send the packets that have not arrived here.
 * <li>The reply lists which of this host's packets have arrived there.
 * <li>This host sends the missing packets and waits briefly.
 * </ol>
 */
final class FirewallMeasurement {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_ADDRESSES = 16;
    private static final int SESSION_ID_BOUND = 1_000_000_000;
    private static final long FIRST_WAIT_MILLIS = 50;
    /** Later rounds wait longer, because Wi-Fi delays multicast by a few beacon intervals. */
    private static final long WAIT_INCREMENT_MILLIS = 300;

    private final FirewallProbePlan plan;
    private final Peers peers;
    private final List<LostPacket> lost = new CopyOnWriteArrayList<>();

    /** Notes for the operator that explain what could not be tested, and why. */
    private final Set<String> untestedNotes = new ConcurrentSkipListSet<>();

    /** The deduplication keys of the traffic that was tested with at least one host. */
    private final Set<String> testedKeys = ConcurrentHashMap.newKeySet();

    FirewallMeasurement(FirewallProbePlan plan, Peers peers) {
        this.plan = plan;
        this.peers = peers;
    }

    Report run(ClusterReport cluster) {
        List<InstanceSpec> specs = plan.config().vrrp().specs();
        if (peers.hosts().channelDisabled()) {
            return new Report(List.of(), List.of("traffic between the hosts (this host has no cluster token)"));
        }
        // The status does not show which host has which link-local address, so each of these addresses is tried with
        // every agent.
        List<InetAddress> linkLocal = specs.stream()
                .flatMap(spec -> spec.transport().peerAddresses().stream()
                        .map(peer -> FirewallProbePlan.toScopedAddress(peer, plan.ifindex(spec))))
                .filter(InetAddress::isLinkLocalAddress)
                .distinct()
                .toList();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            // Hosts that sent no status are included, because with an MTU problem small replies still arrive.
            cluster.peers().forEach(agent -> {
                String name = agent.name();
                threads.execute(() -> measureHost(name, addresses(agent)));
                linkLocal.forEach(peer -> threads.execute(() -> measureHost(name, List.of(peer))));
            });
        }
        // If a host could not be tested, that already explains any untested traffic.
        if (untestedNotes.isEmpty()) {
            reportUntestedTraffic(specs);
        }
        return new Report(
                lost.stream().sorted(Comparator.comparing(LostPacket::address)).toList(), List.copyOf(untestedNotes));
    }

    /** Tests only the packets of the overlay networks, between the two hosts' addresses in the Swarm. */
    OverlayOutcome runOverlay(String name, String address) {
        Optional<InetAddress> local = plan.swarm().flatMap(SwarmSnapshot::nodeIp);
        Optional<InetAddress> remote = AdvertiseAddress.parseLiteral(address).filter(plan::isAllowedTarget);
        if (local.isEmpty() || remote.isEmpty()) {
            return OverlayOutcome.UNTESTED;
        }
        try {
            Map<RequiredTraffic, ProbePacket> packets = plan.packets(local.get(), remote.get());
            packets.keySet().removeIf(traffic -> traffic.port() != plan.overlayPort());
            exchange(name, local.get(), remote.get(), packets);
        } catch (IOException | SystemCallException e) {
            return OverlayOutcome.UNTESTED;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return OverlayOutcome.UNTESTED;
        }
        if (!lost.isEmpty()) {
            return lost.stream().allMatch(packet -> packet.traffic().large())
                    ? OverlayOutcome.LARGE_LOST
                    : OverlayOutcome.LOST;
        }
        return untestedNotes.isEmpty() && !testedKeys.isEmpty() ? OverlayOutcome.ARRIVES : OverlayOutcome.UNTESTED;
    }

    private void reportUntestedTraffic(List<InstanceSpec> specs) {
        for (InstanceSpec spec : specs) {
            RequiredTraffic advertisements = RequiredTraffic.ofAdvertisements(spec);
            if (!testedKeys.contains(deduplicationKey(advertisements, plan.ifindex(spec), spec.family()))) {
                untestedNotes.add(advertisements.describe() + " on " + spec.interfaceName()
                        + " (no other agent is known on that network)");
            }
        }
        if (!plan.swarmTraffic().stream().allMatch(traffic -> testedKeys.contains(traffic.id()))) {
            untestedNotes.add("the Swarm's ports (no other agent is known on the Swarm's network)");
        }
    }

    private List<InetAddress> addresses(ClusterReport.Agent agent) {
        return agent.addresses().stream()
                // Drop the IPv6 scope, which refers to an interface of the other host.
                .flatMap(text -> AdvertiseAddress.parseLiteral(text.replaceFirst("%.*", "")).stream())
                .filter(plan::isAllowedTarget)
                .limit(MAX_ADDRESSES)
                .toList();
    }

    /**
     * Returns the key under which traffic is tested only once per host. Ports are tested once in total, and VRRP once
     * for each interface and address family.
     */
    private static String deduplicationKey(RequiredTraffic traffic, int ifindex, IpFamily family) {
        return traffic.isVrrp() ? traffic.id() + " " + ifindex + " " + family : traffic.id();
    }

    private static String deduplicationKey(RequiredTraffic traffic, ProbePacket packet) {
        return deduplicationKey(traffic, packet.ifindex(), packet.remote().family());
    }

    private void measureHost(String name, List<InetAddress> addresses) {
        if (addresses.isEmpty()) {
            untestedNotes.add("traffic to and from " + name + " (it has no known address in this host's subnets)");
        }
        Set<String> tried = new HashSet<>();
        for (InetAddress remote : addresses) {
            try {
                InetAddress local = plan.sourceAddressFor(remote);
                // A host may have several addresses. Keep only the traffic that no earlier address has covered.
                Map<RequiredTraffic, ProbePacket> packets = new LinkedHashMap<>();
                plan.packets(local, remote).forEach((traffic, packet) -> {
                    boolean isNew = tried.add(deduplicationKey(traffic, packet));
                    if (isNew) {
                        packets.put(traffic, packet);
                    }
                });
                if (!packets.isEmpty()) {
                    exchange(name, local, remote, packets);
                }
            } catch (IOException | SystemCallException e) {
                untestedNotes.add("traffic to and from " + name + " (the test with its agent at " + toIpAddress(remote)
                        + ", port " + plan.config().peers().listen().getPort() + ", failed: " + e.getMessage() + ")");
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /** Runs rounds with one host until every packet has arrived in both directions or the attempts are used up. */
    private void exchange(String name, InetAddress local, InetAddress remote, Map<RequiredTraffic, ProbePacket> packets)
            throws IOException, InterruptedException {
        int sessionId = ThreadLocalRandom.current().nextInt(SESSION_ID_BOUND);
        List<String> pendingIds = new ArrayList<>(
                packets.keySet().stream().map(RequiredTraffic::id).toList());
        try (ProbeSession session = new ProbeSession(sessionId, packets)) {
            for (int round = 0; ; round++) {
                Probed localReport = session.report();
                List<String> missingHere = pendingIds.stream()
                        .filter(id -> !hasArrived(localReport, id))
                        .toList();
                PeerReply reply = peers.ask(
                        name,
                        new PeerRequest.Probe(
                                toIpAddress(local).toString(),
                                toIpAddress(remote).toString(),
                                sessionId,
                                round,
                                missingHere),
                        REQUEST_TIMEOUT);
                if (reply.equals(FirewallProbes.OTHER_HOST) && remote.isLinkLocalAddress()) {
                    // Every agent is tried for a link-local address, and this agent does not have it.
                    return;
                }
                if (!(reply instanceof Probed remoteReport)) {
                    throw new IOException(reply.describeFailure());
                }
                // Stop testing traffic that the other host does not use, or that has passed in both directions.
                pendingIds.removeIf(id -> find(remoteReport, id).isEmpty()
                        || (hasArrived(localReport, id) && hasArrived(remoteReport, id)));
                if (pendingIds.isEmpty() || round == ProbeSession.MAX_ATTEMPTS) {
                    recordResults(name, toIpAddress(remote).toString(), packets, session.report(), remoteReport);
                    return;
                }
                session.send(id -> pendingIds.contains(id) && !hasArrived(remoteReport, id));
                Thread.sleep(FIRST_WAIT_MILLIS + WAIT_INCREMENT_MILLIS * round);
            }
        }
    }

    /** Records each packet that did not arrive as lost, or as untested if it could not even be sent. */
    private void recordResults(
            String remoteName,
            String address,
            Map<RequiredTraffic, ProbePacket> packets,
            Probed localReport,
            Probed remoteReport) {
        packets.forEach((traffic, packet) -> {
            if (find(remoteReport, traffic.id()).isEmpty()) {
                untestedNotes.add(traffic.describe() + ", because " + remoteName + " does not use them at " + address);
                return;
            }
            testedKeys.add(deduplicationKey(traffic, packet));
            HostResult local = new HostResult(plan.config().node(), localReport);
            HostResult remote = new HostResult(remoteName, remoteReport);
            recordDirection(traffic, remote, local, address, /* inbound= */ true);
            recordDirection(traffic, local, remote, address, /* inbound= */ false);
        });
    }

    /** A host, and its report of the packets that it has received or has failed to send. */
    private record HostResult(String name, Probed report) {}

    private void recordDirection(
            RequiredTraffic traffic, HostResult sender, HostResult receiver, String remoteAddress, boolean inbound) {
        // The loss of a large packet is worth reporting only if the small one arrived.
        boolean smallPacketLost = traffic.large()
                && !hasArrived(receiver.report(), traffic.withLarge(false).id());
        if (hasArrived(receiver.report(), traffic.id()) || smallPacketLost) {
            return;
        }
        int errno =
                find(sender.report(), traffic.id()).map(Probed.Packet::error).orElse(0);
        boolean wasSent = errno == 0;
        // Linux fails a send with EPERM if the local firewall drops the packet.
        boolean droppedBySender = Errno.EPERM.is(errno);
        // ENOBUFS also means that the packet was dropped on its way out, so it counts as lost too.
        if (wasSent || droppedBySender || Errno.ENOBUFS.is(errno)) {
            lost.add(new LostPacket(traffic, sender.name(), receiver.name(), remoteAddress, inbound, droppedBySender));
        } else {
            untestedNotes.add(
                    traffic.describe() + ", because " + sender.name() + " cannot send them: " + Errno.describe(errno));
        }
    }

    private static boolean hasArrived(Probed report, String id) {
        return find(report, id).filter(Probed.Packet::arrived).isPresent();
    }

    private static Optional<Probed.Packet> find(Probed report, String id) {
        return report.packets().stream()
                .filter(packet -> packet.id().equals(id))
                .findFirst();
    }
}
