package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@link DaemonInfo}. Before Holdfast restarts Docker, it checks {@code daemon.json}, because a restart
 * applies every edit since the last start and a bad edit would leave Docker down.
 */
final class DaemonInspector {
    private DaemonInspector() {}

    /**
     * Inspects the running daemon.
     *
     * @param settingsFile the daemon's {@code daemon.json}, if its location is known
     */
    static ApiReply<DaemonInfo> read(DockerApi api, @Nullable Path settingsFile) {
        return readRunId(api)
                .flatMap(id -> api.get("/version", JsonNode.class)
                        .map(version -> new DaemonInfo(
                                id,
                                settingsFile == null
                                        ? null
                                        : findStartError(settingsFile, DockerJson.text(version, "Version")))));
    }

    /**
     * Returns the id of the default bridge network, which the daemon recreates at each start. The API reports no
     * start time.
     */
    private static ApiReply<String> readRunId(DockerApi api) {
        ApiReply<String> id =
                api.get("/networks/bridge", JsonNode.class).map(network -> DockerJson.text(network, "Id"));
        return id instanceof ApiReply.Refused<String>(int status, String _) && status == 404
                ? new ApiReply.Ok<>("")
                : id;
    }

    /**
     * Returns advice for the operator if the settings file would prevent this Docker version from starting with a
     * Swarm.
     */
    static @Nullable String findStartError(Path file, String version) {
        // Before version 23, Docker rejects an empty file and ignores text after the JSON object.
        boolean before23 = version.matches("(1\\d|20)\\..*");
        String invalid = "first repair " + file + ", which is not valid JSON";
        try {
            ObjectReader reader = before23
                    ? DockerJson.JSON.reader()
                    : DockerJson.JSON.reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
            JsonNode settings = reader.readTree(Files.readAllBytes(file));
            if (before23 && settings.isMissingNode()) {
                return invalid;
            }
            if (DockerJson.text(settings, "firewall-backend").equals("nftables")
                    && settings.path("iptables").asBoolean(true)
                    && !settings.at("/features/swarm-nftables").asBoolean()) {
                return "first remove the nftables backend from " + file + ": it does not work with a Swarm";
            }
            return settings.path("live-restore").asBoolean()
                    ? "first remove live-restore from " + file + ": it does not work with a Swarm"
                    : null;
        } catch (JacksonException e) {
            return invalid;
        } catch (IOException e) {
            // Most hosts have no such file.
            return null;
        }
    }
}
