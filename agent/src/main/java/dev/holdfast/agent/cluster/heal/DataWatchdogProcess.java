package dev.holdfast.agent.cluster.heal;

import com.fasterxml.jackson.databind.ObjectReader;
import dev.holdfast.agent.runtime.log.LogSetup;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.docker.DockerSwarmAdministration;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import dev.holdfast.swarm.host.DetachedProcess;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.loop.DataWatchdog;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs a {@link DataWatchdog} in a child JVM. If the agent crashes during a forced recovery, the child outlives it and
 * protects the data of the stateful services.
 *
 * <p>{@link #main} is the child's side, and an instance is the agent's handle. The child writes one byte when it is
 * ready and then reads the pins as JSON from stdin. It exits if stdin closes without any input.
 */
final class DataWatchdogProcess implements HostGateway.Watchdog {

    private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);
    private static final int READY_BYTE = 0;

    private final Process process;

    /** Whether the child has received the pins. It then outlives {@link #close}, and exits by itself. */
    private boolean armed;

    private DataWatchdogProcess(Process process) {
        this.process = process;
    }

    /** Runs the child process. The only argument is the URI of the Docker daemon. */
    static void main(String[] args) throws IOException, InterruptedException {
        DockerConnection docker = new DockerConnection(URI.create(args[0]));
        DockerSwarmGateway swarm = new DockerSwarmGateway(docker);
        DataWatchdog watchdog = new DataWatchdog(
                swarm,
                new DockerServiceGateway(docker),
                new DockerSwarmAdministration(docker, swarm),
                HealClock.system(),
                Threads.of(Executors.newVirtualThreadPerTaskExecutor()));
        ObjectReader reader = StateDirectory.JSON.readerForListOf(Operation.ServicePin.class);
        watchdog.warmUp();
        System.out.write(READY_BYTE);
        System.out.flush();
        byte[] pins = System.in.readAllBytes();
        if (pins.length > 0) {
            watchdog.watch(reader.readValue(pins));
        }
        LogSetup.flush();
    }

    /** Starts the child process. */
    static DataWatchdogProcess start(URI dockerHost) throws IOException {
        // Reuse the agent's own java command and JVM options, including its AOT cache.
        List<String> command = Arrays.stream(
                        Files.readString(Path.of("/proc/self/cmdline")).split("\0"))
                .takeWhile(argument -> !argument.equals("dev.holdfast.agent.Main"))
                .collect(Collectors.toCollection(ArrayList::new));
        command.addAll(List.of(DataWatchdogProcess.class.getName(), dockerHost.toString()));
        return new DataWatchdogProcess(DetachedProcess.builder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start());
    }

    @Override
    public void awaitReady() throws IOException {
        // A read from a pipe has no timeout. Killing the child ends the read.
        CompletableFuture<Void> killTimer = CompletableFuture.runAsync(
                process::destroyForcibly,
                CompletableFuture.delayedExecutor(READY_TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        try {
            // Skip any warnings that the JVM prints before the ready byte.
            int read;
            do {
                read = process.getInputStream().read();
                if (read < 0) {
                    throw new IOException("the watchdog exited or was not ready within a minute; check whether the"
                            + " host is out of memory");
                }
            } while (read != READY_BYTE);
        } finally {
            killTimer.cancel(false);
        }
    }

    @Override
    public void arm(List<Operation.ServicePin> pins) {
        try (OutputStream input = process.getOutputStream()) {
            input.write(StateDirectory.JSON.writeValueAsBytes(pins));
        } catch (IOException e) {
            throw new UncheckedIOException("the watchdog has exited", e);
        }
        armed = true;
    }

    @Override
    public void close() {
        if (!armed) {
            kill();
        }
    }

    void kill() {
        process.destroyForcibly();
    }
}
