package dev.holdfast.swarm.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.DockerReplies.SwarmInfo;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests which {@link SwarmState} results from each combination of Docker's responses to {@code GET /info} and
 * {@code GET /nodes}.
 */
class SwarmClassifierTest {

    private static final String NOT_MANAGER =
            "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect this node to swarm and try again.";
    private static final String WORKER =
            "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. Please run this command on a manager node or promote the current node to a manager.";
    private static final String PREPARING =
            "This node is not a swarm manager. Manager is being prepared or has trouble connecting to the cluster.";
    private static final String ENCRYPTED =
            "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to unlock it.";

    /**
     * Each case has a name, the response to {@code /info}, the response to {@code /nodes}, and the expected state.
     * {@code ELECTING} also serves as the inconclusive state, because only {@code NO_LEADER} can lead to a recovery.
     */
    static Stream<Arguments> observations() {
        ApiReply<List<SwarmNode>> nodes =
                new ApiReply.Ok<>(SwarmFixtures.nodes(SwarmFixtures.managers(/* count= */ 3, /* leader= */ 2)));
        ApiReply<List<SwarmNode>> notSent = new ApiReply.NotSent<>();
        return Stream.of(
                // Responses that were recorded from real daemons.
                arguments(
                        "not in a swarm",
                        info("inactive", /* manager= */ false, /* nodeId= */ null),
                        refused(503, NOT_MANAGER),
                        SwarmState.INACTIVE),
                arguments("worker", nonManagerInfo("active"), refused(503, WORKER), SwarmState.WORKER),
                arguments("joining", nonManagerInfo("pending"), notSent, SwarmState.STARTING),
                arguments("manager starting", managerInfo("active"), refused(503, PREPARING), SwarmState.STARTING),
                arguments("manager with a leader", managerInfo("active"), nodes, SwarmState.HAS_LEADER),
                arguments(
                        "election: node list times out",
                        managerInfo("active"),
                        failed(ConnectionFault.NO_ANSWER),
                        SwarmState.ELECTING),
                arguments(
                        "election: deadline",
                        managerInfo("active"),
                        refused(500, "rpc error: code = DeadlineExceeded desc = context deadline exceeded"),
                        SwarmState.ELECTING),
                arguments("election: 503", managerInfo("active"), refused(503, "try again"), SwarmState.ELECTING),
                arguments("election: node list skipped", managerInfo("active"), notSent, SwarmState.ELECTING),
                arguments(
                        "closing transport",
                        managerInfo("active"),
                        refused(500, "rpc error: code = Unavailable desc = transport is closing"),
                        SwarmState.ELECTING),
                arguments(
                        "quorum lost",
                        managerInfo("active"),
                        refused(500, SwarmFixtures.NO_LEADER_MESSAGE),
                        SwarmState.NO_LEADER),
                arguments(
                        "cold boot without quorum",
                        managerInfo("pending"),
                        refused(500, SwarmFixtures.NO_LEADER_MESSAGE),
                        SwarmState.NO_LEADER),
                arguments("autolocked", nonManagerInfo("locked"), refused(503, ENCRYPTED), SwarmState.LOCKED),
                arguments(
                        "locked between the requests",
                        managerInfo("active"),
                        refused(503, ENCRYPTED),
                        SwarmState.LOCKED),
                arguments(
                        "left between the requests",
                        managerInfo("active"),
                        refused(503, NOT_MANAGER),
                        SwarmState.INACTIVE),
                arguments(
                        "demoted between the requests", managerInfo("active"), refused(503, WORKER), SwarmState.WORKER),
                // Misleading responses.
                arguments(
                        "active without node id after a failed init",
                        info("active", /* manager= */ true, /* nodeId= */ null),
                        refused(500, SwarmFixtures.NO_LEADER_MESSAGE),
                        SwarmState.BROKEN),
                arguments("error, but the leader answers", managerInfo("error"), nodes, SwarmState.HAS_LEADER),
                arguments(
                        "error without leader",
                        errorInfo(/* manager= */ true, "manager stopped: can't initialize raft node"),
                        refused(500, SwarmFixtures.NO_LEADER_MESSAGE),
                        SwarmState.BROKEN),
                arguments(
                        "error, no manager",
                        errorInfo(/* manager= */ false, "rpc error: code = Unavailable"),
                        notSent,
                        SwarmState.BROKEN),
                arguments(
                        "a manager that once restarted itself, without leader",
                        errorInfo(
                                /* manager= */ true,
                                "rpc error: code = Unknown desc = The swarm does not have a leader."),
                        refused(500, SwarmFixtures.NO_LEADER_MESSAGE),
                        SwarmState.NO_LEADER),
                arguments(
                        "a worker that once restarted itself",
                        errorInfo(/* manager= */ false, /* text= */ null),
                        notSent,
                        SwarmState.WORKER),
                arguments(
                        "no-leader message with a 4xx status",
                        managerInfo("active"),
                        refused(404, SwarmFixtures.NO_LEADER_MESSAGE),
                        SwarmState.ELECTING),
                arguments(
                        "no-leader message on a worker",
                        nonManagerInfo("active"),
                        refused(500, SwarmFixtures.NO_LEADER_MESSAGE),
                        SwarmState.WORKER),
                arguments("unrecognized node state", managerInfo("fancy"), nodes, SwarmState.ELECTING),
                // Failures of the daemon itself.
                arguments(
                        "Docker stopped between the requests",
                        managerInfo("active"),
                        failed(ConnectionFault.NOT_RUNNING),
                        SwarmState.DOCKER_DOWN),
                arguments(
                        "Docker not running",
                        new ApiReply.Failed<SwarmInfo>(ConnectionFault.NOT_RUNNING, "x"),
                        notSent,
                        SwarmState.DOCKER_DOWN),
                arguments(
                        "Docker hangs",
                        new ApiReply.Failed<SwarmInfo>(ConnectionFault.NO_ANSWER, "x"),
                        notSent,
                        SwarmState.DOCKER_DOWN),
                arguments(
                        "another server",
                        new ApiReply.Refused<SwarmInfo>(404, "page not found"),
                        notSent,
                        SwarmState.DOCKER_DOWN),
                arguments("no request sent", new ApiReply.NotSent<SwarmInfo>(), notSent, SwarmState.DOCKER_DOWN));
    }

