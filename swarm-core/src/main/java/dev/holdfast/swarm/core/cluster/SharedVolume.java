package dev.holdfast.swarm.core.cluster;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A report that two containers of one service are using, or have recently used, the same local data on one host. This
 * can corrupt the data. It happens when Swarm starts a replacement task before the old one has stopped.
 *
 * @param replacedContainerId while both containers are running, the short ID of the one whose task Swarm has replaced
 */
public record SharedVolume(String serviceId, Optional<String> replacedContainerId) {

    /**
     * Validates the container ID, because it may come from another host and ends up in a command that the operator
     * pastes into a shell.
     */
    private static final Pattern SHORT_ID = Pattern.compile("[0-9a-f]{12}");

    public SharedVolume {
        replacedContainerId = replacedContainerId.filter(SHORT_ID.asMatchPredicate());
    }

    /** Returns the report for a service whose containers are no longer running at the same time. */
    public static SharedVolume ended(String serviceId) {
        return new SharedVolume(serviceId, Optional.empty());
    }

    public boolean isOngoing() {
        return replacedContainerId.isPresent();
    }
}
