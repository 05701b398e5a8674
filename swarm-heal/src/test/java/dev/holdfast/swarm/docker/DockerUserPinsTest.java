package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DockerUserPinsTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void constraintOutlastsPinOfHeal(boolean healCameFirst) throws Exception {
        ObjectNode spec = (ObjectNode) DockerJson.JSON.readTree("""
                {"Labels": {"com.docker.stack.namespace": "shop"}, "UpdateConfig": {"Order": "start-first"},
                 "TaskTemplate": {"Placement": {"Constraints": ["node.role==manager"]}}}""");
        if (healCameFirst) {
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

    @Test
    void doesNotLabelServiceWithoutStack() {
        ObjectNode spec = DockerJson.JSON.createObjectNode();
        DockerUserPins.addConstraint(spec, "node.hostname==a");
        assertThat(spec).hasToString("""
                {"TaskTemplate":{"Placement":{"Constraints":["node.hostname==a"]}}}""");
    }
}
