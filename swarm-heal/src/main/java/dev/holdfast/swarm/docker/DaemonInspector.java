package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads the {@link DaemonInfo}, which includes any reason not to restart Docker. A restart applies every edit to
 * {@code daemon.json} since the last start, so a bad edit would leave Docker down. The settings that conflict with
 * Swarm mode are those that {@code Config.IsSwarmCompatible} in Moby rejects.
 */
final class DaemonInspector {
    private DaemonInspector() {}

    /**
     * Inspects the running daemon.
     *
     * @param settingsFile the daemon's {@code daemon.json}, if its location is known
     */
    static ApiReply<DaemonInfo> read(DockerApi api, Optional<Path> settingsFile) {
        return readRunId(api)
                .flatMap(runId -> readVersion(api).flatMap(version -> {
                    Optional<String> startError = settingsFile.flatMap(file -> findStartError(file, version));
                    return checkAgentSurvivesRestart(api)
                            .map(obstacle -> new DaemonInfo(runId, startError.or(() -> obstacle)));
                }));
    }

    /**
     * Returns the reason, if any, why a containerized agent would not come back after a restart of Docker. Holdfast may
     * have drained this node for the restart, and only a running agent can undo that.
     */
    private static ApiReply<Optional<String>> checkAgentSurvivesRestart(DockerApi api) {
        if (!OwnContainer.exists()) {
            return new ApiReply.Ok<>(Optional.empty());
        }
        ApiReply<OwnContainer> reply = OwnContainer.inspect(api.client(), api.timeout());
        return reply instanceof ApiReply.Refused<OwnContainer>
                ? new ApiReply.Ok<>(Optional.of("Docker cannot find the agent's container"))
                : reply.map(own -> Optional.of("the agent's container was not started with --restart always")
                        .filter(_ -> !own.returnsWithDocker()));
    }

    private static ApiReply<String> readVersion(DockerApi api) {
        return api.get("/version", JsonNode.class).map(response -> DockerJson.text(response, "Version"));
    }

    /**
     * Identifies the current run of the daemon. The API reports no start time, so this returns the ID of the default
     * bridge network, which the daemon recreates at each start.
     */
    private static ApiReply<Optional<String>> readRunId(DockerApi api) {
        ApiReply<JsonNode> reply = api.get("/networks/bridge", JsonNode.class);
        if (reply instanceof ApiReply.Refused<JsonNode> refused
                && refused.status() == HttpURLConnection.HTTP_NOT_FOUND) {
            return new ApiReply.Ok<>(Optional.empty());
        }
        return reply.map(network -> DockerJson.nonEmpty(DockerJson.text(network, "Id")));
    }

    /**
     * Returns advice for the operator if the settings file would prevent this Docker version from starting with a
     * Swarm.
     */
    static Optional<String> findStartError(Path file, String version) {
        // Before version 23, Docker rejects an empty file and ignores text after the JSON object.
        boolean before23 = version.matches("(1\\d|20)\\..*");
        String invalid = "first fix " + file + ", which is not valid JSON";
        try {
            ObjectReader reader = before23
                    ? DockerJson.JSON.reader()
                    : DockerJson.JSON.reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
            JsonNode settings = reader.readTree(Files.readAllBytes(OwnContainer.hostFile(file)));
            if (before23 && settings.isMissingNode()) {
                return Optional.of(invalid);
            }
            if (DockerJson.text(settings, "firewall-backend").equals("nftables")
                    && settings.path("iptables").asBoolean(true)
                    && !settings.at("/features/swarm-nftables").asBoolean()) {
                return Optional.of("first remove the nftables backend from " + file
                        + ", because it is incompatible with Swarm mode");
            }
            if (settings.path("live-restore").asBoolean()) {
                return Optional.of(
                        "first remove live-restore from " + file + ", because it is incompatible with Swarm mode");
            }
            return Optional.empty();
        } catch (JacksonException e) {
            return Optional.of(invalid);
        } catch (IOException e) {
            // Most hosts have no such file.
            return Optional.empty();
        }
    }
}
