package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.UpdateConfig;
import com.github.dockerjava.api.model.UpdateOrder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Docker requests of {@code holdfast pin}. The healing loop makes none of them. */
public final class DockerUserPins {
    private static final Logger LOG = LoggerFactory.getLogger(DockerUserPins.class);
    private static final String STACK_LABEL = "com.docker.stack.namespace";

    private final DockerApi api;

    public DockerUserPins(DockerConnection client) {
        this.api = new DockerApi(client, DockerApi.READ_TIMEOUT);
    }

    /** Returns the details of all services by id. Requires a leader. */
    public ApiReply<Map<String, PinCandidate.Details>> listDetails() {
        MountClassifier mounts = MountClassifier.ofThisHost(api);
        Map<String, PinCandidate.Details> details = new HashMap<>();
        return api.forEach(
                        "/services",
                        ServiceModel.class,
                        service -> details.put(DockerJson.text(service.getId()), toDetails(service, mounts)))
                .map(_ -> details);
    }

    private static PinCandidate.Details toDetails(ServiceModel service, MountClassifier mounts) {
        UpdateConfig update = service.spec().getUpdateConfig();
        return new PinCandidate.Details(
                Optional.ofNullable(
                        DockerJson.orEmpty(service.spec().getLabels()).get(STACK_LABEL)),
                mounts.dataSources(service),
                update != null && update.getOrder() == UpdateOrder.START_FIRST);
    }

    /** Adds a constraint, and marks a stack's service with {@value SwarmService#UNSAVED_LABEL}. Requires a leader. */
    public ApiReply<String> addConstraint(String serviceId, String constraint, String ownNodeId) {
        ApiReply<String> reply = api.updateService(serviceId, spec -> addConstraint(spec, constraint));
        if (reply instanceof ApiReply.Ok<String>) {
            // Raft saves that an entry is committed only with the next one, so a force after a power cut drops the
            // last. Rewriting a node restarts no task and, unlike a service, costs no rollback.
            ApiReply<String> nextWrite = api.rewrite("/nodes/" + ownNodeId);
            if (!(nextWrite instanceof ApiReply.Ok<String>)) {
                LOG.warn(
                        "Swarm: the pin may be lost if power fails before the next change to the Swarm: {}",
                        nextWrite.describe());
            }
        }
        return reply;
    }

    static void addConstraint(ObjectNode spec, String constraint) {
        // If the label of a heal's pin stayed, the recovery would take this constraint for its own and remove it.
        DockerPins.removePin(spec);
        spec.withArray("/TaskTemplate/Placement/Constraints")
                .removeIf(existing -> existing.asText().equals(constraint))
                .add(constraint);
        if (spec.path("Labels").has(STACK_LABEL)) {
            spec.withObject("/Labels").put(SwarmService.UNSAVED_LABEL, constraint);
        }
    }
}
