package dev.holdfast.agent.monitoring.alerts;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The request body of a Slack-compatible webhook, which Mattermost and Discord accept too. A notification quotes host
 * names, labels and Docker's errors, and a chat would turn those into mentions, links and images. The title and the
 * text are therefore sent as code, which also keeps the commands in them intact.
 */
record ChatPayload(
        String text,
        @JsonProperty("unfurl_links") boolean unfurlLinks,
        @JsonProperty("unfurl_media") boolean unfurlMedia) {

    /** The last line that {@link DraftBuilder} writes. It stays outside of the code block, so that it is a link. */
    private static final Pattern RUNBOOK =
            Pattern.compile("\nRunbook: http://[\\p{XDigit}.:\\[\\]]+/runbooks#[\\w-]+$");

    /** An {@code @} that may start a mention, unlike the one in {@code image@sha256:...}. */
    private static final Pattern MENTION = Pattern.compile("(?<![\\p{Alnum}])@|@(?=everyone|here)");

    private static final String ZERO_WIDTH_SPACE = Character.toString(0x200B);

    /** Looks like a backtick, but cannot end a code block. */
    private static final char GRAVE_ACCENT = 0x02CB;

    static ChatPayload of(AlertMessage message) {
        Matcher runbook = RUNBOOK.matcher(message.text());
        int end = runbook.find() ? runbook.start() : message.text().length();
        String text = "Holdfast: `" + escape(message.title()) + "`\n```\n"
                + escape(message.text().substring(0, end)) + "\n```"
                + message.text().substring(end);
        return new ChatPayload(text, /* unfurlLinks= */ false, /* unfurlMedia= */ false);
    }

    /**
     * Disarms what is active even in code. An ampersand is only escaped where Slack would decode it, because Mattermost
     * shows the entities in code as they are, which would break commands that contain {@code &&}.
     */
    private static String escape(String text) {
        return MENTION.matcher(text)
                .replaceAll("@" + ZERO_WIDTH_SPACE)
                .replace('`', GRAVE_ACCENT)
                .replaceAll("&(?=(amp|lt|gt);)", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;");
    }
}
