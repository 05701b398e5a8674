package dev.holdfast.lab;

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
            throw new LabException("cannot make " + directory, e);
        }
    }

    /** Returns the contents of a file in a named volume, or an empty string if there is no such file. */
    public abstract String readVolume(String volume, String file);

    /** The host it runs on. */
    public Host host() {
        return host;
    }

    /** The version it tells, for example {@code 20.10.24}. */
    public String version() {
        return get("/version").path("Version").asText("unknown").replaceFirst("\\+.*", "");
    }

    /** Its socket, as {@code docker -H} and an agent's {@code docker-host} want it. */
    public String url() {
        return "unix://" + socket;
    }

    /** Runs the docker command line against this engine and returns what it printed. */
    public String docker(String... arguments) {
        return Command.run(Await.LIMIT, dockerCommand(arguments))
                .orThrow()
                .out()
                .strip();
    }

    /** Runs the docker command line against this engine and tells whether it succeeded. */
    public boolean dockerSucceeds(String... arguments) {
        return Command.run(Await.LIMIT, dockerCommand(arguments)).ok();
    }

    private List<String> dockerCommand(String... arguments) {
        List<String> command = new ArrayList<>(List.of("docker", "-H", url()));
        command.addAll(List.of(arguments));
        return command;
    }

    /** What the API answers to a GET, for example of {@code /info}; a missing node if it fails or takes over 3 s. */
    public JsonNode get(String path) {
        try {
            // Less than the 20 s that an engine thinks during an election: who polls wants the news, not that answer.
            Http.Response response = Http.get(socket, path, 3_000);
            return response.status() == 200 ? JSON.readTree(response.body()) : MissingNode.getInstance();
        } catch (JsonProcessingException e) {
            throw new LabException("not JSON from " + path + " of the engine of " + host, e);
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    boolean answers() {
        try {
            return Http.get(socket, "/_ping", 2_000).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }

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
            throw new LabException("cannot make the test image's root", e);
        }
        Command.run(
                        "sh",
                        "-c",
                        "tar -C %s -c . | docker -H unix://%s import - %s".formatted(root, socket, Dockerd.IMAGE))
                .orThrow();
    }
}
