package dev.holdfast.config.script;

import dev.holdfast.config.user.NameService;
import dev.holdfast.config.user.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Determines from file permissions whether a user can run a program on this host. keepalived makes the same
 * check at startup and ignores the scripts that fail it, so the importer needs it to preserve the meaning of a
 * keepalived.conf.
 */
public final class ScriptPermissionCheck {
    private ScriptPermissionCheck() {}

    /**
     * Returns the reason why the user (root if empty) cannot run the program. The result is empty if the user can
     * run it, or if the permissions cannot be read.
     */
    public static Optional<String> whyCannotRun(String program, Optional<String> user) {
        if (program.startsWith("<")) {
            // This is a shell redirection, not the name of a program.
            return Optional.empty();
        }
        String userName = user.orElse("root");
        Optional<User> account = NameService.find(userName);
        if (account.isEmpty()) {
            return Optional.of("this host has no user " + userName);
        }
        User runAs = account.get();
        try {
            if (!program.contains("/") && runAs.uid() != 0) {
                // Since 2.2.5, keepalived's PATH search fails for other users, and it drops the script.
                return Optional.of(program + " has no path; only scripts that run as root may omit it");
            }
            Stream<String> directories =
                    program.contains("/") ? Stream.of("/") : Stream.of(UnsafeScriptPath.SEARCH_PATH.split(":", -1));
            Optional<Path> executable = directories
                    .map(directory -> Path.of(directory, program))
                    .filter(path -> !Files.notExists(path))
                    .findFirst();
            if (executable.isEmpty()) {
                return Optional.of(program + " does not exist");
            }
            // The user also needs execute permission on every parent directory.
            for (Path component = executable.get().toRealPath(); component != null; component = component.getParent()) {
                if (!mayExecute(component, runAs)) {
                    return Optional.of(userName + " is not allowed to execute " + program
                            + "; check the permissions of " + component);
                }
            }
        } catch (IOException | InvalidPathException e) {
            // The error is reported when the program is started.
        }
        return Optional.empty();
    }

    /** Checks the execute bits. Like keepalived, this method ignores supplementary groups. */
    private static boolean mayExecute(Path path, User user) throws IOException {
        Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(path);
        boolean isOwner = Files.getAttribute(path, "unix:uid").equals(user.uid());
        boolean isInGroup = Files.getAttribute(path, "unix:gid").equals(user.gid());
        return permissions.contains(PosixFilePermission.OTHERS_EXECUTE)
                || (!isOwner && permissions.contains(PosixFilePermission.GROUP_EXECUTE) && isInGroup)
                || ((isOwner || user.uid() == 0) && permissions.contains(PosixFilePermission.OWNER_EXECUTE));
    }
}
