package dev.holdfast.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;

/**
 * Lets the Swarm matrix run in parts. A file next to the {@link MatrixReport} has one line per test: {@code passed},
 * {@code failed}, {@code skipped} or {@code postponed}. A test that has a line does not run; {@code ./dev soak swarm} removes the lines of
 * those that are to run again.
 */
final class MatrixProgress implements ExecutionCondition, TestWatcher {
    /** The time after which no test starts, in seconds since 1970. */
    private static final String DEADLINE = "holdfast.swarm.deadline";

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (file().isEmpty() || context.getTestMethod().isEmpty()) {
            return ConditionEvaluationResult.enabled("not part of the matrix");
        }
        if (hasLine(file().get(), context)) {
            return ConditionEvaluationResult.disabled("ran in an earlier part");
        }
        // The cases of a parameterized test are postponed one by one, because some may have run already.
        boolean hasCases = context.getUniqueId().matches(".*\\[test-template:[^/]*");
        if (!hasCases && Instant.now().getEpochSecond() > Long.getLong(DEADLINE, Long.MAX_VALUE)) {
            append("postponed", context);
            return ConditionEvaluationResult.disabled("left to the next part");
        }
        return ConditionEvaluationResult.enabled("has not run yet");
    }

    @Override
    public void testSuccessful(ExtensionContext context) {
        append("passed", context);
    }

    @Override
    public void testFailed(ExtensionContext context, Throwable cause) {
        append("failed", context);
    }

    @Override
    public void testAborted(ExtensionContext context, Throwable cause) {
        append("skipped", context);
    }

    private static Optional<Path> file() {
        return Optional.ofNullable(System.getProperty(MatrixReport.PATH)).map(path -> Path.of(path + ".progress"));
    }

    private static boolean hasLine(Path file, ExtensionContext context) {
        try {
            return Files.exists(file) && Files.readString(file).contains(" " + context.getUniqueId() + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void append(String result, ExtensionContext context) {
        file().ifPresent(file -> {
            try {
                Files.writeString(
                        file,
                        result + " " + context.getUniqueId() + "\n",
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
