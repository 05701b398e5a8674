package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.text.ShellWords;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Converts a {@code vrrp_script} block. */
final class ScriptSection extends NamedSection {
    private static final List<String> KEYS =
            List.of("command", "interval", "timeout", "rise", "fall", "weight", "reverse", "init", "user");

    private final Optional<String> cannotRun;
    private Optional<String> program = Optional.empty();

    /**
     * Reads the block.
     *
     * @param scriptUser the user that runs the script unless the block names one
     * @param hostCheck see {@link ImportContext#cannotRun}
     */
    ScriptSection(
            Diagnostics diagnostics,
            ValueParser values,
            String name,
            Statement section,
            Optional<Item> scriptUser,
            BiFunction<String, Optional<String>, Optional<String>> hostCheck) {
        super(diagnostics, values, Block.VRRP_SCRIPT, name, section);
        readAll(section);
        scriptUser.ifPresent(user -> settings.putIfAbsent("user", user));
        Optional<String> user = Optional.ofNullable(settings.get("user")).map(item -> item.unquoted());
        this.cannotRun = program.isEmpty()
                ? Optional.of("it has no \"script\" line")
                : program.flatMap(found -> hostCheck.apply(found, user));
    }

    @Override
    boolean read(Statement statement, String label, Source source) {
        switch (statement.keyword()) {
            case "script" -> {
                Optional<Item> command = values.script(statement, label);
                set("command", command);
                program = command.map(
                        _ -> ShellWords.split(statement.arguments().getFirst().text())
                                .getFirst());
            }
            case "interval", "timeout" -> set(statement.keyword(), values.duration(statement, label));
            case "rise", "fall" -> set(statement.keyword(), values.number(statement, label));
            case "weight" -> readWeight(statement, label, source);
            case "init_fail" -> set("init", Optional.of(new Item("down", source)));
            case "user" -> set("user", values.scriptUser(statement, label));
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Reads the weight, which {@code reverse} may follow. */
    private void readWeight(Statement statement, String label, Source source) {
        List<String> words = statement.words();
        if (words.isEmpty()) {
            // This reports the missing value.
            values.number(statement, label);
            return;
        }
        // keepalived accepts any number here; a priority is at most 254 anyway.
        set(
                "weight",
                values.weight(words.getFirst(), Integer.MAX_VALUE, source).map(number -> new Item(number, source)));
        if (words.contains("reverse")) {
            settings.putIfAbsent("reverse", new Item("true", source));
        }
    }

    /** Returns the reason why keepalived ignores this script; empty if it runs the script. */
    Optional<String> cannotRun() {
        return cannotRun;
    }

    /** Returns the script's own weight, which applies unless a {@code track_script} entry overrides it. */
    String weight() {
        Item weight = settings.get("weight");
        return weight == null ? "0" : weight.rendered();
    }

    void write(HoconWriter writer) {
        open(writer);
        writer.putAll(KEYS, settings);
        writer.close();
    }
}
