package dev.holdfast.swarm.core.cluster;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A service of which two containers are using, or have recently used, the same local data on one host.
 *
 * @param replacedContainerId while both containers are running, the short id of the one whose task Swarm has replaced
 */
public record SharedVolume(String serviceId, Optional<String> replacedContainerId) {

    /** The id may come from another host, and ends up in a command that the operator pastes into a shell. */
    private static final Pattern SHORT_ID = Pattern.compile("[0-9a-f]{12}");

    public SharedVolume {
        replacedContainerId = replacedContainerId.filter(SHORT_ID.asMatchPredicate());
    }

    /** Returns an overlap that is over. */
    public static SharedVolume ended(String serviceId) {
        return new SharedVolume(serviceId, Optional.empty());
    }

    public boolean isOngoing() {
        return replacedContainerId.isPresent();
    }
}
