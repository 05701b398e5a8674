package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.OneWayPartition;
import dev.holdfast.swarm.core.world.ProbeHistory;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.SwarmCa;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the queries that decide whether {@code docker swarm init --force-new-cluster} is safe: are the other
 * managers really down, or is this host the one that is cut off? Most queries take at most two seconds.
 */
record ForceSensors(HealEnvironment environment, World world) {
    LocalFacts localFacts() {
        SwarmGateway docker = environment.swarm();
        return new LocalFacts(
                environment.uptime().sinceBoot(),
                docker.readLastLogIndex(),
                docker.freeBytes(),
                docker.isKeyEncrypted(),
                Optional.ofNullable(findAddressChange()),
                Manager.endpoints(world.membership().others())
                        .flatMap(manager -> Stream.ofNullable(findDetour(manager)))
                        .toList());
    }

    private LocalFacts.@Nullable AddressChange findAddressChange() {
        InetAddress swarmAddress =
                world.ownManager().map(Manager::endpoint).map(Endpoint::address).orElse(ownAddress());
        Set<InetAddress> vips = world.config().vips();
        if (swarmAddress == null || vips.contains(swarmAddress)) {
            return null;
        }
        LocalAddresses.Source replacement = environment.addresses().replacementFor(swarmAddress, vips);
        return replacement == null
                ? null
                : new LocalFacts.AddressChange(swarmAddress, replacement.address(), replacement.interfaceName());
    }

    /** Probes a manager directly and, in parallel, through every present peer. */
    ProbeHistory.ProbeResult probeManager(Endpoint manager) {
        List<AgentReport> agents = world.peerReports(KnownPeers.PRESENCE_TIMEOUT);
        List<Supplier<ProbeOutcome>> probes = new ArrayList<>();
        agents.forEach(peer -> probes.add(() -> probeThrough(peer.agent(), manager)));
        probes.add(() -> environment.managerProbe().probe(manager));
        List<ProbeOutcome> results = environment.threads().map(probes, Supplier::get);
        return new ProbeHistory.ProbeResult(
                results.getLast(),
                IntStream.range(0, agents.size())
                        .filter(i -> results.get(i) == ProbeOutcome.ANSWERS)
                        .mapToObj(i -> agents.get(i).agent())
                        .toList(),
                Optional.ofNullable(findDetour(manager)));
    }

    private ProbeOutcome probeThrough(String agent, Endpoint manager) {
        PeerReply reply = environment.peers().ask(agent, new PeerRequest.Reach(manager), Sensors.PEER_TIMEOUT);
        return reply.equals(new PeerReply.Reached(true)) ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT;
    }

    /** Returns true if the Swarm's CA is unknown. Takes ten seconds if the TLS handshake hangs. */
    boolean hasManagerCertificate(Endpoint manager) {
        Optional<ClusterFacts> cluster = world.cluster();
        if (cluster.isEmpty() || cluster.get().trustRoot() == null) {
            return true;
        }
        return environment.managerProbe().isPortOpen(manager)
                && environment
                        .managerProbe()
                        .isManagerOf(
                                new SwarmCa(cluster.get().id(), cluster.get().trustRoot()), manager, world.nodeId());
    }

    /** Returns the route to the manager if that route does not use the Swarm's network interface. */
    private ProbeHistory.@Nullable Route findDetour(Endpoint manager) {
        InetAddress localAddress = ownAddress();
        InetAddress remoteAddress = manager.address();
        if (localAddress == null
                || remoteAddress == null
                || !environment.addresses().lacksRouteVia(remoteAddress, localAddress)) {
            return null;
        }
        LocalAddresses.Source source = environment.addresses().sourceFor(remoteAddress);
        return source == null
                ? new ProbeHistory.Route(manager, Optional.empty(), Optional.empty())
                : new ProbeHistory.Route(manager, Optional.of(source.interfaceName()), Optional.of(source.address()));
    }

    Witness.ProbeResult probeWitness(Witness witness) {
        InetAddress localAddress = ownAddress();
        if (localAddress == null) {
            // Docker may be down during a partition, so fall back to the last known address.
            localAddress = AdvertiseAddress.parseLiteral(
                    world.persistentState().nodeRoles().ownNode().address());
        }
        return environment.witnessProbe().probe(witness, localAddress);
    }

    OneWayPartition.UnreachableRouters findUnreachableRouters() {
        return new OneWayPartition.UnreachableRouters(
                filterUnreachable(environment.managerProbe().competingRouters()),
                filterUnreachable(world.persistentState().oneWayPartition().routersFromEarlierRun(world)));
    }

    private List<InetAddress> filterUnreachable(List<InetAddress> routers) {
        return environment
                .threads()
                .filter(routers, router -> !environment.managerProbe().isHostReachable(router));
    }

    private @Nullable InetAddress ownAddress() {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        return snapshot.isEmpty()
                ? null
                : AdvertiseAddress.parseLiteral(snapshot.get().nodeAddress());
    }
}
