package dev.holdfast.agent.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Checks by file permissions whether this host can run a program, as keepalived does at startup. */
final class ScriptPermissionCheck {
    private ScriptPermissionCheck() {}

    /** Returns why the user can't run the program; empty if the user can, or if that is unknown. */
    static Optional<String> whyCannotRun(String program, Optional<String> user) {
        if (program.startsWith("<")) {
            // This is a shell redirection, not the name of a program.
            return Optional.empty();
        }
        try {
            UserPrincipal principal =
                    FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(user.orElse("root"));
            if (!program.contains("/") && !principal.getName().equals("root")) {
                // Since 2.2.5, keepalived's PATH search fails for other users, and it drops the script.
                return Optional.of(program + " has no path; only scripts that run as root may omit it");
            }
            Stream<String> folders =
                    program.contains("/") ? Stream.of("/") : Stream.of(UnsafeScriptPath.SEARCH_PATH.split(":", -1));
            Optional<Path> found = folders.map(folder -> Path.of(folder, program))
                    .filter(path -> !Files.notExists(path))
                    .findFirst();
            if (found.isEmpty()) {
                return Optional.of(program + " does not exist");
            }
            // The user also needs execute permission on every parent directory.
            for (Path at = found.get().toRealPath(); at != null; at = at.getParent()) {
                if (!mayExecute(at, principal)) {
                    return Optional.of(
                            principal.getName() + " may not execute " + program + "; check the permissions of " + at);
                }
            }
        } catch (UserPrincipalNotFoundException e) {
            return Optional.of("this host has no user " + user.orElse("root"));
        } catch (IOException | InvalidPathException e) {
            // The error is reported when the program is started.
        }
        return Optional.empty();
    }

    /** keepalived checks only the primary group. A user who is not in /etc/passwd (LDAP) may be in any. */
    private static boolean isOfGroup(Path path, UserPrincipal user) throws IOException {
        String group = String.valueOf(Files.getAttribute(path, "unix:gid"));
        return Files.readAllLines(Path.of("/etc/passwd"), StandardCharsets.ISO_8859_1).stream()
                .map(line -> line.split(":", -1))
                .filter(fields -> fields.length > 3 && fields[0].equals(user.getName()))
                .allMatch(fields -> fields[3].equals(group));
    }

    private static boolean mayExecute(Path path, UserPrincipal user) throws IOException {
        PosixFileAttributes attributes = Files.readAttributes(path, PosixFileAttributes.class);
        Set<PosixFilePermission> permissions = attributes.permissions();
        boolean owns = attributes.owner().equals(user);
        return permissions.contains(PosixFilePermission.OTHERS_EXECUTE)
                || (!owns && permissions.contains(PosixFilePermission.GROUP_EXECUTE) && isOfGroup(path, user))
                || ((owns || user.getName().equals("root")) && permissions.contains(PosixFilePermission.OWNER_EXECUTE));
    }
}
