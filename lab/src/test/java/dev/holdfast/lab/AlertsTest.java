package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests notifications from real agents to a real ntfy server that requires TLS and a password. */
@EndToEnd
@Tag("soak")
@Execution(ExecutionMode.CONCURRENT)
class AlertsTest {
    private static final Duration SOON = Polling.LIMIT;
    private static final Duration QUIET = Duration.ofSeconds(12);
    private static final String FILE = "holdfast.conf";
    private static final String SECRET = "hush";

    /** The ntfy executable, which {@code ./dev soak} unpacks. */
    private static final String NTFY =
            Path.of("../target/debian/ntfy/usr/bin/ntfy").toAbsolutePath().toString();

    private record Ntfy(Host host) {
        static Ntfy start(Host host) {
            host.exec(
                    SOON,
                    "sh",
                    "-c",
                    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=ntfy -addext subjectAltName=IP:"
                            + host.address());
            host.write(
                    "ntfy.yml",
                    "{listen-https: ':443', key-file: key, cert-file: cert, auth-file: users, auth-default-access: read-only, visitor-request-limit-burst: 100000}");
            host.start("ntfy", NTFY, "serve", "-c", "ntfy.yml");
            waitFor("ntfy", SOON)
                    .until(() -> host.succeeds("curl", "-sfk", "--noproxy", "*", "https://127.0.0.1/v1/health"));
            host.exec(
                    SOON,
                    "env",
                    "NTFY_PASSWORD=" + SECRET,
                    NTFY,
                    "user",
                    "-c",
                    "ntfy.yml",
                    "add",
                    "--role=admin",
                    "me");
            return new Ntfy(host);
        }

        String keys() {
            return "holdfast.alerts { url = \"https://me:%s@%s/%s\", format = ntfy }\n"
                    .formatted(SECRET, host.address(), SECRET);
        }

        List<String> messages(String kind) {
            return host.exec("curl", "-sf", "--noproxy", "*", "http://127.0.0.1/" + SECRET + "/raw?poll=1&tags=" + kind)
                    .lines()
                    .toList();
        }

        void await(String kind, int count) {
            waitFor("messages of the kind " + kind, SOON)
                    .until(() -> messages(kind).size(), equalTo(count));
        }

        /** Starts an agent whose host trusts only this server. */
        AgentProcess agent(Host on, String more) {
            String mount = "mount --bind " + on.write("trusted", host.read("cert"))
                    + " /etc/ssl/certs/ca-certificates.crt && exec \"$@\"";
            return AgentProcess.start(
                    on,
                    on.read(FILE) + more,
                    new AgentProcess.LaunchOptions(List.of("unshare", "--mount", "sh", "-c", mount, "sh"), List.of()));
        }
    }

    private static Host setUp(Host host, String arguments) {
        host.exec(
                SOON,
                "sh",
                "-c",
                "%s %s --node %s --output %s"
                        .formatted(
                                AgentProcess.executable(),
                                arguments,
                                host.name(),
                                host.directory().resolve(FILE)));
        return host;
    }

    private static Host join(Host host, AgentProcess member) {
        return setUp(
                host,
                "join " + member.host().address() + " --accept-commands --run-dir run --token-file "
                        + host.writeSecret("token", member.command("token")));
    }

    private static void awaitConnected(AgentProcess... agents) {
        for (AgentProcess agent : agents) {
            waitFor("the peers of " + agent.host(), SOON)
                    .until(() -> agent.status().at("/peers/connected").asInt(), equalTo(agents.length - 1));
        }
    }

    @Test
    void joinCopiesUrlAndClusterSendsOneMessagePerEvent(Lab lab) {
        Ntfy ntfy = Ntfy.start(lab.host("ntfy"));
        AgentProcess a = ntfy.agent(setUp(lab.host("a"), "init --vip " + Router.VIP), ntfy.keys());
        AgentProcess b = ntfy.agent(join(lab.host("b"), a), "");
        AgentProcess c = ntfy.agent(join(lab.host("c"), a), "");
        awaitConnected(a, b, c);
        lab.awaitSoleOwner(a.host(), Router.VIP, SOON);
        assertThat(b.host().exec("stat", "-c", "%a", FILE)).isEqualTo("600\n");
        assertThat(c.tryCommand("alerts", "test").orThrow().err()).isEmpty();
        holdsFor("no host to be lost", QUIET, () -> ntfy.messages("problem").isEmpty());

        a.process().signal("KILL");
        ntfy.await("problem", 1);

        // The receiver is unreachable while the host returns.
        ntfy.host().link().cut();
        a.restart();
        waitFor("a failed attempt", SOON).until(() -> b.cluster().toString().contains("alerts-failing"));
        ntfy.host().link().restore();
        ntfy.await("resolved", 1);
        holdsFor("no second message", QUIET, () -> {
            assertThat(ntfy.messages("problem")).hasSize(1);
            assertThat(ntfy.messages("resolved")).hasSize(1);
            return true;
        });
    }

    @Test
    void reportsDeliveryFailureWithoutUrl(Lab lab) {
        Ntfy ntfy = Ntfy.start(lab.host("ntfy"));
        AgentProcess a = ntfy.agent(setUp(lab.host("a"), "init --vip " + Router.VIP), "");
        Host second = join(lab.host("b"), a);
        AgentProcess b = AgentProcess.start(second, second.read(FILE));
        awaitConnected(a, b);
        assertThat(a.tryCommand("alerts", "test").err()).contains("no alert receiver is configured");

        a.host().write(FILE, a.host().read(FILE) + ntfy.keys());
        a.host().exec("chmod", "644", FILE);
        assertThat(a.tryCommand("reload").orThrow().err()).contains("chmod 600").doesNotContain(SECRET);
        assertThat(a.tryCommand("alerts", "test").orThrow().err()).contains("Alerts are not configured on b");
        assertThat(ntfy.messages("test"))
                .containsExactly("Notifications from a reach this receiver. No action is needed.");
        lab.awaitSoleOwner(a.host(), Router.VIP, SOON);
        assertThat(b.command("status", "--check")).contains("Alerts are not configured on b");

        // Cause an error on the host that has no receiver configured.
        String good = second.read(FILE);
        b.reload(good + ntfy.keys().replace("\"", ""));
        assertThat(a.tryCommand("status", "--check").exit()).isOne();
        assertThat(a.tryCommand("status", "--check", "--json").exit()).isOne();
        assertThat(a.tryCommand("status", "--check", "localhost").exit()).isZero();
        assertThat(a.command("status")).contains("[configuration-rejected, reported by b]");
        ntfy.await("problem", 1);
        // Only the affected host exports its problem.
        waitFor("the metric", SOON)
                .until(() -> b.metric("holdfast_problem", "code", "configuration-rejected"), equalTo(1.0));

        // This host does not trust the server.
        b.reload(good + ntfy.keys());
        Command.Output untrusted = b.tryCommand("alerts", "test");
        assertThat(untrusted.exit()).isOne();
        assertThat(untrusted.err()).contains("[tls]");
        waitFor("the problem", SOON).until(() -> b.problems().contains("alerts-failing"));
        waitFor("the failure to be counted")
                .until(() -> b.metric("holdfast_notifications_total", "result", "failure") > 0);
        for (AgentProcess agent : List.of(a, b)) {
            assertThat(untrusted.err() + agent.log() + agent.cluster() + agent.metrics())
                    .doesNotContain(SECRET);
            assertThat(agent.host()
                            .run(SOON, "grep", "-r", SECRET, "state", "run")
                            .exit())
                    .isOne();
        }
    }
}
