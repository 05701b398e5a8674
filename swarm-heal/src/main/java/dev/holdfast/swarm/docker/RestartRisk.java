package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.text;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.TaskContainer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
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
        return ofRunningServices(api, id -> api.get("/services/" + id, service -> riskOfKill(service.path("Spec"))));
    }

    private static ApiReply<String> ofRunningServices(DockerApi api, Function<String, ApiReply<String>> byId) {
        return api.containers()
                .then(tasks -> firstRisk(
                        tasks.stream().map(TaskContainer::serviceId).distinct().map(byId)));
    }

    static String riskOfKill(JsonNode spec) {
        Duration grace = Duration.ofNanos(
                spec.at("/TaskTemplate/ContainerSpec/StopGracePeriod").asLong());
        return grace.compareTo(ENGINE_STOP_GRACE) > 0
                ? "it would kill " + text(spec, "Name") + " before the end of its stop grace period"
                : "";
    }

    static ApiReply<String> ofStandalone(DockerApi api) {
        return StandaloneContainers.inspect(api, RestartRisk::riskOfStandalone)
                .then(risks -> firstRisk(risks.stream().map(ApiReply.Ok::new)));
    }

    static ApiReply<String> ofStart(DockerApi api, @Nullable Path settingsFile) {
        return api.get(
                "/info",
                info -> info.path("LiveRestoreEnabled").asBoolean()
                        ? LIVE_RESTORE
                        : settingsFile == null ? "" : riskOfSettings(settingsFile, text(info, "ServerVersion")));
    }

    /** A restart applies every edit since the last start. Before version 23, Docker refuses an empty file and ignores text after the settings. */
    static String riskOfSettings(Path file, String version) {
        boolean old = version.matches("(1\\d|20)\\..*");
        String invalid = "the engine would not start again, because " + file + " is not valid JSON";
        try {
            ObjectReader reader = old
                    ? DockerApi.JSON.reader()
                    : DockerApi.JSON.reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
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
    static String riskOfStandalone(JsonNode container) {
        String name = StandaloneContainers.name(container);

        String status = text(container.path("State"), "Status");
        if (status.equals("exited")) {
            // It may take the port or the volume of the service that has replaced it.
            return wakesWithEngine(container)
                    ? "it would start the stopped container %1$s; docker update --restart no %1$s prevents that"
                            .formatted(name)
                    : "";
        }
        boolean returns = isMeantToRun(container)
                && status.equals("running")
                && Stream.of("NetworkMode", "PidMode", "IpcMode")
                        .noneMatch(
                                mode -> text(container.path("HostConfig"), mode).startsWith("container:"))
                && container.at("/NetworkSettings/Networks").findValuesAsText("NetworkID").stream()
                        .noneMatch(StandaloneContainers::isSwarmId);
        return returns ? "" : "it would stop the container " + name + ", which may not start again by itself";
    }

    static boolean isMeantToRun(JsonNode container) {
        return text(container.at("/HostConfig/RestartPolicy"), "Name").matches("always|unless-stopped");
    }

    /** Only {@code unless-stopped} remembers a stop by hand (moby, {@code ShouldRestart}). */
    private static boolean wakesWithEngine(JsonNode stopped) {
        JsonNode policy = stopped.at("/HostConfig/RestartPolicy");
        long tries = policy.path("MaximumRetryCount").asLong();
        return switch (text(policy, "Name")) {
            case "always" -> true;
            case "on-failure" ->
                stopped.at("/State/ExitCode").asInt() != 0
                        && (tries == 0 || stopped.path("RestartCount").asLong() < tries);
            default -> false;
        };
    }

    private static String riskOfStop(JsonNode spec) {
        boolean once = DockerServiceGateway.service(
                        DockerApi.JSON.createObjectNode().set("Spec", spec))
                .once();
        String risk = once ? "it must not run twice" : riskOf(spec);
        return risk.isEmpty() ? riskOfKill(spec) : "it would stop " + text(spec, "Name") + ": " + risk;
    }

    /** Only the risk for the data, whatever the restart policy is. */
    static ApiReply<String> ofData(DockerApi api, String serviceId) {
        return withImage(api, serviceId, RestartRisk::riskOfMounts);
    }

    private static ApiReply<String> withImage(DockerApi api, String serviceId, Function<JsonNode, String> ofSpec) {
        return api.get("/services/" + serviceId, service -> service.path("Spec"))
                .then(spec -> {
                    String risk = ofSpec.apply(spec);
                    return new ApiReply.Ok<>(
                            risk.isEmpty() ? riskOfImage(api, spec.at("/TaskTemplate/ContainerSpec")) : risk);
                });
    }

    /** Each new container gets a fresh volume for a VOLUME of its image, unless the service mounts something there. */
    private static String riskOfImage(DockerApi api, JsonNode container) {
        ApiReply<JsonNode> image =
                api.get("/images/" + text(container, "Image") + "/json", found -> found.at("/Config/Volumes"));
        if (!(image instanceof ApiReply.Ok<JsonNode>(JsonNode volumes))) {
            return "the volumes of its image are unknown on this host (" + image.text() + "); to allow it: docker pull "
                    + text(container, "Image");
        }
        List<String> mounted = container
                .path("Mounts")
                .valueStream()
                .map(mount -> text(mount, "Target").replaceFirst("/$", ""))
                .toList();
        return volumes.propertyStream()
                .map(volume -> volume.getKey().replaceFirst("/$", ""))
                .filter(path -> !mounted.contains(path))
                .findFirst()
                .map(path -> "a new task would lose the data in " + path + ", a volume of its image")
                .orElse("");
    }

    static String riskOf(JsonNode spec) {
        JsonNode restart = spec.at("/TaskTemplate/RestartPolicy");
        if (DockerServiceGateway.replicas(spec.path("Mode")) == SwarmService.JOB) {
            return "it is a job, which would run again";
        }
        if (!restart.path("Condition").asText("any").equals("any")
                || restart.path("MaxAttempts").asLong() > 0) {
            return "its restart policy does not replace every task that ends";
        }
        if (Duration.ofNanos(restart.path("Delay").asLong()).toMinutes() > 0) {
            return "its restart delay is a minute or more";
        }
        return riskOfMounts(spec);
    }

    private static String riskOfMounts(JsonNode spec) {
        JsonNode task = spec.path("TaskTemplate");
        boolean pinned = DockerServiceGateway.replicas(spec.path("Mode")) == SwarmService.GLOBAL
                || task.path("Placement")
                        .path("Constraints")
                        .valueStream()
                        .anyMatch(rule -> rule.asText().matches("\\s*node\\.(id|hostname)\\s*==.*"));
        // A volume without a name, or named after the task, belongs to one container, also on the same host.
        boolean losesData = localMounts(spec)
                .anyMatch(mount -> !pinned || text(mount, "Source").matches("|.*\\.Task\\.(ID|Name).*"));
        return losesData ? "a new task may start without the data of its volumes" : "";
    }

    /** {@return whether a task on another host would find one of the service's mounts empty} */
    static boolean hasLocalData(JsonNode spec) {
        return localMounts(spec).findAny().isPresent();
    }

    private static Stream<JsonNode> localMounts(JsonNode spec) {
        boolean movable = Stream.of("/Labels", "/TaskTemplate/ContainerSpec/Labels")
                .anyMatch(labels -> text(spec.at(labels), "holdfast.data").equals("movable"));
        return spec.at("/TaskTemplate/ContainerSpec/Mounts").valueStream().filter(mount -> !movable && isLocal(mount));
    }

    private static boolean isLocal(JsonNode mount) {
        JsonNode driver = mount.at("/VolumeOptions/DriverConfig");
        return switch (text(mount, "Type")) {
            case "tmpfs", "image", "cluster" -> false;
            // A missing folder keeps a task from starting. A missing volume is created, empty.
            case "bind" ->
                !mount.path("ReadOnly").asBoolean()
                        && !NO_DATA.matcher(text(mount, "Source")).matches();
            // A plug-in may keep its volumes on the host too, so only these file systems are known to be safe.
            default -> !text(driver.path("Options"), "type").matches("nfs4?|cifs|smb3|ceph|tmpfs");
        };
    }
}
