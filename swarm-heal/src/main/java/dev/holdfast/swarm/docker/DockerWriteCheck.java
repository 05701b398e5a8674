package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tests whether a socket proxy or an authorization plugin blocks the changes that Holdfast makes, without changing
 * anything. Proxies filter by HTTP method and by API section, so each section gets a POST request of its own.
 *
 * <p>The daemon's HTTP router answers the three Swarm requests with 400 before it passes anything to the Swarm, so the
 * answer is the same on a manager, on a worker and outside a Swarm. Each of them is invalid in two independent ways:
 * the version is not a number, and the name in the body is not a string (see {@code cluster_routes.go} in Moby). The
 * container request gets 404, because neither the name nor the ID of a container can start with an underscore.
 */
public final class DockerWriteCheck {

    /** The sections of the API in which Holdfast makes changes during a recovery. */
    public enum Section {
        SWARM("/swarm", "/update?version=holdfast-write-check"),
        NODES("/nodes", "/_holdfast-write-check/update?version=holdfast-write-check"),
        SERVICES("/services", "/_holdfast-write-check/update?version=holdfast-write-check"),
        CONTAINERS("/containers", "/_holdfast-write-check/stop");

        private final String path;
        private final String invalidRequest;

        Section(String path, String invalidRequest) {
            this.path = path;
            this.invalidRequest = invalidRequest;
        }

        /** Returns the path that all requests of this section start with. */
        public String path() {
            return path;
        }
    }

    /** The daemon itself never answers the test requests with one of these statuses. */
    private static final Set<Integer> FILTER_STATUSES = Set.of(
            HttpURLConnection.HTTP_UNAUTHORIZED, HttpURLConnection.HTTP_FORBIDDEN, HttpURLConnection.HTTP_BAD_METHOD);

    private final DockerApi api;

    /** Creates a check that waits up to {@code timeout} for each response. */
    public DockerWriteCheck(DockerConnection client, Duration timeout) {
        this.api = new DockerApi(client, timeout);
    }

    /** Returns the blocked sections, each with the HTTP status and error message of its rejection. */
    public Map<Section, String> findRejections() {
        Map<Section, String> rejections = new EnumMap<>(Section.class);
        for (Section section : Section.values()) {
            findRejection(section).ifPresent(rejection -> rejections.put(section, rejection));
        }
        return rejections;
    }

    /** Returns empty if the request reached the daemon, and also if there was no response. */
    Optional<String> findRejection(Section section) {
        JsonNode invalidSpec = DockerJson.JSON.createObjectNode().put("Name", 0);
        ApiReply<String> reply = api.command("POST", section.path + section.invalidRequest, invalidSpec);
        return reply instanceof ApiReply.Refused<String>(int status, String message) && FILTER_STATUSES.contains(status)
                ? Optional.of("HTTP " + status + (message.isEmpty() ? "" : ": " + message))
                : Optional.empty();
    }

    /**
     * Returns whether Docker reports that this host is not a Swarm node. Holdfast changes nothing on such a host, so
     * {@code holdfast doctor} does not report rejections there.
     */
    public boolean isOutsideSwarm() {
        return api.get("/info", JsonNode.class) instanceof ApiReply.Ok<JsonNode>(JsonNode info)
                && DockerJson.text(info.path("Swarm"), "LocalNodeState").equals("inactive");
    }
}
