package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Describes the container in which this process runs, as Docker reports it ({@code GET /containers/ID/json}).
 *
 * @param name the container's name, without the leading slash
 * @param lacksImage whether its image is gone, so that {@link HostCommand} cannot create a container
 * @param swarmTask whether it belongs to a Swarm service
 * @param hostNetwork whether it shares the host's network namespace
 * @param hostProcesses whether it shares the host's PID namespace
 * @param restartPolicy the name of its restart policy, such as {@code always}
 */
public record OwnContainer(
        String name,
        ContainerImage image,
        boolean lacksImage,
        boolean swarmTask,
        boolean hostNetwork,
        boolean hostProcesses,
        String restartPolicy) {
    /** The environment variable that Holdfast's image sets. */
    private static final String VARIABLE = "HOLDFAST_CONTAINER";

    /**
     * Finds the container's ID in {@code /proc/self/mountinfo}. Docker mounts these files from a directory that is
     * named after the ID.
     */
    private static final Pattern ID = Pattern.compile("/([0-9a-f]{64})/(hostname|hosts|resolv\\.conf) /etc/\\2 ");

    /** Returns whether this process runs in Holdfast's image. */
    public static boolean exists() {
        return System.getenv(VARIABLE) != null;
    }

    /** Inspects this process's container. The reply is a 404 if the container cannot be identified. */
    public static ApiReply<OwnContainer> inspect(DockerConnection docker, Duration timeout) {
        DockerApi api = new DockerApi(docker, timeout);
        return findId().flatMap(id -> api.get("/containers/" + id + "/json", JsonNode.class))
                .map(json -> new OwnContainer(
                        json.path("Name").asText().replaceFirst("^/", ""),
                        ContainerImage.of(json),
                        ContainerImage.of(json).isMissing(api),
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
     * Returns whether the container is certain to start again when Docker restarts. The policy {@code unless-stopped}
     * does not guarantee that: Docker treats any {@code docker kill}, even with SIGHUP, as a manual stop (see
     * {@code killWithSignal} in Moby), and its API does not show that flag.
     */
    public boolean returnsWithDocker() {
        return restartPolicy.equals("always");
    }

    /** Returns whether the path is on a volume or bind mount, so that its content outlasts the container. */
    public static boolean keeps(Path path) {
        return MountTable.ofThisProcess().isOnVolume(path);
    }
}
