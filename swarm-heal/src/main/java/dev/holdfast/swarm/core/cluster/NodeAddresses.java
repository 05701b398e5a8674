package dev.holdfast.swarm.core.cluster;

import java.util.Optional;

/**
 * The address options with which a node created or joined its Swarm, as Docker stores them in
 * {@code docker-state.json}. A forced recovery or a rejoin resets the options that it omits, so Holdfast repeats them.
 * An absent option selects Docker's default.
 *
 * @param listen the value of {@code --listen-addr}
 * @param advertise the value of {@code --advertise-addr}
 * @param dataPath the value of {@code --data-path-addr}
 */
public record NodeAddresses(Optional<String> listen, Optional<String> advertise, Optional<String> dataPath) {
    public static final NodeAddresses DEFAULTS =
            new NodeAddresses(Optional.empty(), Optional.empty(), Optional.empty());
}
