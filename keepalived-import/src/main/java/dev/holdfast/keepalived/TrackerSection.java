package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.List;
import java.util.Optional;

/** The definition of a tracked script, file or process. */
abstract sealed class TrackerSection extends NamedSection permits ScriptSection, TrackFileSection, TrackProcessSection {
    private final List<String> keys;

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
        super(diagnostics, values, block, name, section);
        this.keys = keys;
    }

    /** Why keepalived ignores this tracker; empty if it is used. */
    abstract Optional<String> cannotRun();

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

    final void write(HoconWriter writer) {
        open(writer);
        writer.putAll(keys, settings);
        writer.close();
    }
}
