package dev.holdfast.swarm.core.cluster;

import java.util.List;

/** A running container outside of services on an attachable network of the Swarm, both by name, and its other names there. */
public record Attachment(String container, String network, List<String> aliases) {}
