package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the secrets that a configuration refers to, from private files or from systemd credentials.
 * {@link PeersReader} uses it for cluster secrets and {@link AuthenticationReader} for HMAC keys.
 */
final class SecretFileReader {
    // The ACCEPTED_ constants describe valid values in error messages.
    static final String ACCEPTED_FILE = "the absolute path of a file that only its owner can read (chmod 600)";
    static final String ACCEPTED_CREDENTIAL = "the name of a credential that the unit loads (LoadCredential=NAME:PATH)";

    private static final String PERMISSION_DENIED = "permission denied";
    /** The environment variable with the directory of a service's credentials; see systemd.exec(5). */
    private static final String CREDENTIALS_DIRECTORY = "CREDENTIALS_DIRECTORY";

    private static final int MAX_BYTES = 4096;
    private static final Set<PosixFilePermission> GROUP_OR_OTHER_ACCESS = Set.of(
            PosixFilePermission.GROUP_READ,
            PosixFilePermission.GROUP_WRITE,
            PosixFilePermission.OTHERS_READ,
            PosixFilePermission.OTHERS_WRITE);

    private final ConfigReport report;
    private final Map<String, String> environment;
    private final boolean secretsOptional;

    /**
     * Creates a reader.
     *
     * @param secretsOptional whether the configuration is only validated, so that a secret which the running agent
     *     might be able to read causes a warning instead of an error
     */
    SecretFileReader(ConfigReport report, Map<String, String> environment, boolean secretsOptional) {
        this.report = report;
        this.environment = environment;
        this.secretsOptional = secretsOptional;
    }

    /**
     * The location of a secret.
     *
     * @param key the full configuration key that refers to the secret
     * @param isFile true for a file, false for a systemd credential
     * @param name the path of the file, or the name of the credential
     */
    record Location(String key, boolean isFile, String name) {
        boolean isWellFormed() {
            if (isFile) {
                return name.startsWith("/") && name.indexOf('\0') < 0;
            }
            return name.matches("[A-Za-z0-9._-]+") && !name.startsWith(".");
        }
    }

    /** Reads a section that must have exactly one of {@code file} and {@code credential}; empty if it is invalid. */
    Optional<Location> readLocation(HoconSection section) {
        Optional<String> file = section.readOptional("file", ACCEPTED_FILE, text -> text);
        Optional<String> credential = section.readOptional("credential", ACCEPTED_CREDENTIAL, text -> text);
        section.rejectUnknownKeys();
        if (file.isPresent() == credential.isPresent()) {
            report.addFault(FaultReason.CONFLICT, section.path(), "either file or credential, but not both");
            return Optional.empty();
        }
        return Optional.of(location(section, file, credential));
    }

    /** Returns the location of the file if one is given, or else that of the credential. */
    static Location location(HoconSection section, Optional<String> file, Optional<String> credential) {
        return file.isPresent()
                ? new Location(section.path("file"), /* isFile= */ true, file.get())
                : new Location(section.path("credential"), /* isFile= */ false, credential.orElseThrow());
    }

    /**
     * Returns the text of a secret. If the secret is unreadable, reports a fault and returns empty.
     *
     * @param placeholder the result for an inaccessible secret when the configuration is only validated
     */
    Optional<String> read(Location location, String placeholder) {
        if (!location.isWellFormed()) {
            // The value is hidden, because it may be the secret itself.
            String accepted = location.isFile() ? ACCEPTED_FILE : ACCEPTED_CREDENTIAL;
            report.addFault(FaultReason.UNREADABLE, location.key(), ConfigFault.HIDDEN, "it must be " + accepted);
            return Optional.empty();
        }
        try {
            return Optional.of(location.isFile() ? readPrivateFile(location.name()) : readCredential(location.name()));
        } catch (InvalidPathException e) {
            report.addFault(FaultReason.UNREADABLE, location.key(), ConfigFault.HIDDEN, "it must be " + ACCEPTED_FILE);
            return Optional.empty();
        } catch (UnreadableException e) {
            if (e.agentMayRead && secretsOptional) {
                report.addWarning(
                        WarningReason.KEY_MISSING,
                        location.key(),
                        location.name() + " cannot be read here, and the agent will not start without it: "
                                + e.getMessage());
                return Optional.of(placeholder);
            }
            report.addFault(FaultReason.UNREADABLE, location.key(), location.name(), String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** Thrown if a secret cannot be read. The message gives the cause. */
    private static final class UnreadableException extends Exception {
        private static final long serialVersionUID = 1L;

        /** Whether the agent might still read the secret: on another host, as another user, or under systemd. */
        private final boolean agentMayRead;

        UnreadableException(String cause) {
            this(cause, false);
        }

        /** Creates the exception for a secret that is out of reach for this process, but perhaps not for the agent. */
        static UnreadableException inaccessible(String cause) {
            return new UnreadableException(cause, true);
        }

        private UnreadableException(String cause, boolean agentMayRead) {
            super(cause);
            this.agentMayRead = agentMayRead;
        }
    }

    /** Reads a file that must be accessible only to its owner. */
    private static String readPrivateFile(String path) throws UnreadableException {

        Path file = Path.of(path);
        try {
            if (Files.getPosixFilePermissions(file).stream().anyMatch(GROUP_OR_OTHER_ACCESS::contains)) {
                throw new UnreadableException("other users have access to it; run sudo chmod 600 " + path);
            }
        } catch (NoSuchFileException e) {
            throw UnreadableException.inaccessible("the file does not exist");
        } catch (AccessDeniedException e) {
            throw UnreadableException.inaccessible(PERMISSION_DENIED);
        } catch (IOException e) {
            throw new UnreadableException("it must be " + ACCEPTED_FILE);
        }
        return readStripped(file, ACCEPTED_FILE);
    }

    private String readCredential(String name) throws UnreadableException {
        String directory = environment.get(CREDENTIALS_DIRECTORY);

        if (directory == null) {
            throw UnreadableException.inaccessible("it must be " + ACCEPTED_CREDENTIAL);
        }
        // Do not check permissions: systemd sets them, and may let the service's group read the file.
        return readStripped(Path.of(directory).resolve(name), ACCEPTED_CREDENTIAL);
    }

    private static String readStripped(Path file, String accepted) throws UnreadableException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new UnreadableException("it is not a regular file");
        }
        try (var in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new UnreadableException("it is larger than " + MAX_BYTES + " bytes");
            }
            String text = new String(bytes, StandardCharsets.UTF_8);
            // Dropping the mark would change the secret on this host only, and two hosts would then own the VIP.
            if (text.startsWith("\uFEFF") || text.indexOf('\0') >= 0 || ConfigFileReader.hasInvalidBytes(text)) {
                throw new UnreadableException("it must be UTF-8 text without a byte order mark");
            }
            return text.stripTrailing();
        } catch (AccessDeniedException e) {
            throw UnreadableException.inaccessible(PERMISSION_DENIED);
        } catch (IOException e) {
            throw new UnreadableException("it must be " + accepted);
        }
    }
}
