package dev.holdfast.swarm.promise;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JacksonException;
import dev.holdfast.swarm.StateFolder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * {@link PromiseState} as two lines of text: JSON, and the SHA-256 of it. If the file is damaged, earlier promises are
 * unknown, so the agent neither promises nor forces with promises.
 */
final class PromiseFormat {

    private static final int VERSION = 1;

    private PromiseFormat() {}

    /** The first line. */
    private record Line(int version, @JsonUnwrapped PromiseState state) {}

    static byte[] write(PromiseState state) {
        String line = StateFolder.JSON.valueToTree(new Line(VERSION, state)).toString();
        return StateFolder.withChecksum(line);
    }

    /** Reads what {@link #write} made; fails with what is wrong. */
    static PromiseState read(byte[] content) throws IOException {
        String[] lines = new String(content, StandardCharsets.UTF_8).split("\n", -1);
        if (lines.length != 3
                || !lines[2].isEmpty()
                || !StateFolder.checksum(lines[0]).equals(lines[1])) {
            throw new IOException("the checksum is wrong");
        }
        try {
            Line line = StateFolder.JSON.readValue(lines[0], Line.class);
            if (line.version() != VERSION) {
                throw new IOException("it is of version " + line.version() + ", not " + VERSION);
            }
            return line.state();
        } catch (JacksonException e) {
            throw new IOException("invalid promise file: " + e.getOriginalMessage(), e);
        }
    }
}
