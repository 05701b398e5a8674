package dev.holdfast.agent.monitoring.status;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.peer.Member;
import java.util.List;
import java.util.Optional;

/**
 * The hosts that an operator has taken out of service with {@code holdfast maintenance on}. {@link HostFindings}
 * suppresses the problems that are expected of such hosts, but still reports an outage that results from them.
 *
 * @param includesThisHost whether this host is in maintenance
 * @param members the cluster members that are in maintenance
 */
public record MaintenanceStatus(boolean includesThisHost, List<Member> members) {
    /**
     * Returns whether a finding of this host is an expected consequence of the maintenance.
     *
     * @param nodes the Swarm's nodes, needed because the Swarm may know a member under another name
     */
    boolean explains(Finding finding, List<SwarmNode> nodes) {
        if (includesThisHost && concernsOnlyReportingHost(finding.code())) {
            return true;
        }
        boolean anyHostInMaintenance = includesThisHost || !members.isEmpty();
        return switch (finding.code()) {
            // With a host switched off, the Swarm may have no manager to spare, and its service checks may be
            // incomplete.
            case NO_MANAGER_MAY_FAIL, SERVICES_UNKNOWN -> anyHostInMaintenance;
            // These findings name a node, and are expected only if that node is the one in maintenance.
            case NODE_DOWN, NETWORK_BROKEN ->
                members.stream().anyMatch(member -> isKnownAs(member, finding.subject(), nodes));
            default -> false;
        };
    }

    /**
     * Returns whether the code concerns only this host. Cluster-wide problems are still reported during maintenance,
     * because this host may be the only one left.
     */
    private static boolean concernsOnlyReportingHost(FindingCode code) {
        return switch (code) {
            // These describe the reporting host's own Docker daemon, network or ports, whatever their scope is.
            case DOCKER_DOWN,
                    SWARM_NODE_UNHEALTHY,
                    NETWORK_BROKEN,
                    SERVICE_UNREACHED,
                    PORTS_UNREACHABLE,
                    ADDRESS_UNUSABLE,
                    HTTP_CLOSED -> true;
            // For the rest the scope decides: CLUSTER means that all hosts report one and the same problem.
            default -> code.scope() != FindingCode.Scope.CLUSTER;
        };
    }

    /** Returns whether the name is the member's own, or the host name of a Swarm node at one of its addresses. */
    private static boolean isKnownAs(Member member, String name, List<SwarmNode> nodes) {
        return member.name().equals(name)
                || nodes.stream()
                        .anyMatch(node -> node.hostname().equals(Optional.of(name))
                                && node.isAtAnyOf(member.details().addresses()));
    }
}
