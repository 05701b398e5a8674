package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Router.Mode;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests that doctor, status and the status page all report the same problems. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class ViewsAgreeTest {
    private static final Pattern PRINTED =
            Pattern.compile("(?m)^(?:error|warning|  also): .* \\[([a-z-]+)(?:, reported by \\w+)?]$");

    /** Waits until all three views of the first agent show exactly these problems. */
    private static void assertAllViewsReport(List<AgentProcess> agents, String... problems) {
        AgentProcess asked = agents.getFirst();
        Set<String> expected = Set.of(problems);
        waitFor("the page")
                .until(() -> Set.copyOf(asked.cluster().path("problems").findValuesAsText("code")), equalTo(expected));

        waitFor("one entry for one fault")
                .until(() -> asked.cluster().path("problems").size(), equalTo(Math.min(1, problems.length)));
        waitFor("status").until(() -> codes(PRINTED, asked.command("status", "--verbose")), equalTo(expected));
        waitFor("doctor").until(() -> codes(PRINTED, asked.tryCommand("doctor").out()), equalTo(expected));
    }

    private static Set<String> codes(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(found -> found.group(1)).collect(Collectors.toSet());
    }

    private static String config(Host host, int priority, String more) {
        return Router.of(Mode.V3_FAST, priority)
                        .holdfast(host, more, "scripts.broken { command = [\"/bin/false\"], interval = 1s, fall = 1 }")
                + AgentCluster.sameSecret(host);
    }

    @Test
    void agreeWithoutSwarm(Lab lab) {
        Host hostA = lab.host("a");
        Host hostB = lab.host("b");
        AgentProcess b = AgentProcess.start(hostB, config(hostB, 100, "priorities { a = 200, b = 100 }"));
        assertAllViewsReport(List.of(b), "host-not-joined", "no-failover-target");

        AgentProcess a = AgentProcess.start(hostA, config(hostA, 200, ""));
        assertAllViewsReport(List.of(b, a));

        a.reload(config(hostA, 200, "track.scripts = [{ name = broken, weight = -20 }]"));
        assertAllViewsReport(List.of(b, a), "weight-too-small");
        assertThat(a.tryCommand(
                                "check",
                                hostA.directory().resolve("holdfast.conf").toString())
                        .err())
                .contains("A failed health check can never cause a failover of " + Router.VIP);

        a.reload(config(hostA, 200, "track.scripts = [broken]"));
        assertAllViewsReport(List.of(b, a), "instance-fault", "no-failover-target");

        a.reload(config(hostA, 200, "virtual-router-id = 52"));
        assertAllViewsReport(List.of(b, a), "two-masters", "vip-conflict");
    }

    @Test
    void findMismatchedHostsAndDistinguishFirewallFromDeadHost(Lab lab) {
        Host hostA = lab.host("a");
        Host hostB = lab.host("b");
        String configB = Router.of(Mode.V2_PASS, 100).holdfast(hostB) + AgentCluster.sameSecret(hostB)
                + "holdfast.peers.seeds = [\"" + hostA.address() + "\"]";
        AgentProcess a = AgentProcess.start(
                hostA, Router.of(Mode.V2_PASS, 200).holdfast(hostA) + AgentCluster.sameSecret(hostA));
        AgentProcess b = AgentProcess.start(hostB, configB.replace("\"1161\"", "wrong"));
        Supplier<List<String>> problems = () -> a.cluster().path("problems").findValuesAsText("code");
        waitFor("two MASTERs and the reason")
                .until(() -> problems.get().containsAll(List.of("two-masters", "advertisements-rejected")));

        b.reload(configB);
        b.awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);
        hostB.exec("iptables", "-A", "INPUT", "-i", "eth0", "-p", "tcp", "--dport", "9652", "-j", "DROP");

        waitFor("the firewall to be named")
                .until(() -> a.cluster().path("problems").toString().contains("Its heartbeats still arrive"));
        assertThat(problems.get()).doesNotContain("no-failover-target");
    }

    @Test
    @Tag("soak")
    void agreeWithSwarm(Lab lab) throws Exception {
        SwarmTrial.run("the views agree", lab, SwarmTrial.Setup.of(3), trial -> {
            List<AgentProcess> agents =
                    trial.managers().reversed().stream().map(trial::agent).toList();
            AgentProcess last = agents.getFirst();
            trial.configure(trial.manager(3), "heal.hold = 1h");
            assertAllViewsReport(agents);

            trial.manager(1).host().link().cut();
            assertAllViewsReport(agents.subList(0, 2), "host-unreachable", "no-fault-tolerance", "node-down");

            trial.manager(2).host().link().cut();
            last.awaitSwarmState("NO_LEADER", SwarmTrial.RAFT);
            assertAllViewsReport(List.of(last), "host-unreachable", "no-failover-target", "swarm-no-leader");

            trial.cluster().gateway().link().cut();
            trial.configure(trial.manager(3), "");
            last.awaitRefusal("witness-unreachable", SwarmTrial.RAFT);
            assertAllViewsReport(
                    List.of(last), "host-unreachable", "no-failover-target", "swarm-no-leader", "recovery-blocked");
            assertThat(last.command("status"))
                    .contains("m3 is isolated from the network", "It cannot reach m1 and m2", "witness")
                    .doesNotContain("rpc error");
        });
    }
}
