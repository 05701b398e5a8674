package dev.holdfast.swarm.core.cluster;

/**
 * The addresses that a node was set up with; empty for Docker's default. A force or a join resets those that it does not repeat,
 * and the engine's API does not report them.
 */
public record NodeAddresses(String listen, String advertise, String dataPath) {
    public static final NodeAddresses DEFAULTS = new NodeAddresses("", "", "");
}
