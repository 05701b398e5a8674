package dev.holdfast.agent.whatif;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three managers a, b and c. Clients are on eth0, the Swarm and its witness on eth1. */
class WhatIfTest {

    private static final Placements.Resources NOTHING = new Placements.Resources(0, 0);
    private static final List<String> HOSTS = List.of("a", "b", "c");

    private final ObjectNode cluster = new ObjectMapper().createObjectNode();
    private final List<Placements.Service> services = new ArrayList<>();

    @BeforeEach
    void threeManagers() throws Exception {
        for (int i = 1; i <= 3; i++) {
            cluster.withArrayProperty("agents").add(new ObjectMapper().readTree("""
                    {"address": "10.0.0.%1$d", "status": {"node": "%2$s",
                     "interfaces": {"eth0": ["10.0.0.%1$d/24"], "eth1": ["10.0.1.%1$d/24"]},
                     "instances": [{"name": "VI_1", "state": "%3$s", "interface": "eth0", "version": 2, "preempt": true,
                       "advertIntervalMillis": 1000, "effectivePriority": %4$d, "addresses": ["10.0.0.70/24"]}],
                     "healing": {"address": "10.0.1.%1$d",
                       "witnesses": [{"name": "gateway", "address": "10.0.1.254", "outcome": "answered"}]},
                     "peers": {"configured": 3},
                     "swarm": {"enabled": true, "state": "HAS_LEADER", "policy": "guarded", "nodeId": "id-%2$s", "managers": [
                       {"id": "id-a", "hostname": "pi", "endpoint": "10.0.1.1:2377", "reachability": "reachable", "leader": true},
                       {"id": "id-b", "hostname": "pi", "endpoint": "10.0.1.2:2377", "reachability": "reachable"},
                       {"id": "id-c", "hostname": "pi", "endpoint": "10.0.1.3:2377", "reachability": "reachable"}]}}}
                    """.formatted(
                                    i, HOSTS.get(i - 1), i == 1 ? "MASTER" : "BACKUP", 110 - 10 * i)));
        }
        service("web", List.of(), NOTHING, "id-a", "id-c");
    }

    private void service(String name, List<String> constraints, Placements.Resources reserved, String... nodes) {
        SwarmService spec = new SwarmService(name, name, nodes.length, Map.of(), List.of(), 1, false, false, false);
        services.add(new Placements.Service(spec, constraints, List.of(), reserved, List.of(nodes)));
    }

    private JsonNode lose(String lost) {
        List<Placements.Node> nodes = HOSTS.stream()
                .map(host -> new Placements.Node(
                        "id-" + host,
                        "pi",
                        "",
                        true,
                        Map.of("node.role", "manager", "node.labels.Disk", host.equals("a") ? "ssd" : "card"),
                        new Placements.Resources(4, 1000)))
                .toList();
        return WhatIf.forecast(List.of(lost.split(" ", -1)), cluster, new Placements(nodes, services));
    }

