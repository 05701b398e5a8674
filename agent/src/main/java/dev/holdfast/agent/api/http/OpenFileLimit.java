package dev.holdfast.agent.api.http;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Checks whether this process can open a few more files before it reaches {@code ulimit -n}. */
final class OpenFileLimit {
    /** Enough for a script's pipes, a file in the run directory and a VRRP socket at the same time. */
    private static final int SPARE_DESCRIPTORS = 8;

    private static final Path DEV_NULL = Path.of("/dev/null");

    private OpenFileLimit() {}

    /** Finds out by actually opening files, because the limit can change while the process runs. */
    static boolean hasSpareDescriptors() {
        try {
            openTogether(SPARE_DESCRIPTORS);
            return true;
        } catch (IOException e) {
            // Without /dev/null the test proves nothing, so assume that there are enough descriptors. Files.exists
            // needs no descriptor.
            return !Files.exists(DEV_NULL);
        }
    }

    /** Opens {@code count} files. The recursion keeps all of them open until the last one has been opened. */
    private static void openTogether(int count) throws IOException {
        try (InputStream _ = Files.newInputStream(DEV_NULL)) {
            if (count > 1) {
                openTogether(count - 1);
            }
        }
    }
}
