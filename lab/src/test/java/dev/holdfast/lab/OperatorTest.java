package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests operator actions on real Swarms: reading the status, requesting a recovery, draining a node and stopping
 * Docker.
 */
@EndToEnd
@Tag("soak")
@Order(1)
class OperatorTest {
    private final AgentCluster joined = new AgentCluster();

    private static List<Dockerd> twoManagers(Lab lab, Host a, Host b) {
        List<Dockerd> engines = List.of(Dockerd.launch(a, lab), Dockerd.launch(b, lab));
        engines.forEach(Dockerd::awaitReady);
        Swarm.ofManagers(engines);
        return engines;
    }

    private AgentProcess agent(Dockerd engine, int priority, String more) {
        Host host = engine.host();
        return joined.add(host, SwarmStatesTest.config(host, priority, engine.url(), "") + more);
    }

    @Test
    void healsOnRequestUnderObservePolicy(Lab lab) {
        lab.gateway();
        Host a = lab.host("a");
        Host b = lab.host("b");
        List<Dockerd> engines = twoManagers(lab, a, b);
        Dockerd engineB = engines.getLast();
        Swarm.createSecret(engineB, "password", "1234");
        AgentProcess agentA = agent(engines.getFirst(), 200, "");
        AgentProcess agentB = agent(engineB, 100, "\nholdfast.swarm." + engineB.restartSetting());
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agentA.awaitSwarmState("HAS_LEADER", LIMIT);
        agentB.awaitSwarmState("HAS_LEADER", LIMIT);

        for (AgentProcess agent : List.of(agentA, agentB)) {
            assertThat(agent.command("status"))
                    .containsPattern("(?m)^10\\.77\\.0\\.100 +a +\\d+ s ago .* +b$")
                    .containsPattern("(?m)^a .* MASTER\\b")
                    .containsPattern("(?m)^b .* BACKUP\\b");
        }
        agentB.command("set", "policy", "observe");
        Command.Output needless = agentB.tryCommand("heal", "now", "--yes");
        assertThat(needless.ok()).isFalse();
        assertThat(needless.out()).contains("has-leader");

        a.link().cut();
        waitFor("b to own the VIP").until(() -> b.holds(Router.VIP));
        agentB.awaitSwarmState("NO_LEADER", LIMIT);
        waitFor("b to report that it would force")
                .until(() -> agentB.command("status", "localhost").contains("would force"));
        assertThat(agentB.command("status", "localhost"))
                .contains("VRRP role: MASTER", "Policy: observe", "enable automatic recovery with");
        assertThat(agentB.tryCommand("heal", "now").ok())
                .as("a request without confirmation")
                .isFalse();
        assertThat(engineB.forceCalls()).isZero();

        Command.Output ordered = agentB.tryCommand(Duration.ofMinutes(4), "heal", "now", "--yes");
        assertThat(ordered.ok()).as("%s %s", ordered.out(), ordered.err()).isTrue();
        assertThat(ordered.out()).contains("unreachable", b.address(), "The Swarm has recovered");
        waitFor("b to lead").until(() -> Swarm.leads(engineB));
        waitFor("b's secrets").until(() -> Swarm.secrets(engineB), equalTo(List.of("password")));
        assertThat(engineB.forceCalls()).isOne();
        waitFor("force calls the agent counted", SwarmTrial.RAFT).until(agentB::forceCalls, equalTo(1L));
        assertThat(agentB.command("status", "localhost")).contains("the last one", "success");
        waitFor("the request in the history")
                .until(() -> agentB.command("history").contains("an operator requested this recovery"));
    }

    @Test
    void movesVipOffDrainedHostAndStillHeals(Lab lab) {
        lab.gateway();
        Host a = lab.host("a");
        Host b = lab.host("b");
        List<Dockerd> engines = twoManagers(lab, a, b);
        Dockerd engineA = engines.getFirst();
        Dockerd engineB = engines.getLast();
        String follow = "\nholdfast.vrrp.instances.VI_1.track.swarm = on" + AgentCluster.PREEMPT;
        AgentProcess agentA = agent(engineA, 200, follow);
        AgentProcess agentB = agent(engineB, 100, follow);
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agentA.awaitSwarmState("HAS_LEADER", LIMIT);
        agentB.awaitSwarmState("HAS_LEADER", LIMIT);
        String nodeA = engineA.nodeId();

        Swarm.setAvailability(engineB, nodeA, "drain");
        agentA.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
        assertThat(agentA.command("status", "localhost"))
                .contains("fault: swarm health", "swarm health: DOWN (node drained)");
        Swarm.setAvailability(engineB, nodeA, "active");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        // When Docker stops on a, b loses its quorum too. That must not put b into FAULT.
        engineA.kill();
        agentA.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
        waitFor("b to lead a Swarm that works").until(() -> Swarm.leads(engineB));
        assertThat(engineB.forceCalls()).isOne();
        agentB.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
    }

    @Test
    void returningHostAlsoDetectsManualForce(Lab lab) {
        lab.gateway();
        Host a = lab.host("a");
        Host b = lab.host("b");
        List<Dockerd> engines = twoManagers(lab, a, b);
        List<AgentProcess> agents = List.of(agent(engines.getFirst(), 200, ""), agent(engines.getLast(), 100, ""));
        agents.forEach(agent -> agent.awaitSwarmState("HAS_LEADER", LIMIT));
        agents.getLast().command("set", "policy", "observe");

        a.link().cut();
        agents.getLast().awaitSwarmState("NO_LEADER", LIMIT);
        waitFor("b to report that it would force")
                .until(() -> agents.getLast().command("status", "localhost").contains("would force"));
        engines.getLast().docker("swarm", "init", "--force-new-cluster", "--advertise-addr", b.address());
        waitFor("b's epoch")
                .until(
                        () -> agents.getLast()
                                .status()
                                .at("/swarm/stateVersion/epoch")
                                .asInt(),
                        equalTo(1));

        a.link().restore();
        for (AgentProcess agent : agents) {
            waitFor("the finding")
                    .until(() -> agent.status().findValuesAsText("code").contains("forced-externally"));
            assertThat(agent.command("status", "localhost")).contains("without Holdfast");
        }
        assertThat(engines.getFirst().forceCalls()).isZero();
    }
}
