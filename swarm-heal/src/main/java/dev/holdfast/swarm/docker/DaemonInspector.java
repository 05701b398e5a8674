package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads the {@link DaemonInfo}, which includes the reasons not to restart Docker. A restart applies every edit to
 * {@code daemon.json} since the last start, so a bad edit would leave Docker down. Thread-safe.
 */
final class DaemonInspector {
    private static final Path DEFAULT_CONFIG_FILE = Path.of("/etc/docker/daemon.json");
    private static final int MAX_CONFIG_BYTES = 1 << 20;
    private static final Pattern LOG_ERROR = Pattern.compile("unknown log opt|no log driver named");

    private final DockerApi api;
    private final DaemonValidator validator;

    /** Spares a healthy host a failing request with every inspection. */
    private volatile JsonNode acceptedLogRequest = DockerJson.JSON.missingNode();

    DaemonInspector(DockerApi api) {
        this.api = api;
        this.validator = new DaemonValidator(api.client());
    }

    /** Inspects the running daemon. */
    ApiReply<DaemonInfo> read() {
        return readRunId()
                .flatMap(runId -> readVersion()
                        .flatMap(version -> checkAgentSurvivesRestart()
                                .map(obstacle -> new DaemonInfo(runId, findStartErrors(version), obstacle))));
    }

    /**
     * Returns the reason, if any, why a containerized agent could not restart Docker, or would not come back
     * afterward. Holdfast may have drained this node for the restart, and only a running agent can undo that.
     */
    private ApiReply<Optional<String>> checkAgentSurvivesRestart() {
        if (!OwnContainer.exists()) {
            return new ApiReply.Ok<>(Optional.empty());
        }
        ApiReply<OwnContainer> reply = OwnContainer.inspect(api.client(), api.timeout());
        return reply instanceof ApiReply.Refused<OwnContainer>
                ? new ApiReply.Ok<>(Optional.of("Docker cannot find the agent's container"))
                : reply.map(DaemonInspector::findRestartObstacle);
    }

    private static Optional<String> findRestartObstacle(OwnContainer own) {
        if (!own.returnsWithDocker()) {
            return Optional.of("the agent's container was not started with --restart always");
        }
        if (own.lacksImage()) {
            return Optional.of("the image of the agent's container no longer exists");
        }
        return Optional.empty();
    }

    private ApiReply<String> readVersion() {
        return api.get("/version", JsonNode.class).map(response -> DockerJson.text(response, "Version"));
    }

    /**
     * Identifies the current run of the daemon. The API reports no start time, so this returns the ID of the default
     * bridge network, which the daemon recreates at each start.
     */
    private ApiReply<Optional<String>> readRunId() {
        ApiReply<JsonNode> reply = api.get("/networks/bridge", JsonNode.class);
        if (reply instanceof ApiReply.Refused<JsonNode> refused
                && refused.status() == HttpURLConnection.HTTP_NOT_FOUND) {
            return new ApiReply.Ok<>(Optional.empty());
        }
        return reply.map(network -> DockerJson.nonEmpty(DockerJson.text(network, "Id")));
    }

    /** Returns every known reason why the daemon would not start again as a Swarm node. */
    private List<String> findStartErrors(String version) {
        Optional<DaemonProcess> daemon = DaemonProcess.find();
        boolean isDefaultSocket = api.client().dockerHost().toString().matches("unix://(/var)?/run/docker\\.sock");
        if (daemon.isEmpty() && !isDefaultSocket) {
            // Nothing shows which file belongs to the daemon behind this socket.
            return List.of();
        }
        Optional<Path> customFile =
                daemon.flatMap(process -> process.flag("--config-file")).map(Path::of);
        Path file = customFile.orElse(DEFAULT_CONFIG_FILE);
        HostFiles files =
                daemon.flatMap(process -> HostFiles.ofProcess(process.pid())).orElseGet(HostFiles::ofThisHost);
        List<String> errors = new ArrayList<>();
        // If this process cannot read the file, Docker may still be able to check it.
        byte[] content = {};
        List<String> invalidValues = List.of();
        try (InputStream in = Files.newInputStream(files.resolve(file))) {
            content = in.readNBytes(MAX_CONFIG_BYTES);
            JsonNode settings = parse(content, version);
            errors.addAll(findSwarmConflicts(file, settings));
            invalidValues = DaemonSettings.findErrors(settings, describe(daemon, version, files));
            findLogError(settings, daemon)
                    .ifPresent(error -> errors.add("Docker rejects the log-opts in " + file + ": " + error));
        } catch (JacksonException _) {
            return List.of(file + " is not valid JSON");
        } catch (IOException e) {
            if (e instanceof NoSuchFileException && customFile.isEmpty()) {
                // Most hosts have no such file, and Docker has already accepted its flags.
                return List.of();
            }
        }
        Optional<String> rejection = daemon.isPresent() && !isBefore23(version)
                ? validator.findError(daemon.get(), ByteBuffer.wrap(content))
                : Optional.empty();
        if (rejection.isPresent()) {
            // This may well be one of the invalid values, which would otherwise be reported twice.
            errors.add("dockerd --validate rejects " + file + ": " + rejection.get());
        } else {
            invalidValues.forEach(error -> errors.add("in " + file + ", " + error));
        }
        return List.copyOf(errors);
    }

