package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Collects the errors (faults) and warnings of one conversion. The {@code label} of a message names the keyword and its
 * enclosing blocks, as in {@link Source}.
 */
final class Diagnostics {
    private static final Pattern CONTROL = Pattern.compile("\\p{Cc}");

    private final String file;
    private final List<ConfigFault> faults = new ArrayList<>();
    private final List<ConfigWarning> warnings = new ArrayList<>();

    Diagnostics(String file) {
        this.file = file;
    }

    /** Reports an error. An empty label or value is omitted from the message; see {@link ConfigFault}. */
    void fault(FaultReason reason, Position at, String label, String value, String accepted) {
        faults.add(new ConfigFault(reason, at, sanitizeIfPresent(label), sanitizeIfPresent(value), accepted));
    }

    void fault(FaultReason reason, Source source, String value, String accepted) {
        fault(reason, source.position(), source.label(), value, accepted);
    }

    void warn(WarningReason reason, Source source, String text) {
        warn(reason, source.position(), source.label(), text);
    }

    void warn(WarningReason reason, Position at, String label, String text) {
        warnings.add(new ConfigWarning(reason, at, sanitizeIfPresent(label), sanitize(text)));
    }

    /** Warns that a line or an option is dropped or changed. */
    void warnNotConverted(Position at, String label, String why) {
        warn(WarningReason.NOT_CONVERTED, at, label, why);
    }

    void warnNotConverted(Source source, String why) {
        warnNotConverted(source.position(), source.label(), why);
    }

    /** Reports a statement that has no equivalent. It is an error if ignoring it would change the failover. */
    void reportUnconverted(Statement statement, String label, Keywords.Block block) {
        Optional<Keywords.Keyword> rejected =
                Keywords.find(block, statement.keyword()).filter(known -> known.outcome() == Keywords.Outcome.REJECTED);
        if (rejected.isEmpty()) {
            warnIgnoredKeyword(statement.at(), label, block, statement.keyword());
        } else if (List.of().equals(statement.block())) {
            // Templates often generate a block even if they have nothing to put in it.
            warn(WarningReason.UNSUPPORTED_KEYWORD, statement.at(), label, "is empty and is ignored");
        } else {
            fault(
                    FaultReason.UNSUPPORTED,
                    statement.at(),
                    label,
                    "",
                    rejected.get().note());
        }
    }

    /** Warns about a keyword that is unsupported, misplaced or unknown in the given block. */
    void warnIgnoredKeyword(Position at, String label, Keywords.Block block, String keyword) {
        boolean isUnsupported = Keywords.find(block, keyword)
                .filter(known -> known.outcome() == Keywords.Outcome.IGNORED)
                .isPresent();
        WarningReason reason = isUnsupported ? WarningReason.UNSUPPORTED_KEYWORD : WarningReason.NOT_CONVERTED;
        warn(reason, at, label, Keywords.explain(block, keyword));
    }

    /** Warns about a line whose effect would surprise its author. These warnings are listed first. */
    void warnQuirk(Source source, String text) {
        warn(WarningReason.KEEPALIVED_QUIRK, source, text);
    }

    /** Warns that a line overrides an earlier one, if {@code alreadySet}. */
    void warnIfRepeated(boolean alreadySet, Source source) {
        if (alreadySet) {
            warn(WarningReason.REPEATED, source, "is set twice; this line is used");
        }
    }

    /** Sets a key, and warns if an earlier line has set it. */
    void putOnce(Map<String, Item> settings, String key, Item item) {
        warnIfRepeated(settings.containsKey(key), item.source());
        settings.put(key, item);
    }

    List<ConfigFault> faults() {
        return faults;
    }

    /** Returns the warnings. Those about keywords that are unsupported for the same reason are merged into one. */
    List<ConfigWarning> warnings() {
        Map<String, List<ConfigWarning>> groups = new LinkedHashMap<>();
        for (ConfigWarning warning : warnings) {
            boolean isUnsupported = warning.reason() == WarningReason.UNSUPPORTED_KEYWORD;
            groups.computeIfAbsent(isUnsupported ? warning.text() : warning.message(), _ -> new ArrayList<>())
                    .add(warning);
        }
        return groups.values().stream().map(Diagnostics::merge).toList();
    }

    private static ConfigWarning merge(List<ConfigWarning> group) {
        ConfigWarning first = group.getFirst();
        List<String> others = group.stream()
                .map(ConfigWarning::position)
                .filter(position -> !position.equals(first.position()))
                .map(position -> position.line()
                        + (position.file().equals(first.position().file())
                                ? ""
                                : " of " + Path.of(position.file()).getFileName()))
                .distinct()
                .toList();
        if (others.isEmpty()) {
            return first;
        }
        String lines = others.size() == 1 ? "line " + others.getFirst() : "lines " + String.join(", ", others);
        return new ConfigWarning(
                first.reason(), first.position(), first.key(), sanitize(first.text() + "; also " + lines));
    }

    /** Formats a position for a HOCON comment, with the file name only if it is in an included file. */
    String describePosition(Position at) {
        return at.file().equals(file) ? "line " + at.line() : "line " + at.line() + " of " + at.file();
    }

    /** Writes a comment for each keyword that was not converted. */
    void writeOmissionComments(HoconWriter writer, Map<Position, String> omissions) {
        omissions.forEach(
                (at, keyword) -> writer.comment("Not converted: " + keyword + " (" + describePosition(at) + ")"));
    }

    private static Optional<String> sanitizeIfPresent(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(sanitize(text));
    }

    /** Replaces control characters and limits the length. */
    private static String sanitize(String text) {
        String line = CONTROL.matcher(text).replaceAll("?");
        return line.length() <= 200 ? line : line.substring(0, 200) + "...";
    }
}
