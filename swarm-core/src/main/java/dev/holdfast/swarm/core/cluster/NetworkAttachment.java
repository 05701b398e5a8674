package dev.holdfast.swarm.core.cluster;

import java.util.List;

/**
 * The connection of a running standalone container to an attachable Swarm network. Docker drops such connections
 * when the node leaves the Swarm, so Holdfast records them and restores them after a rejoin.
 *
 * @param container the container's name
 * @param network the network's name
 * @param aliases the container's DNS aliases on that network
 */
public record NetworkAttachment(String container, String network, List<String> aliases) {}
