package dev.holdfast.agent.monitoring.whatif;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.RecoveryLosses;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the forecasts for a cluster of three managers: "a" (priority 100) is the VRRP MASTER and the Swarm's leader,
 * "b" (90) and "c" (80) are BACKUPs. The VIP is on eth0 (10.0.0.0/24). The Swarm and its witness (the gateway
 * 10.0.1.254, which a host must reach before it forces a new cluster) are on eth1 (10.0.1.0/24).
 *
 * <p>All three Swarm nodes have the host name "pi" and 1,000 bytes of memory. Only "a" has the label {@code Disk=ssd}.
 * The first service, "web", has a task on "a" and one on "c".
 */
class WhatIfTest {

    private static final Placements.Resources NO_RESOURCES =
            new Placements.Resources(/* nanoCpus= */ 0, /* memoryBytes= */ 0);
    private static final List<String> HOSTS = List.of("a", "b", "c");

    private final ObjectNode cluster = new ObjectMapper().createObjectNode();
    private final List<Placements.Service> services = new ArrayList<>();

    private final List<HypotheticalLoss> requestedLosses = new ArrayList<>();

    @BeforeEach
    void createCluster() throws Exception {
        addAgent("a", /* lastOctet= */ 1, "MASTER", /* priority= */ 100);
        addAgent("b", /* lastOctet= */ 2, "BACKUP", /* priority= */ 90);
        addAgent("c", /* lastOctet= */ 3, "BACKUP", /* priority= */ 80);
        addService("web", /* constraints= */ List.of(), NO_RESOURCES, "id-a", "id-c");
    }

    private void addAgent(String name, int lastOctet, String vrrpState, int priority) throws Exception {
        String json = """
                    {"address": "10.0.0.%1$d", "status": {"node": "%2$s",
                     "interfaces": {"eth0": ["10.0.0.%1$d/24"], "eth1": ["10.0.1.%1$d/24"]},
                     "instances": [{"name": "VI_1", "state": "%3$s", "interface": "eth0", "version": 2, "preempt": true, "trackInterface": true, "downTimerAdvertisements": 3,
                       "advertisementIntervalMillis": 1000, "effectivePriority": %4$d, "addresses": ["10.0.0.70/24"]}],
                     "peers": {"configured": 3},
                     "swarm": {"witnesses": [{"name": "gateway", "address": "10.0.1.254", "answers": true}],
                    "state": "HAS_LEADER", "policy": "guarded", "nodeId": "id-%2$s", "managers": [
                       {"id": "id-a", "hostname": "pi", "endpoint": "10.0.1.1:2377", "reachability": "reachable", "leader": true},
                       {"id": "id-b", "hostname": "pi", "endpoint": "10.0.1.2:2377", "reachability": "reachable"},
                       {"id": "id-c", "hostname": "pi", "endpoint": "10.0.1.3:2377", "reachability": "reachable"}]}}}
                    """.formatted(lastOctet, name, vrrpState, priority);
        cluster.withArrayProperty("agents").add(new ObjectMapper().readTree(json));
    }

    private void addService(String name, List<String> constraints, Placements.Resources reserved, String... nodes) {
        SwarmService spec = spec(name, nodes.length, /* localData= */ false, /* oneShot= */ false);
        services.add(new Placements.Service(spec, constraints, List.of(), reserved, List.of(nodes)));
    }

    private void addServiceOnA(SwarmService spec) {
        services.add(new Placements.Service(
                spec, /* constraints= */ List.of(), /* architectures= */ List.of(), NO_RESOURCES, List.of("id-a")));
    }

    private static SwarmService spec(String name, int replicas, boolean localData, boolean oneShot) {
        return new SwarmService(
                name,
                name,
                new SwarmService.Mode.Replicated(replicas),
                /* labels= */ Map.of(),
                /* ports= */ List.of(),
                /* version= */ 1,
                /* updating= */ false,
                localData,
                oneShot,
                new SwarmService.Template(
                        List.of(),
                        List.of(),
                        Placements.Resources.ZERO,
                        /* onePerNode= */ false,
                        /* sharedData= */ false,
                        /* restartDelayMillis= */ 5_000,
                        /* startFirst= */ false));
    }

    /** Returns the forecast, as JSON, for the loss of the given hosts, networks or witnesses, separated by spaces. */
    private JsonNode lose(String lost) {
        List<Placements.Node> nodes = HOSTS.stream()
                .map(host -> new Placements.Node(
                        "id-" + host,
                        Optional.of("pi"),
                        /* address= */ Optional.empty(),
                        /* takesTasks= */ true,
                        Map.of("node.role", "manager", "node.labels.Disk", host.equals("a") ? "ssd" : "card"),
                        new Placements.Resources(/* nanoCpus= */ 4, /* memoryBytes= */ 1000)))
                .toList();
        return forecast(List.of(lost.split(" ", -1)), Optional.of(new Placements(nodes, services)));
    }

