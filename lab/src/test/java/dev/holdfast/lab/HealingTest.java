package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Takes hosts out of real Swarms, and checks that Holdfast recovers a lost quorum and leaves an intact one alone. */
@EndToEnd
@Order(1)
@ResourceLock("engines")
class HealingTest {
    private final AgentCluster joined = new AgentCluster();

    private static List<Dockerd> engines(Lab lab, Host... hosts) {
        List<Dockerd> engines =
                List.of(hosts).stream().map(host -> Dockerd.launch(host, lab)).toList();
        engines.forEach(Dockerd::awaitReady);
        return engines;
    }

    private AgentProcess agent(Dockerd engine, int priority, String inSwarm) {
        Host host = engine.host();
        return joined.add(
                host,
                SwarmStatesTest.config(host, priority, engine.url(), engine.restartSetting() + "\n" + inSwarm)
                        + AgentCluster.PREEMPT);
    }

    @Test
    void healsSurvivorOfTwoWhileIsolatedManagerWaitsAndRejoins(Lab lab) {
        lab.gateway();
        Host a = lab.host("a");
        Host b = lab.host("b");
        List<Dockerd> engines = engines(lab, a, b);
        Dockerd engineA = engines.get(0);
        Dockerd engineB = engines.get(1);
        Swarm.ofManagers(engines);
        Swarm.createSecret(engineA, "password", "1234");
        engineA.docker("network", "create", "--driver", "overlay", "backend");
        // Use a global service, because Swarm does not move replicas back when a host returns. Use dnsrr, because a
        // service's virtual IP needs ip_vs, which not every kernel has.
        Swarm.createWebService(
                engineA, "web", List.of("--network", "backend", "--mode", "global", "--endpoint-mode", "dnsrr"));
        AgentProcess agentA = agent(engineA, 200, "");
        // This address is valid but belongs to another host, as if the configuration had been copied. The recovery must
        // wait until it is corrected.
        AgentProcess agentB = agent(engineB, 100, "advertise-address = \"10.77.0.99\"");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agentA.awaitSwarmState("HAS_LEADER", LIMIT);
        agentB.awaitSwarmState("HAS_LEADER", LIMIT);
        waitFor("a to lead").until(() -> Swarm.leads(engineA));
        List<String> callsOfA = engineA.mutatingCalls();
        List<String> callsOfB = engineB.mutatingCalls();

        a.link().cut();
        waitFor("b to own the VIP").until(() -> b.holds(Router.VIP));
        agentB.awaitSwarmState("NO_LEADER", LIMIT);
        agentB.awaitRefusal("advertise-address-not-local", LIMIT);
        assertThat(engineB.mutatingCalls()).isEqualTo(callsOfB);
        // The isolated host has also lost its leader and still owns the VIP, but it cannot reach the witness.
        agentA.awaitSwarmState("NO_LEADER", LIMIT);
        agentA.awaitRefusal("witness-unreachable", LIMIT);

        agentB.reload(SwarmStatesTest.config(b, 100, engineB.url(), engineB.restartSetting()));
        agentB.process().awaitLine("quorum recovered", LIMIT);
        waitFor("b to lead a Swarm that works").until(() -> Swarm.leads(engineB));
        agentB.awaitSwarmState("HAS_LEADER", LIMIT);
        waitFor("b's secrets").until(() -> Swarm.secrets(engineB), equalTo(List.of("password")));
        waitFor("b's services").until(() -> Swarm.services(engineB), equalTo(List.of("web")));
        // The agent reports the leader at once, but only counts the forced recovery after checking the network.
        waitFor("force calls the agent counted").until(agentB::forceCalls, equalTo(1L));
        assertThat(engineB.forceCalls()).as("force calls the engine received").isOne();

        assertThat(engineA.mutatingCalls()).isEqualTo(callsOfA);
        assertThat(agentA.forceCalls()).isZero();
        assertThat(agentA.swarmStateIs("NO_LEADER")).isTrue();
        assertThat(agentA.status().toString()).contains("witness-unreachable");

        // On its return, a is MASTER at once, while its Docker reports no leader for up to 20 s. This is when a faulty
        // agent would force a second time.
        a.link().restore();
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        waitFor("a to be a reachable manager again")
                .until(() -> Swarm.nodes(engineB).stream()
                                .filter(Swarm.Node::reachableManager)
                                .count()
                        == 2);
        agentA.awaitSwarmState("HAS_LEADER", LIMIT);
        assertThat(engineA.forceCalls() + engineB.forceCalls())
                .as("total force calls")
                .isOne();
        assertThat(engineA.mutatingCalls()).isEqualTo(callsOfA);
        waitFor("a's services").until(() -> Swarm.services(engineA), equalTo(List.of("web")));
        // A container on each host must resolve both tasks by name, and reach them.
        String reachesBoth = """
        set -- $(nslookup -type=a web. | busybox awk '/^Name/ { found = 1 } found && /^Address/ { print $NF }')
        [ $# = 2 ] && ping -c 1 -W 2 "$1" && ping -c 1 -W 2 "$2"
        """;
        for (Dockerd engine : List.of(engineA, engineB)) {
            waitFor("both tasks to answer")
                    .until(() -> engine.docker("ps", "--quiet", "--filter", "name=web")
                            .lines()
                            .anyMatch(id -> engine.dockerSucceeds("exec", id, "sh", "-c", reachesBoth)));
        }

        // The returning host's history must include what the other host did.
        waitFor("the history on a")
                .until(() -> Stream.of("host-lost", "b forced a new cluster", "a is reachable again")
                        .allMatch(agentA.tryCommand("history").out()::contains));
    }

