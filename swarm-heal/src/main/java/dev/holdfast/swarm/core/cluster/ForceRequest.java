package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.Optional;

/**
 * The parameters of a forced recovery. Docker resets settings that the request omits, so the request repeats the
 * current ones.
 *
 * @param advertiseAddress an address of this host that is not a VIP
 * @param port the Raft port, 1 to 65535
 * @param cluster the Swarm's last known settings; without them, Docker uses its defaults
 */
public record ForceRequest(InetAddress advertiseAddress, int port, Optional<ClusterFacts> cluster) {}
