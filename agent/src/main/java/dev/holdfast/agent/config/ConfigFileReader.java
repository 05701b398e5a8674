package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Reads the text of a configuration file. */
final class ConfigFileReader {
    /** Far more than any configuration needs, and little enough to hold in memory. */
    private static final int MAX_BYTES = 1 << 20;

    private ConfigFileReader() {}

    /** Reads the file as UTF-8, or as Latin-1 if that fails (old comments often are). Drops a byte order mark. */
    static String read(Path file) throws ConfigException {
        if (Files.isDirectory(file)) {
            throw unreadable(file, "a file, not a directory");
        }
        // Reading a FIFO without a writer blocks forever. The pipe of a shell's <(COMMAND) has a writer.
        if (Files.exists(file) && !Files.isRegularFile(file) && !file.startsWith("/dev") && !file.startsWith("/proc")) {
            throw unreadable(file, "a regular file");
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_BYTES + 1);
        } catch (NoSuchFileException e) {
            throw missing(file);
        } catch (AccessDeniedException e) {
            throw unreadable(file, "a file that this user may read");
        } catch (IOException e) {
            throw unreadable(file, "a readable file (" + e.getMessage() + ")");
        }
        if (bytes.length > MAX_BYTES) {
            throw unreadable(file, "a file of at most " + MAX_BYTES + " bytes");
        }
        return decode(bytes);
    }

    static String decode(byte[] bytes) {
        String text;
        try {
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            text = new String(bytes, StandardCharsets.ISO_8859_1);
        }
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    static ConfigException missing(Path file) {
        return unreadable(file, "a file that exists");
    }

    private static ConfigException unreadable(Path file, String accepted) {
        return new ConfigException(
                List.of(new ConfigFault(FaultReason.UNREADABLE, Position.of(file.toString()), "", "", accepted)));
    }
}
