package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.github.dockerjava.api.model.ResourceRequirements;
import com.github.dockerjava.api.model.ResourceSpecs;
import com.github.dockerjava.api.model.SwarmNode;
import com.github.dockerjava.api.model.SwarmNodeDescription;
import com.github.dockerjava.api.model.SwarmNodeEngineDescription;
import com.github.dockerjava.api.model.SwarmNodePlatform;
import com.github.dockerjava.api.model.SwarmNodeResources;
import com.github.dockerjava.api.model.SwarmNodeSpec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reads {@link Placements} from the engine's HTTP API. */
public final class DockerPlacements {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private DockerPlacements() {}

    /** Blocks for some seconds at most. Only a manager with a leader answers. */
    public static ApiReply<Placements> read(EngineClient client) {
        return read(new DockerApi(client, TIMEOUT));
    }

    static ApiReply<Placements> read(DockerApi api) {
        return DockerServiceGateway.tasks(api, DockerApi.filter("desired-state", "running"))
                .map(tasks -> tasks.stream()
                        .filter(task -> task.state().equals("running"))
                        .collect(Collectors.groupingBy(
                                SwarmTask::serviceId, Collectors.mapping(SwarmTask::nodeId, Collectors.toList()))))
                .then(nodesByService -> read(api, nodesByService));
    }

    static ApiReply<Placements> read(DockerApi api, Map<String, List<String>> nodesByService) {
        return api.list("/services", EngineService.class, service -> service(service, nodesByService))
                .map(all -> all.stream()
                        .filter(service -> service.spec().wantsTasks())
                        .sorted(Comparator.comparing(service -> service.spec().name()))
                        .toList())
                .then(services -> api.list("/nodes", SwarmNode.class, DockerPlacements::node)
                        .map(nodes -> new Placements(nodes, services)));
    }

    private static Placements.Service service(EngineService service, Map<String, List<String>> nodesByService) {
        List<String> architectures = orEmpty(service.placement().getPlatforms()).stream()
                .map(platform -> text(platform.getArchitecture()))
                .toList();
        ResourceSpecs reserved = Optional.ofNullable(service.template().getResources())
                .map(ResourceRequirements::getReservations)
                .orElseGet(ResourceSpecs::new);
        return new Placements.Service(
                DockerServiceGateway.service(service),
                orEmpty(service.placement().getConstraints()),
                architectures.contains("") ? List.of() : architectures,
                new Placements.Resources(orZero(reserved.getNanoCPUs()), orZero(reserved.getMemoryBytes())),
                nodesByService.getOrDefault(text(service.getId()), List.of()));
    }

    private static Placements.Node node(SwarmNode listed) {
        var node = DockerSwarmGateway.node(listed);
        Optional<SwarmNodeDescription> host = Optional.ofNullable(listed.getDescription());
        SwarmNodePlatform platform = host.map(SwarmNodeDescription::getPlatform).orElseGet(SwarmNodePlatform::new);
        SwarmNodeResources has = host.map(SwarmNodeDescription::getResources).orElseGet(SwarmNodeResources::new);
        Map<String, String> attributes = new HashMap<>(Map.of(
                "node.id", node.id(),
                "node.hostname", node.hostname(),
                "node.role", node.role(),
                "node.ip", node.address(),
                "node.platform.os", text(platform.getOs()),
                "node.platform.arch", text(platform.getArchitecture())));
        Optional.ofNullable(listed.getSpec())
                .map(SwarmNodeSpec::getLabels)
                .orElse(Map.of())
                .forEach((name, value) -> attributes.put("node.labels." + name, value));
        host.map(SwarmNodeDescription::getEngine)
                .map(SwarmNodeEngineDescription::getLabels)
                .orElse(Map.of())
                .forEach((name, value) -> attributes.put("engine.labels." + name, value));
        return new Placements.Node(
                node.id(),
                node.hostname(),
                node.address(),
                node.isReady() && node.availability().equals("active"),
                attributes,
                new Placements.Resources(orZero(has.getNanoCPUs()), orZero(has.getMemoryBytes())));
    }
}
