package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.Router.Mode;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests the peer channel between agents, on up to three hosts without Docker. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class PeersTest {
    private static final String ONE = "hex:" + "5a".repeat(32);
    private static final String TWO = "another secret, of more than 32 bytes";

    private static Path secret(Host host, String name, String secret) {
        return host.writeSecret(name, secret + "\n");
    }

    private static String config(List<Host> all, Host host, int priority, String secrets) {
        return """
                holdfast {
                  node = %s
                  %s
                  peers { seeds = [%s], %s }
                  swarm.enabled = false
                }
                """.formatted(
                        host.name(),
                        Router.of(Mode.V3_FAST, priority).vrrpSection(host, "", ""),
                        all.stream().map(each -> '"' + each.address() + '"').collect(Collectors.joining(", ")),
                        secrets);
    }

    private static String secretIs(Path file) {
        return "secret { file = \"" + file + "\" }";
    }

    private static void awaitConnected(AgentProcess agent, int count) {
        waitFor(count + " connected to " + agent.host()).until(() -> agent.metric("holdfast_peers_connected") == count);
    }

    /** Reloads, and waits for the new channel, which the agent opens only after it has logged the reload. */
    private static void replaceSecrets(AgentProcess agent, String config) {
        String listening = "Peers: listening";
        agent.process().awaitLine(listening, LIMIT);
        int logged = agent.log().length();
        agent.reload(config);
        waitFor("the new channel of " + agent.host())
                .until(() -> agent.log().substring(logged).contains(listening));
    }

    private static boolean heardWithin(AgentProcess agent, String name, int seconds) {
        for (JsonNode peer : agent.status().at("/peers/agents")) {
            if (peer.path("name").asText().equals(name)) {
                return peer.path("heardSecondsAgo").isNumber()
                        && peer.path("heardSecondsAgo").asLong() <= seconds;
            }
        }
        return false;
    }

    @Test
    void acceptsOnlyPeersWithSecret(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host c = lab.host("c");
        List<Host> all = List.of(a, b, c);
        AgentProcess agentA = AgentProcess.start(a, config(all, a, 200, secretIs(secret(a, "peers", ONE))));
        AgentProcess agentB = AgentProcess.start(b, config(all, b, 150, secretIs(secret(b, "peers", ONE))));
        AgentProcess agentC = AgentProcess.start(c, config(all, c, 100, secretIs(secret(c, "peers", TWO))));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);

        awaitConnected(agentA, 1);
        awaitConnected(agentB, 1);
        waitFor("a to hear b").until(() -> heardWithin(agentA, "b", 3));
        waitFor("two members").until(() -> agentA.metric("holdfast_cluster_members") == 2);
        waitFor("c to be rejected")
                .until(() -> agentA.metric("holdfast_peers_rejected_total", "reason", "wrong-token") > 0);
        assertThat(agentC.metric("holdfast_peers_connected")).isZero();
        waitFor("c to say why")
                .until(() -> agentC.command("status", "localhost").contains("wrong-token"));

        // An isolated agent disconnects, and reconnects automatically when the network is restored.
        b.link().cut();
        waitFor("a not to hear b").until(() -> agentA.metric("holdfast_peers_connected") == 0);
        b.link().restore();
        awaitConnected(agentA, 1);

        // Correcting the secret on c is enough, without any action on the other hosts.
        agentC.reload(config(all, c, 100, secretIs(secret(c, "peers", ONE))));
        awaitConnected(agentA, 2);
        awaitConnected(agentC, 2);

        for (AgentProcess agent : List.of(agentA, agentB, agentC)) {
            assertThat(agent.log() + agent.status() + agent.command("status", "localhost"))
                    .doesNotContain(ONE.substring(4), TWO);
        }
        agentA.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
    }

    @Test
    void replacesSecretInThreeRounds(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        List<Host> all = List.of(a, b);
        Path oldA = secret(a, "old", ONE);
        Path newA = secret(a, "new", TWO);
        Path oldB = secret(b, "old", ONE);
        Path newB = secret(b, "new", TWO);
        AgentProcess agentA = AgentProcess.start(a, config(all, a, 200, secretIs(oldA)));
        AgentProcess agentB = AgentProcess.start(b, config(all, b, 100, secretIs(oldB)));
        awaitConnected(agentA, 1);
        List<String> rounds = List.of(
                "secret { file = \"%1$s\" }, other-secrets = [{ file = \"%2$s\" }]",
                "secret { file = \"%2$s\" }, other-secrets = [{ file = \"%1$s\" }]", "secret { file = \"%2$s\" }");
        for (String round : rounds) {
            replaceSecrets(agentA, config(all, a, 200, round.formatted(oldA, newA)));
            awaitConnected(agentA, 1);
            replaceSecrets(agentB, config(all, b, 100, round.formatted(oldB, newB)));
            awaitConnected(agentB, 1);
            awaitConnected(agentA, 1);
        }
        assertThat(agentA.metric("holdfast_peers_rejected_total", "reason", "wrong-token"))
                .isZero();
        assertThat(agentB.metric("holdfast_peers_rejected_total", "reason", "wrong-token"))
                .isZero();
    }
}