    @ParameterizedTest(name = "{0}: {3}")
    @MethodSource("observations")
    void classifiesResponses(
            String name, ApiReply<SwarmInfo> info, ApiReply<List<SwarmNode>> nodes, SwarmState expected) {
        SwarmSnapshot snapshot = SwarmClassifier.classify(new DockerReplies(info, nodes), 42);
        assertThat(snapshot.state()).isEqualTo(expected);
        assertThat(snapshot.detail()).isNotBlank();
        assertThat(snapshot.observedNanos()).isEqualTo(42);
    }

    @Test
    void reportsPermissionDeniedWithSocketPath() {
        SwarmSnapshot snapshot = SwarmClassifier.classify(
                new DockerReplies(
                        new ApiReply.Failed<>(ConnectionFault.PERMISSION_DENIED, "/var/run/docker.sock"),
                        new ApiReply.NotSent<>()),
                0);
        assertThat(snapshot.state()).isEqualTo(SwarmState.DOCKER_DOWN);
        assertThat(snapshot.connectionFault()).contains(ConnectionFault.PERMISSION_DENIED);
        assertThat(snapshot.detail()).contains("permission-denied").contains("/var/run/docker.sock");
    }

    @Test
    void takesManagersFromNodeListWhenThereIsLeader() {
        SwarmSnapshot snapshot = SwarmClassifier.classify(SwarmFixtures.hasLeader(/* count= */ 3, /* leader= */ 2), 0);
        assertThat(snapshot.leader()).map(Manager::id).contains("m2");
        assertThat(snapshot.selfIsLeader()).isFalse();
        assertThat(SwarmClassifier.classify(SwarmFixtures.soleManager(), 0).selfIsLeader())
                .isTrue();
    }

    /** The message was recorded from Docker 29.7.2. */
    @Test
    void recognizesManagerThatIsStopping() {
        String message =
                "rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing:"
                        + " dial unix /var/run/docker/swarm/control.sock: connect: no such file or directory\"";

        SwarmSnapshot snapshot =
                SwarmClassifier.classify(new DockerReplies(managerInfo("pending"), refused(503, message)), 0);

        assertThat(snapshot.state()).isEqualTo(SwarmState.ELECTING);
        assertThat(snapshot.dockerFault()).contains(DockerFault.MANAGER_STOPPING);
    }

    private static ApiReply<SwarmInfo> managerInfo(String state) {
        return info(state, /* manager= */ true, "m1");
    }

    private static ApiReply<SwarmInfo> nonManagerInfo(String state) {
        return info(state, /* manager= */ false, "m1");
    }

    private static ApiReply<SwarmInfo> info(String state, boolean manager, String nodeId) {
        return new ApiReply.Ok<>(new SwarmInfo(
                state,
                manager,
                Optional.ofNullable(nodeId),
                Optional.ofNullable(nodeId).map(_ -> "10.0.0.1"),
                Optional.empty(),
                SwarmFixtures.remoteManagers(3),
                Optional.empty()));
    }

    private static ApiReply<List<SwarmNode>> refused(int status, String message) {
        return new ApiReply.Refused<>(status, message);
    }

    private static ApiReply<List<SwarmNode>> failed(ConnectionFault fault) {
        return new ApiReply.Failed<>(fault, "nothing came back");
    }

    private static ApiReply<SwarmInfo> errorInfo(boolean manager, String text) {
        return new ApiReply.Ok<>(new SwarmInfo(
                "error",
                manager,
                Optional.of("m1"),
                Optional.of("10.0.0.1"),
                Optional.ofNullable(text),
                SwarmFixtures.remoteManagers(3),
                Optional.empty()));
    }
}
