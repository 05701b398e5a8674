package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import java.time.Duration;
import java.util.List;

/**
 * Restarts Docker when the agent itself runs in a container. The restart command runs in a short-lived
 * privileged container that enters the host's mount namespace.
 */
public final class HostCommand {

    private HostCommand() {}

    /**
     * Runs the command on the host and returns its outcome. The restart may stop the agent before this method
     * returns.
     */
    public static ApiReply<String> restartDocker(DockerConnection client, List<String> command, Duration timeout) {
        DockerApi api = new DockerApi(client, timeout);
        return OwnContainer.inspect(client, timeout).flatMap(own -> run(api, own.image(), command));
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
                        : failure(command + " exited with status " + status));
    }

    private static ApiReply<String> failure(String text) {
        return new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, text);
    }
}
