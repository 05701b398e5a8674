package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Test data: looks at a Swarm. Node N has the id nN, the host name hostN and the address 10.0.0.N; this node is n1. */
final class Looks {

    static final SwarmConfig SWARM = new SwarmConfig(
            true,
            SwarmConfig.DEFAULT_DOCKER_HOST,
            null,
            HealConfig.defaults(),
            Set.of(InetAddress.ofLiteral("10.0.0.70")));

    /** Any text does where nobody reads the certificate. */
    static final String TRUST_ROOT = "the CA of c1";

    private Looks() {}

    /** The tokens of a Swarm with that CA; the secrets are W and M. */
    static SwarmAdministration.JoinTokens tokens(String trustRoot) {
        String digest = new BigInteger(StateFolder.checksum(trustRoot), 16).toString(36);
        String start = "SWMTKN-1-" + "0".repeat(50 - digest.length()) + digest + "-";
        return new SwarmAdministration.JoinTokens(new Secret(start + "W"), new Secret(start + "M"));
    }

    /** A world in which every manager answers; this host is 10.0.0.1. */
    static KeeperDependencies ports(SwarmAdministration administration, Peers peers, HealClock clock) {
        return new KeeperDependencies(
                administration,
                peers,
                () -> StateVersion.NONE,
                endpoint -> true,
                () -> Set.of(InetAddress.ofLiteral("10.0.0.1")),
                clock,
                () -> false);
    }

    static SwarmNode manager(int number, String reachability, boolean leader) {
        Manager raft = new Manager(
                "n" + number, "host" + number, new Endpoint("10.0.0." + number, 2377), reachability, leader);
        String state = reachability.equals("reachable") ? "ready" : "down";
        return new SwarmNode(
                "n" + number, "host" + number, "manager", "active", state, "10.0.0." + number, 10, Set.of(), raft);
    }

    static SwarmNode manager(int number) {
        return manager(number, "reachable", number == 1);
    }

    static SwarmNode gone(int number) {
        return manager(number, "unreachable", false);
    }

    /** A manager by role that raft does not have. */
    static SwarmNode outside(int number, String state) {
        return new SwarmNode(
                "n" + number, "host" + number, "manager", "active", state, "10.0.0." + number, 10, Set.of(), null);
    }

    static SwarmNode worker(int number, String availability, String state) {
        return new SwarmNode(
                "n" + number, "host" + number, "worker", availability, state, "10.0.0." + number, 10, Set.of(), null);
    }

    static SwarmNode worker(int number) {
        return worker(number, "active", "ready");
    }

    static SwarmSnapshot poll(long nanos, SwarmNode... nodes) {
        return lookOf(1, nanos, nodes);
    }

    /** What the engine of that node sees. */
    static SwarmSnapshot lookOf(int self, long nanos, SwarmNode... nodes) {
        List<Manager> managers = List.of(nodes).stream()
                .map(SwarmNode::manager)
                .filter(Objects::nonNull)
                .toList();
        return new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "n" + self,
                "10.0.0." + self,
                managers,
                List.of(nodes),
                new ClusterFacts("c1", false, 4789, TRUST_ROOT, 0),
                nanos);
    }

    static SwarmSnapshot poll(SwarmState state, long nanos) {
        boolean none = state == SwarmState.INACTIVE || state == SwarmState.LOCKED || state == SwarmState.DOCKER_DOWN;
        return new SwarmSnapshot(
                state, "said so", null, none ? "" : "n1", none ? "" : "10.0.0.1", List.of(), List.of(), null, nanos);
    }

    static Maintenance.Round round(SwarmSnapshot poll, boolean master) {
        return new Maintenance.Round(poll, master, poll.observedNanos(), () -> false);
    }

    /** A replicated service that was last changed at raft's index 5, and the nodes of its tasks. */
    static Placements.Service service(String id, String... nodeIds) {
        return service(
                new SwarmService(id, id, nodeIds.length, Map.of(), List.of(), 5, false, false, false),
                List.of(),
                nodeIds);
    }

    static Placements.Service service(SwarmService spec, List<String> constraints, String... nodeIds) {
        return new Placements.Service(spec, constraints, List.of(), new Placements.Resources(0, 0), List.of(nodeIds));
    }

    /** Services on three nodes. */
    static Placements placements(Placements.Service... services) {
        List<Placements.Node> nodes = Stream.of("n1", "n2", "n3")
                .map(id -> new Placements.Node(id, id, "", true, Map.of("node.id", id), new Placements.Resources(0, 0)))
                .toList();
        return new Placements(nodes, List.of(services));
    }
}
