package dev.holdfast.lab;

import static dev.holdfast.lab.Await.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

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
        Await.untilEqual(
                "the names of all nodes", LIMIT, () -> sorted(Swarm.nodes(a), Swarm.Node::name), List.of("a", "b"));
        Swarm.createSecret(a, "password", "1234");
        Swarm.createService(a, "web", 1);
        Await.until("a to lead", LIMIT, () -> Swarm.leads(a));
        Await.untilEqual(
                "the roles that b knows",
                LIMIT,
                () -> sorted(Swarm.nodes(b), Swarm.Node::role),
                List.of("manager", "manager"));
        assertThat(a.forceCalls()).isZero();
        assertThat(a.mutatingCalls()).anySatisfy(call -> assertThat(call).endsWith("/services/create"));
        assertThat(b.mutatingCalls()).noneMatch(call -> call.endsWith("/services/create"));

        b.pause();
        Await.until("a to lose its quorum", LIMIT, () -> Swarm.nodes(a).isEmpty());
        a.docker(
                "swarm",
                "init",
                "--force-new-cluster",
                "--advertise-addr",
                a.host().address());
        assertThat(a.forceCalls()).isOne();
        Await.untilEqual("the secrets", LIMIT, () -> Swarm.secrets(a), List.of("password"));
        a.restart(lab);
        Await.untilEqual("the services after a restart", LIMIT, () -> Swarm.services(a), List.of("web"));
    }
}
