package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The VRRP part of a {@link HostReport}.
 *
 * @param instances the configured instances, in the order of the configuration
 * @param groups the sync groups
 * @param serviceAddresses the VIPs that follow the containers of a Swarm service
 * @param startsAt the end of the startup delay, while that delay keeps all instances passive
 * @param strayRejects the numbers of rejected packets that belong to no instance, by interface and reason
 */
public record VrrpReport(
        List<InstanceReport> instances,
        List<GroupStatus> groups,
        List<ServiceAddress> serviceAddresses,
        Optional<Instant> startsAt,
        Map<String, Map<String, Long>> strayRejects) {

    static VrrpReport of(AgentSnapshot status) {
        List<InstanceReport> instances =
                status.instances().stream().map(InstanceReport::of).toList();
        Map<String, Map<String, Long>> strayRejects = new HashMap<>();
        status.strayRejects().forEach((interfaceName, counts) -> strayRejects.put(interfaceName, byLabel(counts)));
        return new VrrpReport(
                instances,
                status.vrrp().groups(),
                status.serviceAddresses(),
                status.vrrp().startsAt(),
                strayRejects);
    }

    static Map<String, Long> byLabel(Map<RejectReason, Long> counts) {
        return counts.keySet().stream().collect(Collectors.toMap(RejectReason::label, counts::get));
    }

    /** Returns a short description of the addresses, for example "10.0.0.70 and 2 more". */
    public static String summarize(List<String> addresses) {
        return addresses.getFirst() + (addresses.size() == 1 ? "" : " and " + (addresses.size() - 1) + " more");
    }
}
