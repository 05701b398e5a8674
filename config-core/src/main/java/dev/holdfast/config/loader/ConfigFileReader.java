package dev.holdfast.config.loader;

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

/**
 * Reads a configuration file into a string, with a size limit, and turns I/O errors into a
 * {@link ConfigException} that an operator can act on. It is used for HOCON, for keepalived.conf and for their
 * includes.
 */
public final class ConfigFileReader {
    /** The size limit of 1 MiB, which is far more than any real configuration needs. */
    private static final int MAX_BYTES = 1 << 20;

    private ConfigFileReader() {}

    /**
     * Reads and {@linkplain #decode decodes} a file.
     *
     * @throws ConfigException if the file is missing, unreadable, too large or not a regular file
     */
    public static String read(Path file) throws ConfigException {
        if (Files.isDirectory(file)) {
            throw unreadable(file, "a file, not a directory");
        }
        // Reading a FIFO without a writer blocks forever. Pipes under /dev and /proc are allowed, because a shell's
        // process substitution, <(COMMAND), creates them with a writer.
        if (Files.exists(file) && !Files.isRegularFile(file) && !file.startsWith("/dev") && !file.startsWith("/proc")) {
            throw unreadable(file, "a regular file");
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_BYTES + 1);
        } catch (NoSuchFileException e) {
            throw missingFileError(file);
        } catch (AccessDeniedException e) {
            throw unreadable(file, "a file that the current user can read");
        } catch (IOException e) {
            throw unreadable(file, "a readable file (" + e.getMessage() + ")");
        }
        if (bytes.length > MAX_BYTES) {
            throw unreadable(file, "a file of at most " + MAX_BYTES + " bytes");
        }
        return decode(bytes);
    }

    /** Decodes UTF-8, with a fallback to Latin-1 for old files, and removes a byte order mark. */
    public static String decode(byte[] bytes) {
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

    /** Creates the exception for a file that does not exist. */
    static ConfigException missingFileError(Path file) {
        return unreadable(file, "a file that exists");
    }

    private static ConfigException unreadable(Path file, String accepted) {
        return new ConfigException(
                List.of(ConfigFault.ofFile(FaultReason.UNREADABLE, Position.of(file.toString()), accepted)));
    }
}
