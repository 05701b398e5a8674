package dev.holdfast.agent.config;

import dev.holdfast.vrrp.engine.neighbours.AnnounceRateLimiter;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import java.time.Duration;

/** Reads how addresses are announced: the defaults for all instances, and the overrides of each instance. */
final class AnnounceReader {
    /** The settings in {@code vrrp.announce}. */
    record General(AnnounceSpec announcements, int perSecond) {}

    private AnnounceReader() {}

    /** Reads the defaults for all instances. */
    static General general(HoconSection section) {
        AnnounceSpec defaults = AnnounceSpec.DEFAULT;
        // By default, announcements after a lower-priority advert use the same values as those after a take-over.
        int repeat = repeat(section, "repeat", 1, defaults.repeat());
        Duration delay = delay(section, "delay", defaults.delay());
        AnnounceSpec announcements = read(section, defaults, repeat, delay, repeat, delay);
        int perSecond = section.integer(
                "per-second",
                AnnounceRateLimiter.MIN_PER_SECOND,
                AnnounceRateLimiter.MAX_PER_SECOND,
                AnnounceRateLimiter.DEFAULT_PER_SECOND);
        section.finish();
        return new General(announcements, perSecond);
    }

    /** Reads the settings of one instance. */
    static AnnounceSpec ofInstance(HoconSection section, AnnounceSpec general) {
        int repeat = repeat(section, "repeat", 1, general.repeat());
        Duration delay = delay(section, "delay", general.delay());
        AnnounceSpec announcements =
                read(section, general, repeat, delay, general.lowerPriorityRepeat(), general.lowerPriorityDelay());
        section.finish();
        return announcements;
    }

    private static AnnounceSpec read(
            HoconSection section,
            AnnounceSpec fallback,
            int repeat,
            Duration delay,
            int lowerPriorityRepeat,
            Duration lowerPriorityDelay) {
        return new AnnounceSpec(
                repeat,
                delay,
                interval(section, "spacing", fallback.spacing()),
                repeat(section, "lower-priority-repeat", 0, lowerPriorityRepeat),
                delay(section, "lower-priority-delay", lowerPriorityDelay),
                delay(section, "refresh", fallback.refresh()),
                repeat(section, "refresh-repeat", 1, fallback.refreshRepeat()),
                interval(section, "arp-interval", fallback.arpInterval()),
                interval(section, "na-interval", fallback.naInterval()));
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
