package dev.holdfast.swarm.core.cluster;

import java.util.List;

/**
 * The node-local settings that Docker discards on {@code docker swarm leave}. No other host has them, so
 * Holdfast saves them before the node leaves and restores them when it rejoins.
 */
public record NodeSetup(NodeAddresses addresses, List<NetworkAttachment> attachments) {
    public static final NodeSetup DEFAULTS = new NodeSetup(NodeAddresses.DEFAULTS, List.of());
}
