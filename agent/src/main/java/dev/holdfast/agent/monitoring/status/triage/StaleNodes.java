package dev.holdfast.agent.monitoring.status.triage;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.HostIdentity;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Identifies the stale entries in {@code docker node ls}. Swarm never removes a node by itself, so a decommissioned or
 * rejoined host stays listed as {@code Down} until someone runs {@code docker node rm} (moby/moby#24088). Such entries
 * must not be reported as failed hosts. This only affects reporting: a stale manager still counts toward the quorum.
 *
 * <p>A {@code Down} node is stale in any of these cases:
 *
 * <ul>
 *   <li>Its host has rejoined the Swarm as a new node.
 *   <li>Its host was removed from the cluster with {@code holdfast forget}.
 *   <li>Its host is not a member of the Holdfast cluster, and the user has drained the node.
 *   <li>Its host is not a member, this agent has never seen the node ready, and no service is pinned to it.
 * </ul>
 */
public final class StaleNodes {
    private final World world;

    /** The member list's entry for each node's host, by node ID. A forgotten host keeps an entry too. */
    private final Map<String, Member> entryByNode = new HashMap<>();

    public StaleNodes(World world, List<Member> entries) {
        this.world = world;
        List<Member> members = entries.stream().filter(Member::isMember).toList();
        List<HostIdentity> nodes = nodes().map(StaleNodes::identityOf).toList();
        for (HostIdentity node : nodes) {
            // A host that was renamed is both a member and forgotten.
            node.findAgent(members, this::identityOf, nodes)
                    .or(() -> node.findAgent(entries, this::identityOf, nodes))
                    .ifPresent(entry -> entryByNode.put(node.nodeId().orElseThrow(), entry));
        }
    }

    private static HostIdentity identityOf(TaskMap.Node node) {
        return HostIdentity.ofNode(node.id(), Optional.of(node.host()), node.address());
    }

    private HostIdentity identityOf(Member member) {
        Optional<String> nodeId = world.peers()
                .findByName(member.name())
                .flatMap(peer -> peer.report().nodeId());
        return HostIdentity.ofAgent(member.name(), nodeId, member.details().addresses());
    }

    /** Returns the member of the Holdfast cluster on whose host the node runs. */
    Optional<Member> findMember(TaskMap.Node node) {
        return Optional.ofNullable(entryByNode.get(node.id())).filter(Member::isMember);
    }

    /** Returns whether a peer that is expected but has never joined is only a stale node's name or address. */
    public boolean explains(PeersStatus.Peer peer) {
        return !peer.member()
                && !peer.connected()
                && areAllStale(nodes().filter(node -> peer.name().equals(Optional.of(node.host()))
                        || (node.address().isPresent() && node.address().equals(peer.host()))));
    }

    /** Returns whether the finding is only about stale nodes, for which {@link #findings} has a note instead. */
    boolean explains(Finding finding) {
        // A host that has rejoined also has a node that is up, which these two findings cannot be about.
        boolean isAboutDownNode =
                finding.code() == FindingCode.NODE_DOWN || finding.code() == FindingCode.NODE_RETURN_UNPROTECTED;
        return finding.is(Trait.ABOUT_NODE)
                && areAllStale(nodes().filter(node -> node.host().equals(finding.subject()))
                        .filter(node -> node.downSince().isPresent() || !isAboutDownNode));
    }

    private boolean areAllStale(Stream<TaskMap.Node> nodes) {
        List<TaskMap.Node> list = nodes.toList();
        return !list.isEmpty() && list.stream().allMatch(this::isStale);
    }

    /** Returns a note for each stale node, or a warning if it is a manager. Empty without a leader. */
    public Stream<Finding> findings() {
        return nodes().filter(this::isStale)
                .flatMap(node -> world.node(node.id()).stream().map(listed -> describe(node, listed)));
    }

    private Finding describe(TaskMap.Node node, SwarmNode listed) {
        boolean nameIsUnique =
                nodes().filter(other -> other.host().equals(node.host())).count() == 1;
        Finding finding = nameIsUnique
                ? Finding.of(FindingCode.NODE_NOT_REMOVED, node.host())
                : Finding.of(FindingCode.NODE_NOT_REMOVED, node.id()).with("oldEntryOf", node.host());
        return listed.isManagerByRole()
                ? finding.with("manager", true).with("outsideRaft", listed.isOutsideRaft())
                : finding.asNote();
    }

    /** Returns whether one of the cases in the class comment applies to the node. */
    boolean isStale(TaskMap.Node node) {
        // Only another node that is known to be Down can be stale.
        if (node.downSince().isEmpty()
                || world.isOwnNode(node.id())
                || world.node(node.id()).filter(SwarmNode::isUnknown).isPresent()) {
            return false;
        }
        Instant downSince = node.downSince().get();
        // The host has rejoined if it has another node that is not Down, or that went Down later.
        if (nodes().anyMatch(other -> other.host().equals(node.host())
                && other.downSince().map(downSince::isBefore).orElse(true))) {
            return true;
        }
        if (entryByNode.containsKey(node.id())) {
            return findMember(node).isEmpty();
        }
        // The host has never been a member. drainedSince only records a drain by the user, not one by Holdfast. If
        // downSince equals firstListedAt, the node was already Down when this agent first saw it.
        return node.drainedSince().isPresent()
                || (downSince.equals(node.firstListedAt()) && !isOnlyNodeOfSomeService(node));
    }

    /** Returns whether some service may run on this node only. */
    private boolean isOnlyNodeOfSomeService(TaskMap.Node node) {
        return world.persistentState().taskMap().services().stream()
                .anyMatch(service -> nodes().allMatch(other -> service.isAllowedOn(other.id()) == other.equals(node)));
    }

    private Stream<TaskMap.Node> nodes() {
        return world.persistentState().taskMap().nodes().values().stream();
    }
}