    @Test
    @Tag("soak")
    void doesNotForceWhileTwoOfThreeManagersRemain(Lab lab) {
        lab.gateway();
        List<Host> hosts = List.of(lab.host("a"), lab.host("b"), lab.host("c"));
        List<Dockerd> engines = engines(lab, hosts.toArray(Host[]::new));
        Dockerd first = engines.getFirst();
        Dockerd third = engines.getLast();

        // Also check the third host's states before it becomes a manager.
        AgentProcess agentC = joined.add(hosts.get(2), SwarmStatesTest.config(hosts.get(2), 50, third.url(), ""));
        lab.awaitSoleOwner(hosts.get(2), Router.VIP, LIMIT);
        agentC.awaitSwarmState("INACTIVE", LIMIT);
        agentC.awaitRefusal("not-in-swarm", LIMIT);
        Swarm.ofManagers(engines.subList(0, 2));
        Swarm.join(first, third, "worker");
        agentC.awaitSwarmState("WORKER", LIMIT);
        agentC.awaitRefusal("not-a-manager", LIMIT);
        agentC.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        assertThat(third.forceCalls()).isZero();
        first.docker("node", "promote", third.nodeId());
        waitFor("three managers")
                .until(() -> Swarm.nodes(first).stream()
                                .filter(Swarm.Node::reachableManager)
                                .count()
                        == 3);

        AgentProcess agentB = agent(engines.get(1), 100, "");
        AgentProcess agentA = agent(first, 200, "");
        lab.awaitSoleOwner(hosts.get(0), Router.VIP, LIMIT);
        List<AgentProcess> agents = List.of(agentA, agentB, agentC);
        agents.forEach(agent -> agent.awaitSwarmState("HAS_LEADER", LIMIT));
        List<List<String>> calls = engines.stream().map(Dockerd::mutatingCalls).toList();

        hosts.get(0).link().cut();
        waitFor("b to own the VIP").until(() -> hosts.get(1).holds(Router.VIP));
        Dockerd second = engines.get(1);
        waitFor("b or c to lead").until(() -> Swarm.leads(second) || Swarm.leads(third));
        agentB.awaitSwarmState("HAS_LEADER", LIMIT);
        // Wait for twice the recovery delay, so that any agent that was going to force would have done so.
        holdsFor(
                "two managers with a leader, and no force",
                Duration.ofSeconds(10),
                () -> engines.stream().allMatch(engine -> engine.forceCalls() == 0)
                        && agents.stream().allMatch(agent -> agent.forceCalls() == 0));
        assertThat(engines.stream().map(Dockerd::mutatingCalls).toList())
                .as("no engine was told to change anything")
                .isEqualTo(calls);
        waitFor("managers that b reaches").until(() -> SwarmCluster.reachableManagers(second), equalTo(2));
        Swarm.createService(second, "still-works", 1);
        waitFor("c's services").until(() -> Swarm.services(third), equalTo(List.of("still-works")));
    }

    @Test
    @Tag("soak")
    void workerAsMasterDelegatesRecoveryToSurvivingManager(Lab lab) {
        lab.gateway();
        List<Dockerd> engines = engines(lab, lab.host("a"), lab.host("b"), lab.host("w"));
        Dockerd left = engines.get(1);
        Swarm.ofManagers(engines.subList(0, 2));
        Swarm.join(left, engines.getLast(), "worker");
        AgentProcess worker = agent(engines.getLast(), 200, "");
        agent(engines.getFirst(), 150, "");
        agent(left, 100, "");
        lab.awaitSoleOwner(engines.getLast().host(), Router.VIP, LIMIT);
        waitFor("the forecast")
                .until(() -> worker.tryCommand("whatif", "--lose", "a").out().contains("b forces a new cluster"));
        assertThat(worker.command("whatif", "--lose", "a,gateway"))
                .contains("b does not recover the quorum", "witness-unreachable");

        engines.getFirst().host().link().cut();
        waitFor("b to lead").until(() -> Swarm.leads(left));
        assertThat(engines.stream().map(Dockerd::forceCalls).map(Number::intValue))
                .containsExactly(0, 1, 0);
        assertThat(engines.getLast().host().holds(Router.VIP)).isTrue();
    }
}
