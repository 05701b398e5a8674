package dev.holdfast.agent.monitoring.status.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.format.ClusterStatusText;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the status of a Swarm that is split in two. The manager "a" has forced a new cluster, while "b" still leads the
 * manager "c" and the worker "w". Each side lists the other's nodes as down, and misses the service that runs there.
 */
class SplitBrainStatusTest {
    private static final Instant NOW = Instant.parse("2026-12-23T20:00:00Z");
    private static final List<String> HOSTS = List.of("a", "b", "c", "w");

    private final Map<String, ObjectNode> reports = new LinkedHashMap<>();

    @BeforeEach
    void split() {
        manager("a", "a", List.of("a"), List.of("a"));
        List.of("b", "c", "w").forEach(other -> reportsNodeDown("a", other));
        problem("a", "overlay-broken", "a");
        problem("a", "data-host-unavailable", "db", "b");
        problem("a", "service-degraded", "db", "b");
        report("a")
                .withObject("/serviceList")
                .put("current", true)
                .withArrayProperty("services")
                .addObject()
                .put("name", "db")
                .put("state", "down");
        for (String name : List.of("b", "c")) {
            manager(name, "b", List.of("a", "b", "c"), List.of("b", "c", "w"));
            reportsNodeDown(name, "a");
            problem(name, "no-fault-tolerance", "swarm", "a");
            problem(name, "service-degraded", "files", "a");
        }
        report("w").withObject("/swarm").put("state", "WORKER").put("nodeId", "id-w");
    }

    @ParameterizedTest
    @CsvSource({
        "a, diverged, swarm-diverged",
        "b, diverged, swarm-diverged",
        "w, diverged, swarm-diverged",
        "a, comparing, managers-quarantined",
        "c, merging, managers-quarantined"
    })
    void showsOnlyTheSplit(String viewer, String state, String code) {
        quarantine(state, code);

        ClusterReport cluster = statusOn(viewer);

        assertThat(keys(cluster)).containsExactly(code + "/swarm");
        assertThat(text(cluster))
                .containsPattern("a .* leader +ready .*in the cluster led by a\n")
                .containsPattern("b .* leader +ready .*in the cluster led by b\n")
                .containsPattern("w .* worker +ready .*in the cluster led by b\n")
                .containsPattern("db +unknown")
                .doesNotContain("down", "restart docker", "Fault tolerance");
    }

    @Test
    void reportsTwoLeadersWithoutAQuarantine() {
        assertThat(keys(statusOn("c"))).containsExactly("two-leaders/swarm");
    }

    @Test
    void keepsTheFaultsThatTheSplitDoesNotExplain() {
        quarantine("comparing", "managers-quarantined");
        problem("a", "data-left-behind", "files", "b");
        problem("b", "service-degraded", "db");
        problem("b", "service-unreachable", "web", "c");
        // The worker's Docker has stopped, so no side reaches it.
        manager("b", "b", List.of("a", "b", "c"), List.of("b", "c"));
        reportsNodeDown("b", "w");

        ClusterReport cluster = statusOn("a");

        assertThat(keys(cluster))
                .contains("data-left-behind/files", "service-degraded/db", "service-unreachable/web", "node-down/w")
                .doesNotContain("node-down/b", "data-host-unavailable/db");
        assertThat(text(cluster)).containsPattern("db +down");
        assertThat(cluster.findings().filter(finding -> finding.subject().equals("web")))
                .flatExtracting(Finding::remedy)
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"INACTIVE", "NO_LEADER", "WORKER"})
    void raisesNoAlarmAboutAHostThatIsChangingSides(String dockerState) {
        reports.put("a", (ObjectNode) Reports.parse("{\"node\": \"a\"}"));
        report("a").withObject("/swarm").put("state", dockerState);
        if (dockerState.equals("NO_LEADER")) {
            problem("a", "swarm-no-leader", "swarm");
        }
        quarantine("merging", "managers-quarantined");

        ClusterReport cluster = statusOn("b");

        assertThat(cluster.findings().filter(Finding::isProblem)).isEmpty();
        assertThat(text(cluster)).containsPattern("a .*waiting for the two sides of the Swarm to be merged");
    }

    @Test
    void doesNotMistakeAnElectionForASplit() {
        reports.clear();
        // b has not noticed yet that c has replaced the failed leader.
        manager("b", "a", List.of("a", "b", "c"), HOSTS);
        manager("c", "c", List.of("a", "b", "c"), List.of("b", "c", "w"));
        reportsNodeDown("c", "a");

        assertThat(keys(statusOn("b"))).containsExactly("node-down/a", "overlay-broken/a");
    }

    private ObjectNode report(String name) {
        return reports.computeIfAbsent(name, _ -> (ObjectNode) Reports.parse("{\"node\": \"" + name + "\"}"));
    }

    private void manager(String name, String leader, List<String> raftGroup, List<String> ready) {
        ObjectNode swarm = report(name).putObject("swarm");
        swarm.put("state", "HAS_LEADER")
                .put("nodeId", "id-" + name)
                .put("clusterId", "one")
                .put("leader", leader);
        for (String host : raftGroup) {
            swarm.withArrayProperty("managers")
                    .addObject()
                    .put("id", "id-" + host)
                    .put("hostname", host)
                    .put("leader", host.equals(leader))
                    .put("reachability", ready.contains(host) ? "reachable" : "unreachable");
        }
        for (String host : HOSTS) {
            swarm.withArrayProperty("nodes")
                    .addObject()
                    .put("id", "id-" + host)
                    .put("hostname", host)
                    .put("role", host.equals("w") ? "worker" : "manager")
                    .put("ready", ready.contains(host))
                    .put("state", ready.contains(host) ? "ready" : "down");
        }
    }

    private void reportsNodeDown(String reporter, String node) {
        problem(reporter, "node-down", node);
        problem(reporter, "overlay-broken", node);
    }

    private void problem(String reporter, String code, String subject, String... failsOn) {
        ObjectNode problem = report(reporter)
                .withArrayProperty("problems")
                .addObject()
                .put("code", code)
                .put("subject", subject);
        List.of(failsOn).forEach(problem.putArray("failsOn")::add);
    }

    private void quarantine(String state, String code) {
        report("a")
                .withObject("/swarm/quarantine")
                .put("state", state)
                .putArray("blocked")
                .add("b")
                .add("c");
        problem("a", code, "swarm");
    }

    private ClusterReport statusOn(String viewer) {
        ObjectNode cluster = (ObjectNode) Reports.parse("{}");
        cluster.withArrayProperty("agents")
                .addObject()
                .put("address", "this host")
                .set("status", reports.get(viewer));
        reports.forEach((name, report) -> {
            if (!name.equals(viewer)) {
                cluster.withArrayProperty("agents")
                        .addObject()
                        .put("address", "10.0.0." + (1 + HOSTS.indexOf(name)))
                        .set("status", report);
            }
        });
        return Reports.cluster(cluster, NOW);
    }

    private static List<String> keys(ClusterReport cluster) {
        return cluster.findings().map(Finding::key).toList();
    }

    private static String text(ClusterReport cluster) {
        return ClusterStatusText.format(cluster, /* verbose= */ true, Clock.fixed(NOW, ZoneOffset.UTC));
    }
}
