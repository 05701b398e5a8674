package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.lab.Router.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests the Prometheus rules and the Grafana dashboard in deploy/, with a real Prometheus and real agents. */
@Tag("prometheus")
@Execution(ExecutionMode.CONCURRENT)
class MonitoringTest {
    private static final Path RULES =
            Path.of("../deploy/prometheus/holdfast.rules.yml").toAbsolutePath().normalize();
    private static final Path RULE_TESTS = Path.of("../deploy/prometheus/holdfast.rules.test.yml")
            .toAbsolutePath()
            .normalize();
    private static final Path DASHBOARD = Path.of("../deploy/grafana/holdfast.json");
    private static final Pattern ALERT = Pattern.compile("(?m)^      - alert: (\\w+)$");

    @Test
    void alertRulesPassTheirUnitTests() throws IOException {
        assertThat(promtool("check", "rules", RULES.toString())).contains("SUCCESS");
        assertThat(promtool("test", "rules", RULE_TESTS.toString())).contains("SUCCESS");
        String tests = Files.readString(RULE_TESTS);
        assertThat(ALERT.matcher(Files.readString(RULES)).results().map(alert -> alert.group(1)))
                .isNotEmpty()
                .allSatisfy(alert -> assertThat(tests).contains("alertname: " + alert + "\n"));
    }

    @Test
    void everyFindingRaisesAlertOfItsSeverity(@TempDir Path directory) throws IOException {
        String tests = Stream.of(FindingCode.values())
                .filter(code -> code.scope() != FindingCode.Scope.DOCTOR)
                .map(code -> """
                        - name: %1$s
                          interval: 1m
                          input_series: [{series: 'holdfast_problem{job="holdfast", code="%1$s", severity="%2$s"}', values: 1x5}]
                          promql_expr_test:
                            - {expr: 'count by (severity) (ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: [%3$s]}
                        """.formatted(
                                code.label(),
                                code.severity().label(),
                                switch (code.severity()) {
                                    case ERROR -> "{labels: '{severity=\"critical\"}', value: 1}";
                                    case WARNING -> "{labels: '{severity=\"warning\"}', value: 1}";
                                    case NOTE -> "";
                                }))
                .collect(Collectors.joining());
        Path file = Files.writeString(directory.resolve("errors.yml"), "rule_files: [" + RULES + "]\ntests:\n" + tests);
        assertThat(promtool("test", "rules", file.toString())).contains("SUCCESS");
    }

    /**
     * Runs promtool with a long timeout. The rule tests compute hours of samples, which takes over half a minute on a
     * busy machine.
     */
    private static String promtool(String... arguments) {
        return Command.run(
                        Duration.ofMinutes(5),
                        Stream.concat(Stream.of(Prometheus.program("promtool").toString()), Stream.of(arguments))
                                .toList())
                .orThrow()
                .out();
    }

    /**
     * Shortens the rules' durations and ranges, so that alerts fire within seconds, and the test's own failovers do not
     * count as flapping.
     */
    private static String withShortDurations(String rules) {
        return rules.replaceAll("for: \\S+", "for: 2s").replaceAll("\\[(2|10)m]", "[5s]");
    }

    private static String config(Host host, int priority, Path healthy) {
        return """
                holdfast {
                  node = %s
                  %s
                  swarm { enabled = true, docker-host = "unix://%s/nowhere.sock" }
                }
                """.formatted(
                        host.name(),
                        Router.of(Mode.V3_FAST, priority)
                                .vrrpSection(host, "track { scripts = [healthy] }", """
                                scripts.healthy { command = ["/usr/bin/test", "-e", "%s"], interval = 200ms, timeout = 2s, rise = 1, fall = 1 }
                                """.formatted(healthy)),
                        host.directory());
    }

    @Test
    @EndToEnd
    void alertsFireAndClearAndDashboardQueriesFindData(Lab lab) throws IOException {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host monitor = lab.host("monitor");
        Path healthyA = a.write("healthy", "");
        Path healthyB = b.write("healthy", "");
        AgentProcess agentA = AgentProcess.start(a, config(a, 200, healthyA));
        AgentProcess agentB = AgentProcess.start(b, config(b, 100, healthyB));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        Prometheus prometheus = Prometheus.start(monitor, withShortDurations(Files.readString(RULES)), List.of(a, b));

        waitFor("the agents that were scraped")
                .until(() -> prometheus.query("holdfast_vrrp_state").size(), equalTo(2));
        prometheus.awaitOnly(LIMIT);
        waitFor("queries over some seconds")
                .until(() -> queriesWithoutData(prometheus).isEmpty());

        // Isolate the MASTER, which leaves the other host without a BACKUP.
        a.link().cut();
        prometheus.awaitFiring(LIMIT, "HoldfastAgentDown", "HoldfastNoBackup");
        waitFor("the MASTERs")
                .until(
                        () -> prometheus.query("holdfast_vrrp_state == 2").findValuesAsText("instance"),
                        equalTo(List.of(b.address() + ":9651")));
        a.link().restore();
        prometheus.awaitOnly(LIMIT);

        // Block advertisements, so that both hosts become MASTER.
        Firewall.drop(b, Firewall.Direction.INPUT);
        prometheus.awaitFiring(LIMIT, "HoldfastTwoMasters");
        Firewall.open(b);
        agentB.awaitVrrpState(Router.INSTANCE, "BACKUP", LIMIT);
        waitFor("the two-MASTERs alert to resolve")
                .until(() -> !prometheus.firing().contains("HoldfastTwoMasters"));

        // Fail the health check on both hosts.
        Files.delete(healthyA);
        Files.delete(healthyB);
        prometheus.awaitFiring(LIMIT, "HoldfastNoMaster");
        a.write("healthy", "");
        b.write("healthy", "");
        agentA.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
        prometheus.awaitOnly(LIMIT);
    }

    private static Map<String, String> queriesWithoutData(Prometheus prometheus) {
        Map<String, String> empty = new TreeMap<>();
        int queries = 0;
        for (JsonNode panel : dashboard().path("panels")) {
            for (JsonNode target : panel.path("targets")) {
                queries++;
                String expression = target.path("expr")
                        .asText()
                        .replace("$__rate_interval", "5s")
                        .replace("$job", "holdfast");
                assertThat(expression)
                        .as("a variable that this test does not know")
                        .doesNotContain("$");
                if (prometheus.query(expression).isEmpty()) {
                    empty.put(panel.path("title").asText(), expression);
                }
            }
        }
        assertThat(queries).isGreaterThan(20);
        return empty;
    }

    private static JsonNode dashboard() {
        try {
            return new ObjectMapper().readTree(DASHBOARD.toFile());
        } catch (IOException e) {
            throw new LabException("the dashboard can't be read", e);
        }
    }
}
