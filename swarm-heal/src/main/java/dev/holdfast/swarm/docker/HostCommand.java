package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.host.Tool;
import dev.holdfast.swarm.host.Tool.Exit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/**
 * Runs commands that concern the Docker daemon. An agent in a container lacks the host's programs and may lack the
 * privileges, so it uses a short-lived privileged container that shares the host's PID namespace.
 */
public final class HostCommand {

    private HostCommand() {}

    /**
     * Runs the restart command in the host's mount namespace, from a container. The restart may stop the agent before
     * this method returns.
     */
    public static ApiReply<String> restartDocker(DockerConnection client, List<String> command, Duration timeout) {
        DockerApi api = new DockerApi(client, timeout);
        List<String> onHost = new ArrayList<>(List.of("nsenter", "--target=1", "--mount", "--"));
        onHost.addAll(command);
        return createContainer(api, onHost, /* autoRemove= */ true)
                .flatMap(path -> api.command("POST", path + "/start")
                        .flatMap(_ -> describeRestart(awaitExit(api, path), String.join(" ", command))));
    }

    private static ApiReply<String> describeRestart(ApiReply<Integer> exit, String command) {
        // The restart itself breaks the connection, so any failure other than a timeout means that the command ran.
        if (exit instanceof ApiReply.Failed<Integer> failed && failed.fault() != ConnectionFault.NO_ANSWER) {
            return new ApiReply.Ok<>(command + " has stopped Docker");
        }
        return exit.flatMap(status -> status == 0
                ? new ApiReply.Ok<>(command + " succeeded")
                : new ApiReply.Failed<>(ConnectionFault.COMMAND_FAILED, command + ": exit status " + status));
    }

    /** Runs the command as a child process. Fails if it cannot be started or times out. */
    static ApiReply<Exit> run(List<String> command, Duration timeout) {
        try {
            return new ApiReply.Ok<>(Tool.run(command, Tool.Capture.MESSAGES, timeout));
        } catch (IOException | TimeoutException e) {
            return new ApiReply.Failed<>(ConnectionFault.COMMAND_FAILED, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ApiReply.Failed<>(ConnectionFault.COMMAND_FAILED, e.toString());
        }
    }

    /** Runs the command in a container from the agent's own image, and removes that container afterward. */
    static ApiReply<Exit> runInPrivilegedContainer(DockerApi api, List<String> command) {
        return createContainer(api, command, /* autoRemove= */ false).flatMap(path -> {
            String logs = path + "/logs?stdout=true&stderr=true";
            ApiReply<Exit> exit = api.command("POST", path + "/start")
                    .flatMap(_ -> awaitExit(api, path))
                    .flatMap(status -> api.client()
                            .send(
                                    "GET",
                                    logs,
                                    Optional.empty(),
                                    api.timeout(),
                                    log -> new Exit(status, Tool.Capture.MESSAGES.read(log))));
            api.command("DELETE", path + "?force=true");
            return exit;
        });
    }

    /** Returns the new container's path in the API. */
    private static ApiReply<String> createContainer(DockerApi api, List<String> command, boolean autoRemove) {
        // With a terminal, Docker returns the log as plain text instead of in frames.
        ObjectNode container = DockerJson.JSON.createObjectNode().put("Tty", true);
        command.forEach(container.putArray("Entrypoint")::add);
        container
                .putObject("HostConfig")
                .put("Privileged", true)
                .put("PidMode", "host")
                .put("NetworkMode", "none")
                .put("AutoRemove", autoRemove)
                .putObject("LogConfig")
                .put("Type", "json-file");
        return OwnContainer.inspect(api.client(), api.timeout())
                .flatMap(own -> own.image().createContainer(api, "/containers/create", container))
                .map(created -> "/containers/" + created.path("Id").asText());
    }

    private static ApiReply<Integer> awaitExit(DockerApi api, String path) {
        return api.post(path + "/wait", DockerJson.JSON.createObjectNode())
                .map(response -> response.path("StatusCode").asInt());
    }
}
