package dev.holdfast.agent.config;

import dev.holdfast.agent.user.NameService;
import dev.holdfast.agent.user.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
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
        String name = user.orElse("root");
        User runAs = NameService.find(name).orElse(null);
        if (runAs == null) {
            return Optional.of("this host has no user " + name);
        }
        try {
            if (!program.contains("/") && runAs.uid() != 0) {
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
                if (!mayExecute(at, runAs)) {
                    return Optional.of(name + " may not execute " + program + "; check the permissions of " + at);
                }
            }
        } catch (IOException | InvalidPathException e) {
            // The error is reported when the program is started.
        }
        return Optional.empty();
    }

    /** Like keepalived, this ignores supplementary groups. */
    private static boolean mayExecute(Path path, User user) throws IOException {
        Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(path);
        boolean owns = Files.getAttribute(path, "unix:uid").equals(user.uid());
        boolean isOfGroup = Files.getAttribute(path, "unix:gid").equals(user.gid());
        return permissions.contains(PosixFilePermission.OTHERS_EXECUTE)
                || (!owns && permissions.contains(PosixFilePermission.GROUP_EXECUTE) && isOfGroup)
                || ((owns || user.uid() == 0) && permissions.contains(PosixFilePermission.OWNER_EXECUTE));
    }
}
