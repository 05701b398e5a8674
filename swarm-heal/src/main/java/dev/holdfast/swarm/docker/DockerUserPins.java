package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.UpdateConfig;
import com.github.dockerjava.api.model.UpdateOrder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the Docker requests for {@code holdfast pin}, with which an operator permanently pins a service to the host
 * that has its data. The temporary pins are added by {@link DockerServiceGateway} instead.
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
        MountClassifier mounts = new LocalVolumes(api).newClassifier();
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
     * What a pin has done to its service.
     *
     * @param restarted whether Swarm has replaced a running task
     * @param unfinished whether the service is not known to be running as many tasks as before
     * @param keepsStopFirst whether the update order {@code start-first} could not be restored
     */
    public record Outcome(boolean restarted, boolean unfinished, boolean keepsStopFirst) {}

    /**
     * Adds a placement constraint to a service, and waits until any task that this restarts is running again. If the
     * service belongs to a stack, it also gets the label {@value SwarmService#UNSAVED_LABEL}, as a reminder that the
     * stack file lacks the constraint. Requires a leader.
     */
    public ApiReply<Outcome> addConstraint(String serviceId, String constraint, Duration timeout) {
        ServiceRollout rollout = new ServiceRollout(api, serviceId);
        AtomicBoolean startsFirst = new AtomicBoolean();
        return rollout.listRunningTasks()
                .flatMap(before -> api.updateService(serviceId, spec -> {
                            addConstraint(spec, constraint);
                            startsFirst.set(DockerPins.suspendStartFirst(spec));
                        })
                        .map(_ -> finish(rollout, before, startsFirst.get(), timeout)));
    }

    private Outcome finish(ServiceRollout rollout, Set<String> tasksBefore, boolean startsFirst, Duration timeout) {
        boolean finished = ServiceRollout.await(
                () -> rollout.isUpToDate()
                        && rollout.listRunningTasks() instanceof ApiReply.Ok<Set<String>>(var running)
                        && running.size() >= tasksBefore.size(),
                timeout);
        boolean restarted = rollout.listRunningTasks() instanceof ApiReply.Ok<Set<String>>(var running)
                && !running.containsAll(tasksBefore);
        boolean keepsStopFirst = startsFirst
                && !(rollout.isUpToDate()
                        && api.updateService(rollout.serviceId(), DockerPins::restoreStartFirst)
                                instanceof ApiReply.Ok<String>);
        // The leader's agent does the same, unless it is not running or its policy is observe.
        ApiReply<String> flush = api.flushRaftLog();
        if (!(flush instanceof ApiReply.Ok<String>)) {
            LOG.warn(
                    "Swarm: the pin may be lost if power fails before the next change to the Swarm: {}",
                    flush.describe());
        }
        return new Outcome(restarted, !finished, keepsStopFirst);
    }

    static void addConstraint(ObjectNode spec, String constraint) {
        // Remove any temporary pin first. If its label remained, Holdfast would mistake the new constraint for its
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