    private void onAllHosts(String path, Consumer<ObjectNode> change) {
        cluster.path("agents").forEach(agent -> change.accept(agent.withObject("/status" + path)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a              | moves to b within 3.7 s | true  | ''
            10.0.1.1       | moves to b within 3.7 s | true  | ''
            B              | stays on a              | true  | ''
            gateway        | stays on a              | true  | ''
            a b            | moves to c              | false | quorum-lost
            a b 10.0.1.254 | moves to c              | false | witness-silent
            a b c          | no host can take it     | false | not-master
            eth1           | stays on a              | false | witness-silent
            10.0.0.0/24    | its network is down     | true  | ''
            """)
    void predictsAddressQuorumAndHealing(String lost, String address, boolean quorum, String reason) {
        JsonNode forecast = lose(lost);

        assertThat(forecast.at("/addresses/0/text").asText()).contains(address);
        assertThat(forecast.at("/swarm/keepsQuorum").asBoolean()).isEqualTo(quorum);
        assertThat(forecast.at("/healing/reason").asText()).isEqualTo(reason);
    }

    @Test
    void aHostWhoseTrackedPortIsClosedTakesTheAddressToHeal() {
        ObjectNode instance = cluster.withObject("/agents/2/status/instances/0").put("state", "FAULT");
        instance.putArray("faults").add("swarm health");

        assertThat(lose("a b").at("/healing/plan").asText()).isEqualTo("force");
        assertThat(lose("a b").at("/addresses/0/text").asText()).contains("moves to c when Docker reports");
        assertThat(lose("a").at("/addresses/0/text").asText()).contains("moves to b");
        instance.withArrayProperty("faults").add("script haproxy");
        assertThat(lose("a b").at("/healing/reason").asText()).isEqualTo("not-master");
    }

    @Test
    void healingWaitsLongOnlyWhileEveryServiceRuns() {
        assertThat(lose("a b").at("/healing/afterSeconds").asInt()).isEqualTo(600);
        assertThat(lose("a c").at("/healing/afterSeconds").asInt()).isEqualTo(30);
    }

    @Test
    void aTaskThatMustNotRunTwiceIsFrozenOnEveryHostAndEndsTheWait() {
        SwarmService once =
                new SwarmService("db", "db", 1, Map.of("holdfast.once", "true"), List.of(), 1, false, false, false);
        services.add(new Placements.Service(once, List.of(), List.of(), NOTHING, List.of("id-worker")));

        assertThat(lose("a b").at("/healing/afterSeconds").asInt()).isEqualTo(30);
        assertThat(Stream.of("a", "b", "c")
                        .filter(host -> lose(host).path("notes").toString().contains("db must not run twice")))
                .as("the hosts whose loss causes an election")
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /swarm,               policy,   observe,   would-force, quorum-lost
            /swarm,               policy,   quorum,    refuse,      no-majority
            /swarm/diagnosis,     reason,   disk-full, refuse,      disk-full
            /healing,             autolock, true,      refuse,      autolock
            /healing/witnesses/0, outcome,  elsewhere, refuse,      witness-elsewhere
            """)
    void theSetupOfTheSurvivorCounts(String path, String field, String value, String plan, String reason) {
        cluster.withObject("/agents/1/status" + path).put(field, value);

        JsonNode forecast = lose("a c");

        assertThat(forecast.at("/healing/plan").asText()).isEqualTo(plan);
        assertThat(forecast.at("/healing/reason").asText()).isEqualTo(reason);
        assertThat(forecast.at("/services/0/outcome").asText()).isEqualTo("no-leader");
    }

    @Test
    void aServiceNeedsANodeThatFits() {
        service("pinned", List.of("Node.Labels.Disk == SSD"), NOTHING, "id-a");
        service("free", List.of("node.role==manager", "node.labels.gpu != yes"), NOTHING, "id-a");
        for (String name : List.of("big1", "big2", "big3")) {
            service(name, List.of(), new Placements.Resources(0, 600), "id-a");
        }

        JsonNode forecast = lose("a");

        assertThat(forecast.findValuesAsText("outcome"))
                .containsExactly("runs", "no-place", "moves", "moves", "moves", "no-place");
        assertThat(WhatIf.text(forecast))
                .contains("pinned stops and has no place to run. It needs Node.Labels.Disk == SSD.");
    }

    @Test
    void aTrackedInterfaceTakesTheAddressWithIt() {
        onAllHosts(
                "/instances/0",
                instance -> instance.putArray("trackers")
                        .addObject()
                        .put("kind", "interface")
                        .put("name", "eth1")
                        .put("state", "UP"));

        assertThat(lose("eth1").at("/addresses/0/holders")).isEmpty();
    }

    @Test
    void aLostHeartbeatLinkMakesEveryHostMaster() {
        onAllHosts("/instances/0", instance -> instance.put("interface", "eth1").put("trackInterface", false));

        assertThat(lose("eth1").at("/addresses/0/holders")).hasSize(3);
    }

    @Test
    void anUnknownNameGetsTheKnownOnes() {
        assertThatThrownBy(() -> lose("d")).hasMessageContainingAll("'d'", "a, b, c", "gateway", "10.0.1.0/24", "eth1");
    }

    @Test
    void aForecastDuringASplitBrainSaysThatItMayBeWrong() {
        assertThat(WhatIf.text(lose("a"))).doesNotContain("may be wrong");
        cluster.withArray("/agents/0/status/problems").addObject().put("code", "adverts-refused");

        assertThat(WhatIf.text(lose("a"))).contains("may be wrong");
    }

    @Test
    void aServiceThatIsNeverRestartedDoesNotMove() {
        SwarmService job = new SwarmService("job", "job", 1, Map.of(), List.of(), 1, false, false, true);
        services.add(new Placements.Service(job, List.of(), List.of(), NOTHING, List.of("id-a")));
        assertThat(lose("a").at("/services/1/outcome").asText()).isEqualTo("ends");
    }

    @Test
    void aWorkerOnALostNetworkLosesItsTasks() {
        onAllHosts("/swarm", swarm -> {
            swarm.withArrayProperty("managers").remove(2);
            swarm.withArrayProperty("managers").remove(1);
        });
        var worker = new Placements.Node("id-c", "c", "10.0.1.3", true, Map.of(), NOTHING);
        JsonNode forecast = WhatIf.forecast(List.of("eth1"), cluster, new Placements(List.of(worker), services));
        assertThat(WhatIf.text(forecast)).contains("web keeps running, with 1 of its 2 tasks");
    }

    @Test
    void hostsWithOneNameMakeTheForecastUnsure() {
        onAllHosts("", status -> status.put("node", "pi"));
        assertThat(WhatIf.text(lose("10.0.0.1"))).contains("Several hosts are called pi");
    }

    /** These hosts have one name, so only the id ties a service to one of them. */
    @Test
    void aServiceThatCouldStartWithoutItsDataStopsHealing() {
        SwarmService db = new SwarmService("db", "db", 1, Map.of(), List.of(), 1, false, true, false);
        services.add(new Placements.Service(db, List.of(), List.of(), NOTHING, List.of("id-a")));
        assertThat(WhatIf.text(lose("a b")))
                .contains("[data-at-risk]", "--constraint-add node.id==id-a db", "holdfast heal now");
        assertThat(WhatIf.text(lose("a"))).contains("another node without its data");
        assertThat(lose("b c").at("/healing/plan").asText()).isEqualTo("force");
        services.set(
                1, new Placements.Service(db, List.of("node.labels.Disk==ssd"), List.of(), NOTHING, List.of("id-a")));
        assertThat(lose("a b").at("/healing/plan").asText()).isEqualTo("force");
    }

    @Test
    void aHostThatCannotListTheServicesPromisesNoHeal() {
        assertThat(WhatIf.text(WhatIf.forecast(List.of("a", "b"), cluster, null)))
                .contains("depends on the services", "Run this on a manager")
                .doesNotContain("after Docker reports");
    }

    @Test
    void anUnnamedVolumeOnTheSurvivorStopsHealing() {
        onAllHosts(
                "",
                status -> status.withObject("/swarm/services")
                        .putArray("unnamedVolumes")
                        .add("db"));
        assertThat(WhatIf.text(lose("a b"))).contains("[data-at-risk]", "each VOLUME of db");
    }
}
