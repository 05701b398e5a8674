package dev.holdfast.config.loader;

import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import java.time.Duration;

/**
 * Reads the {@code announce} section of a VRRP instance, which controls the gratuitous ARP packets and IPv6
 * neighbour advertisements that a MASTER sends so that the network learns where the virtual addresses are.
 */
final class AnnounceReader {
    private AnnounceReader() {}

    static AnnounceSpec read(HoconSection section) {
        AnnounceSpec defaults = AnnounceSpec.DEFAULT;
        AnnounceSpec announcements = new AnnounceSpec(
                readRepeat(section, "repeat", 1, defaults.repeat()),
                readDelay(section, "delay", defaults.delay()),
                defaults.spacing(),
                readRepeat(section, "lower-priority-repeat", 0, defaults.lowerPriorityRepeat()),
                readDelay(section, "lower-priority-delay", defaults.lowerPriorityDelay()),
                readDelay(section, "refresh", defaults.refresh()),
                readRepeat(section, "refresh-repeat", 1, defaults.refreshRepeat()),
                readInterval(section, "arp-interval", defaults.arpInterval()),
                readInterval(section, "na-interval", defaults.naInterval()));
        section.rejectUnknownKeys();
        return announcements;
    }

    private static int readRepeat(HoconSection section, String key, int min, int fallback) {
        return section.readInt(key, min, AnnounceSpec.MAX_REPEAT, fallback);
    }

    private static Duration readDelay(HoconSection section, String key, Duration fallback) {
        return section.readDuration(key, Duration.ZERO, AnnounceSpec.MAX_DELAY, fallback);
    }

    private static Duration readInterval(HoconSection section, String key, Duration fallback) {
        return section.readDuration(key, Duration.ZERO, AnnounceSpec.MAX_INTERVAL, fallback);
    }
}
