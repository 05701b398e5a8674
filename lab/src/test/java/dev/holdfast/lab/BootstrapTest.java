package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.Router.Mode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Fresh hosts with the same secret become one Swarm, and stay one. */
@EndToEnd
@Order(1)
@ResourceLock("engines")
class BootstrapTest {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Duration JOINED = Duration.ofMinutes(3);

    private static AgentProcess agent(List<Dockerd> engines, Dockerd engine, int priority) {
        Host host = engine.host();
        Path secret = host.writeSecret("peers", "a secret of more than thirty-two bytes\n");
        String agents =
                engines.stream().map(each -> '"' + each.host().address() + '"').collect(Collectors.joining(", "));
        return AgentProcess.start(host, """
                holdfast {
                  node = %s
                  %s
                  peers { agents = [%s], secret { file = "%s" } }
                  swarm { docker-host = "%s", bootstrap = true, managers { target = 3, mode = on } }
                }
                """.formatted(
                        host.name(),
                        // Before its first Swarm a host must not be at fault for being in none.
                        Router.of(Mode.V3_FAST, priority).vrrpSection(host, "track.swarm = on", ""),
                        agents,
                        secret,
                        engine.url()));
    }

    /** The ids that the managers among them know. */
    private static Set<String> clusters(List<Dockerd> engines) {
        return engines.stream()
                .map(engine -> engine.get("/info").at("/Swarm/Cluster/ID").asText(""))
                .filter(id -> !id.isEmpty())
                .collect(Collectors.toSet());
    }

    private static long inits(List<Dockerd> engines) {
        return engines.stream()
                .flatMap(engine -> engine.changingCalls().stream())
                .filter(call -> call.endsWith("/swarm/init"))
                .count();
    }

    @Test
    void fourFreshHostsBecomeOneSwarmAndNoLaterMasterMakesAnother(Lab lab) {
        lab.gateway();
        List<Dockerd> engines = new ArrayList<>();
        for (String name : List.of("a", "b", "c", "d")) {
            engines.add(Dockerd.launch(lab.host(name), lab));
        }
        engines.forEach(Dockerd::awaitReady);
        Dockerd first = engines.getFirst();
        Dockerd last = engines.getLast();

        // As long as one of the four is not heard there could be a Swarm on it, so there is none yet.
        List<AgentProcess> agents = new ArrayList<>();
        for (int index = 0; index < 3; index++) {
            agents.add(agent(engines, engines.get(index), 200 - 10 * index));
        }
        lab.awaitSoleHolder(first.host(), Router.VIP, SOON);
        agents.getFirst().process().awaitLine("waiting-for-agents", SOON);
        Await.until(
                "the status to name the one that is missing",
                SOON,
                () -> agents.getFirst()
                        .command("heal", "status")
                        .contains(last.host().address()));
        assertThat(inits(engines)).isZero();

        agents.add(agent(engines, last, 100));
        // Whoever was last to join is the worker.
        Dockerd worker = Await.value("three managers and a worker", JOINED, () -> {
            List<Swarm.Node> nodes = Swarm.nodes(first);
            List<String> workers = nodes.stream()
                    .filter(node -> node.role().equals("worker"))
                    .map(Swarm.Node::name)
                    .toList();
            return nodes.size() == 4
                            && workers.size() == 1
                            && nodes.stream()
                                            .filter(Swarm.Node::reachableManager)
                                            .count()
                                    == 3
                    ? engines.stream()
                            // A node that has just joined has no name yet.
                            .filter(engine -> engine.host().name().equals(workers.getFirst()))
                            .findFirst()
                            .orElse(null)
                    : null;
        });
        Await.until("the first one to lead", SOON, () -> Swarm.leads(first));
        assertThat(inits(engines)).isOne();
        String cluster = Await.value(
                "the id of the Swarm",
                SOON,
                () -> clusters(List.of(first)).stream().findFirst().orElse(null));

        // Another MASTER, also after its agent began anew, finds the Swarm and leaves it as it is.
        agents.getFirst().terminate();
        lab.awaitSoleHolder(engines.get(1).host(), Router.VIP, SOON);
        agents.get(1).restart();
        lab.awaitSoleHolder(engines.get(1).host(), Router.VIP, SOON);
        agents.get(1).awaitSwarmState(worker == engines.get(1) ? "WORKER" : "HAS_LEADER", SOON);

        // Taken out on purpose, and so left out.
        AgentProcess besideWorker = agents.get(engines.indexOf(worker));
        // What it never saw itself in, it can't know to have been taken out of.
        besideWorker.awaitSwarmState("WORKER", SOON);
        worker.docker("swarm", "leave");
        besideWorker.awaitSwarmState("INACTIVE", SOON);
        Await.until(
                "its agent to know that this was on purpose",
                SOON,
                () -> besideWorker.status().toString().contains("on-purpose"));
        Await.untilEqual("the number of nodes", SOON, () -> Swarm.nodes(first).size(), 4);
        Await.untilEqual("the ids of all Swarms", SOON, () -> clusters(engines), Set.of(cluster));
        assertThat(inits(engines)).isOne();
        assertThat(engines.stream().mapToLong(Dockerd::forceCalls).sum()).isZero();
    }
}
