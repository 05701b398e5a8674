package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** One {@code track_file}, or {@code vrrp_track_file} as it was called before. */
final class TrackFileSection extends TrackerSection {
    private static final List<String> KEYS = List.of("file", "weight", "reverse", "init-value", "overwrite");

    TrackFileSection(Diagnostics diagnostics, ValueParser values, String name, Statement section) {
        super(diagnostics, values, Block.TRACK_FILE, name, section, KEYS);
        readAll(section);
    }

    @Override
    Optional<String> cannotRun() {
        return get("file").isPresent() ? Optional.empty() : Optional.of("it names no file");
    }

    @Override
    boolean read(Statement statement, String statementLabel, Source source) {
        switch (statement.keyword()) {
            case "file" -> set("file", values.string(statement, statementLabel));
            case "weight" -> readWeight(statement, statementLabel);
            case "init_file" -> readInitFile(statement, source);
            default -> {
                return false;
            }
        }
        return true;
    }

    @Override
    String weight() {
        return get("weight").map(Item::rendered).orElse("1");
    }

    /** {@code init_file [VALUE] [overwrite]}; the value is 0 if none is given. */
    private void readInitFile(Statement statement, Source source) {
        List<String> words = new ArrayList<>(statement.words());
        if (words.remove("overwrite")) {
            setIfAbsent("overwrite", new Item("true", source));
        }
        set("init-value", Optional.of(new Item(words.isEmpty() ? "0" : ValueParser.number(words.getFirst()), source)));
        if (words.size() > 1) {
            diagnostics.notCarried(source, "has more than one value; only the first is used");
        }
    }
}
