package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.world.TaskMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts that are away on purpose. {@link HostFindings} drops the problems that are expected of them, and turns the
 * services that wait for them into notes. Any other outage is still reported.
 *
 * @param inMaintenance whether this host is in maintenance
 * @param members all entries of the member list, including those of forgotten hosts
 * @param absent the hosts whose agent was stopped or has joined in the last minutes, and is not known to be back
 */
public record PlannedWork(boolean inMaintenance, List<Member> members, Set<String> absent) {
    /** Returns this host's findings as they stand in view of the planned work. */
    List<Finding> applyTo(List<Finding> findings, TaskMap taskMap) {
        List<TaskMap.Node> away = nodesOf(
                member -> member.isMember() && (member.maintenance() || absent.contains(member.name())), taskMap);
        List<TaskMap.Node> forgotten = nodesOf(member -> !member.isMember(), taskMap).stream()
                .filter(node -> node.downSince().isPresent()
                        && !nodesOf(Member::isMember, taskMap).contains(node))
                .toList();
        List<String> silentNodes = Stream.concat(away.stream(), forgotten.stream())
                .map(TaskMap.Node::host)
                .toList();
        List<Finding> result = new ArrayList<>();
        for (Finding finding : findings) {
            boolean lacksTasks =
                    finding.code() == FindingCode.WAITS_FOR_HOST || finding.code() == FindingCode.SERVICES_DEGRADED;
            if (lacksTasks && waitsForAnyOf(finding.subject(), away, taskMap)) {
                result.add(finding.asNote().withRemedy(List.of()));
            } else if (!isExpected(finding, silentNodes)) {
                result.add(finding);
            }
        }
        forgotten.forEach(node -> result.add(new Finding(
                FindingCode.NODE_NOT_REMOVED,
                node.host(),
                node.host() + " is forgotten, but is still a node of the Swarm",
                Advice.removeNode(node.host()))));
        nodesOf(member -> member.isMember() && member.maintenance(), taskMap)
                .forEach(node -> findDependents(node, taskMap).ifPresent(result::add));
        return result;
    }

    /** Marks another host that does not answer, if that is expected. */
    public ClusterReport.Agent applyTo(ClusterReport.Agent agent) {
        if (agent.isResponding() || agent.isUnreachableBecause(UnreachableReason.NOT_STARTED)) {
            return agent;
        }
        if (members.stream()
                .anyMatch(member -> member.maintenance() && member.name().equals(agent.name()))) {
            return agent.withUnreachableReason(UnreachableReason.MAINTENANCE);
        }
        return absent.contains(agent.name()) ? agent.withUnreachableReason(UnreachableReason.EXPECTED_BACK) : agent;
    }

    private boolean isExpected(Finding finding, List<String> silentNodes) {
        if (inMaintenance && concernsOnlyReportingHost(finding.code())) {
            return true;
        }
        return switch (finding.code()) {
            case NO_MANAGER_MAY_FAIL, SERVICES_UNKNOWN -> inMaintenance || !silentNodes.isEmpty();
            case NODE_DOWN, NETWORK_BROKEN -> silentNodes.contains(finding.subject());
            default -> false;
        };
    }

    /** Returns whether the service needs nodes that are away: all that it may use, or one for each of its replicas. */
    private static boolean waitsForAnyOf(String name, List<TaskMap.Node> away, TaskMap taskMap) {
        return taskMap.findService(name)
                .filter(service -> {
                    Set<String> others = allowedNodes(service, taskMap);
                    boolean usesAwayNode =
                            others.removeAll(away.stream().map(TaskMap.Node::id).toList());
                    return usesAwayNode && service.runningOn().containsAll(others);
                })
                .isPresent();
    }

    private static Optional<Finding> findDependents(TaskMap.Node node, TaskMap taskMap) {
        List<String> names = taskMap.services().stream()
                .filter(service -> !service.spec().oneShot()
                        && allowedNodes(service, taskMap).equals(Set.of(node.id())))
                .map(service -> service.spec().name())
                .toList();
        if (names.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Finding(
                FindingCode.HOST_IN_MAINTENANCE,
                node.host(),
                node.host() + " is in maintenance",
                "While it is off or drained, these wait for it: " + Excerpt.join(", ", names) + ".",
                List.of()));
    }

    private static Set<String> allowedNodes(TaskMap.Service service, TaskMap taskMap) {
        return taskMap.nodes().keySet().stream()
                .filter(service::isAllowedOn)
                .collect(Collectors.toCollection(HashSet::new));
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

    /** The Swarm may know a member under another name, so addresses count too. */
    private List<TaskMap.Node> nodesOf(Predicate<Member> condition, TaskMap taskMap) {
        return taskMap.nodes().values().stream()
                .filter(node -> members.stream()
                        .filter(condition)
                        .anyMatch(member -> member.name().equals(node.host())
                                || node.address()
                                        .filter(member.details().addresses()::contains)
                                        .isPresent()))
                .toList();
    }
}
