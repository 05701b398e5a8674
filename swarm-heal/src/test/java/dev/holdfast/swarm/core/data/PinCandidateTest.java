package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.data.PinCandidate.Status;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests which services {@code holdfast pin} offers to pin, and to which host. */
class PinCandidateTest {
    private static final String ON_HOST3 = "node.hostname==host3";

    private final DataFixture swarm = new DataFixture();

    static Stream<Arguments> services() {
        return Stream.of(
                pinnable("a database", Status.AT_RISK, _ -> {}),
                pinnable("on any manager", Status.AT_RISK, db -> db.constraints.add("node.role==manager")),
                pinnable("has only a temporary pin", Status.AT_RISK, db -> db.pinnedTo("host3")),
                pinnable(
                        "a job whose next run is planned elsewhere",
                        Status.AT_RISK,
                        db -> db.removeTasks()
                                .addTask("m3", TaskState.SHUTDOWN, TaskState.COMPLETE)
                                .addTask("m2", TaskState.READY, TaskState.WAITING)),
                pinnable("port 5432", Status.AT_RISK, publishes("tcp", 5432)),
                pinnable("port 53", Status.ENTRY_POINT, publishes("udp", 53)),
                pinnable("port 80", Status.ENTRY_POINT, publishes("tcp", 80)),
                pinnable("port 443", Status.ENTRY_POINT, publishes("tcp", 443)),
                pinnable("claims a VIP", Status.ENTRY_POINT, db -> db.labels.put(SwarmService.CLAIM_KEY, "10.0.0.53")),
                pinnable("being updated", Status.UPDATING, db -> db.updating = true),
                notPinnable("two replicas", Status.SEVERAL_HOSTS, db -> db.runsOn("m2", "m3").replicas = 2),
                notPinnable("moved already", Status.MOVED, db -> db.poll().runsOn("m2")),
                notPinnable("never started", Status.NOT_STARTED, DataFixture::removeTasks),
                notPinnable(
                        "scaled to zero", Status.NOT_STARTED, db -> db.poll().removeTasks().replicas = 0),
                notPinnable("constrained", Status.SAFE, db -> db.constraints.add(ON_HOST3)),
                notPinnable("global", Status.SAFE, db -> db.replicas = ServiceBuilder.GLOBAL),
                notPinnable("no local data", Status.SAFE, db -> db.localVolume = false),
                pinnable(
                        "exited with 0 under on-failure",
                        Status.AT_RISK,
                        db -> db.removeTasks().addTask("m3", TaskState.SHUTDOWN, TaskState.COMPLETE)),
                pinnable(
                        "a finished migration",
                        Status.JOB,
                        db -> db.removeTasks().addTask("m3", TaskState.SHUTDOWN, TaskState.COMPLETE).oneShot = true));
    }

    private static Consumer<DataFixture> publishes(String protocol, int port) {
        return db -> db.ports.add(new SwarmService.PublishedPort(protocol, port, /* ingress= */ true));
    }

    private static Arguments pinnable(String name, Status status, Consumer<DataFixture> change) {
        return Arguments.argumentSet(name, change, status, Optional.of(ON_HOST3));
    }

    private static Arguments notPinnable(String name, Status status, Consumer<DataFixture> change) {
        return Arguments.argumentSet(name, change, status, Optional.empty());
    }

    @ParameterizedTest
    @MethodSource("services")
    void classifiesService(Consumer<DataFixture> change, Status status, Optional<String> pin) {
        change.accept(swarm);
        assertThat(swarm.pinCandidate())
                .extracting(PinCandidate::status, PinCandidate::pin)
                .containsExactly(status, pin);
    }
}
