package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * The images that each surviving node is known to lack, among those that may be in no registry.
 *
 * @param byNodeId has no entry for a node whose agent has not replied
 */
record MissingImages(Map<String, Set<String>> byNodeId) {

    /** More names would not fit into a request. */
    private static final int MAX_IMAGES = 200;

    /** Asks the surviving agents about the images of the services that would lose all their tasks. */
    static MissingImages ask(
            Placements placements,
            SimulatedLoss loss,
            ClusterReport cluster,
            BiFunction<String, PeerRequest, PeerReply> agents) {
        Set<String> images = placements.services().stream()
                .filter(service -> !service.nodeIds().isEmpty()
                        && service.nodeIds().stream().allMatch(loss::isLost))
                .flatMap(service -> service.spec().unresolvedImage().stream())
                .distinct()
                .limit(MAX_IMAGES)
                .collect(Collectors.toSet());
        Map<String, Set<String>> missing = new HashMap<>();
        for (ClusterReport.Agent agent : cluster.agents()) {
            if (!images.isEmpty()
                    && agent.nodeId().isPresent()
                    && !loss.isLost(agent.name())
                    && agents.apply(agent.name(), new PeerRequest.Images(images))
                            instanceof PeerReply.Images(var present)) {
                missing.put(
                        agent.nodeId().get(),
                        images.stream()
                                .filter(image -> !present.contains(image))
                                .collect(Collectors.toSet()));
            }
        }
        return new MissingImages(missing);
    }

    /** Returns the service's image if none of the nodes is known to have it, and at least one is known to lack it. */
    Optional<String> findLackedByAll(SwarmService service, List<Placements.Node> nodes) {
        List<Set<String>> known = nodes.stream()
                .map(node -> byNodeId.get(node.id()))
                .filter(Objects::nonNull)
                .toList();
        return service.unresolvedImage()
                .filter(image -> !known.isEmpty() && known.stream().allMatch(missing -> missing.contains(image)));
    }
}
