package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.cluster.Host.Liveness;
import dev.holdfast.agent.monitoring.status.cluster.Host.Role;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership.Node;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.world.nodes.HostIdentity;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Joins the agents' reports and the Swarm's nodes and managers into one {@link Host} each, once for each poll. */
public final class HostJoin {
    private final List<Agent> agents;
    private final Instant now;
    private final List<SwarmReport> views;

    /** The views that currently have a leader. */
    private final List<SwarmMembership> leaderViews;

    private final SwarmSplit split;

    /** Compares agents by identity, because two hosts can have the same name, and reports are large. */
    private final IdentityHashMap<Agent, List<Node>> nodesByAgent = new IdentityHashMap<>();

    private final List<Node> nodesWithoutAgent = new ArrayList<>();
    private final boolean majorityMissing;

    private HostJoin(List<Agent> agents, Instant now) {
        this.agents = agents;
        this.now = now;
        this.views = agents.stream().flatMap(agent -> agent.swarm().stream()).toList();
        List<SwarmMembership> fresh = agents.stream()
                .flatMap(agent -> agent.freshSwarm(now).stream())
                .map(SwarmReport::membership)
                .toList();
        this.leaderViews =
                fresh.stream().filter(view -> view.leader().isPresent()).toList();
        this.split = SwarmSplit.of(fresh);
        assignNodes();
        this.majorityMissing = views.stream()
                .filter(view -> !view.is(SwarmState.WORKER))
                .anyMatch(view -> lacksMajority(view.membership().managers()));
    }

    /** Joins the results of one poll. The first agent must be this host. */
    static Presence of(List<Agent> agents, Instant now) {
        HostJoin join = new HostJoin(agents, now);
        return new Presence(
                agents.stream()
                        .map(agent -> join.toHost(agent, join.nodesOf(agent)))
                        .toList(),
                join.listHostsWithoutAgent(),
                join.split.sides().stream().map(join::nameLeader).sorted().toList(),
                join.majorityMissing,
                now);
    }

    private void assignNodes() {
        // A node's entry says more than a manager's, and that of a leader more than one that is only remembered.
        Map<String, Node> nodesById = new LinkedHashMap<>();
        List<SwarmMembership> listings = Stream.concat(
                        leaderViews.stream(), views.stream().map(SwarmReport::membership))
                .toList();
        Stream.concat(
                        listings.stream().flatMap(view -> view.nodes().stream()),
                        listings.stream()
                                .flatMap(view -> view.managers().stream())
                                .map(Node::of))
                .forEach(node -> nodesById.merge(
                        node.id(), node, (first, later) -> first.hostname().isPresent() ? first : later));

        List<HostIdentity> nodes =
                nodesById.values().stream().map(Node::identity).toList();
        IdentityHashMap<Agent, HostIdentity> identities = new IdentityHashMap<>();
        for (Agent agent : agents) {
            identities.put(agent, identityOf(agent));
            nodesByAgent.put(agent, new ArrayList<>());
        }
        for (Node node : nodesById.values()) {
            node.identity()
                    .findAgent(agents, agent -> Objects.requireNonNull(identities.get(agent)), nodes)
                    .map(this::nodesOf)
                    .orElse(nodesWithoutAgent)
                    .add(node);
        }
    }

    /** Ignores an address that another host reports as its own if a different agent is polled there. */
    private HostIdentity identityOf(Agent agent) {
        List<String> addresses = new ArrayList<>(agent.addresses());
        if (!agent.self()) {
            agents.forEach(other -> other.address().ifPresent(polled -> addresses.removeIf(polled::equals)));
            agent.address().ifPresent(addresses::add);
        }
        return HostIdentity.ofAgent(agent.name(), agent.nodeId(), addresses);
    }

    private List<Node> nodesOf(Agent agent) {
        return nodesByAgent.getOrDefault(agent, List.of());
    }

    private static Set<String> idsOf(List<Node> nodes) {
        return nodes.stream().map(Node::id).collect(Collectors.toSet());
    }

    private boolean lacksMajority(List<Manager> managers) {
        Set<String> absent = idsOf(agents.stream()
                .filter(agent -> isSilent(agent) || agent.cannotVote())
                .flatMap(agent -> nodesOf(agent).stream())
                .toList());
        long remaining = managers.stream()
                .filter(manager -> !absent.contains(manager.id()))
                .count();
        return !managers.isEmpty() && !new Quorum(managers.size(), (int) remaining).hasMajority();
    }

    /** Leaves out a node that is not ready, because it is usually a stale entry. */
    private List<Host> listHostsWithoutAgent() {
        if (agents.getFirst().lacksPeerChannel()) {
            // This host cannot tell whether the other nodes run an agent.
            return List.of();
        }
        return nodesWithoutAgent.stream()
                .map(node -> toHost(
                        Agent.unreachable(
                                node.address(), Optional.of(node.hostname().orElse(node.id())), "no agent"),
                        List.of(node)))
                .filter(host -> host.node().isPresent() && host.node().get().ready())
                .toList();
    }

