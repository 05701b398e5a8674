package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.items;
import static dev.holdfast.swarm.docker.DockerApi.text;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.Placements;
import java.net.URI;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reads {@link Placements} from the engine's HTTP API. */
public final class DockerPlacements {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private DockerPlacements() {}

    /** Blocks for some seconds at most. Only a manager with a leader answers. */
    public static ApiReply<Placements> read(URI dockerHost) {
        try (DockerApi api = new DockerApi(dockerHost, TIMEOUT)) {
            return read(api);
        }
    }

    static ApiReply<Placements> read(DockerApi api) {
        return api.get("/tasks" + DockerApi.filter("desired-state", "running"), DockerPlacements::nodesByService)
                .then(tasks -> read(api, tasks));
    }

    static ApiReply<Placements> read(DockerApi api, Map<String, List<String>> nodesByService) {
        return api.get("/services", list -> services(list, nodesByService))
                .then(services ->
                        api.get("/nodes", list -> new Placements(items(list, DockerPlacements::node), services)));
    }

    private static Map<String, List<String>> nodesByService(JsonNode tasks) {
        return tasks.valueStream()
                .filter(task -> task.at("/Status/State").asText().equals("running"))
                .collect(Collectors.groupingBy(
                        task -> text(task, "ServiceID"),
                        Collectors.mapping(task -> text(task, "NodeID"), Collectors.toList())));
    }

    private static List<Placements.Service> services(JsonNode list, Map<String, List<String>> tasks) {
        return items(list, service -> service(service, tasks.getOrDefault(text(service, "ID"), List.of()))).stream()
                .filter(service -> service.spec().wantsTasks())
                .sorted(Comparator.comparing(service -> service.spec().name()))
                .toList();
    }

    private static Placements.Service service(JsonNode service, List<String> nodeIds) {
        JsonNode task = service.at("/Spec/TaskTemplate");
        List<String> architectures = task.at("/Placement/Platforms")
                .valueStream()
                .map(platform -> text(platform, "Architecture"))
                .toList();
        return new Placements.Service(
                DockerServiceGateway.service(service),
                task.at("/Placement/Constraints")
                        .valueStream()
                        .map(JsonNode::asText)
                        .toList(),
                architectures.contains("") ? List.of() : architectures,
                resources(task.at("/Resources/Reservations")),
                nodeIds);
    }

    private static Placements.Node node(JsonNode node) {
        Map<String, String> attributes = new HashMap<>();
        Map.of(
                        "node.id", "/ID",
                        "node.hostname", "/Description/Hostname",
                        "node.role", "/Spec/Role",
                        "node.ip", "/Status/Addr",
                        "node.platform.os", "/Description/Platform/OS",
                        "node.platform.arch", "/Description/Platform/Architecture")
                .forEach((name, path) -> attributes.put(name, node.at(path).asText()));
        node.at("/Spec/Labels").forEachEntry((name, value) -> attributes.put("node.labels." + name, value.asText()));
        node.at("/Description/Engine/Labels")
                .forEachEntry((name, value) -> attributes.put("engine.labels." + name, value.asText()));
        return new Placements.Node(
                text(node, "ID"),
                node.at("/Description/Hostname").asText(),
                node.at("/Status/Addr").asText(),
                node.at("/Status/State").asText().equals("ready")
                        && node.at("/Spec/Availability").asText().equals("active"),
                attributes,
                resources(node.at("/Description/Resources")));
    }

    private static Placements.Resources resources(JsonNode resources) {
        return new Placements.Resources(
                resources.path("NanoCPUs").asLong(),
                resources.path("MemoryBytes").asLong());
    }
}
