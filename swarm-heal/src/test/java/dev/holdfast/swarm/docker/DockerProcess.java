package dev.holdfast.swarm.docker;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A test fixture that runs a real {@code dockerd} in a network namespace, with its own data directory.
 * {@link #close} stops the daemon and deletes the directory.
 */
final class DockerProcess implements AutoCloseable {

    /** The timeout for an outcome whose duration is not under test. It is generous enough for a busy machine. */
    static final Duration LIMIT = Duration.ofMinutes(3);

    private final String namespace;
    private final Path directory;
    private final Process process;
    private final Thread shutdownHook;

    private DockerProcess(String namespace, Path directory, Process process) {
        this.namespace = namespace;
        this.directory = directory;
        this.process = process;
        this.shutdownHook = new Thread(process::destroy);
        // Stop the daemon even if the test run is aborted.
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /** Returns whether this machine has the privileges and programs that the fixture needs. */
    static boolean canRun() {
        return "root".equals(System.getProperty("user.name"))
                && isOnPath("dockerd")
                && isOnPath("ip")
                && isOnPath("nsenter")
                && succeeds("unshare", "--net", "true");
    }

    /** Starts a daemon in an existing network namespace. Private directories isolate it from the host's own Docker. */
    static DockerProcess start(String namespace, Path directory, String... options) throws IOException {
        Files.createDirectories(directory);
        Process process = new ProcessBuilder(
                        "nsenter",
                        "--net=/run/netns/" + namespace,
                        "unshare",
                        "-m",
                        "sh",
                        "-c",
                        "mount -t tmpfs tmpfs /run && { [ ! -d /etc/docker ] || mount -t tmpfs tmpfs /etc/docker; } && exec dockerd --data-root %1$s/data --exec-root %1$s/exec -H unix://%1$s/docker.sock --pidfile %1$s/pid %2$s"
                                .formatted(directory, String.join(" ", options)))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        return new DockerProcess(namespace, directory, process);
    }

    /** Writes a tar file with the static busybox from the PATH, to be imported as an image. */
    static void archiveBusybox(String archive) throws IOException, InterruptedException {
        run("sh", "-c", "tar -C \"$(dirname \"$(command -v busybox)\")\" -chf \"$0\" busybox", archive);
    }

    URI uri() {
        return URI.create("unix://" + socket());
    }

    Path socket() {
        return directory.resolve("docker.sock");
    }

    boolean isAlive() {
        return process.isAlive();
    }

    String log() throws IOException {
        return Files.readString(directory.resolve("log"));
    }

    /** Runs the {@code docker} CLI against this daemon and returns the output. */
    String docker(String... arguments) throws IOException, InterruptedException {
        String[] command = new String[arguments.length + 3];
        command[0] = "docker";
        command[1] = "-H";
        command[2] = uri().toString();
        System.arraycopy(arguments, 0, command, 3, arguments.length);
        return run(command);
    }

    /** Kills the daemon and its containerd, so that, as in a power failure, neither writes anything more. */
    void kill() throws IOException, InterruptedException {
        List<ProcessHandle> children = process.descendants().toList();
        process.destroyForcibly().waitFor();
        children.forEach(ProcessHandle::destroyForcibly);
        // A boot would clear this file. The next daemon would otherwise wait for the dead containerd.
        Files.deleteIfExists(directory.resolve("exec/containerd/containerd.pid"));
    }

    /** Stops the daemon and keeps its data. */
    void stop() {
        stop(LIMIT);
    }

    private void stop(Duration gracePeriod) {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        process.destroy();
        try {
            if (!process.waitFor(gracePeriod)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly().waitFor(5, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() throws IOException {
        // The data is deleted next, so a slow shutdown need not finish.
        stop(Duration.ofSeconds(20));
        // Nothing needs unmounting, because the daemon's mount namespace ended with it.
        try (var files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    @Override
    public String toString() {
        return "dockerd in " + namespace;
    }

    /** Runs a command on the host and returns its output. Throws if the exit status is not zero. */
    static String run(String... command) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("DOCKER_"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + ": " + output);
        }
        return output.strip();
    }

    private static boolean succeeds(String... command) {
        try {
            run(command);
            return true;
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static boolean isOnPath(String program) {
        return List.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)).stream()
                .anyMatch(entry -> Files.isExecutable(Path.of(entry.isEmpty() ? "." : entry, program)));
    }
}
