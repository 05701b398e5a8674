package dev.holdfast.agent.http;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Checks whether this process can open a few more files before it reaches {@code ulimit -n}. */
final class OpenFileLimit {
    /** For a script's pipes, a file of the run-dir and a socket of the protocol at the same moment. */
    private static final int WANTED = 8;

    private static final Path ALWAYS_THERE = Path.of("/dev/null");

    private OpenFileLimit() {}

    /** Tests by opening files, because the limit can change while the process runs. */
    static boolean hasRoom() {
        try {
            openTogether(WANTED);
            return true;
        } catch (IOException e) {
            // The open may have failed because the file is missing. Checking that needs no descriptor.
            return !Files.exists(ALWAYS_THERE);
        }
    }

    private static void openTogether(int count) throws IOException {
        try (InputStream _ = Files.newInputStream(ALWAYS_THERE)) {
            if (count > 1) {
                openTogether(count - 1);
            }
        }
    }
}
