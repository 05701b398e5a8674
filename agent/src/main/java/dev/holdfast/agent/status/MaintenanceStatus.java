package dev.holdfast.agent.status;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.peer.Member;
import java.util.List;

/**
 * The hosts that an operator has taken out of service. Their absence is no problem, but an outage that follows from it still is.
 *
 * @param here whether this host is one of them
 * @param members those that the member list names
 */
public record MaintenanceStatus(boolean here, List<Member> members) {
    /** All hosts are in service. */
    public static final MaintenanceStatus NONE = new MaintenanceStatus(false, List.of());

    /** {@return whether the maintenance explains a finding of this host} The nodes are needed because the Swarm may have other names for the hosts. */
    boolean explains(Finding found, List<SwarmNode> nodes) {
        if (here && isLocal(found.code())) {
            return true;
        }
        return switch (found.code()) {
            case NO_MANAGER_MAY_FAIL, SERVICES_UNKNOWN -> here || !members.isEmpty();
            case NODE_DOWN, NETWORK_BROKEN ->
                members.stream().anyMatch(member -> isNamed(member, found.subject(), nodes));
            default -> false;
        };
    }

    /** The cluster's problems are not local: this host may be the only one left to report them. */
    private static boolean isLocal(Code code) {
        return switch (code) {
            case DOCKER_DOWN,
                    SWARM_NODE_SICK,
                    NETWORK_BROKEN,
                    SERVICE_UNREACHED,
                    PORTS_SILENT,
                    ADDRESS_UNUSABLE,
                    HTTP_CLOSED -> true;
            default -> code.scope() != Code.Scope.CLUSTER;
        };
    }

    private static boolean isNamed(Member member, String name, List<SwarmNode> nodes) {
        return member.name().equals(name)
                || nodes.stream()
                        .anyMatch(node -> node.hostname().equals(name)
                                && member.details().addresses().contains(node.hostAddress()));
    }
}
