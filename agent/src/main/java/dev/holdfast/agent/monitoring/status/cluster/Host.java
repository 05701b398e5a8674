package dev.holdfast.agent.monitoring.status.cluster;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership.Node;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One host of the cluster, as {@link HostJoin} has put it together from its agent's report and from what the Swarm knows
 * about it. Its JSON form is a row of the host table.
 *
 * @param agent the result of polling the host
 * @param signOfLife a sentence with the evidence that an {@linkplain Liveness#UNREACHABLE unreachable} host is running
 * @param nodes the host's entries in any host's list of nodes or managers, including those from before a rejoin
 * @param node its current entry as the leader that it follows lists it; empty without a leader
 * @param role empty if the host is not known to be in the Swarm
 * @param side the node ID of the leader that the host follows; only present during a split-brain
 * @param awaitsMerge whether a quarantine keeps the host out of the Swarm until two copies of its state are merged
 * @param hold why Holdfast has paused or drained the node, if it has
 * @param details anything else that explains the host's state
 */
@JsonPropertyOrder({"name", "address", "condition", "vrrp", "role", "nodeState", "availability", "hold", "details"})
public record Host(
        @JsonIgnore Agent agent,
        @JsonIgnore Liveness liveness,
        @JsonIgnore Optional<String> signOfLife,
        @JsonIgnore List<Node> nodes,
        @JsonIgnore Optional<Node> node,
        Optional<Role> role,
        @JsonIgnore Optional<String> side,
        @JsonIgnore boolean awaitsMerge,
        Optional<String> hold,
        List<String> details) {

    /** Whether the host is running. */
    public enum Liveness {
        RESPONDING,
        /** There is no report, but no sign of a failure: the agent is slow, incompatible, not started or no member. */
        UNKNOWN,
        /** The host is silent, because it is in maintenance mode or was shut down without costing the quorum. */
        AWAY,
        /** The host is silent, but there is a sign of life, such as heartbeats or VRRP advertisements. */
        UNREACHABLE,
        /** The host is silent, and there is no sign of life. */
        DOWN,
        /** The host is only known as a node of the Swarm. */
        NO_AGENT
    }

    /** Whether the host's agent takes part in the cluster, as the host table shows it. */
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

    @JsonProperty
    public String name() {
        return agent.name();
    }

    /** Returns the address at which a peer is polled or, for this host, that of its first VRRP instance's interface. */
    @JsonProperty
    public String address() {
        String polledAddress = agent.address().orElse("");
        if (!agent.self() || agent.instances().isEmpty()) {
            return polledAddress;
        }
        String interfaceName = agent.instances().getFirst().config().interfaceName();
        return status().orElseThrow().network().interfaces().getOrDefault(interfaceName, List.of()).stream()
                .map(address -> address.replaceFirst("/.*", ""))
                .min(AddressGroup.BY_ADDRESS)
                .orElse(polledAddress);
    }

    @JsonProperty
    public Condition condition() {
        if (agent.isInMaintenance()) {
            return Condition.MAINTENANCE;
        }
        if (agent.isResponding()) {
            return Condition.ONLINE;
        }
        if (liveness == Liveness.NO_AGENT) {
            return Condition.NO_AGENT;
        }
        return switch (agent.unreachableReason().orElse(null)) {
            case EXPECTED_BACK -> Condition.OFFLINE;
            case SLOW -> Condition.SLOW;
            case NOT_STARTED -> Condition.NOT_STARTED;
            case NOT_UNDERSTOOD -> Condition.INCOMPATIBLE;
            case null, default -> Condition.UNREACHABLE;
        };
    }

    /** Returns the VRRP state, with the names of the instances if their states differ. Empty without a report. */
    @JsonProperty
    public Optional<String> vrrp() {
        return HostDetails.describeVrrp(agent);
    }

    @JsonProperty
    public Optional<NodeState> nodeState() {
        return node.flatMap(Node::state);
    }

    /** Returns the availability in effect, whether an operator or Holdfast has set it. */
    @JsonProperty
    public Optional<Availability> availability() {
        return node.flatMap(Node::availability);
    }

    public Optional<HostReport> status() {
        return agent.status();
    }

    /** Returns the host's view of the cluster's Swarm. */
    public Optional<SwarmReport> swarm() {
        return agent.swarm();
    }

    /** Returns whether the host's Docker daemon reports the given state. */
    boolean is(SwarmState state) {
        return swarm().isPresent() && swarm().get().is(state);
    }

    /** Returns whether the host's agent reports that its Docker is in no Swarm, or in another one. */
    boolean hasLeftSwarm() {
        return agent.reportsDifferentSwarm()
                || swarm().filter(SwarmReport::hasNoSwarm).isPresent();
    }

    /** Returns whether the host is silent, and that is not planned. */
    public boolean isLost() {
        return liveness == Liveness.UNREACHABLE || liveness == Liveness.DOWN;
    }

    public boolean isDown() {
        return liveness == Liveness.DOWN;
    }

    /** Returns whether the agent should be running, as opposed to being off for maintenance or not started yet. */
    boolean isInService() {
        return !agent.isUnreachableBecause(UnreachableReason.NOT_STARTED, UnreachableReason.MAINTENANCE);
    }

    public boolean hasNode(String nodeId) {
        return nodes.stream().anyMatch(entry -> entry.id().equals(nodeId));
    }

    /** Marks a finding as this host's. Another host may be compromised, so the commands that it suggests are dropped. */
    Finding attribute(Finding finding) {
        return agent.self() ? finding.asLocal(name()) : finding.asRemote(name());
    }

    /** Returns the agent's name, followed by the host names of its nodes if the Swarm knows it by other names. */
    public List<String> names() {
        return Stream.concat(Stream.of(name()), nodes.stream().flatMap(entry -> entry.hostname().stream()))
                .distinct()
                .toList();
    }
}
