package dev.holdfast.config.loader;

import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import java.time.Duration;

/**
 * Reads the {@code announce} section of a VRRP instance, which controls the gratuitous ARP packets and IPv6 neighbor
 * advertisements that a MASTER sends so that the network learns where the VIPs are.
 */
final class AnnounceReader {
    private static final ValueType<Integer> COUNT = ValueType.integer(1, AnnounceSpec.MAX_REPEAT);
    private static final ValueType<Integer> COUNT_OR_ZERO = ValueType.integer(0, AnnounceSpec.MAX_REPEAT);
    private static final ValueType<Duration> DELAY = ValueType.duration(Duration.ZERO, AnnounceSpec.MAX_DELAY);
    private static final ValueType<Duration> INTERVAL = ValueType.duration(Duration.ZERO, AnnounceSpec.MAX_INTERVAL);

    private AnnounceReader() {}

    static AnnounceSpec read(HoconSection section) {
        AnnounceSpec announcements = new AnnounceSpec(
                section.read("repeat", COUNT),
                section.read("delay", DELAY),
                AnnounceSpec.DEFAULT.spacing(),
                section.read("lower-priority-repeat", COUNT_OR_ZERO),
                section.read("lower-priority-delay", DELAY),
                section.read("refresh", DELAY),
                section.read("refresh-repeat", COUNT),
                section.read("arp-interval", INTERVAL),
                section.read("na-interval", INTERVAL));
        section.rejectUnknownKeys();
        return announcements;
    }
}
