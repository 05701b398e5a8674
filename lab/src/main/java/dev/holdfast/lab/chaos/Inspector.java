package dev.holdfast.lab.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.chaos.Evidence.Symptom;
import dev.holdfast.lab.shop.FailoverTool;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Examines a cluster after an episode with violations, and records its state for a person to read. */
final class Inspector {

    private static final String NETWORK = ChaosCluster.PREFIX + "default";
    private static final String STANDALONE = "/containers/" + ChaosCluster.STANDALONE + "/json";
    private static final String FORWARDING_ERROR = "failed to add peer entry";
    private static final Pattern PORT_ERROR = Pattern.compile(":(\\d+) failed: port is already allocated");

    /** Lists the state as one engine sees it. Some of the commands fail on a worker, or without a leader. */
    private static final String LIST_STATE = """
            exec 2>&1
            docker() { echo "== docker $*"; timeout 10 docker -H "$0" "$@"; }
            docker node ls
            docker service ls
            docker stack ps --no-trunc shop
            docker ps --all
            docker network inspect --verbose shop_default
            docker container inspect standalone
            true
            """;

    /** An overlay address of a service, or of one of its running tasks. */
    private record Endpoint(String service, String address) {}

    private final ChaosCluster cluster;

    Inspector(ChaosCluster cluster) {
        this.cluster = cluster;
    }

    Evidence collectEvidence() {
        Map<String, List<JournalEntry>> operations = ChaosCluster.HOSTS.stream()
                .collect(Collectors.toMap(host -> host, host -> JournalEntry.parse(cluster.readJournal(host))));
        List<Evidence.QuarantineEnd> quarantineEnds = ChaosCluster.MANAGERS.stream()
                .flatMap(host -> JournalEntry.findQuarantineEnds(cluster.readJournal(host)).stream()
                        .map(at -> new Evidence.QuarantineEnd(host, at)))
                .toList();
        Set<Symptom> symptoms = new HashSet<>();
        cluster.managers().stream().filter(Swarm::leads).limit(1).forEach(leader -> addSymptoms(leader, symptoms));
        cluster.note("symptoms of Docker faults: " + symptoms);
        Notifications notifications = new Notifications(List.copyOf(cluster.messages));
        return new Evidence(
                List.copyOf(cluster.disturbances),
                operations,
                quarantineEnds,
                key -> cluster.testbed.tool() != FailoverTool.HOLDFAST || notifications.hasCriticalAlert(key),
                symptoms);
    }

    private void addSymptoms(Engine leader, Set<Symptom> symptoms) {
        String networkId = leader.get("/networks/" + NETWORK).path("Id").asText();
        JsonNode tasks = leader.get("/tasks");
        List<Endpoint> endpoints = listEndpoints(leader.get("/services"), tasks, networkId);
        String proxyId = leader.get("/services/" + ChaosCluster.PREFIX + ChaosCluster.PROXY)
                .path("ID")
                .asText();
        for (String host : ChaosCluster.HOSTS) {
            if (!networkId.isEmpty() && cluster.host(host).hasDockerLogged(FORWARDING_ERROR)) {
                String tables = cluster.host(host).readOverlayTables(networkId);
                endpoints.stream()
                        .filter(endpoint -> lacksForwardingEntry(tables, endpoint.address()))
                        .forEach(endpoint -> symptoms.add(new Evidence.LostForwardingEntry(host, endpoint.service())));
            }
            Engine engine = cluster.engine(host);
            JsonNode nodeId = engine.get("/info").at("/Swarm/NodeID");
            if (tasks.valueStream()
                    .filter(task -> task.path("ServiceID").asText().equals(proxyId))
                    .filter(task -> task.path("NodeID").equals(nodeId))
                    .anyMatch(task -> isLeakedPort(task.at("/Status/Err").asText(), engine))) {
                symptoms.add(new Evidence.LeakedPort(host, ChaosCluster.PROXY));
            }
        }
        Engine engine = cluster.engine(ChaosCluster.STANDALONE_HOST);
        JsonNode standalone = engine.get(STANDALONE);
        if (isLeakedPort(standalone.at("/State/Error").asText(), engine)) {
            symptoms.add(new Evidence.LeakedPort(ChaosCluster.STANDALONE_HOST, ChaosCluster.STANDALONE));
        }
        String address = standalone
                .at("/NetworkSettings/Networks/" + NETWORK + "/IPAddress")
                .asText();
        endpoints.stream()
                .filter(endpoint -> endpoint.address().equals(address))
                .forEach(endpoint -> symptoms.add(new Evidence.DuplicateAddress(
                        endpoint.service(),
                        Instant.parse(standalone.at("/State/StartedAt").asText()))));
    }

