package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Restarts Docker when the agent itself runs in a container. The restart command runs in a short-lived
 * privileged container that enters the host's mount namespace.
 */
public final class HostCommand {
    /**
     * Extracts the container id from {@code mountinfo}. Docker mounts {@code /etc/hostname} from a directory that is
     * named after the id.
     */
    private static final Pattern OWN_CONTAINER_ID = Pattern.compile("/([0-9a-f]{64})/hostname /etc/hostname ");

    private HostCommand() {}

    /**
     * Runs the command on the host and returns its outcome. The restart may stop the agent before this method
     * returns.
     */
    public static ApiReply<String> restartDocker(DockerConnection client, List<String> command, Duration timeout) {
        DockerApi api = new DockerApi(client, timeout);
        return findOwnContainerId()
                .flatMap(id -> api.get("/containers/" + id + "/json", JsonNode.class))
                .flatMap(ownContainer -> {
                    // With any other policy the agent might not restart, and its node would stay drained.
                    if (!ownContainer
                            .at("/HostConfig/RestartPolicy/Name")
                            .asText()
                            .equals("always")) {
                        return failure("the agent's container needs the restart policy always");
                    }
                    return run(api, ownContainer.path("Image").asText(), command);
                });
    }

    private static ApiReply<String> findOwnContainerId() {
        try {
            Matcher id = OWN_CONTAINER_ID.matcher(Files.readString(Path.of("/proc/self/mountinfo")));
            return id.find() ? new ApiReply.Ok<>(id.group(1)) : failure("the agent can't find its own container");
        } catch (IOException e) {
            return failure(e.toString());
        }
    }

    private static ApiReply<String> run(DockerApi api, String image, List<String> command) {
        ObjectNode container = DockerJson.JSON.createObjectNode().put("Image", image);
        container
                .putArray("Entrypoint")
                .add("nsenter")
                .add("--target=1")
                .add("--mount")
                .add("--");
        command.forEach(container.putArray("Cmd")::add);
        container
                .putObject("HostConfig")
                .put("Privileged", true)
                .put("PidMode", "host")
                .put("NetworkMode", "none")
                .put("AutoRemove", true);
        return api.post("/containers/create", container)
                .map(created -> "/containers/" + created.path("Id").asText())
                .flatMap(path -> api.command("POST", path + "/start").flatMap(_ -> awaitExit(api, path, command)));
    }

    private static ApiReply<String> awaitExit(DockerApi api, String path, List<String> command) {
        ApiReply<JsonNode> exit = api.post(path + "/wait", DockerJson.JSON.createObjectNode());
        // The restart itself breaks this connection, so any failure other than a timeout means that the command ran.
        if (exit instanceof ApiReply.Failed<JsonNode> failed && failed.fault() != ConnectionFault.NO_ANSWER) {
            return new ApiReply.Ok<>(command + " has stopped Docker");
        }
        return exit.map(response -> response.path("StatusCode").asInt())
                .flatMap(status -> status == 0
                        ? new ApiReply.Ok<>(command + " succeeded")
                        : failure(command + " ended with status " + status));
    }

    private static ApiReply<String> failure(String text) {
        return new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, text);
    }
}
