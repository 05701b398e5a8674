package dev.holdfast.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Changes the file descriptor limit ({@code ulimit -n}) of a running agent. */
final class Descriptors {
    private static final int USUAL = 1024;
    private static final int STANDARD_STREAMS = 3;

    private Descriptors() {}

    /** Lowers the limit so that the agent can open only the given number of additional descriptors. */
    static void leave(AgentProcess agent, int more) {
        Set<Integer> open = open(agent);
        int limit = 0;
        for (int free = 0; free < more || open.contains(limit); limit++) {
            if (!open.contains(limit)) {
                free++;
            }
        }
        limit(agent, limit);
    }

    /**
     * Prevents the agent from opening any descriptor, even after it has closed one, such as a short-lived connection to
     * a peer.
     */
    static void leaveNone(AgentProcess agent) {
        limit(agent, STANDARD_STREAMS);
    }

    /** Undoes {@link #leave} and {@link #leaveNone}. */
    static void restore(AgentProcess agent) {
        limit(agent, USUAL);
    }

    private static void limit(AgentProcess agent, int limit) {
        // Only change the soft limit, so that it can be raised again.
        Command.run("prlimit", "--pid", Long.toString(agent.process().pid()), "--nofile=" + limit + ":")
                .orThrow();
    }

    /** Returns the numbers of the open descriptors. */
    static Set<Integer> open(AgentProcess agent) {
        try (Stream<Path> open = Files.list(Path.of("/proc/" + agent.process().pid() + "/fd"))) {
            return open.map(path -> Integer.valueOf(path.getFileName().toString()))
                    .collect(Collectors.toSet());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
