package dev.holdfast.agent.monitoring.status;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.peer.Member;
import java.util.List;

/**
 * The hosts that an operator has taken out of service with {@code holdfast maintenance on}. {@link HostFindings}
 * suppresses the problems that are expected of such hosts, but still reports an outage that results from them.
 *
 * @param includesThisHost whether this host is in maintenance
 * @param members the cluster members that are in maintenance
 */
public record MaintenanceStatus(boolean includesThisHost, List<Member> members) {
    /** All hosts are in service. */
    public static final MaintenanceStatus ALL_IN_SERVICE = new MaintenanceStatus(false, List.of());

    /**
     * Returns whether a finding of this host is an expected consequence of the maintenance.
     *
     * @param nodes the Swarm's nodes, needed because the Swarm may know a member under another name
     */
    boolean explains(Finding finding, List<SwarmNode> nodes) {
        if (includesThisHost && isLocal(finding.code())) {
            return true;
        }
        return switch (finding.code()) {
            case NO_MANAGER_MAY_FAIL, SERVICES_UNKNOWN -> includesThisHost || !members.isEmpty();
            case NODE_DOWN, NETWORK_BROKEN ->
                members.stream().anyMatch(member -> isNamed(member, finding.subject(), nodes));
            default -> false;
        };
    }

    /**
     * Returns whether the code concerns only this host. Cluster-wide problems are still reported during maintenance,
     * because this host may be the only one left.
     */
    private static boolean isLocal(FindingCode code) {
        return switch (code) {
            case DOCKER_DOWN,
                    SWARM_NODE_SICK,
                    NETWORK_BROKEN,
                    SERVICE_UNREACHED,
                    PORTS_SILENT,
                    ADDRESS_UNUSABLE,
                    HTTP_CLOSED -> true;
            default -> code.scope() != FindingCode.Scope.CLUSTER;
        };
    }

    private static boolean isNamed(Member member, String name, List<SwarmNode> nodes) {
        return member.name().equals(name)
                || nodes.stream()
                        .anyMatch(node -> node.hostname().equals(name)
                                && member.details().addresses().contains(node.hostAddress()));
    }
}
