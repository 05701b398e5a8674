package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import java.io.IOException;
import java.io.InputStream;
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
    public static final int MAX_BYTES = 1 << 20;

    private ConfigFileReader() {}

    /**
     * Reads and {@linkplain #decode decodes} a file.
     *
     * @throws ConfigException if the file is missing, unreadable, too large or not a regular file
     */
    public static String read(Path file) throws ConfigException {
        if (Files.isDirectory(file)) {
            throw unreadable(file, "it is a directory");
        }
        // Reading a FIFO without a writer blocks forever. Pipes under /dev and /proc are allowed, because a shell's
        // process substitution, <(COMMAND), creates them with a writer.
        if (Files.exists(file) && !Files.isRegularFile(file) && !file.startsWith("/dev") && !file.startsWith("/proc")) {
            throw unreadable(file, "it is not a regular file");
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_BYTES + 1);
        } catch (NoSuchFileException e) {
            throw unreadable(file, "the file does not exist");
        } catch (AccessDeniedException e) {
            throw unreadable(file, "permission denied");
        } catch (IOException e) {
            throw unreadable(file, String.valueOf(e.getMessage()));
        }
        if (bytes.length > MAX_BYTES) {
            throw unreadable(file, "it is larger than " + MAX_BYTES + " bytes");
        }
        String text = decode(bytes);
        if (text.indexOf('\0') >= 0) {
            throw unreadable(file, "it contains NUL bytes, as a UTF-16 file does; save it as UTF-8");
        }
        return text;
    }

    /**
     * Decodes UTF-8 and drops a byte order mark. An invalid byte becomes U+FFFD, which is harmless in a comment and is
     * rejected in a value.
     */
    public static String decode(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8).replaceFirst("^\uFEFF", "");
    }

    /** Returns whether the text has lost a character, because its bytes were not valid UTF-8. */
    public static boolean hasInvalidBytes(String text) {
        return text.indexOf('\uFFFD') >= 0;
    }

    private static ConfigException unreadable(Path file, String cause) {
        return new ConfigException(
                List.of(ConfigFault.ofFile(FaultReason.UNREADABLE, Position.of(file.toString()), cause)));
    }
}
