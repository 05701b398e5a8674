package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackerConfig.ProcessConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Checks that enough matching processes are running, like keepalived's {@code vrrp_track_process}. It scans
 * proc(5).
 */
record ProcessProbe(ProcessConfig config) implements Probe.Configured {
    private static final Path PROC = Path.of("/proc");

    /** The kernel keeps TASK_COMM_LEN - 1 bytes of a process's name. */
    private static final int NAME_BYTES = 15;

    private static final int MAX_COMMAND_LINE = 64 * 1024;

    /** The state letters of zombie and dead processes in /proc/PID/stat. */
    private static final String DEAD_STATES = "ZXx";

    @Override
    public int rise() {
        return checksFor(config.forkDelay());
    }

    @Override
    public int fall() {
        return checksFor(config.terminateDelay());
    }

    /** Returns the number of consecutive checks that span the delay. */
    private int checksFor(Duration delay) {
        long interval = config.interval().toNanos();
        return Math.toIntExact(1 + (delay.toNanos() + interval - 1) / interval);
    }

    @Override
    public void check(Consumer<ProbeResult> onResult) {
        int count = 0;
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, ProcessProbe::isProcess)) {
            for (Path process : processes) {
                if (matches(process)) {
                    count++;
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            onResult.accept(ProbeResult.of(false, "cannot read /proc: " + e.getMessage()));
            return;
        }
        // As in keepalived, "quorum" is the required number of processes. It is unrelated to the Swarm's quorum.
        boolean passed = count >= config.quorum() && count <= config.quorumMax().orElse(Integer.MAX_VALUE);
        onResult.accept(
                ProbeResult.of(passed, count + " running" + (passed ? "" : ", expected: " + describeExpectedCount())));
    }

    private String describeExpectedCount() {
        return config.quorum() + config.quorumMax().map(max -> ".." + max).orElse(" or more");
    }

    private static boolean isProcess(Path entry) {
        return entry.getFileName().toString().chars().allMatch(c -> c >= '0' && c <= '9');
    }

    /** Returns the kernel's name for a process, or empty if the process has exited. */
    private static Optional<String> findLiveName(Path process) {
        // The format is "PID (NAME) STATE ...", and the name may itself contain parentheses.
        String stat = read(process.resolve("stat")).orElse("");
        int open = stat.indexOf('(');
        int close = stat.lastIndexOf(')');
        int stateIndex = close + ") ".length();
        boolean wellFormed = open >= 0 && close > open && stateIndex < stat.length();
        if (!wellFormed || DEAD_STATES.indexOf(stat.charAt(stateIndex)) >= 0) {
            return Optional.empty();
        }
        return Optional.of(stat.substring(open + 1, close));
    }

    /**
     * Compares a process with the configured program and arguments. With {@code fullCommand}, the program is
     * compared with the first word of the command line, and otherwise with the kernel's truncated process name.
     */
    private boolean matches(Path process) {
        Optional<String> name = findLiveName(process);
        if (name.isEmpty()) {
            return false;
        }
        String program = toLatin1(config.process().getFirst());
        if (config.fullCommand()) {
            List<String> argv = readCommandLine(process);
            return argv.getFirst().equals(program) && argumentsMatch(argv);
        }
        String truncatedProgram = program.substring(0, Math.min(NAME_BYTES, program.length()));
        if (!name.get().equals(truncatedProgram)) {
            return false;
        }
        if (config.paramMatch() == ProcessConfig.ParamMatch.ANY) {
            return true;
        }
        List<String> argv = readCommandLine(process);
        return argumentsMatch(argv);
    }

    /** Returns the program and its arguments. The list has at least one word, which may be empty. */
    private static List<String> readCommandLine(Path process) {
        String line = read(process.resolve("cmdline")).orElse("");
        List<String> words = List.of(line.split("\0", -1));
        // The line ends with a NUL, so the last part is not an argument.
        return words.subList(0, Math.max(1, words.size() - 1));
    }

    private boolean argumentsMatch(List<String> argv) {
        List<String> actual = argv.subList(1, argv.size());
        List<String> expected =
                config.process().stream().skip(1).map(ProcessProbe::toLatin1).toList();
        return switch (config.paramMatch()) {
            case ANY -> true;
            case EXACT -> actual.equals(expected);
            case PARTIAL -> startsWith(actual, expected);
            case INITIAL -> expected.isEmpty() || startsWithAbbreviated(actual, expected);
        };
    }

    private static boolean startsWith(List<String> actual, List<String> expected) {
        return actual.size() >= expected.size()
                && actual.subList(0, expected.size()).equals(expected);
    }

    /** Like {@link #startsWith}, but the last expected argument only has to be a prefix of the actual one. */
    private static boolean startsWithAbbreviated(List<String> actual, List<String> expected) {
        int last = expected.size() - 1;
        return actual.size() > last
                && startsWith(actual, expected.subList(0, last))
                && actual.get(last).startsWith(expected.get(last));
    }

    /** Returns the UTF-8 bytes of the text as Latin-1, because that is how this class reads /proc. */
    private static String toLatin1(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Reads a file in /proc. Returns empty if the process has exited. */
    private static Optional<String> read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return Optional.of(new String(in.readNBytes(MAX_COMMAND_LINE), StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