    private DaemonSettings.Daemon describe(Optional<DaemonProcess> process, String version, HostFiles files) {
        return new DaemonSettings.Daemon(
                majorVersion(version),
                process.map(daemon -> String.join(" ", daemon.flags())),
                () -> api.get("/info", JsonNode.class) instanceof ApiReply.Ok<JsonNode>(JsonNode info)
                        ? Optional.of(info)
                        : Optional.empty(),
                files::isMissing);
    }

    /**
     * Asks the running daemon about the log options, which it checks when it starts but not with {@code --validate}.
     * It applies the same check to a new container, and only then rejects the invalid name, so nothing is created
     * ({@code Daemon.create} in Moby).
     */
    private Optional<String> findLogError(JsonNode settings, Optional<DaemonProcess> daemon) {
        if (settings.path("log-opts").isEmpty()) {
            return Optional.empty();
        }
        String driver = DockerJson.nonEmpty(DockerJson.text(settings, "log-driver"))
                .or(() -> daemon.flatMap(process -> process.flag("--log-driver")))
                .orElse("json-file");
        ObjectNode container = DockerJson.JSON.createObjectNode();
        container.putArray("Cmd").add("true");
        container.withObject("/HostConfig/LogConfig").put("Type", driver).set("Config", settings.get("log-opts"));
        if (container.equals(acceptedLogRequest)
                || !(api.post("/containers/create?name=-", container) instanceof ApiReply.Refused<JsonNode> refused)) {
            return Optional.empty();
        }
        if (refused.isRefusedWith("Invalid container name")) {
            acceptedLogRequest = container;
        }
        return LOG_ERROR.matcher(refused.message()).find() ? Optional.of(refused.message()) : Optional.empty();
    }

    private static boolean isBefore23(String version) {
        return majorVersion(version) < 23;
    }

    /** A development build has no version number, and counts as the newest version. */
    private static int majorVersion(String version) {
        return version.matches("\\d{2,3}\\..*") ? Integer.parseInt(version.split("\\.", 2)[0]) : Integer.MAX_VALUE;
    }

    /**
     * Parses the configuration file as the given version of Docker does. Before version 23, Docker rejects an empty
     * file and ignores text after the JSON object.
     */
    static JsonNode parse(byte[] content, String version) throws IOException {
        return isBefore23(version)
                ? DockerJson.JSON.readValue(content, JsonNode.class)
                : DockerJson.JSON
                        .reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                        .readTree(content);
    }

    /**
     * Returns the settings that {@code dockerd --validate} accepts, but with which Docker refuses to start a Swarm node
     * ({@code Config.IsSwarmCompatible} in Moby).
     */
    static List<String> findSwarmConflicts(Path file, JsonNode settings) {
        List<String> conflicts = new ArrayList<>();
        if (DockerJson.text(settings, "firewall-backend").equals("nftables")
                && settings.path("iptables").asBoolean(true)
                && !settings.at("/features/swarm-nftables").asBoolean()) {
            conflicts.add(file + " selects the nftables backend, which is incompatible with Swarm mode");
        }
        if (settings.path("live-restore").asBoolean()) {
            conflicts.add(file + " enables live-restore, which is incompatible with Swarm mode");
        }
        return conflicts;
    }
}
