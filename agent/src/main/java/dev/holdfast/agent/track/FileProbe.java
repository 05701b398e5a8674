package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackConfig.TrackerReference;
import dev.holdfast.agent.config.TrackerConfig.FileConfig;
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
 * Reads the number in a file. It polls, because inotify misses writes from another host, a directory that is created
 * later, and a changed symbolic link in the path. Reading a few bytes takes microseconds.
 */
record FileProbe(FileConfig config) implements Probe.Configured {
    private static final Logger LOG = LoggerFactory.getLogger(FileProbe.class);
    private static final int MAX_BYTES = 256;
    private static final Pattern NUMBER = Pattern.compile("\\s*([+-]?\\d+)\\s.*", Pattern.DOTALL);
    private static final BigInteger MIN = BigInteger.valueOf(Integer.MIN_VALUE);
    private static final BigInteger MAX = BigInteger.valueOf(Integer.MAX_VALUE);

    /** If number times weight is this or less, it is a fault. */
    private static final int FAULT = -TrackerState.MAX_WEIGHT;

    @Override
    public void prepare() {
        Path file = config.file();
        if (config.initValue().isEmpty()
                || (Files.exists(file) && !(config.overwrite() && Files.isRegularFile(file)))) {
            return;
        }
        try {
            Files.writeString(file, config.initValue().get() + "\n");
        } catch (IOException e) {
            LOG.warn("File {}: {} can't be written: {}", name(), file, e.toString());
        }
    }

    @Override
    public void check(Consumer<ProbeResult> outcome) throws IOException {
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
                    outcome.accept(value(matcher.group(1)));
                } else if (!text.isEmpty()) {
                    // An empty file is probably being written.
                    throw new IOException(file + " contains no number");
                }
            }
        } catch (NoSuchFileException | NotDirectoryException e) {
            outcome.accept(new ProbeResult(true, 0, "no such file, value 0"));
        }
    }

    private static ProbeResult value(String digits) {
        int value = new BigInteger(digits).max(MIN).min(MAX).intValueExact();
        return new ProbeResult(true, value, "value " + value);
    }

    /**
     * What the number in a file means for an instance, by keepalived.conf(5), "Track files".
     * With weight 0, every number except 0 is a fault (with reverse: only 0). Otherwise number times weight counts.
     */
    static TrackerState state(String name, TrackerReference tracked, int value) {
        if (tracked.weight() == 0) {
            return new TrackerState(name, 0, tracked.reverse(), value == 0);
        }
        long product = (long) value * tracked.weight() * (tracked.reverse() ? -1 : 1);
        int clamped = Math.clamp(product, FAULT, -FAULT - 1);
        // A weight counts while up if positive, while down if negative; a weight of 0 is a fault while down.
        return clamped == FAULT
                ? new TrackerState(name, 0, false, false)
                : new TrackerState(name, clamped, false, clamped >= 0);
    }
}
