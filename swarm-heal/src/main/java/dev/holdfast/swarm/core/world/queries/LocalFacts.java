package dev.holdfast.swarm.core.world.queries;

import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Facts about the local Swarm node that are read from the disk and the kernel, and so are available without the
 * Docker API. They help to decide whether this host can safely force a new cluster. A fact from
 * Docker's files is empty if they are unreadable, which causes a warning but does not block a recovery.
 *
 * @param uptime the time since the host booted
 * @param lastIndex the last index in the Raft log on disk
 * @param freeBytes the free space on Docker's disk
 * @param keyEncrypted whether the node's TLS key is encrypted, as it is in a Swarm with autolock
 * @param addressChange present if this host no longer has the address under which the Swarm knows it
 * @param detours the routes to other managers that do not use the Swarm's network interface
 */
public record LocalFacts(
        Duration uptime,
        Optional<Long> lastIndex,
        Optional<Long> freeBytes,
        Optional<Boolean> keyEncrypted,
        Optional<AddressChange> addressChange,
        List<ProbeHistory.Route> detours) {
    private static final LocalFacts UNKNOWN = new LocalFacts(
            /* uptime= */ Duration.ZERO,
            /* lastIndex= */ Optional.empty(),
            /* freeBytes= */ Optional.empty(),
            /* keyEncrypted= */ Optional.empty(),
            /* addressChange= */ Optional.empty(),
            /* detours= */ List.of());

    /** A change of this host's address. The Swarm still uses the old address. */
    public record AddressChange(InetAddress oldAddress, InetAddress newAddress, String interfaceName) {
        public String describe() {
            return oldAddress.getHostAddress() + " has been replaced by " + newAddress.getHostAddress()
                    + "; if a VPN or a second interface is merely down, bring it up and change nothing else";
        }
    }

    /** Returns the latest facts, which are unknown until they have been read. */
    public static LocalFacts of(World world) {
        return world.result(new Query.GetLocalFacts()).orElse(UNKNOWN);
    }
}
