package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the permanent pins that {@code holdfast pin} adds with {@link DockerUserPins}. */
class DockerUserPinsTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsPermanentPinWhenTemporaryPinIsRemoved(boolean temporaryPinCameFirst) throws Exception {
        ObjectNode spec = (ObjectNode) DockerJson.JSON.readTree("""
                {"Labels": {"com.docker.stack.namespace": "shop"}, "UpdateConfig": {"Order": "start-first"},
                 "TaskTemplate": {"Placement": {"Constraints": ["node.role==manager"]}}}""");
        if (temporaryPinCameFirst) {
            DockerPins.addPin(spec, "a");
        }
        DockerUserPins.addConstraint(spec, "node.hostname==a");
        DockerPins.addPin(spec, "a");
        DockerPins.removePin(spec);

        assertThat(spec).isEqualTo(DockerJson.JSON.readTree("""
                {"Labels": {"com.docker.stack.namespace": "shop", "holdfast.add-to-stack-file": "node.hostname==a"},
                 "UpdateConfig": {"Order": "start-first"},
                 "TaskTemplate": {"Placement": {"Constraints": ["node.role==manager", "node.hostname==a"]}}}"""));
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 500})
    void flushesRaftLogAfterPinAndToleratesFailure(int statusOfSecondWrite) throws Exception {
        StubDockerServer docker = new StubDockerServer();
        try {
            docker.respond("/tasks", 200, "[]");
            docker.respond("/services/db", 200, "{\"Version\": {\"Index\": 7}, \"Spec\": {}}");
            docker.respond("/swarm", 200, "{\"Version\": {\"Index\": 3}, \"Spec\": {\"Name\": \"default\"}}");
            docker.respond("/swarm/update", statusOfSecondWrite, "{}");

            var reply = new DockerUserPins(docker.client()).addConstraint("db", "node.hostname==a", Duration.ZERO);

            assertThat(reply).isEqualTo(new ApiReply.Ok<>(new DockerUserPins.Outcome(false, false, false)));
            assertThat(docker.requests())
                    .filteredOn(request -> request.startsWith("POST"))
                    .containsExactly(
                            "POST /services/db/update?version=7&registryAuthFrom=spec "
                                    + "{\"TaskTemplate\":{\"Placement\":{\"Constraints\":[\"node.hostname==a\"]}}}",
                            "POST /swarm/update?version=3 {\"Name\":\"default\"}");
        } finally {
            docker.stop();
        }
    }

    @Test
    void doesNotLabelServiceWithoutStack() {
        ObjectNode spec = DockerJson.JSON.createObjectNode();
        DockerUserPins.addConstraint(spec, "node.hostname==a");
        assertThat(spec).hasToString("""
                {"TaskTemplate":{"Placement":{"Constraints":["node.hostname==a"]}}}""");
    }
}
