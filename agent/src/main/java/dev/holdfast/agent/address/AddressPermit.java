package dev.holdfast.agent.address;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.init.HostSurvey;
import dev.holdfast.agent.init.InitRefusedException;
import dev.holdfast.agent.init.VipHolderToJoin;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.math.BigInteger;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Decides whether an address may be allowed, and finds a virtual router id for it. */
public final class AddressPermit {
    private static final int ROUTER_IDS = 255;

    private AddressPermit() {}

    /**
     * {@return the virtual router id for the address} Listens to the network for some seconds.
     *
     * @throws ControlException if the address is not free, or not in the network
     */
    public static int routerId(IpAddress address, HoldfastConfig config, MemberList list)
            throws ControlException, InterruptedException {
        if (!config.swarm().enabled()) {
            throw new ControlException("docker-not-watched: labels are read only with swarm.enabled = true");
        }
        for (AllowedAddress entry : list.allowed()) {
            if (IpAddress.parse(entry.address()).equals(address)) {
                return entry.routerId();
            }
        }
        for (InstanceConfig instance : config.vrrp().groupedInstances()) {
            if (ServiceRouters.has(instance.spec(), address)) {
                if (instance.track().swarm().isEmpty()) {
                    throw new ControlException(
                            "docker-not-watched: set track.swarm = auto in " + instance.name() + " first");
                }
                return instance.spec().virtualRouterId();
            }
        }
        HostSurvey host = HostSurvey.withoutDocker();
        InterfaceInfo card = card(address, config.vrrp().specs(), host);
        // These may be off at the moment.
        if (list.members().stream().anyMatch(member -> member.details().has(address.toInetAddress()))
                || DefaultGateway.ipv4Routers().contains(address.toInetAddress())) {
            throw inUse(address);
        }
        Set<Integer> taken = new HashSet<>();
        routersAround(address, host, card).forEach(advert -> taken.add(advert.virtualRouterId()));
        config.vrrp().specs().forEach(spec -> taken.add(spec.virtualRouterId()));
        list.allowed().forEach(entry -> taken.add(entry.routerId()));
        // Starts at the last byte, so that two hosts that each allow an address at the same time choose different ids.
        return IntStream.range(0, ROUTER_IDS)
                .map(step -> Math.floorMod((address.low() & 0xff) + step - 1, ROUTER_IDS) + 1)
                .filter(id -> !taken.contains(id))
                .findFirst()
                .orElseThrow(() -> new ControlException("too-many: this network has no free virtual router id"));
    }

    private static InterfaceInfo card(IpAddress address, List<InstanceSpec> configured, HostSurvey host)
            throws ControlException {
        return ServiceRouters.model(configured, address).stream()
                .flatMap(model ->
                        host.cards().stream().filter(card -> card.name().equals(model.interfaceName())))
                .filter(card -> card.addresses().stream().anyMatch(own -> isHostIn(own, address)))
                .findFirst()
                .orElseThrow(() -> new ControlException("other-network: " + address
                        + " is not a host address in the network of a configured virtual address"));
    }

    private static boolean isHostIn(VipAddress network, IpAddress address) {
        int bits = address.family().addressBytes() * Byte.SIZE - network.prefixLength();
        if (!network.networkContains(address)) {
            return false;
        }
        int ones = new BigInteger(1, address.toBytes())
                .mod(BigInteger.TWO.pow(bits))
                .bitCount();
        return ones > 0 && ones < bits;
    }

    private static Set<ObservedAdvert> routersAround(IpAddress address, HostSurvey host, InterfaceInfo card)
            throws ControlException, InterruptedException {
        VipHolderToJoin found;
        try {
            found = host.find(address, card);
        } catch (InitRefusedException e) {
            throw e.refusal() == InitRefusedException.InitRefusal.CLUSTER_RUNS
                    ? inUse(address)
                    : new ControlException(String.valueOf(e.getMessage()));
        }
        if (found.here() != VipHolderToJoin.Here.NOTHING
                || found.answers()
                || found.heard().stream().anyMatch(advert -> advert.addresses().contains(address))) {
            throw inUse(address);
        }
        return found.heard();
    }

    private static ControlException inUse(IpAddress address) {
        return new ControlException("address-in-use: a host or a router has " + address
                + "; choose a free address outside the range of DHCP");
    }
}
