package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What Docker says about the container in which this process runs ({@code GET /containers/ID/json}).
 *
 * @param name without the leading slash
 * @param image the id of its image
 * @param swarmTask whether it belongs to a Swarm service
 * @param hostNetwork whether it has the host's network namespace
 * @param hostProcesses whether it has the host's PID namespace
 * @param restartPolicy Docker's name for it, such as {@code always}
 */
public record OwnContainer(
        String name,
        String image,
        boolean swarmTask,
        boolean hostNetwork,
        boolean hostProcesses,
        String restartPolicy) {
    /** The image sets this variable. */
    private static final String VARIABLE = "HOLDFAST_CONTAINER";

    /** Docker mounts these files from a directory that is named after the container's id. */
    private static final Pattern ID = Pattern.compile("/([0-9a-f]{64})/(hostname|hosts|resolv\\.conf) /etc/\\2 ");

    /** Returns whether this process runs in Holdfast's image. */
    public static boolean exists() {
        return System.getenv(VARIABLE) != null;
    }

    /** Asks Docker. */
    public static ApiReply<OwnContainer> inspect(DockerConnection docker, Duration timeout) {
        return findId().flatMap(id -> new DockerApi(docker, timeout).get("/containers/" + id + "/json", JsonNode.class))
                .map(json -> new OwnContainer(
                        json.path("Name").asText().replaceFirst("^/", ""),
                        json.path("Image").asText(),
                        json.at("/Config/Labels").has("com.docker.swarm.task.id"),
                        json.at("/NetworkSettings/Networks").has("host"),
                        json.at("/HostConfig/PidMode").asText().equals("host"),
                        json.at("/HostConfig/RestartPolicy/Name").asText()));
    }

    private static ApiReply<String> findId() {
        Matcher id = ID.matcher(MountTable.read("/proc/self/mountinfo"));
        return id.find()
                ? new ApiReply.Ok<>(id.group(1))
                : new ApiReply.Refused<>(HttpURLConnection.HTTP_NOT_FOUND, "the agent cannot find its own container");
    }

    /**
     * Returns whether Docker is sure to start it again after a restart. With {@code unless-stopped} it is not: any
     * {@code docker kill}, also with SIGHUP, counts as a stop by hand, and the API does not show that.
     */
    public boolean returnsWithDocker() {
        return restartPolicy.equals("always");
    }

    /** Returns whether what is written at this path outlasts the container. */
    public static boolean keeps(Path path) {
        return MountTable.parse(MountTable.read("/proc/self/mounts")).isOnVolume(path);
    }

    /** Returns where to read a file of the host. Without a mount, a privileged container reaches it through process 1. */
    static Path hostFile(Path path) {
        return exists() && !Files.exists(path) ? Path.of("/proc/1/root", path.toString()) : path;
    }
}
