package dev.holdfast.swarm;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.DockerReplies.SwarmInfo;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmNodeBuilder;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Canned Docker API replies for tests. The managers are m1, m2, ... on host1, host2, ... at 10.0.0.1, 10.0.0.2,
 * ...; the local node is m1.
 */
public final class SwarmFixtures {

    public static final String NO_LEADER_MESSAGE =
            "rpc error: code = Unknown desc = The swarm does not have a leader. It's possible"
                    + " that too few managers are online. Make sure more than half of the managers are online.";
    public static final ClusterFacts CLUSTER = new ClusterFacts("cluster1", false, 4789, Optional.empty(), 0);

    private SwarmFixtures() {}

    public static InetAddress ip(String literal) {
        return InetAddress.ofLiteral(literal);
    }

    public static Endpoint endpoint(int number) {
        return new Endpoint("10.0.0." + number, Endpoint.SWARM_PORT);
    }

    public static Manager manager(int number, boolean leader) {
        return new Manager(
                "m" + number,
                Optional.of("host" + number),
                Optional.of(endpoint(number)),
                Optional.of(Reachability.REACHABLE),
                leader);
    }

    /** Returns the managers m1 to m{@code count}, of which number {@code leader} is the leader. */
    public static List<Manager> managers(int count, int leader) {
        List<Manager> managers = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            managers.add(manager(i, i == leader));
        }
        return managers;
    }

    /** Returns the managers as {@code GET /info} lists them, which does not show the leader. */
    public static List<Manager> remoteManagers(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(number -> manager(number, /* leader= */ false))
                .toList();
    }
    /** Returns the managers as ready nodes, as {@code docker node ls} lists them. */
    public static List<SwarmNode> nodes(List<Manager> managers) {
        return managers.stream()
                .map(manager -> new SwarmNode(
                        manager.id(),
                        manager.hostname(),
                        NodeRole.MANAGER,
                        Availability.ACTIVE,
                        NodeState.READY,
                        /* address= */ Optional.empty(),
                        /* version= */ 10,
                        Set.of(),
                        Optional.of(manager),
                        SwarmNode.Traits.EMPTY))
                .toList();
    }

    public static SwarmInfo dockerInfo(String state, boolean controlAvailable, List<Manager> remoteManagers) {
        return new SwarmInfo(
                state,
                controlAvailable,
                Optional.of("m1"),
                Optional.of("10.0.0.1"),
                Optional.empty(),
                remoteManagers,
                Optional.empty());
    }

    /** Returns the replies in a healthy Swarm of {@code count} managers, led by manager number {@code leader}. */
    public static DockerReplies hasLeader(int count, int leader) {
        return hasLeader(count, leader, CLUSTER);
    }

    /** Like {@link #hasLeader(int, int)}, in a Swarm with the given settings. */
    public static DockerReplies hasLeader(int count, int leader, ClusterFacts cluster) {
        SwarmInfo info = new SwarmInfo(
                "active",
                true,
                Optional.of("m1"),
                Optional.of("10.0.0.1"),
                Optional.empty(),
                remoteManagers(count),
                Optional.of(cluster));
        return new DockerReplies(new ApiReply.Ok<>(info), new ApiReply.Ok<>(nodes(managers(count, leader))));
    }

    /** Returns the replies when m1 is the only manager, as it is after forcing a new cluster. */
    public static DockerReplies soleManager() {
        return hasLeader(/* count= */ 1, /* leader= */ 1);
    }

    /** Like {@link #soleManager}, with m2 as a ready worker. */
    public static DockerReplies soleManagerWithWorker() {
        List<SwarmNode> nodes = nodes(managers(/* count= */ 2, /* leader= */ 1));
        SwarmNode worker = SwarmNodeBuilder.builder(nodes.getLast())
                .role(NodeRole.WORKER)
                .manager(Optional.empty())
                .build();
        return new DockerReplies(soleManager().info(), new ApiReply.Ok<>(List.of(nodes.getFirst(), worker)));
    }

    /** Like {@link #soleManager}, while Holdfast has paused m1. */
    public static DockerReplies soleManagerPausedByHoldfast() {
        Manager self = manager(1, /* leader= */ true);
        SwarmNode node = new SwarmNode(
                self.id(),
                self.hostname(),
                NodeRole.MANAGER,
                Availability.ACTIVE,
                NodeState.READY,
                /* address= */ Optional.empty(),
                /* version= */ 10,
                Set.of(),
                Optional.of(self),
                new SwarmNode.Traits(Map.of("node.labels." + SwarmNode.PAUSED, "true"), Placements.Resources.ZERO));
        return new DockerReplies(soleManager().info(), new ApiReply.Ok<>(List.of(node)));
    }

    /** Returns the replies in a Swarm of {@code count} managers that has lost its quorum. */
    public static DockerReplies noLeader(int count) {
        return new DockerReplies(
                new ApiReply.Ok<>(dockerInfo("active", true, remoteManagers(count))),
                new ApiReply.Refused<>(500, NO_LEADER_MESSAGE));
    }

    public static DockerReplies dockerDown() {
        return new DockerReplies(new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "dead"), new ApiReply.NotSent<>());
    }

    /** Returns the replies during an election, when listing the nodes times out. */
    public static DockerReplies electing(int count) {
        return new DockerReplies(
                new ApiReply.Ok<>(dockerInfo("active", true, remoteManagers(count))),
                new ApiReply.Refused<>(500, "rpc error: code = DeadlineExceeded desc = context deadline exceeded"));
    }

    /** Returns the replies of a daemon that is not part of a Swarm. */
    public static DockerReplies inactive() {
        return new DockerReplies(
                new ApiReply.Ok<>(new SwarmInfo(
                        "inactive",
                        false,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        Optional.empty())),
                new ApiReply.NotSent<>());
    }

    /** Returns m1's view of a Swarm whose leader lists the given nodes. */
    public static SwarmSnapshot snapshotWithLeader(List<SwarmNode> nodes) {
        return new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                /* detail= */ "",
                /* connectionFault= */ Optional.empty(),
                Optional.of("m1"),
                /* nodeAddress= */ Optional.empty(),
                /* managers= */ List.of(),
                nodes,
                /* cluster= */ Optional.empty(),
                /* observedNanos= */ 0,
                /* dockerFault= */ Optional.empty(),
                SwarmSnapshot.LocalState.OTHER);
    }

    public static SwarmService statelessService(String name, int replicas, List<SwarmService.PublishedPort> ports) {
        return service(name, new SwarmService.Mode.Replicated(replicas), ports, /* localData= */ false);
    }

    public static SwarmService serviceWithLocalData(String name) {
        return service(name, new SwarmService.Mode.Replicated(1), List.of(), /* localData= */ true);
    }

    public static SwarmService globalServiceWithLocalData(String name) {
        return service(name, new SwarmService.Mode.Global(), List.of(), /* localData= */ true);
    }

    private static SwarmService service(
            String name, SwarmService.Mode mode, List<SwarmService.PublishedPort> ports, boolean localData) {
        return new SwarmService(
                /* id= */ name,
                name,
                mode,
                /* labels= */ Map.of(),
                ports,
                /* version= */ 1,
                /* updating= */ false,
                localData,
                /* oneShot= */ false,
                new SwarmService.Template(
                        List.of(),
                        List.of(),
                        Placements.Resources.ZERO,
                        /* onePerNode= */ false,
                        /* sharedData= */ false,
                        /* restartDelayMillis= */ 5_000,
                        /* startFirst= */ false));
    }

    /** Returns the task "t1" of a service, running on the local node. */
    public static SwarmTask runningTask(String serviceId, boolean onOverlay) {
        return new SwarmTask(
                "t1",
                serviceId,
                Optional.of("m1"),
                /* slot= */ 1,
                TaskState.RUNNING,
                TaskState.RUNNING,
                Optional.empty(),
                Instant.EPOCH,
                onOverlay);
    }
}
