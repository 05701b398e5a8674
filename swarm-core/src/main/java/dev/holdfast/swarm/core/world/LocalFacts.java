package dev.holdfast.swarm.core.world;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What this host knows of its node without asking the engine.
 *
 * @param lastIndex the end of raft's log on disk; 0 if not known
 * @param freeBytes on Docker's disk
 * @param keyEncrypted as in a Swarm with autolock
 * @param moved null unless this host has another address than the one by which the Swarm knows it
 * @param detours the routes to managers that leave the Swarm's interface
 */
public record LocalFacts(
        Duration uptime,
        long lastIndex,
        long freeBytes,
        boolean keyEncrypted,
        @Nullable AddressChange moved,
        List<Sightings.Route> detours) {
    private static final LocalFacts UNKNOWN = new LocalFacts(Duration.ZERO, 0, Long.MAX_VALUE, false, null, List.of());

    /** The Swarm knows this host by the {@code lost} address. */
    public record AddressChange(InetAddress lost, InetAddress now, String interfaceName) {
        public String text() {
            return lost.getHostAddress() + " is gone, it has " + now.getHostAddress()
                    + "; if only a VPN or a second card is down, bring that up and change nothing else";
        }
    }

    /** {@return the latest; before the first, facts without a fault} */
    public static LocalFacts of(World world) {
        return world.answer(new Question.Local()).orElse(UNKNOWN);
    }
}
