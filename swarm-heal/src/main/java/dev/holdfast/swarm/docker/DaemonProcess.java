package dev.holdfast.swarm.docker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The running Docker daemon as {@code /proc} shows it, because the API reports neither its program nor its flags.
 *
 * @param program the path of the daemon's executable, or only its name if this process may not read the path
 * @param flags the daemon's command line, without the program
 */
record DaemonProcess(long pid, String program, List<String> flags) {
    private static final String NAME = "dockerd";

    /** Returns the host's daemon, or empty if this process sees none or several. */
    static Optional<DaemonProcess> find() {
        List<DaemonProcess> daemons = ProcessHandle.allProcesses()
                // A child of the daemon has the same name until it has started its own program.
                .filter(process -> isDaemon(process)
                        && process.parent().filter(DaemonProcess::isDaemon).isEmpty())
                .flatMap(process -> read(process.pid()).stream())
                .toList();
        return daemons.size() == 1 ? Optional.of(daemons.getFirst()) : Optional.empty();
    }

    /**
     * Holdfast runs the daemon's program as root, so the processes of other users must never match. Docker in Docker
     * has its own network namespace, which gives the files in {@code /proc/PID/net} different inodes.
     */
    private static boolean isDaemon(ProcessHandle process) {
        Path directory = Path.of("/proc/" + process.pid());
        try {
            return Files.readString(directory.resolve("comm")).strip().equals(NAME)
                    && Files.readString(directory.resolve("status")).contains("\nUid:\t0\t0\t")
                    && Files.isSameFile(directory.resolve("net/dev"), Path.of("/proc/self/net/dev"));
        } catch (IOException _) {
            return false;
        }
    }

    private static Optional<DaemonProcess> read(long pid) {
        try {
            List<String> words = List.of(
                    Files.readString(Path.of("/proc/" + pid + "/cmdline")).split("\0"));
            return Optional.of(new DaemonProcess(
                    pid, readProgram(pid), words.stream().skip(1).toList()));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /** The first word of the command line is no substitute, because whoever starts a process can choose it freely. */
    private static String readProgram(long pid) {
        try {
            // After an upgrade, the link ends in "(deleted)", and the next start uses the new file in its place.
            Path executable = Files.readSymbolicLink(Path.of("/proc/" + pid + "/exe"));
            return executable.resolveSibling(NAME).toString();
        } catch (IOException _) {
            return NAME;
        }
    }

    /** Returns the value of a flag such as {@code --config-file}, if the daemon was started with it. */
    Optional<String> flag(String name) {
        for (int i = flags.size() - 1; i >= 0; i--) {
            if (flags.get(i).startsWith(name + "=")) {
                return Optional.of(flags.get(i).substring(name.length() + 1));
            }
            if (i > 0 && flags.get(i - 1).equals(name)) {
                return Optional.of(flags.get(i));
            }
        }
        return Optional.empty();
    }
}
