package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.OneWayPartition;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.host.DiskSpace;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.SwarmCa;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Runs the queries that show whether a forced recovery is safe: are the other managers really down, or is this host the
 * one that is isolated? Most queries take at most two seconds.
 */
record ForceSensors(HealEnvironment environment, World world) {
    /** Reads the facts about this host's disk, uptime and network that could rule out a forced recovery. */
    LocalFacts localFacts() {
        SwarmGateway docker = environment.swarm();
        return new LocalFacts(
                environment.uptime().sinceBoot(),
                docker.readLogEnd(world.persistentState().dataFolder()).map(LogPosition::index),
                docker.swarmDirectory().map(this::freeBytes),
                docker.isKeyEncrypted(),
                findAddressChange(),
                Manager.endpoints(world.membership().others())
                        .flatMap(manager -> findDetour(manager).stream())
                        .toList());
    }

    /**
     * Returns the free space for the Swarm's state, or 0 if there are no free inodes. Testing for inodes writes a file, so
     * that is only done while there is no leader and a forced recovery may follow.
     */
    private long freeBytes(Path directory) {
        boolean mayForce = world.docker().is(SwarmState.NO_LEADER);
        return mayForce && DiskSpace.isOutOfInodes(directory) ? 0 : DiskSpace.writableBytes(directory);
    }

    /** Detects that this host has lost its Swarm address and got another, for example from DHCP. */
    private Optional<LocalFacts.AddressChange> findAddressChange() {
        Optional<InetAddress> swarmAddress = world.ownManager()
                .flatMap(Manager::endpoint)
                .flatMap(Endpoint::address)
                .or(this::ownAddress);
        Set<InetAddress> vips = world.config().vips();
        // A VIP moves between hosts by design, so its absence does not count as an address change.
        if (swarmAddress.isEmpty() || vips.contains(swarmAddress.get())) {
            return Optional.empty();
        }
        InetAddress oldAddress = swarmAddress.get();
        return environment
                .addresses()
                .replacementFor(oldAddress, vips)
                .map(source -> new LocalFacts.AddressChange(oldAddress, source.address(), source.interfaceName()));
    }

    /** Probes a manager directly and, in parallel, through every agent that has reported recently. */
    ProbeHistory.ProbeResult probeManager(Endpoint manager) {
        List<Heartbeat> agents = world.peerReports(KnownPeers.PRESENCE_TIMEOUT);
        List<Supplier<ProbeOutcome>> probes = new ArrayList<>();
        agents.forEach(peer -> probes.add(() -> probeThrough(peer.agent(), manager)));
        probes.add(() -> environment.managerProbe().probe(manager));
        List<ProbeOutcome> results = environment.threads().map(probes, Supplier::get);
        ProbeOutcome directOutcome = results.getLast();
        List<String> agentsThatReachManager = IntStream.range(0, agents.size())
                .filter(i -> results.get(i) == ProbeOutcome.ANSWERS)
                .mapToObj(i -> agents.get(i).agent())
                .toList();
        return new ProbeHistory.ProbeResult(directOutcome, agentsThatReachManager, findDetour(manager));
    }

    private ProbeOutcome probeThrough(String agent, Endpoint manager) {
        PeerReply reply = environment.peers().ask(agent, new PeerRequest.Reach(manager), Sensors.PEER_TIMEOUT);
        return reply.equals(new PeerReply.Reached(true)) ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT;
    }

    /**
     * Returns whether the endpoint presents a manager certificate of this Swarm. If the Swarm's CA is unknown, the
     * result is true, because it is safer to assume that the manager is alive. Takes ten seconds if the TLS handshake
     * hangs.
     */
    boolean hasManagerCertificate(Endpoint manager) {
        Optional<SwarmCa> ca = world.cluster().flatMap(SwarmCa::of);
        if (ca.isEmpty()) {
            return true;
        }
        return environment.managerProbe().isPortOpen(manager)
                && environment.managerProbe().isManagerOf(ca.get(), manager, world.nodeId());
    }

    /**
     * Returns the route to the manager if that route does not use the Swarm's network interface. A probe that fails
     * over such a detour does not show that the manager is down.
     */
    private Optional<ProbeHistory.Route> findDetour(Endpoint manager) {
        Optional<InetAddress> local = ownAddress();
        Optional<InetAddress> remote = manager.address();
        if (local.isEmpty() || remote.isEmpty() || !environment.addresses().lacksRouteVia(remote.get(), local.get())) {
            return Optional.empty();
        }
        Optional<LocalAddresses.Source> source = environment.addresses().sourceFor(remote.get());
        return Optional.of(new ProbeHistory.Route(
                manager, source.map(LocalAddresses.Source::interfaceName), source.map(LocalAddresses.Source::address)));
    }

    /** Probes a witness: a host outside the Swarm whose response shows that this host is not isolated. */
    Witness.ProbeResult probeWitness(Witness witness) {
        Optional<InetAddress> localAddress = ownAddress();
        if (localAddress.isEmpty()) {
            // Docker may be down during a partition, so fall back to the last known address.
            localAddress = world.persistentState()
                    .nodeRoles()
                    .ownNode()
                    .flatMap(OwnNode::address)
                    .flatMap(AdvertiseAddress::parseLiteral);
        }
        return environment.witnessProbe().probe(witness, localAddress);
    }

    /** Runs the fence check for all managers in parallel, and describes the runs that failed. */
    List<String> checkFence(Query.CheckFence check) {
        return environment
                .threads()
                .map(
                        check.managers(),
                        manager -> environment
                                .host()
                                .runFenceCheck(check.command(), manager.name(), manager.address())
                                .map(failure -> manager.name() + ": " + failure))
                .stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /**
     * Probes the VRRP routers that compete with this MASTER, or did so before the agent restarted. If their
     * advertisements arrive but probes get no response, the network works in only one direction.
     */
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

    private Optional<InetAddress> ownAddress() {
        return world.docker().snapshot().flatMap(SwarmSnapshot::nodeIp);
    }
}
