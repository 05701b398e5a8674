package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the agent of a current or former manager says about its Raft state. Unlike a heartbeat, the report is signed
 * with the manager join token, so a worker cannot forge it.
 *
 * @param host the agent's name
 * @param nodeId the node's ID, or the last known one while Docker is down; empty outside a Swarm
 * @param addresses the addresses from which the host can connect to other hosts
 * @param hasDiscardedState whether the node has left the Swarm or has become a worker, which deletes its Raft log
 * @param epoch the number of forced recoveries in the history of the node's Raft state
 * @param logEnd the last entry of the Raft log on disk; empty if the log is unreadable
 * @param members the managers of the node's Raft group, as they were last known
 * @param side present while the node has a leader
 * @param forks the forks that the agent has stored on disk
 * @param decision the decision that the agent has stored on disk
 */
public record ManagerReport(
        String host,
        Optional<String> nodeId,
        Set<String> addresses,
        boolean hasDiscardedState,
        long epoch,
        Optional<LogPosition> logEnd,
        List<Manager> members,
        Optional<Side> side,
        List<Fork> forks,
        Optional<Decision> decision) {

    /**
     * A Raft group with a leader.
     *
     * @param contents the objects that users have created; empty unless they have just been listed
     * @param stateful where the services that must stay with their data are running, by service name
     */
    public record Side(String leaderId, Optional<SwarmContents> contents, Map<String, Replicas> stateful) {}

    /** How many replicas a service should have, and the hosts on which they are running. */
    public record Replicas(long wanted, Set<String> hosts) {}

    public boolean isFrom(String id) {
        return nodeId.equals(Optional.of(id));
    }

    /** Returns whether the agent has stored a decision that makes its node leave. */
    public boolean isYielding() {
        return decision.filter(chosen -> isFromAnyOf(chosen.leavers())).isPresent();
    }

    /** Returns the names of the objects that only this side has, or none if either side has not listed its objects. */
    public List<String> objectsMissingFrom(ManagerReport other) {
        return objects().stream()
                .flatMap(ours -> ours.keySet().stream())
                .filter(name -> other.objects()
                        .filter(theirs -> !theirs.containsKey(name))
                        .isPresent())
                .toList();
    }

    private Optional<Map<String, Long>> objects() {
        return side.flatMap(Side::contents).flatMap(SwarmContents::objects);
    }

    boolean isFromAnyOf(Set<String> ids) {
        return nodeId.filter(ids::contains).isPresent();
    }

    boolean isFromHostAt(Endpoint endpoint) {
        return endpoint.address()
                .filter(address -> addresses.contains(address.getHostAddress()))
                .isPresent();
    }

    Optional<String> leaderId() {
        return side.map(Side::leaderId);
    }

    boolean hasSameLeaderAs(ManagerReport other) {
        return side.isPresent() && leaderId().equals(other.leaderId());
    }

    Set<String> memberIds() {
        return members.stream().map(Manager::id).collect(Collectors.toSet());
    }

    boolean hasMember(OldManager manager) {
        return members.stream().anyMatch(manager::isOnHostOf);
    }

    boolean reaches(String managerId) {
        return members.stream().anyMatch(member -> member.id().equals(managerId) && member.isReachable());
    }

    /**
     * Returns whether Docker itself would merge this node into the other one's cluster. That happens if this node still
     * sends Raft messages to a manager there, which replies that it has been removed.
     */
    boolean isEvictableBy(ManagerReport other) {
        return memberIds().stream().anyMatch(other.memberIds()::contains) && !isFromAnyOf(other.memberIds());
    }

    Optional<Fork> findFork(long id) {
        return forks.stream().filter(fork -> fork.id() == id).findFirst();
    }
}
