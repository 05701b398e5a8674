package dev.holdfast.agent.cluster.survey;

import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Validates a new service VIP, and allocates its VRRP virtual router ID. The address must be unused and lie in the
 * subnet of a configured VRRP interface. Once it is allowed, a service can claim it with the {@code holdfast.address}
 * label.
 */
public final class ServiceVipAllocator {
    private ServiceVipAllocator() {}

    /**
     * Returns the virtual router ID for an address. An address that is already allowed or configured keeps its ID. For
     * a new address, this method blocks for a few seconds while it listens for other routers.
     *
     * @throws ControlException if the address is in use or outside the subnet, or if no ID is free
     */
    public static int allocateRouterId(IpAddress address, HoldfastConfig config, MemberList list)
            throws ControlException, InterruptedException {
        if (!config.swarm().enabled()) {
            throw new ControlException("docker-not-watched: service VIPs require swarm.enabled = true");
        }
        for (AllowedAddress entry : list.allowedAddresses()) {
            if (IpAddress.parse(entry.address()).equals(address)) {
                return entry.routerId();
            }
        }
        for (InstanceConfig instance : config.vrrp().effectiveInstances()) {
            if (ServiceRouters.hasAddress(instance.spec(), address)) {
                if (instance.track().swarm().isEmpty()) {
                    throw new ControlException(
                            "docker-not-watched: set track.swarm = auto in " + instance.name() + " first");
                }
                return instance.spec().virtualRouterId();
            }
        }
        return allocateUnusedId(address, config, list);
    }

    private static int allocateUnusedId(IpAddress address, HoldfastConfig config, MemberList list)
            throws ControlException, InterruptedException {
        HostSurvey survey = HostSurvey.collectWithoutDocker();
        InterfaceInfo nic = findInterface(address, config.vrrp().specs(), survey);
        // Members and gateways may be down right now, so a probe of the network could miss them.
        if (list.members().stream().anyMatch(member -> member.details().hasAddress(address.toInetAddress()))
                || DefaultGateway.ipv4Routers().contains(address.toInetAddress())) {
            throw inUse(address);
        }
        Set<Integer> usedIds = new HashSet<>();
        probeNetwork(address, survey, nic).forEach(advertisement -> usedIds.add(advertisement.virtualRouterId()));
        config.vrrp().specs().forEach(spec -> usedIds.add(spec.virtualRouterId()));
        list.allowedAddresses().forEach(entry -> usedIds.add(entry.routerId()));
        // Start at the address's last byte, so that concurrent allocations on two hosts choose different IDs.
        int lastByte = (int) (address.low() & 0xff);
        return RouterId.firstUnused(lastByte, usedIds)
                .orElseThrow(() -> new ControlException("too-many: this network has no free virtual router ID"));
    }

    private static InterfaceInfo findInterface(IpAddress address, List<InstanceSpec> configured, HostSurvey survey)
            throws ControlException {
        return ServiceRouters.findTemplate(configured, address).stream()
                .flatMap(template ->
                        survey.interfaces().stream().filter(nic -> nic.name().equals(template.interfaceName())))
                .filter(nic -> nic.addresses().stream()
                        .anyMatch(local -> local.networkContains(address) && !local.reserves(address)))
                .findFirst()
                .orElseThrow(() -> new ControlException("other-network: " + address
                        + " is not a host address in the subnet of any configured VIP. To use another subnet,"
                        + " add an instance to the configuration of each host, and run sudo holdfast reload:"
                        + " holdfast.vrrp.instances.VI_2 { interface = INTERFACE, virtual-router-id = FREE_ID,"
                        + " priority = AS_IN_VI_1, addresses = [\"" + address
                        + "\"], track.swarm = auto, preempt = false }"));
    }

    /**
     * Probes the network and returns the advertisements of other routers. Fails if any host already uses the address.
     */
    private static Set<ObservedAdvertisement> probeNetwork(IpAddress address, HostSurvey survey, InterfaceInfo nic)
            throws ControlException, InterruptedException {
        VipScan result;
        try {
            result = survey.scanForVip(address, nic);
        } catch (InitRefusedException e) {
            throw e.refusal() == InitRefusedException.InitRefusal.CLUSTER_RUNS
                    ? inUse(address)
                    : new ControlException(String.valueOf(e.getMessage()));
        }
        if (result.localHolder() != VipScan.LocalHolder.NOTHING
                || result.respondsToPing()
                || result.advertisements().stream()
                        .anyMatch(advertisement -> advertisement.addresses().contains(address))) {
            throw inUse(address);
        }
        return result.advertisements();
    }

    private static ControlException inUse(IpAddress address) {
        return new ControlException("address-in-use: another host or router already uses " + address
                + "; choose a free IP address outside the DHCP range");
    }
}
