package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reduces a task's error message to well-known phrases. The original may quote a command line or mount options
 * with a password, and any worker can forge it, so it must not reach the unauthenticated status page.
 */
final class TaskErrors {
    private static final Pattern KNOWN_PHRASES = Pattern.compile(String.join(
            "|",
            "non-zero exit \\(\\d{1,3}\\)",
            "unhealthy container",
            SwarmTask.NO_CONTAINER,
            SwarmTask.NO_CHAIN.pattern(),
            "No such image",
            // The containerd image store, which is the default since Docker 29, reports a failed pull this way.
            "failed to resolve reference",
            "no suitable node",
            "scheduling constraints not satisfied",
            "insufficient resources",
            "unsupported platform",
            "max replicas per node",
            "(port|address) already in use",
            SwarmTask.PORT_ALLOCATED,
            SwarmTask.EVICTED,
            "invalid mount config",
            "failed to mount",
            "network sandbox join failed",
            "starting container failed",
            "executable file not found",
            "no such file or directory",
            "permission denied",
            "no space left on device"));

    private static final int MAX_PHRASES = 3;

    private TaskErrors() {}

    /**
     * Returns the known phrases in the error, followed by the command that shows the full message. The result is
     * empty if there is no error.
     */
    static Optional<String> summarize(String error) {
        if (error.isEmpty()) {
            return Optional.empty();
        }
        String phrases = KNOWN_PHRASES
                .matcher(error)
                .results()
                .limit(MAX_PHRASES)
                .map(phrase -> phrase.group() + ", ")
                .distinct()
                .collect(Collectors.joining());
        return Optional.of(phrases + "see docker service ps --no-trunc");
    }
}
