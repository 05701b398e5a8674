package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;

/** A healthy Swarm that is about to lose host3, on which the service db has its volume. The leader is host1. */
public abstract class LostHostFixture {
    protected static final Duration LONG = Duration.ofHours(1);

    protected final DataFixture swarm = new DataFixture();
    protected final Set<String> openGossipPorts = new HashSet<>(Set.of("10.0.0.2", "10.0.0.3"));

    @BeforeEach
    protected void startHealthySwarm() {
        swarm.builder.addSensor(query ->
                query instanceof Query.ProbeGossipPort(String address) ? openGossipPorts.contains(address) : null);
        swarm.managerReports(2, SwarmState.HAS_LEADER, LONG, Optional.of(Set.of()))
                .managerReports(3, SwarmState.HAS_LEADER, LONG, Optional.of(Set.of("db")))
                .poll()
                .advanceSeconds(40);
    }

    /** Makes Swarm give up the task on host3, and create its replacement on the given node. */
    protected DataFixture replaceTask(String nodeId, TaskState state) {
        return swarm.removeTasks()
                .addTask("m3", TaskState.SHUTDOWN, TaskState.FAILED)
                .addTask(nodeId, state == TaskState.READY ? state : TaskState.RUNNING, state);
    }

    protected DataFixture loseHost3() {
        swarm.builder.stopReports("a3");
        openGossipPorts.remove("10.0.0.3");
        swarm.nodeDown(3);
        return replaceTask(/* nodeId= */ null, TaskState.PENDING).poll();
    }

    /** Makes the host's agent report containers of these services with local data, and lists the tasks again. */
    protected DataFixture reportContainers(int hostNumber, String... services) {
        return swarm.managerReports(hostNumber, SwarmState.HAS_LEADER, LONG, Optional.of(Set.of(services)))
                .poll();
    }

    /** Loses host3 while db has a temporary or a permanent pin, and then restarts the agent. */
    protected void loseHost3OfPinnedService(String pin, int port) {
        swarm.ports.add(new SwarmService.PublishedPort("tcp", port, /* ingress= */ true));
        if (pin.equals("temporary")) {
            swarm.pinnedTo("host3");
        } else {
            swarm.constraints.add("node.hostname==host3");
            swarm.labels.put(SwarmService.UNSAVED_LABEL, "node.hostname==host3");
        }
        loseHost3().advanceSeconds(5).builder.restartAgent();
        swarm.poll().advanceSeconds(5);
    }
}
