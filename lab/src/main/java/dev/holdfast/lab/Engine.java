package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/** A Docker engine as its clients see it, whether it runs in namespaces or in a virtual machine. */
public abstract sealed class Engine permits Dockerd, VirtualMachine {
    private static final ObjectMapper JSON = new ObjectMapper();

    final Host host;
    final Path directory;
    final Path socket;

    Engine(Host host) {
        this.host = host;
        this.directory = host.directory().resolve("engine");
        this.socket = directory.resolve("docker.sock");
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new LabException("cannot create " + directory, e);
        }
    }

    /** Returns the contents of a file in a named volume, or an empty string if there is no such file. */
    public abstract String readVolume(String volume, String file);

    public Host host() {
        return host;
    }

    /** Returns Docker's version, such as {@code 20.10.24}. */
    public String version() {
        return get("/version").path("Version").asText("unknown").replaceFirst("\\+.*", "");
    }

    /** Returns the URL of the socket, in the form that {@code docker -H} and the {@code docker-host} setting take. */
    public String url() {
        return "unix://" + socket;
    }

    /** Runs the Docker CLI against this engine, and returns its output. Throws if the command fails. */
    public String docker(String... arguments) {
        return Command.run(Polling.LIMIT, dockerCommand(arguments))
                .orThrow()
                .out()
                .strip();
    }

    /** Runs the Docker CLI against this engine, and returns whether it succeeded. */
    public boolean dockerSucceeds(String... arguments) {
        return Command.run(Polling.LIMIT, dockerCommand(arguments)).ok();
    }

    private List<String> dockerCommand(String... arguments) {
        List<String> command = new ArrayList<>(List.of("docker", "-H", url()));
        command.addAll(List.of(arguments));
        return command;
    }

    /**
     * Sends a GET request to the Docker API, such as {@code /info}. Returns a {@link MissingNode} if the request fails
     * or takes more than 3 s.
     */
    public JsonNode get(String path) {
        try {
            // During a leader election, Docker blocks for up to 20 s. Callers poll, so a quick failure is more useful.
            Http.Response response = Http.get(socket, path, 3_000);
            return response.status() == 200 ? JSON.readTree(response.body()) : MissingNode.getInstance();
        } catch (JsonProcessingException e) {
            throw new LabException("invalid JSON from " + path + " of the engine of " + host, e);
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    /** Like {@link #get}, but waits for a successful response, so that a slow engine is not mistaken for an empty one. */
    public JsonNode awaitGet(String path) {
        return waitFor("the engine of " + host + " to return " + path)
                .until(() -> get(path), node -> !node.isMissingNode());
    }

    /** Returns the ID of the engine's Swarm node, or an empty string if it is in no Swarm. */
    public String nodeId() {
        return awaitGet("/info").at("/Swarm/NodeID").asText();
    }

    /** Returns whether the engine responds to a ping within 2 s. */
    boolean answers() {
        try {
            return Http.get(socket, "/_ping", 2_000).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }

    /** Builds {@link Dockerd#IMAGE} from this machine's BusyBox, and imports it into the engine. */
    synchronized void importImage() {
        Path root = directory.resolve("root");
        try {
            if (!Files.exists(root)) {
                Files.createDirectories(root.resolve("bin"));
                WebPages.write(root);
                Path busybox = Path.of(Command.run("sh", "-c", "command -v busybox")
                        .orThrow()
                        .out()
                        .strip());
                Files.copy(busybox, root.resolve("bin/busybox"), StandardCopyOption.COPY_ATTRIBUTES);
                // Tests run these tools in containers.
                for (String name : List.of("sh", "nslookup", "ping", "nc")) {
                    Files.createSymbolicLink(root.resolve("bin").resolve(name), Path.of("busybox"));
                }
            }
        } catch (IOException e) {
            throw new LabException("cannot create the root directory of the test image", e);
        }
        Command.run(
                        "sh",
                        "-c",
                        "tar -C %s -c . | docker -H unix://%s import - %s".formatted(root, socket, Dockerd.IMAGE))
                .orThrow();
    }
}
