package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.peer.Insider;
import java.io.DataInputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Tests who can change the policy and the witnesses, in a cluster that {@code init} and {@code join} have set up. */
@EndToEnd
@Tag("soak")
@Tag("attack")
@ResourceLock("engines")
class ManagerOnlySettingsTest {
    private static final Duration LIMIT = Polling.LIMIT;

    private static final String FORGERY = """
            {"type": "Members", "body": {"tokenIds": [], "members": {
              "entries": [], "signing": "OFF", "addresses": [], "settings": [
                {"key": "POLICY", "value": "guarded", "generation": 9223372036854775807, "setBy": "a", "proof": "00"},
                {"key": "WITNESSES", "value": "10.77.0.99", "generation": 9223372036854775807, "setBy": "a"}]}}}
            """;

    @Test
    void rejectsWorkerAndAcceptsManagerAfterTokenRotationAndWithoutQuorum(Lab lab) {
        SwarmCluster swarm = SwarmCluster.start(lab, 3, 1);
        AgentCluster cluster = new AgentCluster("--policy", "manual");
        List<AgentProcess> agents =
                swarm.engines().stream().map(engine -> cluster.add(engine, "")).toList();
        List<AgentProcess> managers = agents.subList(0, 3);
        AgentProcess first = managers.getFirst();
        AgentProcess third = managers.getLast();
        AgentProcess worker = agents.getLast();
        managers.forEach(manager -> manager.awaitSwarmState("HAS_LEADER", LIMIT));
        String token = worker.command("token").strip();

        // Root on the worker bypasses the command line, and then tries it.
        String recorded = "";
        for (AgentProcess manager : managers) {
            recorded = send(worker.host(), token, manager, FORGERY);
            assertThat(manager.command("get", "policy")).isEqualTo("manual\n");
            assertThat(manager.command("get", "witnesses")).isEqualTo("gateway\n");
            assertThat(manager.log()).contains("no-manager-proof");
        }
        Command.Output refused = worker.tryCommand("set", "policy", "guarded");
        assertThat(refused.ok()).isFalse();
        assertThat(refused.err())
                .contains("not-a-manager", "Run this command on " + first.host().name());

        // The forged version does not block a manager's change, and the signed setting that it replaces is useless.
        third.terminate();
        first.command("set", "policy", "observe");
        awaitPolicy(List.of(first, managers.get(1), worker), "observe");
        assertThat(recorded).containsPattern("\"manual\"[^}]*\"proof\":\"\\p{XDigit}{64}\"");
        send(worker.host(), token, first, recorded);
        assertThat(first.command("get", "policy")).isEqualTo("observe\n");

        // The third manager's agent misses both the change and the rotation.
        String signedWithOldToken = send(worker.host(), token, first, FORGERY).replaceAll(".*\"settings\"", "");
        swarm.managers().getFirst().docker("swarm", "join-token", "--rotate", "manager");
        for (AgentProcess manager : managers.subList(0, 2)) {
            waitFor(manager.host() + " to sign the policy with the new token")
                    .until(() -> !send(worker.host(), token, manager, FORGERY).endsWith(signedWithOldToken));
        }
        first.terminate();
        first.restart();
        assertThat(first.command("get", "policy")).isEqualTo("observe\n");
        third.restart();
        awaitPolicy(agents, "observe");

        swarm.managers().subList(1, 3).forEach(Dockerd::kill);
        first.awaitSwarmState("NO_LEADER", LIMIT);
        first.terminate();
        first.restart();
        first.command("set", "policy", "manual");
        awaitPolicy(agents, "manual");
        send(worker.host(), token, first, FORGERY);
        assertThat(first.command("get", "policy")).isEqualTo("manual\n");
        assertThat(swarm.forceCalls()).isZero();
    }

    @Test
    void keepsPolicyFromBeforeTheSwarmAndFreezesItUnderAutolock(Lab lab) {
        lab.gateway();
        List<Dockerd> engines = List.of(Dockerd.launch(lab.host("a"), lab), Dockerd.launch(lab.host("b"), lab));
        engines.forEach(Dockerd::awaitReady);
        AgentCluster cluster = new AgentCluster();
        List<AgentProcess> agents =
                engines.stream().map(engine -> cluster.add(engine, "")).toList();
        AgentProcess founder = agents.getFirst();
        AgentProcess promoted = agents.getLast();
        String token = founder.command("token").strip();

        founder.command("set", "policy", "manual");
        awaitPolicy(agents, "manual");
        send(founder.host(), token, promoted, FORGERY);
        assertThat(promoted.command("get", "policy")).isEqualTo("guarded\n");
        Swarm.form(engines.subList(0, 1), engines.subList(1, 2));
        engines.getFirst().docker("node", "promote", engines.getLast().nodeId());
        agents.forEach(agent -> agent.awaitSwarmState("HAS_LEADER", LIMIT));
        for (AgentProcess agent : agents) {
            waitFor(agent.host() + " to drop the forgery")
                    .until(() -> agent.command("get").matches("(?s).*policy +manual.*witnesses +gateway.*"));
        }
        promoted.command("set", "policy", "observe");
        awaitPolicy(agents, "observe");

        engines.getFirst().docker("swarm", "update", "--autolock");
        waitFor("the agent to notice autolock")
                .until(() ->
                        founder.tryCommand("set", "policy", "observe").err().contains("uses autolock"));
        founder.terminate();
        founder.restart();
        send(promoted.host(), token, founder, FORGERY);
        assertThat(founder.command("get", "policy")).isEqualTo("observe\n");
    }

    private static void awaitPolicy(List<AgentProcess> agents, String policy) {
        for (AgentProcess agent : agents) {
            waitFor("the policy on " + agent.host())
                    .until(() -> agent.command("get", "policy"), equalTo(policy + "\n"));
        }
    }

    /** Sends a member list straight to an agent's peer channel, and returns the agent's list after the merge. */
    private static String send(Host from, String token, AgentProcess to, String message) {
        waitFor("the peer channel of " + to.host())
                .until(() -> !to.host().exec("ss", "-Htln", "sport = :9652").isBlank());
        InetSocketAddress address = new InetSocketAddress(to.host().address(), 9652);
        return from.call(() -> {
            try (Socket socket = new Socket(address.getAddress(), address.getPort());
                    SSLSocket tls = new Insider("intruder", token).handshake(socket, address)) {
                tls.setSoTimeout(30_000);
                Insider.send(tls, message);
                DataInputStream reply = new DataInputStream(tls.getInputStream());
                int length = reply.readInt() - Integer.BYTES;
                reply.skipNBytes(Integer.BYTES);
                return new String(reply.readNBytes(length), StandardCharsets.UTF_8);
            }
        });
    }
}
