package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.OneWayCut;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.SwarmCa;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gathers the evidence for a force. Each answer takes about two seconds at most. */
record ForceSensors(Ports ports, World world) {
    LocalFacts local() {
        SwarmGateway engine = ports.swarm();
        return new LocalFacts(
                ports.uptime().sinceBoot(),
                engine.lastIndex(),
                engine.freeBytes(),
                engine.isKeyEncrypted(),
                moved(),
                Manager.endpoints(world.membership().others())
                        .flatMap(manager -> Stream.ofNullable(detour(manager)))
                        .toList());
    }

    private LocalFacts.@Nullable AddressChange moved() {
        InetAddress known =
                world.ownManager().map(Manager::endpoint).map(Endpoint::address).orElse(ownAddress());
        Set<InetAddress> vips = world.settings().swarm().vips();
        if (known == null || vips.contains(known)) {
            return null;
        }
        LocalAddresses.Source now = ports.addresses().replacementFor(known, vips);
        return now == null ? null : new LocalFacts.AddressChange(known, now.address(), now.interfaceName());
    }

    Sightings.Probe probe(Endpoint manager) {
        List<AgentReport> agents = world.heard(Hosts.PRESENT);
        List<Supplier<Reach>> probes = new ArrayList<>();
        agents.forEach(other -> probes.add(() -> ports.peers()
                        .ask(other.agent(), new PeerRequest.Reach(manager), Sensors.PEER_TIMEOUT)
                        .equals(new PeerReply.Reached(true))
                ? Reach.ANSWERS
                : Reach.SILENT));
        probes.add(() -> ports.managers().ask(manager));
        List<Reach> results = ports.threads().map(probes, Supplier::get);
        return new Sightings.Probe(
                results.getLast(),
                IntStream.range(0, agents.size())
                        .filter(i -> results.get(i) == Reach.ANSWERS)
                        .mapToObj(i -> agents.get(i).agent())
                        .toList(),
                detour(manager));
    }

    /** Takes ten seconds if the program accepts the connection and then says nothing. */
    boolean isManager(Endpoint manager) {
        ClusterFacts cluster = world.cluster();
        if (cluster == null || cluster.trustRoot() == null) {
            return true;
        }
        return ports.managers().answers(manager)
                && ports.managers()
                        .isManagerOf(new SwarmCa(cluster.id(), cluster.trustRoot()), manager, world.nodeId());
    }

    private Sightings.@Nullable Route detour(Endpoint manager) {
        InetAddress own = ownAddress();
        InetAddress other = manager.address();
        if (own == null || other == null || !ports.addresses().lacksRouteVia(other, own)) {
            return null;
        }
        LocalAddresses.Source source = ports.addresses().sourceFor(other);
        return source == null
                ? new Sightings.Route(manager, "", null)
                : new Sightings.Route(manager, source.interfaceName(), source.address());
    }

    Witness.Answer witness(Witness witness) {
        // The engine may be down during a split.
        InetAddress own = ownAddress();
        return ports.witnesses()
                .ask(
                        witness,
                        own != null
                                ? own
                                : AdvertiseAddress.literal(
                                        world.memory().roles().own().address()));
    }

    OneWayCut.Deaf rivals() {
        return new OneWayCut.Deaf(
                deaf(ports.managers().rivals()), deaf(world.memory().cut().fromEarlierRun(world)));
    }

    private List<InetAddress> deaf(List<InetAddress> routers) {
        return ports.threads().filter(routers, router -> !ports.managers().hostAnswers(router));
    }

    private @Nullable InetAddress ownAddress() {
        SwarmSnapshot seen = world.engine().snapshot();
        return seen == null ? null : AdvertiseAddress.literal(seen.nodeAddress());
    }
}
