package dev.holdfast.agent.runtime.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LevelToSyslogSeverity;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;

/**
 * Creates the Logback encoders for the three output formats. All of them replace or escape control characters,
 * so that untrusted text can neither forge a log entry nor send escape sequences to a terminal.
 */
final class LogEncoders {
    /** The message, cut off after 2000 characters, with spaces in place of control and formatting characters. */
    private static final String MESSAGE_LINE = "%replace(%.-2000msg){'[\\p{Cc}\\p{Cf}]', ' '}%n";

    /** The stack trace with the same replacement, except that it keeps its line breaks. */
    private static final String SANITIZED_TRACE = "%replace(%ex){'[\\p{Cc}\\p{Cf}&&[^\\n]]', ' '}";

    /** Each line of the trace is cut off too, and indented so that it cannot pass for a log entry. */
    private static final String INDENTED_TRACE = "%replace(" + SANITIZED_TRACE + "){'(.{1,2000}).*', '    $1'}";

    /** {@code %nopex} keeps Logback from appending its own, unsanitized copy of the stack trace. */
    private static final String MESSAGE_PATTERN = MESSAGE_LINE + INDENTED_TRACE + "%nopex";

    private LogEncoders() {}

    /** Returns the encoder for files and terminals, which writes the UTC time, the level and the message. */
    static Encoder<ILoggingEvent> text(LoggerContext context) {
        return pattern(context, "%d{\"yyyy-MM-dd'T'HH:mm:ss.SSSX\", UTC} %-5level " + MESSAGE_PATTERN);
    }

    /** Returns the encoder for systemd's journal, which adds the time itself and reads the level from a prefix. */
    static Encoder<ILoggingEvent> journal(LoggerContext context) {
        return pattern(context, "<%severity>" + MESSAGE_PATTERN);
    }

    /** Returns an encoder that writes one JSON object per line. */
    static Encoder<ILoggingEvent> json(LoggerContext context) {
        JsonEncoder encoder = new JsonEncoder();
        encoder.setContext(context);
        encoder.setWithFormattedMessage(true);
        encoder.setWithMessage(false);
        encoder.setWithArguments(false);
        encoder.setWithSequenceNumber(false);
        encoder.setWithNanoseconds(false);
        encoder.setWithContext(false);
        encoder.setWithMarkers(false);
        encoder.setWithMDC(false);
        encoder.start();
        return encoder;
    }

    private static Encoder<ILoggingEvent> pattern(LoggerContext context, String pattern) {
        PatternLayout layout = new PatternLayout();
        layout.setContext(context);
        layout.getInstanceConverterMap().put("severity", Severity::new);
        layout.setPattern(pattern);
        layout.start();
        LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
        encoder.setContext(context);
        encoder.setLayout(layout);
        encoder.start();
        return encoder;
    }

    /** Prints the level as a syslog severity number; see sd-daemon(3). */
    private static final class Severity extends ClassicConverter {
        @Override
        public String convert(ILoggingEvent event) {
            return Integer.toString(LevelToSyslogSeverity.convert(event));
        }
    }
}
