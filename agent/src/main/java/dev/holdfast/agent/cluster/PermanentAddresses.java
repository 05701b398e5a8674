package dev.holdfast.agent.cluster;

import dev.holdfast.agent.cluster.peers.ClusterAdvertisements;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the addresses that belong to this host itself, as opposed to the VIPs, which move between hosts.
 * {@link ClusterVrrpBridge} publishes them in the member list, so that the other agents can connect.
 */
record PermanentAddresses(HoldfastConfig config, MemberList list) {
    /** Lists this host's network interfaces, without the VIPs that it currently owns. */
    List<InterfaceInfo> scanInterfaces() {
        Set<InetAddress> configuredVips =
                ClusterAdvertisements.virtualAddresses(config.vrrp().specs());
        List<InterfaceInfo> interfaces = new ArrayList<>();
        for (InterfaceInfo nic : NetworkScan.interfaces()) {
            List<VipAddress> permanent = nic.addresses().stream()
                    .filter(local -> !isServiceVip(local))
                    .filter(local -> !configuredVips.contains(local.address().toInetAddress()))
                    .toList();
            interfaces.add(new InterfaceInfo(nic.index(), nic.name(), nic.up(), nic.carrier(), permanent));
        }
        return interfaces;
    }

    /**
     * Returns the previously published addresses that this host still has. While a VRRP interface is down, all of them
     * are retained, so that the other agents keep trying to connect.
     */
    List<InetAddress> retainedAddresses(List<InterfaceInfo> interfaces) {
        Set<IpAddress> current = interfaces.stream()
                .flatMap(nic -> nic.addresses().stream())
                .map(VipAddress::address)
                .collect(Collectors.toSet());
        boolean retainAll = !areVrrpInterfacesUp(interfaces);
        return list.entry(config.node()).stream()
                .flatMap(entry -> entry.details().addresses().stream())
                .map(IpAddress::parse)
                .filter(address -> retainAll || current.contains(address))
                .map(IpAddress::toInetAddress)
                .toList();
    }

    /** Returns whether the interface of each instance has a carrier and an address of the instance's IP family. */
    private boolean areVrrpInterfacesUp(List<InterfaceInfo> interfaces) {
        return config.vrrp().specs().stream()
                .allMatch(spec -> interfaces.stream()
                        .filter(nic -> nic.carrier() && nic.name().equals(spec.interfaceName()))
                        .flatMap(nic -> nic.addresses().stream())
                        .anyMatch(local -> local.address().family() == spec.family()));
    }

    private boolean isServiceVip(VipAddress local) {
        return list.allows(local.address().toInetAddress());
    }
}
