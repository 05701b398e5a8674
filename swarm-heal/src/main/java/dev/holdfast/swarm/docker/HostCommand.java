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

/** Runs the command that restarts Docker from an agent in a container: in a short-lived privileged container that enters the host. */
public final class HostCommand {
    /** Docker mounts this file into every container, and its source names the container. */
    private static final Pattern OWN_ID = Pattern.compile("/([0-9a-f]{64})/hostname /etc/hostname ");

    private HostCommand() {}

    /** {@return the outcome, unless the restart ends the agent first} */
    public static ApiReply<String> restartDocker(EngineClient client, List<String> command, Duration timeout) {
        DockerApi api = new DockerApi(client, timeout);
        return ownId().then(id -> api.get("/containers/" + id + "/json", JsonNode.class))
                .then(own -> {
                    // With any other policy the agent may not return, and its node would stay drained.
                    if (!own.at("/HostConfig/RestartPolicy/Name").asText().equals("always")) {
                        return failure("the agent's container needs the restart policy always");
                    }
                    return run(api, own.path("Image").asText(), command);
                });
    }

    private static ApiReply<String> ownId() {
        try {
            Matcher id = OWN_ID.matcher(Files.readString(Path.of("/proc/self/mountinfo")));
            return id.find() ? new ApiReply.Ok<>(id.group(1)) : failure("the agent can't find its own container");
        } catch (IOException e) {
            return failure(e.toString());
        }
    }

    private static ApiReply<String> run(DockerApi api, String image, List<String> command) {
        ObjectNode container = EngineJson.JSON.createObjectNode().put("Image", image);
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
                .then(path -> api.command("POST", path + "/start", null).then(_ -> awaitEnd(api, path, command)));
    }

    private static ApiReply<String> awaitEnd(DockerApi api, String path, List<String> command) {
        ApiReply<JsonNode> end = api.post(path + "/wait", EngineJson.JSON.createObjectNode());
        if (end instanceof ApiReply.Failed<JsonNode> lost && lost.fault() != ConnectionFault.NO_ANSWER) {
            return new ApiReply.Ok<>(command + " has stopped Docker");
        }
        return end.map(answer -> answer.path("StatusCode").asInt())
                .then(status -> status == 0
                        ? new ApiReply.Ok<>(command + " succeeded")
                        : failure(command + " ended with status " + status));
    }

    private static ApiReply<String> failure(String text) {
        return new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, text);
    }
}
