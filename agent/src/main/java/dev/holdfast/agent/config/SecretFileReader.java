package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads secrets from outside the configuration: from files and from systemd credentials. */
final class SecretFileReader {
    static final String FILE_FORM = "the absolute path of a file that only its owner can read (chmod 600)";
    static final String CREDENTIAL_FORM = "the name of a credential that the unit loads (LoadCredential=NAME:PATH)";

    /** Where systemd puts a service's credentials, systemd.exec(5). */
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

    /** @param secretsOptional whether an unreadable secret is only a warning, because the agent may be able to read it */
    SecretFileReader(ConfigReport report, Map<String, String> environment, boolean secretsOptional) {
        this.report = report;
        this.environment = environment;
        this.secretsOptional = secretsOptional;
    }

    /**
     * Where a secret is.
     *
     * @param key the full key that names it
     * @param name the path of a file, or the name of a credential
     */
    record Location(String key, boolean isFile, String name) {}

    /** Reads and finishes a section that must have either {@code file} or {@code credential}. */
    Optional<Location> locate(HoconSection section) {
        Optional<String> file = section.scalar("file", FILE_FORM, text -> text);
        Optional<String> credential = section.scalar("credential", CREDENTIAL_FORM, text -> text);
        section.finish();
        if (file.isPresent() == credential.isPresent()) {
            report.fault(FaultReason.CONFLICT, section.path(), "", "one of file and credential");
            return Optional.empty();
        }
        return Optional.of(location(section, file, credential));
    }

    /** The file if there is one, otherwise the credential. */
    static Location location(HoconSection section, Optional<String> file, Optional<String> credential) {
        return file.isPresent()
                ? new Location(section.path("file"), true, file.get())
                : new Location(section.path("credential"), false, credential.orElseThrow());
    }

    /**
     * The text of a secret; empty, and reported, if it can't be read.
     *
     * @param placeholder replaces an unreadable secret while a configuration is only checked. No agent runs with it
     */
    Optional<String> text(Location at, Optional<String> placeholder) {
        try {
            return Optional.of(at.isFile() ? file(at.name()) : credential(at.name()));
        } catch (UnreadableException e) {
            if (e.agentMayRead && secretsOptional) {
                report.warn(
                        WarningReason.KEY_MISSING,
                        at.key(),
                        at.name() + " can't be read here, and without it the agent does not start; accepted: "
                                + e.accepted);
                return placeholder;
            }
            report.fault(FaultReason.UNREADABLE, at.key(), at.name(), e.accepted);
            return Optional.empty();
        }
    }

    /** A secret can't be read. */
    private static final class UnreadableException extends Exception {
        private static final long serialVersionUID = 1L;
        private final String accepted;

        /** Whether the agent may still be able to read it: on another host, as another user, or under systemd. */
        private final boolean agentMayRead;

        UnreadableException(String accepted) {
            this(accepted, false);
        }

        UnreadableException(String accepted, boolean agentMayRead) {
            super(accepted);
            this.accepted = accepted;
            this.agentMayRead = agentMayRead;
        }
    }

    /** The text of a file without trailing whitespace. */
    private static String file(String path) throws UnreadableException {
        if (!path.startsWith("/") || path.indexOf('\0') >= 0) {
            throw new UnreadableException(FILE_FORM);
        }
        Path file = Path.of(path);
        try {
            if (Files.getPosixFilePermissions(file).stream().anyMatch(GROUP_OR_OTHER_ACCESS::contains)) {
                throw new UnreadableException("a file that only its owner can read: chmod 600 " + path);
            }
        } catch (NoSuchFileException e) {
            throw new UnreadableException("a file that exists", true);
        } catch (AccessDeniedException e) {
            throw new UnreadableException(FILE_FORM, true);
        } catch (IOException e) {
            throw new UnreadableException(FILE_FORM);
        }
        return read(file, FILE_FORM);
    }

    /** The text of a credential without trailing whitespace. */
    private String credential(String name) throws UnreadableException {
        String folder = environment.get(CREDENTIALS_DIRECTORY);
        if (!name.matches("[A-Za-z0-9._-]+") || name.startsWith(".")) {
            throw new UnreadableException(CREDENTIAL_FORM);
        }
        if (folder == null) {
            throw new UnreadableException(CREDENTIAL_FORM, true);
        }
        // Do not check permissions: systemd sets them, and may let the service's group read the file.
        return read(Path.of(folder).resolve(name), CREDENTIAL_FORM);
    }

    private static String read(Path file, String accepted) throws UnreadableException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new UnreadableException("a regular file");
        }
        try (var in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new UnreadableException("a file of at most " + MAX_BYTES + " bytes");
            }
            return new String(bytes, StandardCharsets.UTF_8).stripTrailing();
        } catch (AccessDeniedException e) {
            throw new UnreadableException(accepted, true);
        } catch (IOException e) {
            throw new UnreadableException(accepted);
        }
    }
}
