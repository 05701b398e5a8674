package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.util.Optional;

/**
 * The texts of an event. They are for display only, so code must not parse or split them.
 *
 * @param subject what the event is about, such as a host, VIPs or services
 * @param title a short statement without a final period
 * @param detail whole sentences that follow the title
 */
public record Description(String subject, String title, Optional<String> detail) {

    /** Limits the texts, which may come from another host. */
    public Description {
        subject = limit(subject, 100);
        title = limit(title, 150);
        detail = detail.map(text -> limit(text, 300));
    }

    public static Description of(String subject, String title) {
        return new Description(subject, title, Optional.empty());
    }

    /** Returns a copy with a further sentence in its detail. */
    public Description and(String sentence) {
        return new Description(
                subject, title, Optional.of(detail.map(text -> text + " ").orElse("") + sentence));
    }

    Description because(String reason) {
        return and("Reason: " + reason + ".");
    }

    /** Returns the title and the detail in one line. */
    public String text() {
        return title + "." + TextFormat.prefixIfPresent(" ", detail);
    }

    private static String limit(String text, int maxLength) {
        return Printable.line(Printable.truncate(text, maxLength));
    }
}