    private static List<Endpoint> listEndpoints(JsonNode services, JsonNode tasks, String networkId) {
        List<Endpoint> endpoints = new ArrayList<>();
        for (JsonNode service : services) {
            List<JsonNode> addresses = new ArrayList<>();
            service.at("/Endpoint/VirtualIPs")
                    .valueStream()
                    .filter(vip -> vip.path("NetworkID").asText().equals(networkId))
                    .forEach(vip -> addresses.add(vip.path("Addr")));
            tasks.valueStream()
                    .filter(task -> task.path("ServiceID").equals(service.path("ID")))
                    .filter(task -> task.at("/Status/State").asText().equals("running"))
                    .filter(task -> task.path("DesiredState").asText().equals("running"))
                    .flatMap(task -> task.path("NetworksAttachments").valueStream())
                    .filter(attachment -> attachment.at("/Network/ID").asText().equals(networkId))
                    .forEach(attachment -> attachment.path("Addresses").forEach(addresses::add));
            String name = service.at("/Spec/Name").asText().replace(ChaosCluster.PREFIX, "");
            addresses.forEach(
                    cidr -> endpoints.add(new Endpoint(name, cidr.asText().replaceFirst("/.*", ""))));
        }
        return endpoints;
    }

    /**
     * Returns whether Docker has added a neighbor entry for the address, but no permanent forwarding entry. If both are
     * missing, the host has not heard of the task at all, which is a fault that Holdfast should repair.
     *
     * @param tables the output of {@link ChaosHost#readOverlayTables}
     */
    static boolean lacksForwardingEntry(String tables, String address) {
        Matcher neighbor = Pattern.compile("(?m)^" + Pattern.quote(address) + " dev \\S+ lladdr (\\S+) PERMANENT")
                .matcher(tables);
        return neighbor.find()
                && tables.lines().noneMatch(line -> line.matches(neighbor.group(1) + " .* dst .* permanent.*"));
    }

    private static boolean isLeakedPort(String error, Engine engine) {
        Matcher port = PORT_ERROR.matcher(error);
        if (!port.find()) {
            return false;
        }
        JsonNode containers = engine.get("/containers/json");
        return containers.isArray()
                && containers.findValuesAsText("PublicPort").stream().noneMatch(port.group(1)::equals);
    }

    /** Writes each host's view of the cluster to log files in its directory. A host may be off or broken. */
    void saveState() {
        for (String name : ChaosCluster.HOSTS) {
            ChaosHost host = cluster.host(name);
            Engine engine = host.engine();
            save(engine, "docker-state.log", () -> cluster.client.exec("sh", "-c", LIST_STATE, engine.url()));
            save(engine, "overlay-tables.log", () -> host.readOverlayTables(""));
            if (cluster.testbed.tool() == FailoverTool.HOLDFAST) {
                save(engine, "status.log", () -> host.holdfast("status"));
            }
        }
    }

    private static void save(Engine engine, String file, Supplier<String> content) {
        try {
            engine.host().write(file, content.get());
        } catch (RuntimeException e) {
            engine.host().write(file, e + "\n");
        }
    }
}
