package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerSpec;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.RestartPolicy;
import com.github.dockerjava.api.model.ServiceRestartCondition;
import com.github.dockerjava.api.model.ServiceRestartPolicy;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Says why the tasks of a service must not be restarted or moved: they might lose data or not come back. Empty means no known risk. */
final class RestartRisk {

    /** An engine that shuts down gives every task this long, whatever its service says. */
    private static final Duration ENGINE_STOP_GRACE = Duration.ofSeconds(10);

    private static final String LIVE_RESTORE =
            "the engine would not start again, because live-restore does not work with a Swarm";

    /** What every host has of its own: sockets, devices, the kernel's files and the time zone. Disks are mounted in /run/media. */
    private static final Pattern NO_DATA =
            Pattern.compile(".*\\.sock(et)?|/(dev|proc|sys|(var/)?run(?!/media))(/.*)?|/etc/(localtime|timezone)");

    private RestartRisk() {}

    /** The risk of an engine restart for the tasks on it. */
    static ApiReply<String> ofTasks(DockerApi api) {
        return ofRunningServices(api, id -> withImage(api, id, RestartRisk::riskOfStop));
    }

    static ApiReply<String> ofSlowStop(DockerApi api) {
        return ofRunningServices(
                api, id -> api.get("/services/" + id, EngineService.class).map(RestartRisk::riskOfKill));
    }

    private static ApiReply<String> ofRunningServices(DockerApi api, Function<String, ApiReply<String>> byId) {
        return api.containers()
                .then(tasks -> firstRisk(
                        tasks.stream().map(TaskContainer::serviceId).distinct().map(byId)));
    }

    static String riskOfKill(EngineService service) {
        Duration grace = Duration.ofNanos(orZero(service.container().getStopGracePeriod()));
        return grace.compareTo(ENGINE_STOP_GRACE) > 0
                ? "it would kill " + service.spec().getName() + " before the end of its stop grace period"
                : "";
    }

    static ApiReply<String> ofStandalone(DockerApi api) {
        return StandaloneContainers.inspect(api, RestartRisk::riskOfStandalone)
                .then(risks -> firstRisk(risks.stream().map(ApiReply.Ok::new)));
    }

    static ApiReply<String> ofStart(DockerApi api, @Nullable Path settingsFile) {
        return api.get("/info", JsonNode.class)
                .map(info -> info.path("LiveRestoreEnabled").asBoolean()
                        ? LIVE_RESTORE
                        : settingsFile == null ? "" : riskOfSettings(settingsFile, text(info, "ServerVersion")));
    }

