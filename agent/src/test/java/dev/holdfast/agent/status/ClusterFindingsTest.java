package dev.holdfast.agent.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What is wrong between hosts, and what is not. */
class ClusterFindingsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Instant NOW = Instant.parse("2026-12-23T20:00:00Z");

    /** Hosts as {@code NAME STATE VRID PRIORITY SECONDS-IN-STATE}; {@code NAME -} does not answer. */
    private static ObjectNode cluster(String hosts) throws Exception {
        String agents = Arrays.stream(hosts.split(", "))
                .map(host -> host.split(" "))
                .map(words -> words[1].equals("-")
                        ? """
                        {"address": "%1$s", "node": "%1$s", "error": "no answer within 2000 ms"}""".formatted(words[0])
                        : """
                        {"address": "%s", "status": {"node": "%s", "instances": [{"name": "VI_1", "state": "%s",
                         "vrid": %s, "version": 2, "advertIntervalMillis": 1000, "priority": %s, "effectivePriority": %s,
                         "since": "%s", "addresses": ["10.0.0.70/24", "10.0.0.71/24"], "master": null}]}}""".formatted(
                                        words[0],
                                        words[0],
                                        words[1],
                                        words[2],
                                        words[3],
                                        words[3],
                                        NOW.minusSeconds(Long.parseLong(words[4]))))
                .collect(Collectors.joining(",", "{\"agents\": [", "]}"));
        return (ObjectNode) JSON.readTree(agents);
    }

    private static String codes(ClusterReport all) {
        return all.findings().map(found -> found.code().label()).collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a MASTER 51 100 60, b BACKUP 51 90 60                      | ''
            a MASTER 51 100 60                                         | ''
            a MASTER 51 100 60, b MASTER 51 90 60                      | two-masters
            a MASTER 51 100 60, b MASTER 52 90 60                      | two-masters
            a MASTER 51 100 60, b MASTER 51 90 1                       | ''
            a BACKUP 51 100 60, b FAULT 51 90 60                       | no-master
            a MASTER 51 100 60, b FAULT 51 90 60                       | nobody-takes-over
            a MASTER 51 100 60, b -                                    | host-silent nobody-takes-over
            a MASTER 51 100 60, b -, c BACKUP 51 90 60                 | host-silent
            a MASTER 51 100 60, b BACKUP 51 100 60                     | duplicate-priority
            """)
    void whatIsWrongBetweenHostsHasItsName(String hosts, String expected) throws Exception {
        assertThat(codes(Reports.cluster(cluster(hosts), NOW))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            100, -5,  true,  weight-too-small
            100, -10, true,  weight-too-small
            100, -11, true,  ''
            100, 2,   true,  weight-too-small
            100, 11,  true,  ''
            100, 0,   true,  ''
            100, -50, false, weight-too-small
            255, -200, true, weight-too-small
            """)
    void aWeightMustBeAbleToMoveTheAddress(int priority, int weight, boolean preempt, String expected)
            throws Exception {
        ObjectNode all = cluster("a MASTER 51 " + priority + " 60, b BACKUP 51 90 60");
        for (JsonNode agent : all.path("agents")) {
            agent.withObject("/status/instances/0")
                    .put("preempt", preempt)
                    .putArray("trackers")
                    .addObject()
                    .put("kind", "script")
                    .put("state", "UP")
                    .put("weight", weight);
        }

        assertThat(codes(Reports.cluster(all, NOW))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"true, true, ''", "false, false, ''", "true, false, alerts-missing", "false, true, alerts-missing"})
    void allHostsThatAnswerSendAlertsOrNone(boolean a, boolean b, String expected) throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, b BACKUP 51 90 60, c -");
        all.withObject("/agents/0/status/alerts")
                .set("receivers", JSON.valueToTree(a ? List.of("alerts.url") : List.of()));
        all.withObject("/agents/1/status/alerts")
                .set("receivers", JSON.valueToTree(b ? List.of("alerts.url") : List.of()));

        assertThat(codes(Reports.cluster(all, NOW))).isEqualTo(("host-silent " + expected).strip());
    }

    @ParameterizedTest
    @CsvSource({"one, a, b, two-leaders", "one, a, a, ''", "one, b, a, ''", "other, a, b, ''"})
    void twoLeadersOfOneSwarmAreAProblem(String clusterOfB, String leaderOfA, String leaderOfB, String expected)
            throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, b BACKUP 51 90 60");
        for (int i = 0; i < 2; i++) {
            all.withObject("/agents/" + i + "/status/swarm")
                    .put("enabled", true)
                    .put("state", "HAS_LEADER")
                    .put("nodeId", i == 0 ? "a" : "b")
                    .put("clusterId", i == 0 ? "one" : clusterOfB)
                    .putArray("managers")
                    .addObject()
                    .put("id", i == 0 ? leaderOfA : leaderOfB)
                    .put("leader", true);
        }

        assertThat(codes(Reports.cluster(all, NOW))).isEqualTo(expected);
    }

    @Test
    void missingHostsAreCountedAndTimed() throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, b -, c -");
        all.withObject("/agents/1").put("answeredAt", NOW.minusSeconds(150).toString());

        assertThat(Reports.cluster(all, NOW).findings())
                .extracting(Finding::text)
                .anyMatch(text -> text.startsWith("b is not responding for 2 min:"))
                .contains(
                        "nobody would take over 10.0.0.70 and 1 more: 2 of 3 hosts are not available, unless keepalived runs there");
    }

    /** Another id for the same address: each host hears adverts, and obeys none. */
    @Test
    void twoMastersAreToldWithWhatKeepsThemApart() throws Exception {
        ClusterReport all = Reports.cluster(cluster("a MASTER 51 100 60, b MASTER 52 90 60"), NOW);

        assertThat(all.problems().getFirst().text())
                .isEqualTo("a and b both hold 10.0.0.70 and 1 more, because they don't hear each other:"
                        + " their virtual router ids differ, 51 and 52");
    }

    @Test
    void eachAddressHasItsHolderAndWhoIsNext() throws Exception {
        ClusterReport all = Reports.cluster(cluster("a BACKUP 51 80 60, b MASTER 51 100 60, c BACKUP 51 90 60"), NOW);

        assertThat(JsonCodec.tree(all.addresses()))
                .isEqualTo(JSON.readTree(
                        "[{\"addresses\": [\"10.0.0.70\", \"10.0.0.71\"], \"holder\": \"b\", \"next\": \"c\"}]"));
    }

    /** Whoever answers on port 9651 could otherwise have an operator run what he likes. */
    @Test
    void commandsComeFromThisHostAlone() throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, b BACKUP 51 90 60");
        for (JsonNode agent : all.path("agents")) {
            ((ObjectNode) agent.path("status")).putArray("problems").addObject().put("remedy", "rm -rf /");
        }
        ((ObjectNode) all.path("agents").path(0)).put("address", "this host");

        assertThat(Reports.cluster(all, NOW).findings())
                .extracting(problem -> problem.remedy().getFirst())
                .containsExactly("rm -rf /", Advice.remedy(Code.OTHER, "b"));
    }

    @ParameterizedTest
    @CsvSource({"1", "20000"})
    void aShortStatusDoesNotGrowIntoMegabytes(int differentAddresses) throws Exception {
        ObjectNode all = cluster("n".repeat(250) + " MASTER 51 100 60");
        ObjectNode instance = all.withObject("/agents/0/status/instances/0");
        ArrayNode addresses = instance.put("vrid", Integer.MAX_VALUE).putArray("addresses");
        for (int i = 0; i < 20_000; i++) {
            addresses.add("fe80::" + i % differentAddresses);
        }

        assertThat(JsonCodec.write(Reports.cluster(all, NOW)).length()).isLessThan(1 << 20);
        assertThat(ClusterStatusText.of(Reports.cluster(all, NOW), Clock.systemUTC())
                        .length())
                .isLessThan(2 << 20);
    }

    @Test
    void mixedTransportsAreReportedWhileThereIsStillOneMaster() throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, b BACKUP 51 90 60");
        all.withObject("/agents/0/status/instances/0").put("transport", "unicast");
        all.withObject("/agents/1/status/instances/0").put("transport", "multicast");

        assertThat(Reports.cluster(all, NOW).findings())
                .extracting(Finding::text)
                .anyMatch(text -> text.endsWith("unicast on a, multicast on b"));
    }

    @Test
    void forgetIsOnlyOfferedForAHostThatCanBeForgotten() throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, 10.0.0.2 -, 10.0.0.3 -");
        all.withObject("/agents/1").put("node", "b");
        all.withObject("/agents/2").put("node", "");

        assertThat(Reports.cluster(all, NOW).findings())
                .flatExtracting(Finding::remedy)
                .anyMatch(remedy -> remedy.endsWith("forget b"))
                .noneMatch(remedy -> remedy.endsWith("forget 10.0.0.3"));
    }

    private static ClusterReport swarm(String here, String other) throws Exception {
        return Reports.cluster((ObjectNode) JSON.readTree("""
                {"agents": [{"address": "this host", "status": {"node": "a", "swarm": %s}}, %s]}""".formatted(here, other)), NOW);
    }

    @Test
    void aHostThatIsCutOffDoesNotSpeakForTheSwarm() throws Exception {
        ClusterReport all = swarm("{\"enabled\": true, \"leader\": \"a\"}", """
                {"status": {"node": "b", "swarm": {"enabled": true, "master": true, "state": "NO_LEADER"},
                 "problems": [{"code": "swarm-no-leader", "severity": "error", "subject": "swarm", "text": "the Swarm has no leader"}]}}""");
        assertThat(ClusterStatusText.of(all, Clock.systemUTC()))
                .contains("b has no contact with the Swarm's leader, which a sees", "Swarm, as b sees it: NO_LEADER")
                .doesNotContain("the Swarm has no leader");
    }

    @Test
    void anOldViewOfALeaderDoesNotBlameTheOtherHosts() throws Exception {
        ClusterReport all =
                swarm("{\"enabled\": true, \"leader\": \"a\", \"observedAt\": \"" + NOW.minusSeconds(23) + "\"}", """
                {"status": {"node": "b", "swarm": {"enabled": true, "state": "NO_LEADER"},
                 "problems": [{"code": "swarm-no-leader", "severity": "error", "subject": "swarm", "text": "the Swarm has no leader"}]}}""");
        assertThat(ClusterStatusText.of(all, Clock.fixed(NOW, ZoneOffset.UTC)))
                .contains("the Swarm has no leader")
                .doesNotContain("no contact");
    }

    /** A MASTER whose engine hangs still has its old list. */
    @Test
    void theWorstViewDecidesHowManyManagersMayFail() throws Exception {
        String view = """
                {"enabled": true, "master": %s, "leader": "b",
                 "managers": [{"reachability": "%s"}, {"reachability": "reachable"}, {"reachability": "reachable"}]}""";
        ClusterReport all = swarm(
                view.formatted(true, "reachable"),
                "{\"status\": {\"node\": \"b\", \"swarm\": " + view.formatted(false, "unreachable") + "}}");
        assertThat(ClusterStatusText.of(all, Clock.systemUTC()))
                .contains("no manager may fail")
                .doesNotContain("managers that may fail");
    }

    @Test
    void aLeaderWhoseEngineHangsIsNotBelieved() throws Exception {
        String view = """
                {"enabled": true, "master": %s, "nodeId": "%2$s", "leader": "%2$s", "observedAt": "%3$s",
                 "managers": [{"id": "%2$s", "leader": true}]}""";
        ClusterReport all = swarm(
                view.formatted(true, "a", NOW.minusSeconds(24)),
                "{\"status\": {\"node\": \"b\", \"swarm\": " + view.formatted(false, "b", NOW) + "}}");
        assertThat(ClusterStatusText.of(all, Clock.fixed(NOW, ZoneOffset.UTC)))
                .contains("Swarm: leader b")
                .doesNotContain("two-leaders");
    }

    @Test
    void aMasterThatIsAWorkerDoesNotHideTheLeader() throws Exception {
        ClusterReport all = swarm("{\"enabled\": true, \"master\": true, \"state\": \"WORKER\"}", """
                {"status": {"node": "b", "swarm": {"enabled": true, "state": "HAS_LEADER", "leader": "b"}}}""");
        assertThat(ClusterStatusText.of(all, Clock.systemUTC())).contains("Swarm: leader b");
    }

    @Test
    void aManagerWhoseDockerIsDownDoesNotCountAsASpare() throws Exception {
        ClusterReport all = swarm("{\"enabled\": true, \"state\": \"DOCKER_DOWN\"}", """
                {"status": {"node": "b", "swarm": {"enabled": true, "master": true, "leader": "a", "managers": [{"reachability": "reachable"},
                 {"reachability": "reachable"}, {"hostname": "a", "reachability": "reachable"}]}}}""");
        assertThat(ClusterStatusText.of(all, Clock.systemUTC()))
                .contains("may be out of date", "no answer from a,")
                .doesNotContain("managers that may fail");
    }

    @Test
    void aSilentManagerDoesNotCountAsASpare() throws Exception {
        ClusterReport all = swarm("""
                {"enabled": true, "leader": "b", "managers": [{"reachability": "reachable"}, {"reachability": "reachable"},
                 {"endpoint": "10.0.0.2:2377", "hostname": "b", "reachability": "reachable"}]}""", """
                {"address": "10.0.0.2", "node": "b", "error": "no answer"}""");
        assertThat(ClusterStatusText.of(all, Clock.systemUTC()))
                .contains("may be out of date", "no answer from b,")
                .doesNotContain("managers that may fail");
    }

    @Test
    void aHostThatHasJoinedButNotStartedIsNoProblem() throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, b -");
        all.withObject("/agents/1").put("silence", "not-started");
        assertThat(Reports.cluster(all, NOW).problems()).isEmpty();
    }

    @Test
    void lostHostsAreOneEntryWithOneRemedy() throws Exception {
        ClusterReport all = Reports.cluster(cluster("a MASTER 51 100 60, b -, c -"), NOW);
        assertThat(all.problems()).hasSize(1);
        assertThat(all.findings())
                .flatExtracting(Finding::remedy)
                .singleElement()
                .asString()
                .startsWith("Switch on b and c,");
    }

    @Test
    void aBackupWithoutASecretDoesNotClaimToBeNext() throws Exception {
        ObjectNode all = cluster("c BACKUP 51 80 60");
        all.withObject("/agents/0/status/peers").put("enabled", false);
        assertThat(ClusterStatusText.of(Reports.cluster(all, NOW), Clock.systemUTC()))
                .contains("none known");
        assertThat(Reports.cluster(all, NOW).addresses().getFirst().next()).isNull();
    }

    @Test
    void aSplitSwarmIsOneFaultAndNoHostThatAnswersIsCalledDown() {
        String host = """
                {"node": "%1$s", "addresses": ["10.0.0.%1$s"], "problems": [{"code": "node-down", "subject": "cube%2$s", "text": "node cube%2$s is down"}],
                 "swarm": {"enabled": true, "nodeId": "%1$s", "managers": [{"id": "%1$s", "leader": true}],
                           "nodes": [{"hostname": "cube%2$s", "address": "10.0.0.%2$s"}]}}""";
        ClusterReport all = Reports.cluster(
                Reports.parse("{\"agents\": [{\"self\": true, \"status\": %s}, {\"status\": %s}]}"
                        .formatted(host.formatted(1, 2), host.formatted(2, 1))),
                NOW);

        assertThat(all.problems()).extracting(Finding::key).containsExactly("two-leaders/swarm");
        assertThat(ClusterStatusText.of(all, Clock.systemUTC()))
                .contains("\n  also: 2 says: the Swarm's leader does not hear Docker on 1 [node-down]\n")
                .doesNotContain("is down");
    }

    @ParameterizedTest
    @CsvSource({
        "SWARM_NO_LEADER, false",
        "SERVICES_NOT_WHOLE, false",
        "NODE_DOWN, false",
        "DOCKER_DOWN, true",
        "INSTANCE_FAULT, true"
    })
    void aHostInMaintenanceHidesOnlyItsOwnProblems(Code code, boolean hidden) {
        assertThat(new MaintenanceStatus(true, List.of()).explains(new Finding(code, "x", "", ""), List.of()))
                .isEqualTo(hidden);
    }

    @Test
    void maintenanceHidesNoOutageOfAServiceAddress() throws Exception {
        ObjectNode all = cluster("a MASTER 51 100 60, b FAULT 51 90 60");
        all.withObject("/agents/1/status").put("maintenance", true);
        assertThat(Reports.cluster(all, NOW).problems()).isEmpty();

        all.withArray("/agents/0/status/serviceAddresses")
                .addObject()
                .put("address", "10.0.0.53")
                .putArray("ready")
                .add("b");
        assertThat(Reports.cluster(all, NOW).problems())
                .singleElement()
                .asString()
                .contains("no host holds 10.0.0.53", "maintenance off");
    }
}
