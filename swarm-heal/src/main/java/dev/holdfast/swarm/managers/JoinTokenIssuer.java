package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.ManagersConfig.RejoinMode;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers other agents' requests for a node's status, the Swarm's inventory and join tokens. */
final class JoinTokenIssuer {

    private static final Logger LOG = LoggerFactory.getLogger(Keepers.class);

    private final KeeperDependencies ports;
    private final RepairRunner repairs;
    private final RoleMemory roles;
    private volatile ManagersConfig config = ManagersConfig.defaults();
    private volatile @Nullable SwarmSnapshot latest;

    JoinTokenIssuer(KeeperDependencies ports, RepairRunner repairs) {
        this.ports = ports;
        this.roles = new RoleMemory(repairs.folder());
        this.repairs = repairs;
    }

    /** Remembers a poll. Healer thread only. */
    synchronized void polled(SwarmSnapshot seen, ManagersConfig now) {
        config = now;
        latest = seen;
        roles.polled(seen.nodes());
    }

    PeerReply answer(String from, PeerRequest request) {
        SwarmSnapshot seen = latest;
        if (seen == null
                || seen.state() != SwarmState.HAS_LEADER
                || seen.cluster() == null
                || seen.isStale(ports.clock().nanos())) {
            return PeerReply.refused(Reason.NO_LEADER, "");
        }
        String cluster = seen.cluster().id();
        return switch (request) {
            case PeerRequest.Standing(String nodeId) -> new PeerReply.Standing(cluster, statusOf(nodeId, seen));
            case PeerRequest.Inventory() ->
                ports.administration().inventory() instanceof ApiReply.Ok<SwarmObjects>(var inventory)
                        ? new PeerReply.Inventory(cluster, inventory)
                        : PeerReply.refused(Reason.INVENTORY_UNKNOWN, "");
            case PeerRequest.Tokens(String wanted, String formerNodeId) -> {
                if (!wanted.equals(cluster)) {
                    yield PeerReply.refused(Reason.NO_TOKEN, "this is another cluster");
                }
                if (!ports.peers().counts(from)) {
                    yield PeerReply.refused(Reason.NO_TOKEN, from + " is not among the configured agents");
                }
                yield readmit(from, formerNodeId, seen);
            }
            default -> PeerReply.refused(Reason.NO_TOKEN, "unsupported request");
        };
    }

    private NodeStatus statusOf(String nodeId, SwarmSnapshot seen) {
        return new NodeStatus(kind(nodeId, seen), roles.roleOf(nodeId).equals("worker"));
    }

    private NodeStatus.Kind kind(String nodeId, SwarmSnapshot seen) {
        SwarmNode node = seen.node(nodeId).orElse(null);
        if (node == null) {
            return NodeStatus.Kind.ABSENT;
        }
        if (!node.isManagerByRole()) {
            return roles.isReturning(nodeId) ? NodeStatus.Kind.LIMBO : NodeStatus.Kind.WORKER;
        }
        Manager raft = node.manager();
        if (raft == null) {
            return NodeStatus.Kind.LIMBO;
        }
        return raft.isReached() ? NodeStatus.Kind.REACHABLE : NodeStatus.Kind.UNREACHABLE;
    }

    /** Handles the token request of a manager that dropped out or was demoted. */
    private PeerReply readmit(String from, String formerNodeId, SwarmSnapshot seen) {
        String role = roleOf(formerNodeId, seen);
        if (role.isEmpty()) {
            return PeerReply.refused(Reason.NO_TOKEN, "that node has not dropped out");
        }
        String owner = agentOf(formerNodeId, seen);
        if (!owner.isEmpty() && !owner.equals(from)) {
            return PeerReply.refused(Reason.NO_TOKEN, "that node belongs to " + owner);
        }
        // Only while its tasks run. A node that is down, or has left already, gains nothing by staying out.
        String pinned = seen.readyNodes().contains(formerNodeId) ? servicesPinnedTo(formerNodeId) : "";
        if (!pinned.isEmpty()) {
            return PeerReply.refused(
                    Reason.NO_TOKEN,
                    pinned
                            + " is pinned to this node's id, which a rejoin changes; use a node.hostname constraint instead");
        }
        boolean manager = role.equals("manager");
        int members = seen.managers().size();
        int reached = seen.reachedManagers().size();
        boolean stillMember =
                seen.managers().stream().anyMatch(member -> member.id().equals(formerNodeId));
        // Its old entry still counts in raft: if the newcomer failed at once, there must still be a quorum. So with
        // three managers, the old entry must leave raft first.
        if (manager && stillMember && reached < ManagerCountPolicy.quorum(members + 1)) {
            String numbers = "%d of %d managers reached".formatted(reached, members);
            return config.rejoin() != RejoinMode.OFF && !repairs.isObserving() && demoteForRejoin(formerNodeId, numbers)
                    ? PeerReply.refused(Reason.CHANGE_UNDER_WAY, "the former entry leaves raft first")
                    : PeerReply.refused(
                            Reason.WOULD_LOSE_QUORUM, numbers + "; docker node demote " + formerNodeId + " first");
        }
        LOG.warn("Swarm: {} asks for the {} token, to rejoin in the place of node {}", from, role, formerNodeId);
        return token(manager, seen);
    }

    /** {@return the names of the services that can run only on the node with that id} */
    private String servicesPinnedTo(String nodeId) {
        String pin = "(?i)\\s*node\\.id\\s*==\\s*" + Pattern.quote(nodeId) + "\\s*";
        return ports.administration().placements() instanceof ApiReply.Ok<Placements>(Placements all)
                ? all.services().stream()
                        .filter(service -> service.constraints().stream().anyMatch(rule -> rule.matches(pin)))
                        .map(service -> service.spec().name())
                        .collect(Collectors.joining(", "))
                : "";
    }

    /** {@return the agent at a node's address; empty if unknown} */
    private String agentOf(String nodeId, SwarmSnapshot seen) {
        return seen.node(nodeId)
                .map(node -> Endpoint.parse(node.hostAddress(), Endpoint.SWARM_PORT))
                .map(ports.peers()::agentAt)
                .orElse("");
    }

    private PeerReply token(boolean manager, SwarmSnapshot seen) {
        List<Endpoint> managers = seen.reachedManagers().stream()
                .sorted(Comparator.comparing(member -> !member.leader()))
                .map(Manager::endpoint)
                .filter(Objects::nonNull)
                .toList();
        return ports.administration().tokens() instanceof ApiReply.Ok<SwarmAdministration.JoinTokens>(var tokens)
                ? new PeerReply.Tokens(manager ? tokens.manager() : tokens.worker(), managers)
                : PeerReply.refused(Reason.NO_TOKEN, "the engine did not return it");
    }

    /** Demotes an unreachable node, and records that it may return as a manager. */
    private boolean demoteForRejoin(String nodeId, String numbers) {
        Plan.Act demotion = new Plan.Act(Action.DEMOTE, nodeId, Reason.REJOINING, numbers, false);
        return roles.markReturning(nodeId)
                && repairs.perform(demotion, swarm -> swarm.setRole(nodeId, "worker")) == null;
    }

    /** {@return the role in which the node may rejoin; empty if it is reachable or unknown} */
    private String roleOf(String nodeId, SwarmSnapshot seen) {
        return switch (kind(nodeId, seen)) {
            case LIMBO, UNREACHABLE -> "manager";
            // It was demoted while away, so it returns as a worker.
            case WORKER -> "worker";
            case ABSENT -> roles.roleOf(nodeId);
            case REACHABLE -> "";
        };
    }
}