    private Host toHost(Agent agent, List<Node> nodes) {
        Set<String> ids = idsOf(nodes);
        Optional<SwarmMembership> side = split.findSide(agent.freshSwarm(now), ids);
        Optional<SwarmMembership> leaderView =
                side.or(() -> leaderViews.stream().findFirst());
        Optional<Node> node = leaderView.flatMap(view -> findCurrentNode(agent, ids, view));
        boolean swarmReachesHost = leaderView.isPresent() && leaderView.get().reaches(ids);
        Optional<String> signOfLife = findSignOfLife(agent, swarmReachesHost);
        boolean awaitsMerge = side.isEmpty() && SwarmSplit.awaitsMerge(agent, nodes, views);
        Liveness liveness = livenessOf(agent, signOfLife.isPresent());
        return new Host(
                agent,
                liveness,
                signOfLife,
                List.copyOf(nodes),
                node,
                node.flatMap(entry -> roleOf(entry, leaderView.orElseThrow())).or(() -> lastKnownRole(agent, ids)),
                side.flatMap(SwarmMembership::leaderId),
                awaitsMerge,
                node.flatMap(entry -> HostDetails.describeHold(entry, views)),
                HostDetails.list(agent, liveness, side.map(this::nameLeader), awaitsMerge, now));
    }

    /** Returns the name of the leader's agent, or else of its node. */
    private String nameLeader(SwarmMembership view) {
        Manager leader =
                view.managers().stream().filter(Manager::leader).findFirst().orElseThrow();
        return agents.stream()
                .filter(agent -> idsOf(nodesOf(agent)).contains(leader.id()))
                .map(Agent::name)
                .findFirst()
                .orElse(leader.name());
    }

    /** A host that has rejoined the Swarm has several entries until the old ones are removed. */
    private static Optional<Node> findCurrentNode(Agent agent, Set<String> ids, SwarmMembership view) {
        return view.nodes().stream()
                .filter(node -> ids.contains(node.id()))
                .max(Comparator.comparing((Node node) -> agent.nodeId().equals(Optional.of(node.id())))
                        .thenComparing(node -> node.address().stream().anyMatch(agent.addresses()::contains))
                        .thenComparing(Node::ready));
    }

    private static boolean isSilent(Agent agent) {
        return agent.isMember()
                && !agent.isResponding()
                && !agent.isUnreachableBecause(
                        UnreachableReason.SLOW, UnreachableReason.NOT_UNDERSTOOD, UnreachableReason.NOT_STARTED);
    }

    private Liveness livenessOf(Agent agent, boolean hasSignOfLife) {
        if (!nodesByAgent.containsKey(agent)) {
            return Liveness.NO_AGENT;
        }
        if (!isSilent(agent)) {
            return agent.isResponding() ? Liveness.RESPONDING : Liveness.UNKNOWN;
        }
        boolean quorumIsLost = leaderViews.isEmpty() && majorityMissing;
        if (agent.isInMaintenance() || (agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK) && !quorumIsLost)) {
            return Liveness.AWAY;
        }
        return hasSignOfLife ? Liveness.UNREACHABLE : Liveness.DOWN;
    }

    private Optional<String> findSignOfLife(Agent agent, boolean swarmReachesHost) {
        if (!isSilent(agent)) {
            return Optional.empty();
        }
        if (agent.isUnreachableBecause(UnreachableReason.ONE_WAY)) {
            return Optional.of("Its heartbeats still arrive.");
        }
        if (agents.getFirst().receivesAdvertisementsFrom(agent)) {
            return Optional.of(agent.name() + " was advertising as MASTER a moment ago.");
        }
        if (swarmReachesHost) {
            return Optional.of("Swarm still lists " + agent.name() + " as reachable.");
        }
        return agents.stream()
                .flatMap(other -> other.status().stream())
                .filter(other -> other.peers().agents().stream()
                        .anyMatch(peer -> peer.isReporting() && peer.name().equals(agent.node())))
                .findFirst()
                .map(other -> other.node() + " still receives its heartbeats.");
    }

    private static Optional<Role> roleOf(Node node, SwarmMembership leaderView) {
        if (leaderView.leaderId().equals(Optional.of(node.id()))) {
            return Optional.of(Role.LEADER);
        }
        return node.role()
                .filter(role -> role != NodeRole.UNKNOWN)
                .map(role -> role == NodeRole.MANAGER ? Role.MANAGER : Role.WORKER);
    }

    private Optional<Role> lastKnownRole(Agent agent, Set<String> ids) {
        Optional<SwarmReport> own = agent.swarm();
        if (own.isPresent() && own.get().is(SwarmState.WORKER)) {
            return Optional.of(Role.WORKER);
        }
        boolean isListedAsManager = views.stream()
                .flatMap(view -> view.membership().managers().stream())
                .anyMatch(manager -> ids.contains(manager.id()));
        return isListedAsManager || (own.isPresent() && own.get().isManager())
                ? Optional.of(Role.MANAGER)
                : Optional.empty();
    }
}
