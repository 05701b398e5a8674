package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;

/** A Swarm in which host 1 is the leader, and host 4 runs the stateful service "db", which is pinned to it. */
public abstract class NodeReturnFixture {
    protected static final String PAUSED_AND_ACTIVATED = "pause host4; activate host4";

    protected final RecoveryFixture host = new RecoveryFixture();

    @BeforeEach
    protected void startDatabase() {
        host.gossipPeers = Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4");
        host.tasks.add(oldTask().build());
        deploy(database());
    }

    protected static ServiceBuilder database() {
        return new ServiceBuilder("db").withLocalData().constraints("node.hostname==host4");
    }

    protected static TaskBuilder oldTask() {
        return new TaskBuilder("old", "db").nodeId("m4");
    }

    protected void deploy(ServiceBuilder service) {
        host.otherServices = List.of(service.build());
        host.withNode(4, NodeState.READY).runSeconds(20);
    }

    protected RecoveryFixture markDown() {
        host.tasks.set(1, oldTask().desired(TaskState.SHUTDOWN).build());
        return host.withNode(4, NodeState.DOWN).runSeconds(1);
    }

    protected RecoveryFixture returnNode() {
        return host.putNode(new NodeBuilder(4).pausedByHoldfast().build());
    }

    protected RecoveryFixture endOldTask() {
        host.tasks.set(
                1,
                oldTask().desired(TaskState.SHUTDOWN).state(TaskState.SHUTDOWN).build());
        return host;
    }

    protected RecoveryFixture agentReports(String... runningServices) {
        Heartbeat worker = WorldBuilder.report(4, SwarmState.WORKER);
        var containers = new Heartbeat.Containers(
                Optional.of(Set.of(runningServices)),
                Optional.of(Map.of()),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        host.builder.receiveReports(
                new Heartbeat("a4", false, worker.swarm(), containers, worker.healing(), worker.serving()));
        return host;
    }

    /** Pauses host 4 because its agent dies, and updates "db" in a way that skips the paused node. */
    protected void updateDuringPause() {
        agentReports("db").runSeconds(2).builder.stopReports("a4");
        assertThat(host.runSeconds(7).actionLog()).isEqualTo("pause host4");
        host.outdatedTasks = Set.of("old");
    }

    protected void addSecondAddress(String address) {
        host.builder.stub(
                new Query.ListLocalAddresses(),
                Set.of(InetAddress.ofLiteral("10.0.0.1"), InetAddress.ofLiteral(address)));
        host.runSeconds(60);
    }

    protected void returnWithPendingTask() {
        markDown()
                .tasks
                .add(new TaskBuilder("next", "db")
                        .nodeId(null)
                        .state(TaskState.PENDING)
                        .updatedAt(host.now())
                        .build());
        endOldTask().runSeconds(60);
        returnNode().runSeconds(5);
    }

    protected void report(SharedVolume.State... states) {
        host.builder.stub(
                new Query.FindSharedVolumes(),
                Stream.of(states)
                        .collect(Collectors.toMap(
                                state -> new SharedVolume("db", "0123456789ab", state), _ -> host.now())));
    }
}
