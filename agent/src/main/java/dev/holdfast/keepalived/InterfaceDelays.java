package dev.holdfast.keepalived;

import dev.holdfast.keepalived.HoconWriter.Item;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Converts the {@code interface_up_down_delays} block. Each line has an interface name, a down delay in seconds, and
 * optionally a different up delay.
 */
final class InterfaceDelays {
    private static final int MAX_SECONDS = 255;

    private record Delays(Item down, Item up) {}

    private final Map<String, Delays> byName = new LinkedHashMap<>();

    void read(Statement block, Diagnostics diagnostics) {
        for (Statement line : block.inner()) {
            Source source = new Source(line.at(), block.keyword() + ": " + line.keyword());
            List<String> times = line.words().stream().limit(2).toList();
            if (times.isEmpty() || !times.stream().allMatch(InterfaceDelays::isDelay)) {
                diagnostics.warnQuirk(source, "is ignored: it needs one or two delays of 0..255 seconds");
            } else {
                byName.put(line.keyword(), new Delays(time(times.getFirst(), source), time(times.getLast(), source)));
            }
        }
    }

    private static boolean isDelay(String seconds) {
        return seconds.matches("\\d{1,3}|\\d{0,3}\\.\\d{1,9}") && Double.parseDouble(seconds) <= MAX_SECONDS;
    }

    private static Item time(String seconds, Source source) {
        BigDecimal millis = new BigDecimal(seconds).movePointRight(3).setScale(0, RoundingMode.UP);
        return ValueParser.time(Duration.ofMillis(millis.longValue()), source);
    }

    void write(HoconWriter writer) {
        if (byName.isEmpty()) {
            return;
        }
        writer.open("interfaces");
        byName.forEach((name, delays) -> {
            writer.open(name, delays.down().source());
            writer.put("down-delay", delays.down());
            writer.put("up-delay", delays.up());
            writer.close();
        });
        writer.close();
    }
}
