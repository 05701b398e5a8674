package dev.holdfast.lab;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Runs short-lived commands to completion. Long-running ones are a {@link LabProcess}. */
final class Command {
    private Command() {}

    /**
     * The result of a command.
     *
     * @param command the command line
     * @param exit the exit status
     * @param out the standard output
     * @param err the standard error
     */
    record Output(List<String> command, int exit, String out, String err) {
        boolean ok() {
            return exit == 0;
        }

        Output orThrow() {
            if (!ok()) {
                throw new LabException("\"%s\" exited with status %d: %s%s"
                        .formatted(
                                String.join(" ", command),
                                exit,
                                err.strip(),
                                out.isBlank() ? "" : " / " + out.strip()));
            }
            return this;
        }
    }

    /** Prepares a process that is isolated from the caller's Docker settings: host, contexts, proxies and logins. */
    static ProcessBuilder builder(List<String> command, Path directory) {
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("DOCKER_") || name.startsWith("COMPOSE_"));
        builder.environment()
                .put(
                        "DOCKER_CONFIG",
                        Path.of("target/docker-config").toAbsolutePath().toString());
        // tcpdump and ip print timestamps in local time, and Sniffer and VipWatch parse them as UTC.
        builder.environment().put("TZ", "UTC");
        return builder;
    }

    static Output run(String... command) {
        return run(Polling.LIMIT, List.of(command));
    }

    static Output run(Duration limit, List<String> command) {
        return run(limit, command, Path.of("/"));
    }

    static Output run(Duration limit, List<String> command, Path directory) {
        ProcessBuilder builder = builder(command, directory);
        try {
            Process process = builder.start();
            process.getOutputStream().close();
            FutureTask<String> out = drain(process.getInputStream());
            FutureTask<String> err = drain(process.getErrorStream());
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                process.destroyForcibly();
                throw new LabException(
                        "\"%s\" did not exit within %d ms".formatted(String.join(" ", command), limit.toMillis()));
            }
            return new Output(command, process.exitValue(), out.get(), err.get());
        } catch (IOException | ExecutionException e) {
            throw new LabException("cannot run \"" + String.join(" ", command) + "\": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted while running \"" + String.join(" ", command) + "\"", e);
        }
    }

    private static FutureTask<String> drain(InputStream stream) {
        FutureTask<String> task = new FutureTask<>(() -> {
            try (stream) {
                return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                // The stream is closed while we read from it if the command is killed after a timeout.
                return "";
            }
        });
        Thread.ofVirtual().name("lab-drain").start(task);
        return task;
    }
}
