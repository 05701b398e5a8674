package dev.holdfast.agent.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Configures logback in code. The environment variable {@code HOLDFAST_LOG} sets Holdfast's level (trace, debug, info,
 * warn, error; default info). Libraries log at WARN and above. All lines go to stderr, in the journal's format if
 * stderr is systemd's journal.
 */
public final class LogSetup extends ContextAwareBase implements Configurator {
    private static final int QUEUE_CAPACITY = 4096;

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        // Without a listener, logback loads all time zones to print an empty status report.
        context.getStatusManager().add(new NopStatusListener());
        AsyncLogAppender appender = new AsyncLogAppender(
                System.err,
                QUEUE_CAPACITY,
                new LogRateLimiter(),
                journalReads(System.getenv("JOURNAL_STREAM")) ? LogLine::forJournal : LogLine::withTimestamp);
        appender.setContext(context);
        appender.start();
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(appender);
        context.getLogger("dev.holdfast").setLevel(Level.toLevel(System.getenv("HOLDFAST_LOG"), Level.INFO));
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /**
     * Whether stderr leads to systemd's journal.
     *
     * @param stream the environment variable {@code JOURNAL_STREAM}: device and inode of the journal stream. Processes
     *     with a different stderr also inherit it
     */
    public static boolean journalReads(@Nullable String stream) {
        Path stderr = Path.of("/proc/self/fd/2");
        try {
            return stream != null
                    && stream.equals(
                            Files.getAttribute(stderr, "unix:dev") + ":" + Files.getAttribute(stderr, "unix:ino"));
        } catch (IOException e) {
            return false;
        }
    }

    /** Writes the queued lines and stops logging. */
    public static void flush() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.stop();
        }
    }
}
