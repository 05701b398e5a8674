package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A long-running process on a lab host. It is the leader of its own session, so that it can be killed together with its
 * children. Its output is recorded line by line, with timestamps.
 */
public final class LabProcess implements AutoCloseable {
    private final String name;
    private final Process process;
    private final Path logFile;
    private final List<Line> lines = new ArrayList<>();
    private final Thread reader;

    /**
     * A line of output.
     *
     * @param at when the lab read the line
     * @param text the line without its terminator
     */
    public record Line(Instant at, String text) {}

    private LabProcess(String name, Process process, Path logFile) {
        this.name = name;
        this.process = process;
        this.logFile = logFile;
        this.reader = Thread.ofPlatform().daemon().name("lab-log-" + name).start(this::read);
    }

    static LabProcess start(String name, List<String> command, Path directory, Path logFile, List<String> environment) {
        List<String> inSession = new ArrayList<>(List.of("setsid"));
        inSession.addAll(command);
        ProcessBuilder builder = Command.builder(inSession, directory).redirectErrorStream(true);
        for (String entry : environment) {
            int equals = entry.indexOf('=');
            builder.environment().put(entry.substring(0, equals), entry.substring(equals + 1));
        }
        try {
            Process process = builder.start();
            process.getOutputStream().close();
            return new LabProcess(name, process, logFile);
        } catch (IOException e) {
            throw new LabException("cannot start \"" + String.join(" ", command) + "\": " + e.getMessage(), e);
        }
    }

    private void read() {
        try (BufferedReader in =
                        new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
                BufferedWriter out = Files.newBufferedWriter(logFile)) {
            for (String text = in.readLine(); text != null; text = in.readLine()) {
                Line line = new Line(Instant.now(), text);
                synchronized (lines) {
                    lines.add(line);
                }
                out.write(text);
                out.newLine();
                out.flush();
            }
        } catch (IOException e) {
            // The process has exited or the lab's directory has been removed, so there is nothing left to record.
        }
    }

    /** Returns the name under which the process appears in {@link Lab#dump}. */
    public String name() {
        return name;
    }

    /** Returns the PID, which is also the ID of the process's session and process group. */
    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the output so far, with stdout and stderr merged. */
    public List<Line> lines() {
        synchronized (lines) {
            return List.copyOf(lines);
        }
    }

    /** Returns the output after the given number of lines, for callers that read it incrementally. */
    public List<Line> linesFrom(int skipped) {
        synchronized (lines) {
            return List.copyOf(lines.subList(Math.min(skipped, lines.size()), lines.size()));
        }
    }

    /** Returns the output so far as a single string. */
    public String log() {
        StringBuilder all = new StringBuilder();
        for (Line line : lines()) {
            all.append(line.text()).append('\n');
        }
        return all.toString();
    }

    /** Returns the first line so far that matches the filter. */
    public Optional<Line> firstLine(Predicate<String> filter) {
        return lines().stream().filter(line -> filter.test(line.text())).findFirst();
    }

    /**
     * Waits for a line that contains the text. Lines that were printed before this call also count.
     *
     * @throws org.awaitility.core.ConditionTimeoutException on timeout
     */
    public Line awaitLine(String part, Duration limit) {
        return waitFor(name + " to print \"" + part + "\"", limit)
                .until(() -> firstLine(text -> text.contains(part)).orElse(null), notNullValue());
    }

    /** Sends a signal, such as {@code TERM}, to this process only. */
    public void signal(String signal) {
        // Ignore the exit status, because the process may already have exited.
        Command.run("kill", "-s", signal, "--", Long.toString(pid()));
    }

    /** Sends a signal, such as {@code STOP}, to the whole process group. */
    public void signalAll(String signal) {
        Command.run("kill", "-s", signal, "--", "-" + pid());
    }

    /**
     * Waits for the process to exit.
     *
     * @return the exit status, which is 128 + N if the process was killed by signal N
     * @throws LabException on timeout
     */
    public int awaitExit(Duration limit) {
        try {
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new LabException(name + " did not exit within " + limit.toMillis() + " ms");
            }
            // Let the reader catch up, because callers often check the last lines next.
            reader.join(TimeUnit.SECONDS.toMillis(2));
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted while waiting for " + name + " to exit", e);
        }
    }

    /** Kills the whole process group, without waiting. */
    public void kill() {
        Command.run("kill", "-s", "KILL", "--", "-" + pid());
        process.destroyForcibly();
    }

    /** Kills the process if it is still running, and waits for it to exit. */
    @Override
    public void close() {
        if (isAlive()) {
            kill();
        }
        awaitExit(Polling.LIMIT);
    }
}
