package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The settings that a force must repeat, so that they do not change.
 *
 * @param advertiseAddress a local address of this host that is not a VIP
 * @param port the raft port, 1 to 65535
 * @param cluster null if unknown: the engine then takes its defaults
 */
public record ForceRequest(
        InetAddress advertiseAddress, int port, @Nullable ClusterFacts cluster) {}
