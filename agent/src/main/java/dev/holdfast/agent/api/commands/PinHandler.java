package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.cluster.heal.SwarmSupervisor;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.DockerUserPins;
import dev.holdfast.swarm.loop.Reconciler;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the control commands behind {@code holdfast pin}, which adds a placement constraint that keeps a service on
 * the host with its data. The commands run in the agent, because only its {@link TaskMap}, the record of where each
 * service has run, shows whether Swarm has already moved a service away from its data.
 */
public record PinHandler(SwarmSupervisor swarm) {
    private static final Logger LOG = LoggerFactory.getLogger(PinHandler.class);

    /** How long to wait for a task that a pin has restarted. */
    private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(1);

    /** The result of {@code pin-list}: all services, sorted by name. */
    public record ListResponse(List<PinCandidate> services) {}

    /** The arguments of {@code pin}: the service, and the status and constraint that the user has confirmed. */
    public record Request(String serviceId, PinCandidate.Status status, String constraint) {
        /** Returns the request for a service that {@linkplain PinCandidate#pin can be pinned}. */
        public static Request of(PinCandidate service) {
            return new Request(service.id(), service.status(), service.pin().orElseThrow());
        }
    }

    Map<String, ControlServer.Handler> handlers() {
        return Map.of(
                "pin-list",
                _ -> new ListResponse(list(swarm.requireReconciler())),
                "pin",
                ControlServer.Handler.of(Request.class, this::pin));
    }

    private static List<PinCandidate> list(Reconciler reconciler) throws ControlException {
        // Each query also updates reconciler.world(), the agent's view of the Swarm, which is why some of the results
        // are not used directly.
        reconciler.query(new Query.PollDocker());
        requireLeader(reconciler.world().docker().snapshot().orElseThrow().state());
        reconciler.query(new Query.ListTaskContainers());
        Workload workload = require(reconciler.query(new Query.ListServices()));
        TaskMap taskMap = reconciler.world().persistentState().taskMap();
        Map<String, PinCandidate.Details> detailsById =
                require(docker(reconciler).listDetails());
        // The details come from a second listing, so a service that was removed in between has none and is left out.
        return workload.services().stream()
                .sorted(Comparator.comparing(SwarmService::name))
                .flatMap(spec -> Stream.ofNullable(detailsById.get(spec.id()))
                        .map(details -> PinCandidate.of(spec, details, taskMap)))
                .toList();
    }

    /** Pins a service. It is looked up again first, because it may have moved while the user was at the prompt. */
    private DockerUserPins.Outcome pin(Request request) throws ControlException {
        Reconciler reconciler = swarm.requireReconciler();
        PinCandidate service = list(reconciler).stream()
                .filter(candidate ->
                        candidate.pin().isPresent() && Request.of(candidate).equals(request))
                .findFirst()
                .orElseThrow(
                        () -> new ControlException("the service has changed in the meantime; run the command again"));
        // A pin directs the service's next task to the volume, and starts that task if the service has stopped.
        if (reconciler.world().hasLeftoverContainer(service.id())) {
            throw new ControlException(Reason.CONTAINER_LEFT_RUNNING.text() + ". For details, run: holdfast status");
        }
        DockerUserPins.Outcome outcome =
                require(docker(reconciler).addConstraint(service.id(), request.constraint(), RESTART_TIMEOUT));
        LOG.info(
                "Swarm: pinned service {} with the constraint {} at the operator's request",
                service.name(),
                request.constraint());
        // Refresh the agent's view of the services, so that the status immediately stops reporting this one as
        // unpinned.
        reconciler.query(new Query.ListServices());
        return outcome;
    }

    private static void requireLeader(SwarmState state) throws ControlException {
        if (state != SwarmState.HAS_LEADER) {
            throw new ControlException(
                    switch (state) {
                        case WORKER -> "this host is a Swarm worker; run this command on a manager";
                        case INACTIVE -> "this host is not part of a Swarm, so it has no services to pin";
                        case DOCKER_DOWN -> "Docker is not responding on this host";
                        default ->
                            "services cannot be changed, because this host sees no"
                                    + " Swarm leader. For details, run: holdfast status";
                    });
        }
    }

    private static <T> T require(ApiReply<T> reply) throws ControlException {
        if (reply instanceof ApiReply.Ok<T>(T value)) {
            return value;
        }
        throw new ControlException("a Docker API request failed: " + reply.describe());
    }

    private static DockerUserPins docker(Reconciler reconciler) {
        return new DockerUserPins(
                new DockerConnection(reconciler.world().config().dockerHost()));
    }
}
