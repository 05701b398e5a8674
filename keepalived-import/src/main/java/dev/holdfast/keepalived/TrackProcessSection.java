package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** One {@code vrrp_track_process}. */
final class TrackProcessSection extends TrackerSection {
    private static final List<String> KEYS = List.of(
            "process",
            "full-command",
            "param-match",
            "quorum",
            "quorum-max",
            "delay",
            "fork-delay",
            "terminate-delay",
            "weight",
            "reverse");

    TrackProcessSection(Diagnostics diagnostics, ValueParser values, String name, Statement section) {
        super(diagnostics, values, Block.VRRP_TRACK_PROCESS, name, section, KEYS);
        readAll(section);
    }

    @Override
    Optional<String> cannotRun() {
        return get("process").isPresent() ? Optional.empty() : Optional.of("it names no process");
    }

    @Override
    boolean read(Statement statement, String statementLabel, Source source) {
        switch (statement.keyword()) {
            case "process" -> process(statement, statementLabel, source);
            case "param_match" ->
                set(
                        "param-match",
                        values.word(statement, statementLabel)
                                .map(word -> new Item(HoconWriter.string(word.toLowerCase(Locale.ROOT)), source)));
            case "quorum" -> set("quorum", values.number(statement, statementLabel));
            case "quorum_max" -> set("quorum-max", values.number(statement, statementLabel));
            case "delay" -> set("delay", values.duration(statement, statementLabel));
            case "fork_delay" -> set("fork-delay", values.duration(statement, statementLabel));
            case "terminate_delay" -> set("terminate-delay", values.duration(statement, statementLabel));
            case "full_command" -> set("full-command", Optional.of(new Item("true", source)));
            case "weight" -> readWeight(statement, statementLabel);
            default -> {
                return false;
            }
        }
        return true;
    }

    /** A quoted string is one word, even with spaces. */
    private void process(Statement statement, String statementLabel, Source source) {
        if (statement.arguments().isEmpty()) {
            diagnostics.fault(FaultReason.MISSING, statement.at(), statementLabel, "", "the name of a process");
            return;
        }
        String words = statement.arguments().stream()
                .map(word -> HoconWriter.quote(word.text()))
                .collect(Collectors.joining(", ", "[", "]"));
        set("process", Optional.of(new Item(words, source)));
    }
}
