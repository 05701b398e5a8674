package dev.holdfast.swarm.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** The version of a state directory's format, which is stored as a number in the file {@value #FILE}. */
public final class StateFormat {
    /** Increase this, and add a migration, whenever an earlier release would misread what this one writes. */
    public static final int CURRENT = 1;

    public static final String FILE = "format";

    private StateFormat() {}

    /** Returns the stored version. It is 0 if the file is missing, as in releases up to 0.9.0, or is damaged. */
    public static int of(StateDirectory directory) {
        try {
            byte[] content = directory.read(FILE).orElse(new byte[0]);
            return Integer.parseInt(new String(content, StandardCharsets.US_ASCII).strip());
        } catch (IOException | NumberFormatException _) {
            return 0;
        }
    }

    public static boolean isNewer(StateDirectory directory) {
        return of(directory) > CURRENT;
    }

    /** Records that the directory's files have the current format. */
    public static void markCurrent(StateDirectory directory) throws IOException {
        directory.replace(FILE, (CURRENT + "\n").getBytes(StandardCharsets.US_ASCII));
    }
}
