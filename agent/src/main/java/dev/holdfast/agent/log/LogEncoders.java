package dev.holdfast.agent.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LevelToSyslogSeverity;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;

/** The forms of a log entry. Text from outside can neither forge an entry nor control a terminal. */
final class LogEncoders {
    /** The message on one line of limited length, then the stack trace with each line indented. */
    private static final String ENTRY = "%replace(%.-2000msg){'[\\p{Cc}\\p{Cf}]', ' '}%n"
            + "%replace(%replace(%ex){'[\\p{Cc}\\p{Cf}&&[^\\n]]', ' '}){'(.{1,2000}).*', '    $1'}%nopex";

    private LogEncoders() {}

    /** For files and terminals: the time in UTC, the level, the text. */
    static Encoder<ILoggingEvent> text(LoggerContext context) {
        return pattern(context, "%d{\"yyyy-MM-dd'T'HH:mm:ss.SSSX\", UTC} %-5level " + ENTRY);
    }

    /** For systemd's journal, which adds the time itself and reads the level from the prefix: sd-daemon(3). */
    static Encoder<ILoggingEvent> journal(LoggerContext context) {
        return pattern(context, "<%severity>" + ENTRY);
    }

    /** One JSON object on each line. */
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

    private static final class Severity extends ClassicConverter {
        @Override
        public String convert(ILoggingEvent event) {
            return Integer.toString(LevelToSyslogSeverity.convert(event));
        }
    }
}
