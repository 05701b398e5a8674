package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.vrrp.election.VrrpState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One row of the host table on the status page and in {@code holdfast status}. It combines the host's own report with
 * what the Swarm's leader knows about its node.
 *
 * @param address the host's own IP address, or an empty string if it is unknown
 * @param vrrp the VRRP state, with the names of the instances if they are in different states; empty without a report
 * @param role empty if the host is not known to be in the Swarm
 * @param nodeState empty without a leader
 * @param availability the availability in effect, whether an operator or Holdfast has set it; empty without a leader
 * @param hold why Holdfast has paused or drained the node, if it has
 * @param details anything else that explains the host's state
 */
public record HostRow(
        String name,
        String address,
        Condition condition,
        Optional<String> vrrp,
        Optional<Role> role,
        Optional<NodeState> nodeState,
        Optional<Availability> availability,
        Optional<String> hold,
        List<String> details) {

    /** If more instances than this share a state, only their number is shown. */
    private static final int MAX_NAMES = 3;

    /** Whether the host's agent takes part in the cluster. */
    public enum Condition implements LabeledEnum {
        ONLINE,
        MAINTENANCE,
        /** The agent was stopped cleanly, and is expected to return. */
        OFFLINE,
        SLOW,
        NOT_STARTED,
        INCOMPATIBLE,
        UNREACHABLE,
        /** The host is a node of the Swarm, but not a member of the Holdfast cluster. */
        NO_AGENT
    }

    /** The host's role in the Swarm. */
    public enum Role implements LabeledEnum {
        LEADER,
        MANAGER,
        WORKER
    }

    /**
     * Lists the cluster's hosts and the Swarm's other nodes, sorted by address. A node without an agent is left out
     * unless it is ready, because it is usually a stale entry.
     */
    static List<HostRow> listAll(Presence presence) {
        Optional<SwarmMembership> leaderView =
                presence.findHostWithLeader().flatMap(Agent::swarm).map(SwarmReport::membership);
        List<SwarmMembership.Node> nodes =
                leaderView.map(SwarmMembership::nodes).orElse(List.of());
        // Each agent removes its own nodes from this list, which leaves the nodes that run no agent.
        List<SwarmMembership.Node> unclaimed = new ArrayList<>(nodes);
        List<HostRow> hosts = new ArrayList<>();
        for (Agent agent : presence.agents()) {
            Optional<String> ownId =
                    agent.swarm().flatMap(swarm -> swarm.membership().nodeId());
            List<SwarmMembership.Node> entries = nodes.stream()
                    .filter(node -> ownId.equals(Optional.of(node.id())) || agent.hostsNode(node))
                    .toList();
            unclaimed.removeAll(entries);
            // A host that has rejoined the Swarm has several entries until the old ones are removed.
            Optional<SwarmMembership.Node> node = entries.stream()
                    .max(Comparator.comparing((SwarmMembership.Node entry) -> ownId.equals(Optional.of(entry.id())))
                            .thenComparing(SwarmMembership.Node::ready));
            hosts.add(new HostRow(
                    agent.name(),
                    addressOf(agent),
                    conditionOf(agent),
                    describeVrrp(agent),
                    node.flatMap(entry -> roleOf(entry, leaderView.orElseThrow()))
                            .or(() -> lastKnownRole(agent, presence)),
                    node.flatMap(SwarmMembership.Node::state),
                    node.flatMap(SwarmMembership.Node::availability),
                    node.flatMap(entry -> describeHold(entry, presence)),
                    listDetails(agent, presence)));
        }
        // Without a peer channel, this host cannot tell whether the other nodes run an agent.
        unclaimed.removeIf(node -> !node.ready() || presence.self().lacksPeerChannel());
        for (SwarmMembership.Node node : unclaimed) {
            hosts.add(new HostRow(
                    node.hostname().orElse(node.id()),
                    node.address().orElse(""),
                    Condition.NO_AGENT,
                    /* vrrp= */ Optional.empty(),
                    roleOf(node, leaderView.orElseThrow()),
                    node.state(),
                    node.availability(),
                    describeHold(node, presence),
                    List.of()));
        }
        hosts.sort(Comparator.comparing(HostRow::address, AddressGroup.BY_ADDRESS));
        return hosts;
    }

    /** Returns a peer's channel address or, for this host, its address on the interface of the first VRRP instance. */
    static String addressOf(Agent agent) {
        String polledAddress = agent.address().orElse("");
        if (!agent.self() || agent.instances().isEmpty()) {
            return polledAddress;
        }
        String interfaceName = agent.instances().getFirst().config().interfaceName();
        return agent.status().orElseThrow().network().interfaces().getOrDefault(interfaceName, List.of()).stream()
                .map(address -> address.replaceFirst("/.*", ""))
                .min(AddressGroup.BY_ADDRESS)
                .orElse(polledAddress);
    }

    private static Condition conditionOf(Agent agent) {
        if (agent.isInMaintenance()) {
            return Condition.MAINTENANCE;
        }
        if (agent.isResponding()) {
            return Condition.ONLINE;
        }
        return agent.unreachableReason()
                .map(reason -> switch (reason) {
                    case EXPECTED_BACK -> Condition.OFFLINE;
                    case SLOW -> Condition.SLOW;
                    case NOT_STARTED -> Condition.NOT_STARTED;
                    case NOT_UNDERSTOOD -> Condition.INCOMPATIBLE;
                    default -> Condition.UNREACHABLE;
                })
                .orElse(Condition.UNREACHABLE);
    }

    private static Optional<String> describeVrrp(Agent agent) {
        List<VrrpState> states =
                agent.instances().stream().map(InstanceReport::state).distinct().toList();
        if (states.size() <= 1) {
            return states.stream().findFirst().map(VrrpState::name);
        }
        return Optional.of(states.stream()
                .map(state -> state + " (" + nameInstances(agent, state) + ")")
                .collect(Collectors.joining(", ")));
    }

    private static String nameInstances(Agent agent, VrrpState state) {
        List<String> names = agent.instances().stream()
                .filter(instance -> instance.state() == state)
                .map(InstanceReport::name)
                .toList();
        return names.size() > MAX_NAMES ? names.size() + " instances" : String.join(", ", names);
    }

    private static Optional<Role> roleOf(SwarmMembership.Node node, SwarmMembership leaderView) {
        if (leaderView.managers().stream()
                .anyMatch(manager -> manager.leader() && manager.id().equals(node.id()))) {
            return Optional.of(Role.LEADER);
        }
        return node.role()
                .filter(role -> role != NodeRole.UNKNOWN)
                .map(role -> role == NodeRole.MANAGER ? Role.MANAGER : Role.WORKER);
    }

    private static Optional<Role> lastKnownRole(Agent agent, Presence presence) {
        if (agent.swarm().filter(swarm -> swarm.is(SwarmState.WORKER)).isPresent()) {
            return Optional.of(Role.WORKER);
        }
        boolean manager = agent.swarm().filter(SwarmReport::isManager).isPresent()
                || presence.views()
                        .flatMap(swarm -> swarm.membership().managers().stream())
                        .anyMatch(agent::hostsManager);
        return manager ? Optional.of(Role.MANAGER) : Optional.empty();
    }

    /** Describes why Holdfast has paused or drained the node, which is called a hold. Empty if there is none. */
    private static Optional<String> describeHold(SwarmMembership.Node node, Presence presence) {
        if (!node.onHold()) {
            return Optional.empty();
        }
        // Only the recovering manager knows the holds of its recovery, so all reports are searched.
        String reason = presence.views()
                .flatMap(swarm -> swarm.membership().nodes().stream())
                .filter(listed -> listed.id().equals(node.id()))
                .flatMap(listed -> listed.holdReason().stream())
                .min(Comparator.naturalOrder())
                .map(cause -> switch (cause) {
                    case RECOVERING -> " for the quorum recovery";
                    case NODE_MAY_BE_DOWN -> " until it returns and its old tasks have stopped";
                    case OLD_TASKS_RUNNING -> " until its old tasks have stopped";
                    case RESTART_NEEDED -> " for a restart of Docker";
                    default -> ": " + cause.text();
                })
                .orElse(", waiting to be reactivated");
        boolean drained = node.availability().equals(Optional.of(Availability.DRAIN));
        return Optional.of((drained ? "drained" : "paused") + " by Holdfast" + reason);
    }

    private static List<String> listDetails(Agent agent, Presence presence) {
        if (!agent.isResponding()) {
            return List.of(describeAbsence(agent, presence));
        }
        if (agent.isInMaintenance()) {
            return List.of("to end maintenance mode, run on " + agent.name() + ": sudo holdfast maintenance off");
        }
        Stream<String> docker = agent.swarm().flatMap(swarm -> swarm.lastPoll().state()).stream()
                .filter(state -> state.isOutOfOrder() || state == SwarmState.LOCKED)
                .map(SwarmOverview::describe);
        Stream<String> faults = agent.instances().stream().flatMap(instance -> instance.faults().stream());
        return Stream.concat(faults.distinct().limit(MAX_NAMES), docker).toList();
    }

    private static String describeAbsence(Agent agent, Presence presence) {
        if (agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK)) {
            return "expected to return";
        }
        long seconds = agent.answeredAt()
                .map(time -> time.until(presence.now()))
                .orElse(Duration.ZERO)
                .toSeconds();
        // Omit ages below a minute. Seconds would change with every poll, and each change is pushed to all open status
        // pages.
        String error = agent.error().orElse("no response");
        return seconds < 60 ? error : error + ", last seen " + TextFormat.roughDuration(seconds) + " ago";
    }
}
