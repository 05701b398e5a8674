package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.Router.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests that the agent reports why it cannot reach Docker, and that the VIP is not affected. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class SwarmStatesTest {
    /** Returns a complete configuration with self-healing enabled for the given Docker host. */
    static String config(Host host, int priority, String dockerHost, String inSwarm) {
        return """
                holdfast {
                  node = %s
                  %s
                  swarm {
                    enabled = true
                    docker-host = "%s"
                    heal { hold = 5s, patience = 0s, backoff.max = 5s }
                    %s
                  }
                }
                """.formatted(
                        host.name(), Router.of(Mode.V3_FAST, priority).vrrpSection(host, "", ""), dockerHost, inSwarm);
    }

    private static void refusesToHeal(Lab lab, Host host, String dockerHost, String refusal) {
        AgentProcess agent = AgentProcess.start(host, config(host, 200, dockerHost, ""));
        lab.awaitSoleOwner(host, Router.VIP, LIMIT);
        agent.awaitSwarmState("DOCKER_DOWN", LIMIT);
        agent.awaitRefusal(refusal, LIMIT);
        assertThat(agent.forceCalls()).isZero();
        assertThat(agent.status().toString()).contains("DOCKER_DOWN", refusal);
        agent.process().awaitLine("DOCKER_DOWN", LIMIT);
        agent.process().awaitLine(refusal, LIMIT);
        assertThat(agent.log()).doesNotContain("\tat ");
        // Wait instead of asserting. On a busy machine, the agent may have stalled for longer than
        // Master_Down_Interval, after which it listens as BACKUP first.
        agent.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        lab.awaitSoleOwner(host, Router.VIP, LIMIT);
    }

    @Test
    void reportsMissingDockerAsDown(Lab lab) {
        Host a = lab.host("a");
        refusesToHeal(lab, a, "unix://" + a.directory() + "/nowhere.sock", "docker-unavailable");
    }

    @Test
    void reportsUnservedSocketAsDown(Lab lab) throws IOException {
        Host a = lab.host("a");
        Path socket = deadSocket(a);
        refusesToHeal(lab, a, "unix://" + socket, "docker-unavailable");
    }

    /** Creates a socket file without a listener, like the one that a killed Docker daemon leaves behind. */
    private static Path deadSocket(Host host) throws IOException {
        Path socket = host.directory().resolve("dead.sock");
        try (var server = java.nio.channels.ServerSocketChannel.open(java.net.StandardProtocolFamily.UNIX)) {
            server.bind(java.net.UnixDomainSocketAddress.of(socket));
        }
        assertThat(Files.exists(socket)).isTrue();
        return socket;
    }

    @Test
    void reportsNonSocketPathAsDown(Lab lab) throws IOException {
        Host a = lab.host("a");
        Path directory = Files.createDirectory(a.directory().resolve("folder.sock"));
        refusesToHeal(lab, a, "unix://" + directory, "docker-unavailable");
    }

    @Test
    void reportsDeniedSocketAccess(Lab lab) throws IOException {
        Host a = lab.host("a");
        Path socket = deadSocket(a);
        a.exec("chown", "nobody", socket.toString());
        a.exec("chmod", "000", socket.toString());
        LabProcess agent = a.start(
                "hardened",
                "setpriv",
                // Root ignores file modes unless it lacks CAP_DAC_OVERRIDE, as in a hardened unit. Keep read access,
                // because the repository may be in a private home directory.
                "--bounding-set=-all,+net_raw,+net_admin,+sys_nice,+dac_read_search",
                AgentProcess.executable().toString(),
                "run",
                "-c",
                a.write("holdfast.conf", config(a, 200, "unix://" + socket, "")).toString(),
                "--run-dir",
                a.directory().resolve("run").toString(),
                "--state-dir",
                a.directory().resolve("state").toString());
        agent.awaitLine("socket-not-permitted", LIMIT);
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        assertThat(agent.log()).doesNotContain("\tat ");
    }
}
