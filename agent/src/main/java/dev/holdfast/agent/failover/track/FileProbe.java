package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.FileConfig;
import dev.holdfast.vrrp.policy.EffectivePriority.TrackerState;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a number from a file that adjusts a VRRP instance's priority, like keepalived's {@code track_file}. The
 * probe polls, because inotify misses writes from another host, a directory that is created later, and a changed
 * symbolic link in the path.
 */
record FileProbe(FileConfig config) implements Probe.Configured {
    private static final Logger LOG = LoggerFactory.getLogger(FileProbe.class);
    private static final int MAX_BYTES = 256;

    /** Matches a leading integer that is followed by whitespace. The rest of the file is ignored. */
    private static final Pattern NUMBER = Pattern.compile("\\s*([+-]?\\d+)\\s.*", Pattern.DOTALL);

    private static final BigInteger MIN = BigInteger.valueOf(Integer.MIN_VALUE);
    private static final BigInteger MAX = BigInteger.valueOf(Integer.MAX_VALUE);

    /** A weighted value at or below this threshold puts the instance into FAULT. */
    private static final int FAULT_THRESHOLD = -TrackerState.MAX_WEIGHT;

    /** Writes the configured initial value, if the file is missing or may be overwritten. */
    @Override
    public void prepare() {
        Path file = config.file();
        if (config.initValue().isEmpty()) {
            return;
        }
        boolean mayOverwrite = config.overwrite() && Files.isRegularFile(file);
        if (Files.exists(file) && !mayOverwrite) {
            return;
        }
        try {
            Files.writeString(file, config.initValue().get() + "\n");
        } catch (IOException e) {
            LOG.warn("File {}: cannot write {}: {}", name(), file, e.toString());
        }
    }

    @Override
    public void check(Consumer<ProbeResult> onResult) throws IOException {
        Path file = config.file();
        try {
            if (Files.exists(file) && !Files.isRegularFile(file)) {
                // Opening a FIFO would wait for a writer.
                throw new IOException(file + " is not a regular file");
            }
            try (InputStream in = Files.newInputStream(file)) {
                String text = new String(in.readNBytes(MAX_BYTES), StandardCharsets.ISO_8859_1);
                Matcher matcher = NUMBER.matcher(text + "\n");
                if (matcher.matches()) {
                    onResult.accept(parseValue(matcher.group(1)));
                } else if (!text.isEmpty()) {
                    // An empty file is not an error, because it is probably being rewritten.
                    throw new IOException(file + " does not contain a number");
                }
            }
        } catch (NoSuchFileException | NotDirectoryException e) {
            onResult.accept(new ProbeResult(true, 0, "no such file, value 0"));
        }
    }

    private static ProbeResult parseValue(String digits) {
        int value = new BigInteger(digits).max(MIN).min(MAX).intValueExact();
        return new ProbeResult(true, value, "value " + value);
    }

    /**
     * Converts a file's value into its effect on an instance, as in keepalived.conf(5), "Track files". With weight
     * 0, every value except 0 is a fault (with reverse, only 0 is). Otherwise the value times the weight is added to
     * the priority.
     */
    static TrackerState state(String name, TrackerReference tracked, int value) {
        if (tracked.weight() == 0) {
            return new TrackerState(name, 0, tracked.reverse(), value == 0);
        }
        long product = (long) value * tracked.weight() * (tracked.reverse() ? -1 : 1);
        // Limit the product to -254..253. The lowest value stands for a fault.
        int clamped = Math.clamp(product, FAULT_THRESHOLD, -FAULT_THRESHOLD - 1);
        if (clamped == FAULT_THRESHOLD) {
            // A tracker with weight 0 that is down causes a fault.
            return new TrackerState(name, /* weight= */ 0, /* reverse= */ false, /* up= */ false);
        }
        // A positive weight is added only while a tracker is up, and a negative weight only while it is down.
        boolean up = clamped >= 0;
        return new TrackerState(name, clamped, /* reverse= */ false, up);
    }
}
