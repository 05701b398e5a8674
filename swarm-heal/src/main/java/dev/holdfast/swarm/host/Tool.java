package dev.holdfast.swarm.host;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs one of the host's own programs, such as systemctl or nft, without input and with a timeout. The scripts that a
 * user configures are not tools: they also need a user, an environment and a process group.
 */
public final class Tool {
    /** What to keep of the program's output. */
    public enum Capture {
        NOTHING(0),
        /** All of stdout, for output that is parsed. */
        STDOUT(Integer.MAX_VALUE),
        /** The first megabyte of stdout and stderr together. */
        MESSAGES(1 << 20);

        private final int maxBytes;

        Capture(int maxBytes) {
            this.maxBytes = maxBytes;
        }

        /** Reads the part of the output to keep. */
        public String read(InputStream output) throws IOException {
            return new String(output.readNBytes(maxBytes), StandardCharsets.UTF_8);
        }
    }

    /** The exit status of a program, and its captured output. */
    public record Exit(int status, String output) {}

    private Tool() {}

    /**
     * Runs the program to its end. It is killed if the time runs out or this thread is interrupted.
     *
     * @throws IOException if the program cannot be started, or its output cannot be read
     */
    public static Exit run(List<String> command, Capture capture, Duration timeout)
            throws IOException, TimeoutException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(capture == Capture.NOTHING ? Redirect.DISCARD : Redirect.PIPE)
                .redirectError(Redirect.DISCARD)
                .redirectErrorStream(capture == Capture.MESSAGES)
                .start();
        // Reading a pipe has no timeout and ignores interrupts, so another thread does it.
        FutureTask<Exit> exit = new FutureTask<>(() -> awaitExit(process, capture));
        Thread.ofPlatform().name("tool").daemon().start(exit);
        try {
            return exit.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IOException("cannot read the output of " + command.getFirst(), e);
        } finally {
            // Unlike the process, its handle does not also close the pipe that the other thread may be reading.
            process.toHandle().destroyForcibly();
        }
    }

    private static Exit awaitExit(Process process, Capture capture) throws IOException, InterruptedException {
        try (InputStream output = process.getInputStream()) {
            String captured = capture.read(output);
            output.transferTo(OutputStream.nullOutputStream());
            return new Exit(process.waitFor(), captured);
        }
    }
}
