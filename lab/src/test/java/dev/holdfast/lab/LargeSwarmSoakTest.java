package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.MockSwarm.Size;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs agents with the default heap beside a {@link MockSwarm} that is at the size limit, or far above it. */
@EndToEnd
@Tag("soak")
@Isolated
class LargeSwarmSoakTest {
    private static final String TOO_LARGE = "swarm-too-large";

    /** Reading this many services is limited by the CPU. The timeout is still shorter than the default {@code patience}. */
    private static final Duration LIMIT = Duration.ofMinutes(8);

    private static final Size SMALL = new Size(20, 1, 1);

    /** The most services and tasks that Holdfast supports, with Docker's default task history. */
    private static final Size AT_LIMIT = new Size(5_000, 2, 5);

    @Test
    void keepsVipBesideOversizedSwarm(Lab lab) {
        List<Host> hosts = List.of(lab.host("a"), lab.host("b"), lab.host("c"));
        MockSwarm swarm = new MockSwarm(hosts, SMALL);
        List<AgentProcess> agents =
                hosts.stream().map(host -> swarm.startAgent(host, lab)).toList();
        lab.awaitSoleOwner(hosts.getFirst(), AgentCluster.VIP, Polling.LIMIT);
        agents.forEach(agent -> awaitServices(agent, SMALL.services()));
        VipWatch vip = lab.watch(AgentCluster.VIP);

        swarm.resize(new Size(20_000, 1, 1));

        agents.forEach(agent -> waitFor("the finding on " + agent.host(), LIMIT)
                .until(() ->
                        agent.status().path("problems").findValuesAsText("code").contains(TOO_LARGE)));
        holdsFor(
                "all agents to keep running",
                Duration.ofMinutes(5),
                () -> agents.stream().allMatch(agent -> agent.process().isAlive()));
        assertThat(vip.ownerships()).singleElement().satisfies(ownership -> {
            assertThat(ownership.host()).isEqualTo(hosts.getFirst());
            assertThat(ownership.to()).isEmpty();
        });
        for (AgentProcess agent : agents) {
            awaitOutput(agent, TOO_LARGE, "status");
            assertThat(agent.problems()).doesNotContain("service-degraded", "host-slow", "host-unreachable");
        }

        swarm.resize(SMALL);

        agents.forEach(agent -> awaitServices(agent, SMALL.services()));
        waitFor("the finding to end").until(() -> !agents.getFirst().problems().contains(TOO_LARGE));
    }

    @Test
    void worksAtSizeLimit(Lab lab) {
        List<Host> hosts = List.of(lab.host("a"), lab.host("b"), lab.host("c"));
        // The gateway is the witness for the forced recovery.
        lab.gateway();
        MockSwarm swarm = new MockSwarm(hosts, AT_LIMIT);
        AgentProcess agent = swarm.startAgent(hosts.getFirst(), lab);
        awaitServices(agent, AT_LIMIT.services());
        awaitOutput(agent, "service-not-pinned", "status");
        awaitOutput(agent, "customer-1001_database", "whatif", "--lose", "c");

        // A third of the services go down with their host, and need a pin.
        swarm.setReadyHosts(2);
        waitFor("a pin", LIMIT).until(() -> agent.log().contains("customer-1001_database"));
        waitFor("the lost node", LIMIT).until(() -> agent.problems().contains("node-down"));
        awaitOutput(agent, "customer-2_database is not running", "status");
        assertThat(agent.cluster().at("/agents/0/status").toString())
                .as("a report that peers accept")
                .hasSizeLessThan(512 << 10);

        // Without a leader, the restarted agent knows the services only from its state directory.
        swarm.setReadyHosts(1);
        assertThat(agent.terminate()).isZero();
        agent.restart();
        awaitServices(agent, AT_LIMIT.services());
        waitFor("a forced recovery", LIMIT).until(() -> swarm.changes().contains("POST /swarm/init"));
        assertThat(agent.process().isAlive()).isTrue();
    }

    /** Repeats the command, because it may time out on a machine that is busy with other tests. */
    private static void awaitOutput(AgentProcess agent, String expected, String... command) {
        waitFor(expected + " in the output of " + command[0], LIMIT)
                .until(() -> agent.tryCommand(command).out().contains(expected));
    }

    private static void awaitServices(AgentProcess agent, int count) {
        waitFor("the services that " + agent.host() + " knows", LIMIT)
                .until(
                        () -> {
                            var list = agent.status().path("serviceList");
                            return list.path("services").size()
                                    + list.path("omitted").asInt();
                        },
                        equalTo(count));
    }
}
