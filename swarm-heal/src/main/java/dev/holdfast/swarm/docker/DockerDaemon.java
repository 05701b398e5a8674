package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Daemon;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads the facts about a {@link Daemon}. */
final class DockerDaemon {
    private DockerDaemon() {}

    /** @param settingsFile the daemon's {@code daemon.json}; null if it is not known */
    static ApiReply<Daemon> read(DockerApi api, @Nullable Path settingsFile) {
        return runId(api)
                .then(id -> api.get("/version", JsonNode.class)
                        .map(version -> new Daemon(
                                id,
                                settingsFile == null
                                        ? null
                                        : startError(settingsFile, EngineJson.text(version, "Version")))));
    }

    /** The API has no start time, but the daemon creates its default bridge network anew at each start. */
    private static ApiReply<String> runId(DockerApi api) {
        ApiReply<String> id =
                api.get("/networks/bridge", JsonNode.class).map(network -> EngineJson.text(network, "Id"));
        return id instanceof ApiReply.Refused<String>(int status, String _) && status == 404
                ? new ApiReply.Ok<>("")
                : id;
    }

    /** A restart applies every edit since the last start. Before version 23, Docker refuses an empty file and ignores text after the settings. */
    static @Nullable String startError(Path file, String version) {
        boolean old = version.matches("(1\\d|20)\\..*");
        String invalid = "first repair " + file + ", which is not valid JSON";
        try {
            ObjectReader reader = old
                    ? EngineJson.JSON.reader()
                    : EngineJson.JSON.reader(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
            JsonNode settings = reader.readTree(Files.readAllBytes(file));
            if (old && settings.isMissingNode()) {
                return invalid;
            }
            if (EngineJson.text(settings, "firewall-backend").equals("nftables")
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
