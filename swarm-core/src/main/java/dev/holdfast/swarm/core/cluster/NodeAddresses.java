package dev.holdfast.swarm.core.cluster;

/**
 * The address options with which a node created or joined its Swarm, as Docker stores them in
 * {@code docker-state.json}. A forced init or a new join resets the options that it omits, so Holdfast repeats
 * them. As in Docker's API, an empty string selects the default.
 *
 * @param listen the value of {@code --listen-addr}
 * @param advertise the value of {@code --advertise-addr}
 * @param dataPath the value of {@code --data-path-addr}
 */
public record NodeAddresses(String listen, String advertise, String dataPath) {
    public static final NodeAddresses DEFAULTS = new NodeAddresses("", "", "");
}
