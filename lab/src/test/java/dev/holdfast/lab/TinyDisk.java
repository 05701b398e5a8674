package dev.holdfast.lab;

import dev.holdfast.lab.AgentProcess.LaunchOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** Puts an agent's run and state directories on private file systems that are small enough to fill. */
final class TinyDisk {
    private static final String FILLER = "filler";
    private static final int PAGE = 4096;

    private TinyDisk() {}

    /**
     * Returns launch options that mount the file systems in the agent's own mount namespace, which ends with the
     * process.
     */
    static LaunchOptions around(Host host) {
        String mounts = AgentProcess.directories(host).stream()
                .map(directory ->
                        "mkdir -p %s && mount -t tmpfs -o size=256k tmpfs %s && ".formatted(directory, directory))
                .collect(Collectors.joining());
        return new LaunchOptions(
                List.of("unshare", "--mount", "--propagation", "private", "sh", "-c", mounts + "exec \"$@\"", "sh"),
                List.of());
    }

    /** Resolves a path in the agent's mount namespace. */
    private static Path seenBy(AgentProcess agent, Path path) {
        return Path.of("/proc/" + agent.process().pid() + "/root" + path);
    }

    /** Fills both file systems. */
    static void fill(AgentProcess agent) {
        for (Path directory : AgentProcess.directories(agent.host())) {
            try (OutputStream out = Files.newOutputStream(seenBy(agent, directory.resolve(FILLER)))) {
                byte[] page = new byte[PAGE];
                while (true) {
                    out.write(page);
                }
            } catch (IOException e) {
                if (!String.valueOf(e.getMessage()).contains("No space left")) {
                    throw new UncheckedIOException(e);
                }
            }
        }
    }

    /** Undoes {@link #fill}. */
    static void free(AgentProcess agent) {
        try {
            for (Path directory : AgentProcess.directories(agent.host())) {
                Files.delete(seenBy(agent, directory.resolve(FILLER)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the content of the agent's {@code state} file, or an empty string if it cannot be read. */
    static String stateFile(AgentProcess agent) {
        try {
            return Files.readString(
                    seenBy(agent, agent.host().directory().resolve("run/state")), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "";
        }
    }
}
