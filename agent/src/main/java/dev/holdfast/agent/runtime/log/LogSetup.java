package dev.holdfast.agent.runtime.log;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.Status;
import dev.holdfast.config.LogFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.LoggerFactory;

/**
 * Configures Logback. By default all lines go to stderr, libraries log at WARN, and the environment variable
 * {@code HOLDFAST_LOG} sets Holdfast's own level (default: info). A user's {@code logback.xml} replaces these
 * defaults.
 *
 * <p>In both cases each appender is wrapped in a non-blocking queue, because the VRRP event loop logs too.
 *
 * <p>Logback loads this class as a service, and calls {@link #configure} before the first line is logged. The agent
 * calls {@link #apply(LogFormat, Path)} at startup and on each reload, and {@link #flush} before it exits.
 */
public final class LogSetup extends ContextAwareBase implements Configurator {
    static final int QUEUE_CAPACITY = 4096;
    private static final AtomicLong DROPPED = new AtomicLong();

    /** The settings in use. {@code modified} is the {@link java.io.File#lastModified} of the user's logback.xml. */
    private record Applied(LogFormat format, long modified) {}

    /** What {@link java.io.File#lastModified} returns for a missing file. */
    private static final long NO_XML_FILE = 0;

    /** Guarded by the class's lock. The initial value matches what {@link #configure} sets up. */
    private static Applied applied = new Applied(LogFormat.TEXT, NO_XML_FILE);

    @Override
    public ExecutionStatus configure(LoggerContext context) {
        configureStderr(context, LogFormat.TEXT);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    /**
     * Configures the agent's logging, unless nothing has changed since the last call. An invalid {@code logback.xml} is
     * logged and ignored.
     *
     * @param configFile the agent's configuration file; {@code logback.xml} is expected in the same directory, unless
     *     {@code -Dlogback.configurationFile} names another file
     */
    public static synchronized void apply(LogFormat format, Path configFile) {
        String explicitFile = System.getProperty("logback.configurationFile");
        Path xml = explicitFile == null ? configFile.resolveSibling("logback.xml") : Path.of(explicitFile);
        Applied requested = new Applied(format, xml.toFile().lastModified());
        if (!requested.equals(applied) && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            applied = requested;
            apply(context, format, xml);
        }
    }

    /** Configures the context from the XML file, or for stderr if that file is missing or invalid. */
    static void apply(LoggerContext context, LogFormat format, Path xml) {
        Optional<String> error = Optional.empty();
        if (Files.isRegularFile(xml)) {
            error = configureFromXml(context, xml);
            if (error.isEmpty()) {
                installSafeguards(context);
                return;
            }
        }
        context.reset();
        configureStderr(context, format);
        error.ifPresent(text -> context.getLogger(LogSetup.class).error("Ignoring {}: {}", xml, text));
    }

    /** Configures Logback from an XML file, and returns the first error, if any. */
    private static Optional<String> configureFromXml(LoggerContext context, Path xml) {
        context.reset();
        context.getStatusManager().clear();
        JoranConfigurator reader = new JoranConfigurator();
        reader.setContext(context);
        try {
            reader.doConfigure(xml.toFile());
        } catch (JoranException | NoClassDefFoundError e) {
            return Optional.of(ErrorText.of(Objects.requireNonNullElse(e.getCause(), e)));
        }
        // With scan="true", Logback would read the file again without our queues. A reload reads it instead.
        context.getCopyOfScheduledFutures().forEach(scan -> scan.cancel(false));
        return context.getStatusManager().getCopyOfStatusList().stream()
                .filter(status -> status.getLevel() == Status.ERROR)
                .map(Status::getMessage)
                .findFirst();
    }

    private static void configureStderr(LoggerContext context, LogFormat format) {
        ConsoleAppender<ILoggingEvent> stderr = new ConsoleAppender<>();
        stderr.setContext(context);
        stderr.setTarget("System.err");
        stderr.setEncoder(
                switch (format) {
                    case JSON -> LogEncoders.json(context);
                    case TEXT ->
                        isStderrJournal(System.getenv()) ? LogEncoders.journal(context) : LogEncoders.text(context);
                });
        stderr.start();
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(stderr);
        context.getLogger("dev.holdfast").setLevel(Level.toLevel(System.getenv("HOLDFAST_LOG"), Level.INFO));
        installSafeguards(context);
    }

    /** Wraps each appender in a queue, adds the rate limit, and mutes the loggers that would print secrets. */
    static void installSafeguards(LoggerContext context) {
        muteDockerClient(context);
        queueAllAppenders(context);
        context.addTurboFilter(new LogRateLimiter(System::nanoTime, (task, nanos) -> {
            var _ = context.getScheduledExecutorService().schedule(task, nanos, TimeUnit.NANOSECONDS);
        }));
    }

    /** Limits the HTTP clients to WARN. At lower levels they log their traffic, including join tokens and the alert URL. */
    private static void muteDockerClient(LoggerContext context) {
        List<String> packages = List.of("org.apache.hc", "com.github.dockerjava");
        // Create the packages' loggers now, so that loggers created later inherit their level.
        packages.forEach(context::getLogger);
        for (Logger logger : context.getLoggerList()) {
            if (packages.stream().anyMatch(logger.getName()::startsWith) && logger.isInfoEnabled()) {
                logger.setLevel(Level.WARN);
            }
        }
    }

    private static void queueAllAppenders(LoggerContext context) {
        // An appender that is attached to several loggers gets a single queue.
        IdentityHashMap<Appender<ILoggingEvent>, AsyncAppender> queues = new IdentityHashMap<>();
        for (Logger logger : context.getLoggerList()) {
            List<Appender<ILoggingEvent>> appenders = new ArrayList<>();
            logger.iteratorForAppenders().forEachRemaining(appenders::add);
            for (Appender<ILoggingEvent> appender : appenders) {
                logger.detachAppender(appender);
                logger.addAppender(queues.computeIfAbsent(appender, _ -> wrapInQueue(context, appender)));
            }
        }
    }

    private static AsyncAppender wrapInQueue(LoggerContext context, Appender<ILoggingEvent> appender) {
        AsyncAppender queue = new AsyncAppender() {
            // Logback has no callback for dropped lines. It calls this method only when the queue is full (see the
            // threshold below), so each call stands for one dropped line.
            @Override
            protected boolean isDiscardable(ILoggingEvent event) {
                DROPPED.incrementAndGet();
                return true;
            }
        };
        queue.setContext(context);
        queue.setName("log");
        queue.setQueueSize(QUEUE_CAPACITY);
        // Only a full queue discards lines.
        queue.setDiscardingThreshold(1);
        queue.setNeverBlock(true);
        queue.addAppender(appender);
        queue.start();
        return queue;
    }

    /** Turns a package's logging off, for commands that print the same information themselves. */
    public static void silence(Package source) {
        if (LoggerFactory.getLogger(source.getName()) instanceof Logger logger) {
            logger.setLevel(Level.OFF);
        }
    }

    /** Returns the number of lines that were dropped because a queue was full. */
    public static long droppedLines() {
        return DROPPED.get();
    }

    /**
     * Returns whether stderr is connected to systemd's journal. The variable {@code JOURNAL_STREAM} holds the device
     * and inode of the journal's stream. Its presence alone is not enough, because a process whose stderr was
     * redirected still inherits it.
     */
    public static boolean isStderrJournal(Map<String, String> environment) {
        String journalId = environment.get("JOURNAL_STREAM");
        if (journalId == null) {
            return false;
        }
        Path stderr = Path.of("/proc/self/fd/2");
        try {
            return journalId.equals(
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