    /** A restart applies every edit since the last start. Before version 23, Docker refuses an empty file and ignores text after the settings. */
    static String riskOfSettings(Path file, String version) {
        boolean old = version.matches("(1\\d|20)\\..*");
        String invalid = "the engine would not start again, because " + file + " is not valid JSON";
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
                return "the engine would not start again, because its nftables backend does not work with a Swarm";
            }
            return settings.path("live-restore").asBoolean() ? LIVE_RESTORE : "";
        } catch (JacksonException e) {
            return invalid;
        } catch (IOException e) {
            // Most hosts have no such file.
            return "";
        }
    }

    /** A question that the engine does not answer counts as a risk. */
    private static ApiReply<String> firstRisk(Stream<ApiReply<String>> risks) {
        return new ApiReply.Ok<>(risks.map(ApiReply::text)
                .filter(risk -> !risk.isEmpty())
                .findFirst()
                .orElse(""));
    }

    /** The engine tries only once to start a container. That may fail if it needs the Swarm or another container. */
    static String riskOfStandalone(InspectContainerResponse container) {
        String name = StandaloneContainers.name(container);

        String status = text(StandaloneContainers.state(container).getStatus());
        if (status.equals("exited")) {
            // It may take the port or the volume of the service that has replaced it.
            return wakesWithEngine(container)
                    ? "it would start the stopped container %1$s; docker update --restart no %1$s prevents that"
                            .formatted(name)
                    : "";
        }
        HostConfig host = container.getHostConfig();
        boolean returns = isMeantToRun(container)
                && status.equals("running")
                && Stream.of(text(host.getNetworkMode()), text(host.getPidMode()), text(host.getIpcMode()))
                        .noneMatch(mode -> mode.startsWith("container:"))
                && StandaloneContainers.swarmNetworks(container).findAny().isEmpty();
        return returns ? "" : "it would stop the container " + name + ", which may not start again by itself";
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

    private static String riskOfStop(EngineService service) {
        boolean once = DockerServiceGateway.service(service).once();
        String risk = once ? "it must not run twice" : riskOf(service);
        return risk.isEmpty()
                ? riskOfKill(service)
                : "it would stop " + service.spec().getName() + ": " + risk;
    }

    /** Only the risk for the data, whatever the restart policy is. */
    static ApiReply<String> ofData(DockerApi api, String serviceId) {
        return withImage(api, serviceId, RestartRisk::riskOfMounts);
    }

    private static ApiReply<String> withImage(DockerApi api, String serviceId, Function<EngineService, String> ofSpec) {
        return api.get("/services/" + serviceId, EngineService.class).then(service -> {
            String risk = ofSpec.apply(service);
            return new ApiReply.Ok<>(risk.isEmpty() ? riskOfImage(api, service.container()) : risk);
        });
    }

    /** Each new container gets a fresh volume for a VOLUME of its image, unless the service mounts something there. */
    private static String riskOfImage(DockerApi api, ContainerSpec container) {
        ApiReply<InspectImageResponse> image =
                api.get("/images/" + container.getImage() + "/json", InspectImageResponse.class);
        if (!(image instanceof ApiReply.Ok<InspectImageResponse>(InspectImageResponse found))) {
            return "the volumes of its image are unknown on this host (" + image.text() + "); to allow it: docker pull "
                    + container.getImage();
        }
        List<String> mounted = orEmpty(container.getMounts()).stream()
                .map(mount -> text(mount.getTarget()).replaceFirst("/$", ""))
                .toList();
        return Optional.ofNullable(found.getConfig()).stream()
                .flatMap(config -> orEmpty(config.getVolumes()).keySet().stream())
                .map(volume -> volume.replaceFirst("/$", ""))
                .filter(path -> !mounted.contains(path))
                .findFirst()
                .map(path -> "a new task would lose the data in " + path + ", a volume of its image")
                .orElse("");
    }

    static String riskOf(EngineService service) {
        ServiceRestartPolicy restart = service.restart();
        if (DockerServiceGateway.replicas(service) == SwarmService.JOB) {
            return "it is a job, which would run again";
        }
        if ((restart.getCondition() != null && restart.getCondition() != ServiceRestartCondition.ANY)
                || orZero(restart.getMaxAttempts()) > 0) {
            return "its restart policy does not replace every task that ends";
        }
        if (Duration.ofNanos(orZero(restart.getDelay())).toMinutes() > 0) {
            return "its restart delay is a minute or more";
        }
        return riskOfMounts(service);
    }

    private static String riskOfMounts(EngineService service) {
        boolean pinned = DockerServiceGateway.replicas(service) == SwarmService.GLOBAL
                || orEmpty(service.placement().getConstraints()).stream()
                        .anyMatch(rule -> rule.matches("\\s*node\\.(id|hostname)\\s*==.*"));
        // A volume without a name, or named after the task, belongs to one container, also on the same host.
        boolean losesData = localMounts(service)
                .anyMatch(mount -> !pinned || text(mount.getSource()).matches("|.*\\.Task\\.(ID|Name).*"));
        return losesData ? "a new task may start without the data of its volumes" : "";
    }

    /** {@return whether a task on another host would find one of the service's mounts empty} */
    static boolean hasLocalData(EngineService service) {
        return localMounts(service).findAny().isPresent();
    }

    /** Asks the containers, because only they show the volumes of their images too. */
    static ApiReply<Set<String>> withUnnamedVolumes(DockerApi api) {
        String label = "com.docker.swarm.service.id";
        return api.list(
                        "/containers/json" + DockerApi.filter("label", label),
                        Container.class,
                        container -> Optional.of(container)
                                .filter(RestartRisk::hasUnnamedVolume)
                                .map(found -> orEmpty(found.getLabels()).get(label)))
                .map(ids -> ids.stream().flatMap(Optional::stream).collect(Collectors.toSet()));
    }

    static boolean hasUnnamedVolume(Container container) {
        Map<String, String> labels = orEmpty(container.getLabels());
        String task = labels.get("com.docker.swarm.task.id");
        return !SwarmService.isMovable(labels)
                && orEmpty(container.getMounts()).stream()
                        .map(mount -> text(mount.getName()))
                        .anyMatch(name -> name.matches("[0-9a-f]{64}") || (task != null && name.contains(task)));
    }

    private static Stream<Mount> localMounts(EngineService service) {
        boolean movable = Stream.of(
                        orEmpty(service.spec().getLabels()),
                        orEmpty(service.container().getLabels()))
                .anyMatch(SwarmService::isMovable);
        return orEmpty(service.container().getMounts()).stream().filter(mount -> !movable && isLocal(mount));
    }

    private static boolean isLocal(Mount mount) {
        Map<String, String> options = Optional.ofNullable(mount.getVolumeOptions())
                .map(VolumeOptions::getDriverConfig)
                .map(Driver::getOptions)
                .orElse(Map.of());
        return switch (Objects.requireNonNullElse(mount.getType(), MountType.VOLUME)) {
            case TMPFS, IMAGE, NPIPE -> false;
            // A missing folder keeps a task from starting. A missing volume is created, empty.
            case BIND ->
                !Boolean.TRUE.equals(mount.getReadOnly())
                        && !NO_DATA.matcher(text(mount.getSource())).matches();
            // A plug-in may keep its volumes on the host too, so only these file systems are known to be safe.
            case VOLUME -> !text(options.get("type")).matches("nfs4?|cifs|smb3|ceph|tmpfs");
        };
    }
}
