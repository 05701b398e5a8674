package dev.holdfast.agent.config;

import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import java.time.Duration;

/** Reads how an instance announces its addresses. */
final class AnnounceReader {
    private AnnounceReader() {}

    static AnnounceSpec read(HoconSection section) {
        AnnounceSpec defaults = AnnounceSpec.DEFAULT;
        AnnounceSpec announcements = new AnnounceSpec(
                repeat(section, "repeat", 1, defaults.repeat()),
                delay(section, "delay", defaults.delay()),
                defaults.spacing(),
                repeat(section, "lower-priority-repeat", 0, defaults.lowerPriorityRepeat()),
                delay(section, "lower-priority-delay", defaults.lowerPriorityDelay()),
                delay(section, "refresh", defaults.refresh()),
                repeat(section, "refresh-repeat", 1, defaults.refreshRepeat()),
                interval(section, "arp-interval", defaults.arpInterval()),
                interval(section, "na-interval", defaults.naInterval()));
        section.finish();
        return announcements;
    }

    private static int repeat(HoconSection section, String key, int min, int fallback) {
        return section.integer(key, min, AnnounceSpec.MAX_REPEAT, fallback);
    }

    private static Duration delay(HoconSection section, String key, Duration fallback) {
        return section.duration(key, Duration.ZERO, AnnounceSpec.MAX_DELAY, fallback);
    }

    private static Duration interval(HoconSection section, String key, Duration fallback) {
        return section.duration(key, Duration.ZERO, AnnounceSpec.MAX_INTERVAL, fallback);
    }
}
