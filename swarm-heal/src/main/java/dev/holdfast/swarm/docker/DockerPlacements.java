package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.github.dockerjava.api.model.PortConfig;
import com.github.dockerjava.api.model.ResourceRequirements;
import com.github.dockerjava.api.model.ResourceSpecs;
import com.github.dockerjava.api.model.SwarmNode;
import com.github.dockerjava.api.model.SwarmNodeDescription;
import com.github.dockerjava.api.model.SwarmNodeEngineDescription;
import com.github.dockerjava.api.model.SwarmNodePlatform;
import com.github.dockerjava.api.model.SwarmNodeResources;
import com.github.dockerjava.api.model.SwarmNodeSpec;
import com.github.dockerjava.api.model.UpdateConfig;
import com.github.dockerjava.api.model.UpdateOrder;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode.Traits;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Extracts the scheduling requirements of services and the properties of nodes from docker-java's model, as
 * input for {@link Placements}.
 */
final class DockerPlacements {
    /** The restart delay that Swarm applies if the spec states none. */
    static final Duration DEFAULT_RESTART_DELAY = Duration.ofSeconds(5);

    private DockerPlacements() {}

    /** Extracts the parts of a service's spec that determine where and when Swarm can start its tasks. */
    static SwarmService.Template toTemplate(ServiceModel service, DataLocation data) {
        List<String> architectures = orEmpty(service.placement().getPlatforms()).stream()
                .map(platform -> text(platform.getArchitecture()))
                .toList();
        ResourceSpecs reserved = Optional.ofNullable(service.template().getResources())
                .map(ResourceRequirements::getReservations)
                .orElseGet(ResourceSpecs::new);
        return new SwarmService.Template(
                orEmpty(service.placement().getConstraints()),
                // A platform without an architecture matches every node, and so does an empty list.
                architectures.contains("") ? List.of() : architectures,
                new Placements.Resources(orZero(reserved.getNanoCPUs()), orZero(reserved.getMemoryBytes())),
                isOnePerNode(service),
                data == DataLocation.SHARED,
                Optional.ofNullable(service.restartPolicy().getDelay())
                        .map(Duration::ofNanos)
                        .orElse(DEFAULT_RESTART_DELAY)
                        .toMillis(),
                startsFirst(service));
    }

    /** Returns whether the user chose the update order {@code start-first}, even if a pin has suspended it. */
    private static boolean startsFirst(ServiceModel service) {
        UpdateConfig update = service.spec().getUpdateConfig();
        return (update != null && update.getOrder() == UpdateOrder.START_FIRST)
                || DockerPins.suspendsStartFirst(orEmpty(service.spec().getLabels()));
    }

    /** Returns whether a node runs at most one replica, and every replica would mount the same data there. */
    private static boolean isOnePerNode(ServiceModel service) {
        boolean hasHostPort = orEmpty(service.endpoint().getPorts()).stream()
                .anyMatch(port -> port.getPublishMode() == PortConfig.PublishMode.host && port.getPublishedPort() > 0);
        boolean limitedToOne = orZero(service.placement().getMaxReplicas()) == 1;
        boolean hasMountPerSlot = orEmpty(service.container().getMounts()).stream()
                .anyMatch(mount -> text(mount.getSource()).contains(".Task.Slot"));
        return (hasHostPort || limitedToOne) && !hasMountPerSlot;
    }

    /**
     * Extracts a node's resources, and its attributes under the names that placement constraints use.
     *
     * @param ignoredLabels the node labels to leave out
     */
    static Traits toTraits(SwarmNode node, Set<String> ignoredLabels) {
        Optional<SwarmNodeDescription> description = Optional.ofNullable(node.getDescription());
        SwarmNodePlatform platform =
                description.map(SwarmNodeDescription::getPlatform).orElseGet(SwarmNodePlatform::new);
        SwarmNodeResources resources =
                description.map(SwarmNodeDescription::getResources).orElseGet(SwarmNodeResources::new);
        Map<String, String> attributes = new HashMap<>(Map.of(
                "node.platform.os", text(platform.getOs()),
                "node.platform.arch", text(platform.getArchitecture())));
        Optional.ofNullable(node.getSpec())
                .map(SwarmNodeSpec::getLabels)
                .orElse(Map.of())
                .forEach((name, value) -> attributes.put("node.labels." + name, value));
        ignoredLabels.forEach(name -> attributes.remove("node.labels." + name));
        description
                .map(SwarmNodeDescription::getEngine)
                .map(SwarmNodeEngineDescription::getLabels)
                .orElse(Map.of())
                .forEach((name, value) -> attributes.put("engine.labels." + name, value));
        return new Traits(
                attributes,
                new Placements.Resources(orZero(resources.getNanoCPUs()), orZero(resources.getMemoryBytes())));
    }
}
