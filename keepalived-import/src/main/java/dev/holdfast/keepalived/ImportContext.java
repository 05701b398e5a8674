package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * What the meaning of a keepalived.conf depends on besides its own text.
 *
 * @param files how to read what it includes; empty: nothing can be included
 * @param configId the name that {@code @id} lines are compared with
 * @param scriptUser who runs scripts if the file names nobody; empty: the agent's own user
 * @param cannotRun why the host can't run a program as a user; empty if it can, or if the host is not checked
 * @param environment what {@code ${_ENV NAME}} stands for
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
         * The whole text.
         *
         * @throws ConfigException if the file can't be read
         */
        String read(Path file) throws ConfigException;
    }
}
