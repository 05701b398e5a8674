package dev.holdfast.swarm.core.cluster;

import java.util.List;

/** What the engine forgets when its node leaves, and no other host knows. */
public record NodeSetup(NodeAddresses addresses, List<Attachment> attachments) {
    public static final NodeSetup DEFAULTS = new NodeSetup(NodeAddresses.DEFAULTS, List.of());
}
