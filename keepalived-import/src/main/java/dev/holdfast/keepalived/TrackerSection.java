package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.report.Position;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The definition of a tracked script, file or process. */
abstract sealed class TrackerSection permits ScriptSection, TrackFileSection, TrackProcessSection {
    final Diagnostics diagnostics;
    final ValueParser values;
    private final Block block;
    private final String label;
    private final String name;
    private final Position at;
    private final List<String> keys;
    private final Map<String, Item> settings = new TreeMap<>();
    private final Map<Position, String> omissions = new TreeMap<>();

    /**
     * @param block the kind of block
     * @param name what the user calls it
     * @param keys its HOCON keys, in output order
     */
    TrackerSection(
            Diagnostics diagnostics,
            ValueParser values,
            Block block,
            String name,
            Statement section,
            List<String> keys) {
        this.diagnostics = diagnostics;
        this.values = values;
        this.block = block;
        this.label = section.keyword() + " " + name;
        this.name = name;
        this.at = section.at();
        this.keys = keys;
    }

    /** To be called once by the constructor of each kind. */
    final void readAll(Statement section) {
        for (Statement statement : section.inner()) {
            String statementLabel = label + ": " + statement.keyword();
            if (!read(statement, statementLabel, new Source(statement.at(), statementLabel))) {
                diagnostics.keywordLeftOut(statement.at(), statementLabel, block, statement.keyword());
                omissions.put(statement.at(), statement.keyword());
            }
        }
    }

    /** Reads one keyword; false if it has no counterpart. */
    abstract boolean read(Statement statement, String statementLabel, Source source);

    /** Why keepalived ignores this tracker; empty if it is used. */
    abstract Optional<String> cannotRun();

    final void set(String key, Optional<Item> item) {
        item.ifPresent(found -> diagnostics.putOnce(settings, key, found));
    }

    final Optional<Item> get(String key) {
        return Optional.ofNullable(settings.get(key));
    }

    /** The default weight, used when a reference gives none. */
    String weight() {
        return get("weight").map(Item::rendered).orElse("0");
    }

    final void setIfAbsent(String key, Item item) {
        settings.putIfAbsent(key, item);
    }

    /** Sets the weight, which {@code reverse} may follow. */
    final void readWeight(Statement statement, String statementLabel) {
        Source source = new Source(statement.at(), statementLabel);
        List<String> words = statement.words();
        if (words.isEmpty()) {
            values.number(statement, statementLabel);
            return;
        }
        // keepalived accepts any number here; a priority is at most 254 anyway.
        set(
                "weight",
                values.weight(words.getFirst(), Integer.MAX_VALUE, source).map(number -> new Item(number, source)));
        if (words.contains("reverse")) {
            setIfAbsent("reverse", new Item("true", source));
        }
    }

    final Optional<Item> time(Statement statement, String statementLabel) {
        return values.seconds(statement, statementLabel)
                .map(time -> ValueParser.time(time, new Source(statement.at(), statementLabel)));
    }

    final void write(HoconWriter writer) {
        writer.comment(label + ", " + diagnostics.where(at));
        diagnostics.commentOmissions(writer, omissions);
        writer.open(name, new Source(at, label));
        writer.putAll(keys, settings);
        writer.close();
    }
}
