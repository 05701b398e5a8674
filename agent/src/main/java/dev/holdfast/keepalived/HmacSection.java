package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Converts the {@code auth_hmac} block of an instance. It may contain a secret, so messages never show its values. */
final class HmacSection {
    private static final String FILE_PREFIX = "file:";

    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final Source source;
    private final Map<String, Item> keys = new LinkedHashMap<>();
    private final Map<String, Item> settings = new LinkedHashMap<>();

    HmacSection(Diagnostics diagnostics, ValueParser values, Statement section, Source source) {
        this.diagnostics = diagnostics;
        this.values = values;
        this.source = source;
        for (Statement statement : section.inner()) {
            read(statement);
        }
    }

    private void read(Statement statement) {
        String keyword = statement.keyword();
        String label = source.label() + ": " + keyword;
        Source at = new Source(statement.at(), label);
        switch (keyword) {
            case "key" -> readKey(statement, at);
            case "active_key" -> set("active-key", values.number(statement, label));
            case "anti_replay" -> set("anti-replay", readChoice(statement, at));
            case "mode" -> set("mode", readChoice(statement, at));
            case "time_window" -> set("time-window", values.duration(statement, label));
            default -> {
                String shown = Keywords.isKnown(keyword) ? keyword : ConfigFault.HIDDEN;
                diagnostics.warnIgnoredKeyword(statement.at(), source.label() + ": " + shown, Block.AUTH_HMAC, shown);
            }
        }
    }

    private Optional<Item> readChoice(Statement statement, Source at) {
        return values.word(statement, at.label())
                .map(text -> new Item(HoconWriter.string(text.toLowerCase(Locale.ROOT)), at));
    }

    private void set(String key, Optional<Item> item) {
        item.ifPresent(found -> diagnostics.putOnce(settings, key, found));
    }

    private void readKey(Statement statement, Source at) {
        List<String> words = statement.words();
        if (statement.block() != null || words.size() != 2 || !words.getFirst().matches("\\d{1,3}")) {
            diagnostics.fault(FaultReason.MALFORMED, at, "", "key ID VALUE, with an ID of 1..255");
            return;
        }
        String value = words.get(1);
        String rendered = value.startsWith(FILE_PREFIX)
                ? "{ file = " + HoconWriter.quote(value.substring(FILE_PREFIX.length())) + " }"
                : "{ secret = " + HoconWriter.quote(value) + " }";
        diagnostics.putOnce(keys, words.getFirst(), new Item(rendered, at));
    }

    /**
     * Returns whether the block has an active key, and warns if not. Without one, keepalived does not sign its
     * advertisements, so Holdfast must not require signatures either.
     */
    boolean isComplete() {
        if (settings.containsKey("active-key")) {
            return true;
        }
        diagnostics.warnNotConverted(
                source, "is ignored without an active_key, as in keepalived, so advertisements are not signed");
        return false;
    }

    void write(HoconWriter writer) {
        writer.open("authentication", source);
        writer.put("type", new Item("hmac", source));
        settings.forEach(writer::put);
        writer.open("keys", source);
        keys.forEach(writer::put);
        writer.close();
        writer.close();
    }
}
