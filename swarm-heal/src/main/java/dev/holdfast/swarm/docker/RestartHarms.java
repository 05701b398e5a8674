package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.RestartPolicy;
import com.github.dockerjava.api.model.ServiceRestartCondition;
import com.github.dockerjava.api.model.ServiceRestartPolicy;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.RestartHarm;
import dev.holdfast.swarm.core.cluster.RestartHarm.Kind;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds each {@link RestartHarm} that the engine's settings, its containers and their services show. */
final class RestartHarms {

    /** An engine that shuts down gives every task this long, whatever its service says. */
    private static final Duration ENGINE_STOP_GRACE = Duration.ofSeconds(10);

    private RestartHarms() {}

    static ApiReply<List<RestartHarm>> read(DockerApi api, @Nullable Path settingsFile) {
        List<RestartHarm> harms = new ArrayList<>();
        return api.get("/info", JsonNode.class)
                .then(info -> {
                    if (info.path("LiveRestoreEnabled").asBoolean()) {
                        harms.add(Kind.LIVE_RESTORE.of(""));
                    } else if (settingsFile != null) {
                        harms.addAll(ofSettings(settingsFile, text(info, "ServerVersion")));
                    }
                    return StandaloneContainers.inspect(api, RestartHarms::ofStandalone);
                })
                .then(standalone -> {
                    standalone.forEach(harms::addAll);
                    return api.containers();
                })
                .map(tasks -> {
                    tasks.stream()
                            .map(TaskContainer::serviceId)
                            .distinct()
                            .forEach(id -> harms.addAll(ofService(api, id)));
                    return List.copyOf(harms);
                });
    }

    /** A restart applies every edit since the last start. Before version 23, Docker refuses an empty file and ignores text after the settings. */
    static List<RestartHarm> ofSettings(Path file, String version) {
        boolean old = version.matches("(1\\d|20)\\..*");
        List<RestartHarm> invalid = List.of(Kind.INVALID_SETTINGS.of(file.toString()));
        try {
            ObjectReader reader = old
                    ? EngineJson.JSON.reader()
                    : EngineJson.JSON.reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
            JsonNode settings = reader.readTree(Files.readAllBytes(file));
            if (old && settings.isMissingNode()) {
                return invalid;
            }
            if (text(settings, "firewall-backend").equals("nftables")
                    && settings.path("iptables").asBoolean(true)
                    && !settings.at("/features/swarm-nftables").asBoolean()) {
                return List.of(Kind.NFTABLES.of(""));
            }
            return settings.path("live-restore").asBoolean() ? List.of(Kind.LIVE_RESTORE.of("")) : List.of();
        } catch (JacksonException e) {
            return invalid;
        } catch (IOException e) {
            // Most hosts have no such file.
            return List.of();
        }
    }

    /** The engine tries only once to start a container. That may fail if it needs the Swarm or another container. */
    static List<RestartHarm> ofStandalone(InspectContainerResponse container) {
        String name = StandaloneContainers.name(container);
        String status = text(StandaloneContainers.state(container).getStatus());
        if (status.equals("exited")) {
            return wakesWithEngine(container) ? List.of(Kind.WAKES_CONTAINER.of(name)) : List.of();
        }
        HostConfig host = container.getHostConfig();
        boolean returns = isMeantToRun(container)
                && status.equals("running")
                && Stream.of(text(host.getNetworkMode()), text(host.getPidMode()), text(host.getIpcMode()))
                        .noneMatch(mode -> mode.startsWith("container:"))
                && StandaloneContainers.swarmNetworks(container).findAny().isEmpty();
        return returns ? List.of() : List.of(Kind.STOPS_CONTAINER.of(name));
    }

    static boolean isMeantToRun(InspectContainerResponse container) {
        return text(policy(container).getName()).matches("always|unless-stopped");
    }

    private static RestartPolicy policy(InspectContainerResponse container) {
        return Optional.ofNullable(container.getHostConfig())
                .map(HostConfig::getRestartPolicy)
                .orElseGet(RestartPolicy::noRestart);
    }

    /** Only {@code unless-stopped} remembers a stop by hand (moby, {@code ShouldRestart}). */
    private static boolean wakesWithEngine(InspectContainerResponse stopped) {
        long tries = orZero(policy(stopped).getMaximumRetryCount());
        return switch (text(policy(stopped).getName())) {
            case "always" -> true;
            case "on-failure" ->
                orZero(stopped.getState().getExitCodeLong()) != 0
                        && (tries == 0 || orZero(stopped.getRestartCount()) < tries);
            default -> false;
        };
    }

    private static List<RestartHarm> ofService(DockerApi api, String id) {
        return api.get("/services/" + id, EngineService.class)
                        instanceof ApiReply.Ok<EngineService>(EngineService service)
                ? ofService(service)
                : List.of(Kind.SERVICE_UNKNOWN.of(id));
    }

    static List<RestartHarm> ofService(EngineService spec) {
        SwarmService service = DockerServiceGateway.service(spec, DataLocation.NONE);
        ServiceRestartPolicy restart = spec.restart();
        Kind kind;
        if (orZero(spec.container().getStopGracePeriod()) > ENGINE_STOP_GRACE.toNanos()) {
            kind = Kind.SLOW_STOP;

        } else if (service.replicas() == SwarmService.JOB) {
            kind = Kind.JOB;
        } else if ((restart.getCondition() != null && restart.getCondition() != ServiceRestartCondition.ANY)
                || orZero(restart.getMaxAttempts()) > 0) {
            kind = Kind.NOT_REPLACED;
        } else if (Duration.ofNanos(orZero(restart.getDelay())).toMinutes() > 0) {
            kind = Kind.LONG_DELAY;
        } else {
            return List.of();
        }
        return List.of(kind.of(service.name()));
    }
}
