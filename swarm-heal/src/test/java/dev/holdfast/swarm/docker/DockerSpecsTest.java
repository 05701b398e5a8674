package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange.Kind;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the fingerprints from {@link DockerSpecs} reflect an operator's changes, but not Holdfast's own. */
class DockerSpecsTest {
    private static final String USER_CONSTRAINT = "node.role==manager";

    private StubDockerServer docker;

    @BeforeEach
    void start() throws IOException {
        docker = new StubDockerServer();
        for (String path : List.of("/networks", "/services", "/configs", "/secrets", "/nodes")) {
            docker.respond(path, 200, "[]");
        }
        docker.respond("/swarm", 200, "{}");
    }

    @AfterEach
    void stop() {
        docker.stop();
    }

    @Test
    void ignoresTheEditsThatTriggerARaftSnapshot() {
        String savedInterval = "{\"holdfast.snapshot-interval\":\"10000\"}";
        Spec original = readSwarm("{}", 10_000);

        assertThat(readSwarm(savedInterval, 1)).isEqualTo(original);
        assertThat(readSwarm(savedInterval, 10_000)).isEqualTo(original);
        assertThat(readSwarm("{}", 1)).isNotEqualTo(original);
    }

    @Test
    void ignoresTheConstraintThatRequeuesTasks() {
        Spec original = readService(serviceSpec(USER_CONSTRAINT), "null");

        assertThat(readService(serviceSpec(USER_CONSTRAINT, SwarmService.REQUEUE_CONSTRAINT), "null"))
                .isEqualTo(original);
    }

    @Test
    void recognizesThePreviousSpecOfAnUpdatedService() {
        Spec original = readService(serviceSpec(USER_CONSTRAINT), "null");

        Spec updated = readService(serviceSpec("node.role==worker"), serviceSpec(USER_CONSTRAINT));

        assertThat(updated.fingerprint()).isNotEqualTo(original.fingerprint());
        assertThat(updated.previousFingerprint()).contains(original.fingerprint());
    }

    private static String serviceSpec(String... constraints) {
        return """
                {"Name":"web","TaskTemplate":{"Placement":{"Constraints":["%s"]}}}""".formatted(String.join("\",\"", constraints));
    }

    private Spec readService(String spec, String previousSpec) {
        docker.respond("/services", 200, """
                [{"Spec":%s,"PreviousSpec":%s}]""".formatted(spec, previousSpec));
        return read(Kind.SERVICE);
    }

    private Spec readSwarm(String labels, int snapshotInterval) {
        docker.respond("/swarm", 200, """
                {"Spec":{"Labels":%s,"Raft":{"SnapshotInterval":%d}}}""".formatted(labels, snapshotInterval));
        return read(Kind.SWARM);
    }

    private Spec read(Kind kind) {
        List<Spec> specs = new ArrayList<>();
        assertThat(new DockerSwarmAdministration(docker.client(), new DockerSwarmGateway(docker.client()))
                        .readSpecs(specs::add))
                .isInstanceOf(ApiReply.Ok.class);
        return specs.stream().filter(spec -> spec.kind() == kind).findFirst().orElseThrow();
    }
}
