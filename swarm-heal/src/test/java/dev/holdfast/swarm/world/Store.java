package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * What raft keeps. Immutable, so that a manager that was cut off has an older one.
 *
 * @param index grows with each change
 */
record Store(long index, List<Node> nodes, List<Service> services, List<Task> tasks, boolean hasConfig) {

    /**
     * One entry. A host that has left and joined has two.
     *
     * @param manager its role
     * @param member whether raft counts it
     */
    record Node(String id, Host host, boolean manager, boolean member, String state, Set<String> labels, long version) {
        /** A label of the user's, which every node has at first. */
        static final String OWN = "rack";

        /** Stands for the availability {@code drain} that an operator has set. */
        static final String OPERATOR_DRAIN = "operator-drain";

        Node withLabel(String label, boolean has) {
            Set<String> changed = new HashSet<>(labels);
            if (has) {
                changed.add(label);
            } else {
                changed.remove(label);
            }
            return new Node(id, host, manager, member, state, changed, version);
        }

        boolean isDrained() {
            return isDrainedByHoldfast() || isDrainedByOperator();
        }

        boolean isDrainedByOperator() {
            return labels.contains(OPERATOR_DRAIN);
        }

        boolean isDrainedByHoldfast() {
            return labels.contains(SwarmNode.DRAINED);
        }

        Node withRole(boolean role) {
            return new Node(id, host, role, member, state, labels, version);
        }

        Node withMember(boolean counted) {
            return new Node(id, host, manager, counted, state, labels, version);
        }

        Node withState(String changed) {
            return new Node(id, host, manager, member, changed, labels, version);
        }

        boolean isReady() {
            return state.equals("ready");
        }

        boolean isDown() {
            return state.equals("down");
        }
    }

    record Service(
            int number,
            String id,
            Scenario.Service spec,
            List<String> constraints,
            Map<String, String> labels,
            long version) {
        boolean allows(Node node) {
            for (String constraint : constraints) {
                if (!constraint.equals("node.hostname==" + node.host().name)
                        && !constraint.equals("node.id==" + node.id())) {
                    return false;
                }
            }
            return true;
        }

        /** {@return whether it has a constraint that its owner did not write} */
        boolean isPinned() {
            return constraints.size() > (spec.kind() == Scenario.Service.Kind.CONSTRAINED ? 1 : 0);
        }
    }

    /**
     * One task.
     *
     * @param node empty while no node can take it
     * @param startsAt the end of its restart delay
     * @param ran whether it ever had a running container
     */
    record Task(
            String id,
            int service,
            int slot,
            String node,
            boolean wanted,
            String state,
            Instant created,
            Instant at,
            long startsAt,
            boolean ran) {
        Task on(String other) {
            return new Task(id, service, slot, other, wanted, "ready", created, at, startsAt, ran);
        }

        Task givenUp() {
            return new Task(id, service, slot, node, false, state, created, at, startsAt, ran);
        }

        Task in(String changed, Instant now) {
            return new Task(
                    id, service, slot, node, wanted, changed, created, now, startsAt, ran || changed.equals("running"));
        }

        boolean sharesSlotWith(Task other) {
            return service == other.service && slot == other.slot;
        }

        boolean runs() {
            return state.equals("running");
        }
    }

    /** {@return null if there is none} */
    Node node(String id) {
        for (Node node : nodes) {
            if (node.id().equals(id)) {
                return node;
            }
        }
        return null;
    }

    Service service(String id) {
        return services.stream()
                .filter(service -> service.id().equals(id))
                .findFirst()
                .orElseThrow();
    }

    int members() {
        int members = 0;
        for (Node node : nodes) {
            members += node.member() ? 1 : 0;
        }
        return members;
    }

    int quorum() {
        return members() / 2 + 1;
    }

    boolean wants(Task task) {
        for (Task known : tasks) {
            if (known.id().equals(task.id())) {
                return known.wanted() && known.node().equals(task.node());
            }
        }
        return false;
    }

    Store with(Node n) {
        Node written = new Node(n.id(), n.host(), n.manager(), n.member(), n.state(), n.labels(), index + 1);
        return new Store(index + 1, put(nodes, written, Node::id), services, tasks, hasConfig);
    }

    Store without(Node gone) {
        return new Store(
                index + 1, nodes.stream().filter(node -> !node.equals(gone)).toList(), services, tasks, hasConfig);
    }

    Store with(Service s, List<String> constraints, Map<String, String> labels) {
        Service written = new Service(s.number(), s.id(), s.spec(), constraints, labels, index + 1);
        return new Store(index + 1, nodes, put(services, written, Service::id), tasks, hasConfig);
    }

    /** The config comes with a deploy, which writes many raft entries. */
    Store withConfig() {
        return new Store(index + 30, nodes, services, tasks, true);
    }

    Store with(Task task) {
        return new Store(index + 1, nodes, services, put(tasks, task, Task::id), hasConfig);
    }

    private static <T> List<T> put(List<T> all, T item, Function<T, String> id) {
        List<T> changed = new ArrayList<>(all);
        changed.replaceAll(old -> id.apply(old).equals(id.apply(item)) ? item : old);
        if (!changed.contains(item)) {
            changed.add(item);
        }
        return changed;
    }
}