    private void onAllHosts(String path, Consumer<ObjectNode> change) {
        cluster.path("agents").forEach(agent -> change.accept(agent.withObject("/status" + path)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # lost         | virtual address         | keeps quorum | reason for healing or not healing
            a              | fails over to b within 3.7 s | true  | ''
            10.0.1.1       | fails over to b within 3.7 s | true  | ''
            B              | stays on a              | true  | ''
            gateway        | stays on a              | true  | ''
            a b            | fails over to c              | false | quorum-lost
            a b 10.0.1.254 | fails over to c              | false | witness-unreachable
            a b c          | no host can take it     | false | not-master
            eth1           | stays on a              | false | witness-unreachable
            10.0.0.0/24    | its network is down     | true  | ''
            """)
    void predictsVipQuorumAndRecovery(String lost, String addressOutcome, boolean keepsQuorum, String healReason) {
        JsonNode forecast = lose(lost);

        assertThat(forecast.at("/addresses/0/text").asText()).contains(addressOutcome);
        assertThat(forecast.at("/swarm/keepsQuorum").asBoolean()).isEqualTo(keepsQuorum);
        assertThat(forecast.at("/healing/reason").asText()).isEqualTo(healReason);
    }

    @Test
    void failsOverToHostWithFailedSwarmTrackerOnceQuorumIsLost() {
        // Only its Swarm tracker keeps c in FAULT.
        ObjectNode instance = cluster.withObject("/agents/2/status/instances/0").put("state", "FAULT");
        instance.putArray("faults").add("swarm health");
        instance.putArray("trackers")
                .addObject()
                .put("kind", "swarm")
                .put("state", "DOWN")
                .put("fault", true);

        assertThat(lose("a b").at("/healing/plan").asText()).isEqualTo("force");
        assertThat(lose("a b").at("/addresses/0/text").asText()).contains("fails over to c once Docker reports");
        assertThat(lose("a").at("/addresses/0/text").asText()).contains("fails over to b");

        // With a second fault, c stays in FAULT, so no host is left to recover the Swarm.
        instance.withArrayProperty("faults").add("script haproxy");
        assertThat(lose("a b").at("/healing/reason").asText()).isEqualTo("not-master");
    }

    @Test
    void movesServiceOnlyToNodeThatMeetsConstraintsAndReservations() {
        addService("pinned", List.of("Node.Labels.Disk == SSD"), NO_RESOURCES, "id-a");
        addService("free", List.of("node.role==manager", "node.labels.gpu != yes"), NO_RESOURCES, "id-a");
        for (String name : List.of("big1", "big2", "big3")) {
            addService(name, List.of(), new Placements.Resources(/* nanoCpus= */ 0, /* memoryBytes= */ 600), "id-a");
        }

        JsonNode forecast = lose("a");

        // In order: web, pinned, free, big1, big2, big3. The nodes b and c have room for one big service each.
        assertThat(forecast.findValuesAsText("outcome"))
                .containsExactly("runs", "no-place", "moves", "moves", "moves", "no-place");
        assertThat(text(forecast))
                .contains("pinned stays down, because no remaining node can run it. It needs Node.Labels.Disk == SSD.");
    }

    @Test
    void leavesVipWithoutOwnerWhenTrackedInterfaceIsLost() {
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
    void makesEveryHostMasterWhenUntrackedVrrpLinkIsLost() {
        onAllHosts("/instances/0", instance -> instance.put("interface", "eth1").put("trackInterface", false));

        assertThat(lose("eth1").at("/addresses/0/holders")).hasSize(3);
    }

    @Test
    void rejectsUnknownNameAndListsKnownNames() {
        assertThatThrownBy(() -> lose("d")).hasMessageContainingAll("'d'", "a, b, c", "gateway", "10.0.1.0/24", "eth1");
    }

    @Test
    void warnsThatForecastMayBeWrongWhileAdvertisementsAreRejected() {
        assertThat(text(lose("a"))).doesNotContain("may be wrong");
        cluster.withArray("/agents/0/status/problems").addObject().put("code", "advertisements-rejected");

        assertThat(text(lose("a"))).contains("may be wrong");
    }

    @Test
    void doesNotMoveServiceThatIsNeverRestarted() {
        addServiceOnA(spec("job", 1, /* localData= */ false, /* oneShot= */ true));
        assertThat(lose("a").at("/services/1/outcome").asText()).isEqualTo("ends");
    }

    @Test
    void losesTasksOfWorkerOnLostNetwork() {
        // With a as the only manager, the quorum survives the loss of the network.
        onAllHosts("/swarm", swarm -> {
            swarm.withArrayProperty("managers").remove(2);
            swarm.withArrayProperty("managers").remove(1);
        });
        var worker = new Placements.Node(
                "id-c",
                Optional.of("c"),
                Optional.of("10.0.1.3"),
                /* takesTasks= */ true,
                /* attributes= */ Map.of(),
                NO_RESOURCES);
        JsonNode forecast = forecast(List.of("eth1"), Optional.of(new Placements(List.of(worker), services)));
        assertThat(text(forecast)).contains("web keeps running with 1 of its 2 tasks");
    }

    @Test
    void warnsAboutDuplicateHostNames() {
        onAllHosts("", status -> status.put("node", "pi"));
        assertThat(text(lose("10.0.0.1"))).contains("Several hosts are named pi");
    }

    @Test
    void keepsStatefulServiceWithItsHostUnlessThePolicyIsObserve() {
        addServiceOnA(spec("db", 1, /* localData= */ true, /* oneShot= */ false));
        assertThat(text(lose("a b"))).contains("db is down until its host returns");
        assertThat(text(lose("a"))).contains("db is down until its host returns");
        assertThat(text(lose("a b gateway"))).contains("db is down until the Swarm has a leader");

        onAllHosts("/swarm", swarm -> swarm.put("policy", "observe"));
        assertThat(text(lose("a"))).contains("db restarts on another node without its data");
    }

    @Test
    void movesStatefulEntryPointUnlessTheSwarmIsRecovered() {
        SwarmService db = spec("dns", 1, /* localData= */ true, /* oneShot= */ false);
        addServiceOnA(new SwarmService(
                db.id(),
                db.name(),
                db.mode(),
                db.labels(),
                List.of(new SwarmService.PublishedPort("udp", 53, /* ingress= */ true)),
                db.version(),
                db.updating(),
                db.localData(),
                db.oneShot(),
                db.template()));
        assertThat(text(lose("a"))).contains("dns restarts on another node without its data");
        assertThat(text(lose("a b"))).contains("dns is down until its host returns");
    }

    @Test
    void namesTheServicesAndContainersThatARecoveryWouldEmptyOrDelete() {
        assertThat(text(lose("a b")))
                .contains("restart with empty anonymous volumes: anon.", "started with --rm: scratch.");
        assertThat(text(lose("a b gateway"))).doesNotContain("anon", "scratch");
    }

    @Test
    void asksRecoveringManagerForForecastWhenRunOnWorker() {
        assertThat(text(forecast(List.of("a", "b"), Optional.empty())))
                .contains("c forces a new cluster 30 s after", "run this command on a manager");
        assertThat(requestedLosses)
                .containsExactly(new HypotheticalLoss(
                        Set.of("id-a", "id-b"),
                        Set.of("a", "b"),
                        /* witnesses= */ Set.of(),
                        /* cutOff= */ Set.of(),
                        Set.of("c")));
    }

    private JsonNode forecast(List<String> lost, Optional<Placements> placements) {
        return JsonCodec.toTree(WhatIf.forecast(
                lost,
                Reports.cluster(cluster, Instant.EPOCH),
                placements,
                (_, request) -> fakeRecoveryForecast(((PeerRequest.WhatIf) request).loss())));
    }

    /** Stands in for the recovery forecast, which is tested in swarm-heal. */
    private PeerReply fakeRecoveryForecast(HypotheticalLoss loss) {
        requestedLosses.add(loss);
        if (loss.witnesses().isEmpty() && loss.cutOff().isEmpty()) {
            return reply(PeerReply.Forecast.Verdict.FORCE, Reason.QUORUM_LOST);
        }
        return reply(PeerReply.Forecast.Verdict.REFUSE, Reason.WITNESS_UNREACHABLE);
    }

    private static PeerReply reply(PeerReply.Forecast.Verdict verdict, Reason reason) {
        return new PeerReply.Forecast(
                verdict,
                reason,
                /* explanation= */ "",
                /* afterSeconds= */ 30,
                /* delay= */ Optional.empty(),
                /* delegate= */ Optional.empty(),
                /* restartObstacle= */ Optional.empty(),
                Optional.of(new RecoveryLosses(List.of("anon"), Optional.of(List.of("scratch")))));
    }

    private static String text(JsonNode forecast) {
        return Reports.read(forecast, WhatIf.class).text();
    }
}
