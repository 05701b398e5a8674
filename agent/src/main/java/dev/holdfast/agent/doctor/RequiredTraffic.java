package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.vrrp.engine.host.NetworkCard;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.wire.IpAddress;
import dev.holdfast.vrrp.wire.IpFamily;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The packets that a configuration needs to pass. */
final class RequiredTraffic {
    private static final String VRRP = "VRRP (IP protocol 112)";

    private final List<NetworkCard> cards;
    private final List<Traffic> traffic = new ArrayList<>();

    private RequiredTraffic(List<NetworkCard> cards) {
        this.cards = cards;
    }

    /** The traffic of VRRP, of the agents, and of the Swarm if it is watched. */
    static List<Traffic> of(HoldfastConfig config, List<NetworkCard> cards) {
        RequiredTraffic expected = new RequiredTraffic(cards);
        List<InstanceSpec> specs = config.vrrp().specs();
        specs.forEach(expected::instance);
        InetSocketAddress http = config.http().listen();
        if (!http.getAddress().isLoopbackAddress()) {
            expected.between(specs, "status and page (" + http.getPort() + "/tcp)", Traffic.TCP, http.getPort());
        }
        if (config.peers().isOn()) {
            int port = config.peers().listen().getPort();
            expected.between(specs, "the channel between agents (" + port + "/tcp)", Traffic.TCP, port);
        }
        if (config.swarm().enabled()) {
            expected.between(specs, "Swarm managers (2377/tcp)", Traffic.TCP, 2377);
            expected.between(specs, "Swarm nodes (7946/tcp)", Traffic.TCP, 7946);
            expected.between(specs, "Swarm nodes (7946/udp)", Traffic.UDP, 7946);
            expected.between(specs, "overlay networks (4789/udp)", Traffic.UDP, 4789);
        }
        return expected.traffic.stream().distinct().toList();
    }

    private void instance(InstanceSpec spec) {
        List<VipAddress> networks = networks(spec.interfaceName(), spec.family());
        List<VipAddress> own =
                spec.transport().source().map(source -> List.of(host(source))).orElseGet(() -> hosts(networks));
        List<VipAddress> others;
        List<VipAddress> targets;
        List<VipAddress> sentTo;
        switch (spec.transport()) {
            case Transport.Multicast multicast -> {
                others = networks;
                targets = List.of(host(multicast.group(spec.family())));
                sentTo = targets;
            }
            case Transport.Unicast unicast -> {
                others = unicast.peers().stream()
                        .map(peer -> host(peer.address()))
                        .toList();
                targets = own;
                sentTo = others;
            }
        }
        add(VRRP, spec.family(), Traffic.VRRP, 0, spec.interfaceName(), others, targets, own, sentTo);
    }

    /** Assumes that the other hosts are on the network of the adverts. */
    private void between(List<InstanceSpec> specs, String text, int protocol, int port) {
        IpFamily family = specs.stream().anyMatch(spec -> spec.family() == IpFamily.IPV4) || specs.isEmpty()
                ? IpFamily.IPV4
                : IpFamily.IPV6;
        List<String> names = specs.stream()
                .filter(spec -> spec.family() == family)
                .map(InstanceSpec::interfaceName)
                .distinct()
                .toList();
        String name = names.size() == 1 ? names.getFirst() : "";
        List<VipAddress> networks = names.size() == 1 ? networks(name, family) : List.of();
        List<VipAddress> own = hosts(networks);
        add(text, family, protocol, port, name, networks, own, own, networks);
    }

    private void add(
            String text,
            IpFamily family,
            int protocol,
            int port,
            String name,
            List<VipAddress> others,
            List<VipAddress> targets,
            List<VipAddress> own,
            List<VipAddress> sentTo) {
        traffic.add(new Traffic(text, family, true, protocol, port, name, others, targets));
        traffic.add(new Traffic(text, family, false, protocol, port, name, own, sentTo));
    }

    /** The interface's networks. For IPv6 only link-local ones, because adverts come from link-local addresses. */
    private List<VipAddress> networks(String name, IpFamily family) {
        Optional<NetworkCard> card =
                cards.stream().filter(each -> each.name().equals(name)).findFirst();
        Stream<VipAddress> addresses = card.stream()
                .flatMap(each -> each.addresses().stream())
                .filter(address -> address.address().family() == family
                        && (family == IpFamily.IPV4 || address.address().isLinkLocal()));
        int most = family.addressBytes() * 8;
        // A /32 or /128 is usually a virtual address, not a network.
        return addresses.filter(address -> address.prefixLength() < most).toList();
    }

    private static List<VipAddress> hosts(List<VipAddress> networks) {
        return networks.stream().map(each -> host(each.address())).toList();
    }

    private static VipAddress host(IpAddress address) {
        return new VipAddress(address, address.family().addressBytes() * 8);
    }
}
