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

/**
 * Sends the Docker requests for {@code holdfast pin}, with which an operator permanently pins a service to the host
 * that has its data. The temporary pins of a recovery are added by {@link DockerServiceGateway} instead.
 */
public final class DockerUserPins {
    private static final Logger LOG = LoggerFactory.getLogger(DockerUserPins.class);
    private static final String STACK_LABEL = "com.docker.stack.namespace";

    private final DockerApi api;

    public DockerUserPins(DockerConnection client) {
        this.api = new DockerApi(client, DockerApi.READ_TIMEOUT);
    }

    /** Returns the details of all services by ID. Requires a leader. */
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

    /**
     * Adds a placement constraint to a service. If the service belongs to a stack, it also gets the label
     * {@value SwarmService#UNSAVED_LABEL}, as a reminder that the stack file lacks the constraint. Requires a leader.
     */
    public ApiReply<String> addConstraint(String serviceId, String constraint, String ownNodeId) {
        ApiReply<String> reply = api.updateService(serviceId, spec -> addConstraint(spec, constraint));
        if (reply instanceof ApiReply.Ok<String>) {
            // Raft only records on disk that an entry is committed when it writes the next entry, and forcing a new
            // cluster discards uncommitted entries (loadAndStart in SwarmKit). A forced recovery after a power failure
            // would therefore drop the pin, unless another write follows it. We rewrite the node because that restarts
            // no task and, unlike rewriting a service, does not overwrite the spec that docker service rollback
            // restores.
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
        // Remove any temporary pin first. If its label remained, the recovery would mistake the new constraint for its
        // own and remove it.
        DockerPins.removePin(spec);
        spec.withArray("/TaskTemplate/Placement/Constraints")
                .removeIf(existing -> existing.asText().equals(constraint))
                .add(constraint);
        if (spec.path("Labels").has(STACK_LABEL)) {
            spec.withObject("/Labels").put(SwarmService.UNSAVED_LABEL, constraint);
        }
    }
}
