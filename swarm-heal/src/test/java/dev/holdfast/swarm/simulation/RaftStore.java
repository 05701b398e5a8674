package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The Raft state of the simulated Swarm. The store is immutable, so a disconnected manager simply keeps its
 * reference to an older version.
 *
 * @param term the Raft term, which grows with every election
 * @param index the Raft index, which grows with every change
 * @param configs the names of the operator's configs from {@link Fault.Kind#CONFIG}
 */
record RaftStore(
        long term, long index, List<Node> nodes, List<Service> services, List<Task> tasks, Set<String> configs) {
    private static final int ENTRIES_PER_DEPLOYMENT = 30;

    /**
     * An entry in the node list. A host that has left and rejoined has two entries.
     *
     * @param manager whether the node has the manager role
     * @param member whether the node is a Raft member, and so counts toward the size of the quorum
     * @param version the Raft index of the entry's last change
     */
    record Node(
            String id,
            SimulatedHost host,
            boolean manager,
            boolean member,
            NodeState state,
            Set<String> labels,
            long version) {
        /** A user-defined label that every node starts with, and that must survive a rejoin. */
        static final String USER_LABEL = "rack";

        /** A pseudo-label that represents the availability {@code drain} when an operator has set it. */
        static final String OPERATOR_DRAIN = "operator-drain";

        /** Creates the entry of a host that has just joined. */
        static Node ready(SimulatedHost host, boolean manager, Set<String> labels, long version) {
            return new Node(
                    host.docker.nodeId(), host, manager, /* member= */ manager, NodeState.READY, labels, version);
        }

        /** Returns whether the host still has this node ID, which is no longer so after it has left the Swarm. */
        boolean isCurrent() {
            return host.docker.hasNodeId(id);
        }

        Node withLabel(String label, boolean present) {
            Set<String> changed = new HashSet<>(labels);
            if (present) {
                changed.add(label);
            } else {
                changed.remove(label);
            }
            return new Node(id, host, manager, member, state, changed, version);
        }

        boolean isDrained() {
            return isDrainedByHoldfast() || isDrainedByOperator();
        }

        boolean isPaused() {
            return labels.contains(SwarmNode.PAUSED);
        }

        boolean isDrainedByOperator() {
            return labels.contains(OPERATOR_DRAIN);
        }

        boolean isDrainedByHoldfast() {
            return labels.contains(SwarmNode.DRAINED);
        }

        Node withManagerRole(boolean isManager) {
            return new Node(id, host, isManager, member, state, labels, version);
        }

        Node withMember(boolean isMember) {
            return new Node(id, host, manager, isMember, state, labels, version);
        }

        Node withState(NodeState newState) {
            return new Node(id, host, manager, member, newState, labels, version);
        }

        boolean isReady() {
            return state == NodeState.READY;
        }

        boolean isDown() {
            return state == NodeState.DOWN;
        }
    }

    /** A service. {@code number} is the service's index in {@link Scenario#services}. */
    record Service(
            int number,
            String id,
            Scenario.Service spec,
            List<String> constraints,
            Map<String, String> labels,
            long version) {
        static Service of(int number, Scenario.Service spec) {
            return new Service(number, "s" + number, spec, List.of(), Map.of(), /* version= */ 0);
        }

        /** Returns whether the node satisfies all placement constraints. */
        boolean allows(Node node) {
            for (String constraint : constraints) {
                if (!constraint.equals("node.hostname==" + node.host().name)
                        && !constraint.equals("node.id==" + node.id())) {
                    return false;
                }
            }
            return true;
        }

        /** Returns whether an agent has added a placement constraint. */
        boolean isPinned() {
            int userConstraints = spec.isConstrained() ? 1 : 0;
            return constraints.size() > userConstraints;
        }
    }

    /**
     * A task of a service.
     *
     * @param service the {@link Service#number} of the task's service
     * @param slot the number of the replica, which a replacement task inherits
     * @param node the ID of the assigned node; empty while the task is pending
     * @param desired whether the leader wants the task to run, as opposed to shutting down
     * @param updated when the state last changed
     * @param startsAt when the restart delay ends, in simulated milliseconds
     * @param hasRun whether the task has ever had a running container
     */
    record Task(
            String id,
            int service,
            int slot,
            Optional<String> node,
            boolean desired,
            TaskState state,
            Instant created,
            Instant updated,
            long startsAt,
            boolean hasRun) {
        static Task pending(String id, int service, int slot, Instant created, long startsAt) {
            return new Task(
                    id,
                    service,
                    slot,
                    Optional.empty(),
                    /* desired= */ true,
                    TaskState.PENDING,
                    created,
                    created,
                    startsAt,
                    /* hasRun= */ false);
        }

        Task assignedTo(String nodeId) {
            return new Task(
                    id,
                    service,
                    slot,
                    Optional.of(nodeId),
                    desired,
                    TaskState.READY,
                    created,
                    updated,
                    startsAt,
                    hasRun);
        }

        Task markedForShutdown() {
            return new Task(id, service, slot, node, /* desired= */ false, state, created, updated, startsAt, hasRun);
        }

        Task withState(TaskState newState, Instant now) {
            return new Task(
                    id,
                    service,
                    slot,
                    node,
                    desired,
                    newState,
                    created,
                    now,
                    startsAt,
                    hasRun || newState == TaskState.RUNNING);
        }

        boolean sharesSlotWith(Task other) {
            return service == other.service && slot == other.slot;
        }

        boolean isRunning() {
            return state == TaskState.RUNNING;
        }
    }

    static RaftStore initial(long index, List<Node> nodes) {
        return new RaftStore(/* term= */ 1, index, nodes, List.of(), List.of(), Set.of());
    }

    Optional<Node> findNodeOf(Task task) {
        return task.node().flatMap(this::findNode);
    }

    Optional<Node> findNode(String id) {
        for (Node node : nodes) {
            if (node.id().equals(id)) {
                return Optional.of(node);
            }
        }
        return Optional.empty();
    }

    Service service(String id) {
        return services.stream()
                .filter(service -> service.id().equals(id))
                .findFirst()
                .orElseThrow();
    }

    int memberCount() {
        int members = 0;
        for (Node node : nodes) {
            members += node.member() ? 1 : 0;
        }
        return members;
    }

    int quorum() {
        return memberCount() / 2 + 1;
    }

    /** Returns whether, according to this store, the task should be running on its node. */
    boolean isDesired(Task task) {
        for (Task known : tasks) {
            if (known.id().equals(task.id())) {
                return known.desired() && known.node().equals(task.node());
            }
        }
        return false;
    }

    /** Adds or replaces the node, and sets its version to the new Raft index. */
    RaftStore with(Node node) {
        Node written =
                new Node(node.id(), node.host(), node.manager(), node.member(), node.state(), node.labels(), index + 1);
        return new RaftStore(term, index + 1, put(nodes, written, Node::id), services, tasks, configs);
    }

    RaftStore without(Node removed) {
        return new RaftStore(
                term,
                index + 1,
                nodes.stream().filter(node -> !node.equals(removed)).toList(),
                services,
                tasks,
                configs);
    }

    /** Adds or replaces the service, with the given constraints and labels, and the new Raft index as its version. */
    RaftStore with(Service service, List<String> constraints, Map<String, String> labels) {
        Service written = new Service(service.number(), service.id(), service.spec(), constraints, labels, index + 1);
        return new RaftStore(term, index + 1, nodes, put(services, written, Service::id), tasks, configs);
    }

    /** Adds the config as part of a deployment, which writes many Raft entries. */
    RaftStore withConfig(String name) {
        Set<String> all = new TreeSet<>(configs);
        all.add(name);
        return new RaftStore(term, index + ENTRIES_PER_DEPLOYMENT, nodes, services, tasks, all);
    }

    /** Begins the term of a new leader, which writes an empty entry. */
    RaftStore withNextTerm() {
        return new RaftStore(term + 1, index + 1, nodes, services, tasks, configs);
    }

    RaftStore with(Task task) {
        return new RaftStore(term, index + 1, nodes, services, put(tasks, task, Task::id), configs);
    }

    /** Returns a copy of the list in which the item replaces the element with the same ID, or is appended. */
    private static <T> List<T> put(List<T> items, T item, Function<T, String> id) {
        List<T> changed = new ArrayList<>(items);
        changed.replaceAll(old -> id.apply(old).equals(id.apply(item)) ? item : old);
        if (!changed.contains(item)) {
            changed.add(item);
        }
        return changed;
    }
}
