package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests the lab's Docker daemons without an agent, to verify the counters that the self-healing tests rely on. */
@EndToEnd
class DockerLabTest {
    private static List<String> sorted(List<Swarm.Node> nodes, Function<Swarm.Node, String> part) {
        return nodes.stream().map(part).sorted().toList();
    }

    @Test
    @ResourceLock("engines")
    @Tag("soak")
    void countsForceCallsAndKeepsDataAcrossRestart(Lab lab) {
        Dockerd a = Dockerd.launch(lab.host("a"), lab);
        Dockerd b = Dockerd.launch(lab.host("b"), lab);
        a.awaitReady();
        b.awaitReady();
        Swarm.ofManagers(List.of(a, b));
        waitFor("the names of all nodes")
                .until(() -> sorted(Swarm.nodes(a), Swarm.Node::name), equalTo(List.of("a", "b")));
        Swarm.createSecret(a, "password", "1234");
        Swarm.createService(a, "web", 1);
        waitFor("a to lead").until(() -> Swarm.leads(a));
        waitFor("the roles that b knows")
                .until(() -> sorted(Swarm.nodes(b), Swarm.Node::role), equalTo(List.of("manager", "manager")));
        assertThat(a.forceCalls()).isZero();
        assertThat(a.mutatingCalls()).anySatisfy(call -> assertThat(call).endsWith("/services/create"));
        assertThat(b.mutatingCalls()).noneMatch(call -> call.endsWith("/services/create"));

        b.pause();
        waitFor("a to lose its quorum").until(() -> Swarm.nodes(a).isEmpty());
        a.docker(
                "swarm",
                "init",
                "--force-new-cluster",
                "--advertise-addr",
                a.host().address());
        assertThat(a.forceCalls()).isOne();
        waitFor("the secrets").until(() -> Swarm.secrets(a), equalTo(List.of("password")));
        a.restart(lab);
        waitFor("the services after a restart").until(() -> Swarm.services(a), equalTo(List.of("web")));
    }
}
