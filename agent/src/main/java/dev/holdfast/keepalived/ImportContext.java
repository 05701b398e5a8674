package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * The facts about a host that affect how a keepalived.conf is interpreted.
 *
 * @param files reads included files; empty if includes are not possible
 * @param configId the host name that selects the conditional {@code @id} lines
 * @param scriptUser the user that runs scripts unless the file names one; empty for the agent's own user
 * @param cannotRun returns the reason why the host cannot run a program as a user; empty if it can, or if the host is
 *     not checked
 * @param environment the variables for {@code ${_ENV NAME}}
 */
record ImportContext(
        Optional<FileText> files,
        String configId,
        Optional<String> scriptUser,
        BiFunction<String, Optional<String>, Optional<String>> cannotRun,
        Map<String, String> environment) {
    /** keepalived's default script user, if it exists on the host. */
    static final String DEFAULT_SCRIPT_USER = "keepalived_script";

    ImportContext {
        environment = Map.copyOf(environment);
    }

    /** Reads the text of a file. */
    @FunctionalInterface
    interface FileText {
        /**
         * Returns the file's whole text.
         *
         * @throws ConfigException if the file cannot be read
         */
        String read(Path file) throws ConfigException;
    }
}
