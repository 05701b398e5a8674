package dev.holdfast.swarm.core.cluster;

import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A host's report of one container that uses, or has used, the local data that a service's next task needs. For example,
 * the old task of a database may still be shutting down when Swarm starts its replacement. Two containers that write to
 * the same data can corrupt it. Users can prevent that by wrapping their server in {@code flock}, which is the
 * <em>lock</em> that the states refer to.
 *
 * @param containerId the short ID of that container, or the placeholder {@code CONTAINER} if the ID is malformed
 */
public record SharedVolume(String serviceId, String containerId, State state) {

    /**
     * Validates the container ID, because it may come from another host and ends up in a command that the operator
     * pastes into a shell.
     */
    private static final Pattern SHORT_ID = Pattern.compile("[0-9a-f]{12}");

    /** What the container is doing, most urgent first. If several states apply, there is a report for each. */
    public enum State {
        /** It is running beside its replacement, and no lock keeps the two apart. */
        OVERLAPPING,
        /** It holds the lock that its replacement needs, and shows no sign of exiting. */
        BLOCKING,
        /** It was started again, as by {@code docker restart}, after Swarm had seen its task end. */
        LEFTOVER,
        /** It has overlapped with its replacement, and one of the two has stopped since. */
        ENDED,
        /**
         * It is not an old task, but uses the data while the service does not run on the host. That is harmless until
         * the service returns, so it causes no finding.
         */
        OTHER_USER
    }

    public SharedVolume {
        containerId = SHORT_ID.matcher(containerId).matches() ? containerId : "CONTAINER";
    }

    /** Returns what remains true of these reports once their containers have stopped. */
    public static Set<SharedVolume> endedOverlaps(Set<SharedVolume> reports) {
        return reports.stream().flatMap(shared -> shared.asEnded().stream()).collect(Collectors.toSet());
    }

    /** Returns what remains true once the container has stopped, or empty if it has not overlapped with another. */
    public Optional<SharedVolume> asEnded() {
        if (state != State.OVERLAPPING && state != State.ENDED) {
            return Optional.empty();
        }
        return Optional.of(new SharedVolume(serviceId, containerId, State.ENDED));
    }
}
