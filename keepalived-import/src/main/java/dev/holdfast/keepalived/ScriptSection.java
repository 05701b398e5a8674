package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.text.ShellWords;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** One {@code vrrp_script}. */
final class ScriptSection extends TrackerSection {
    private static final List<String> KEYS =
            List.of("command", "interval", "timeout", "rise", "fall", "weight", "reverse", "init", "user");

    private final BiFunction<Statement, String, Optional<Item>> userOf;
    private final Optional<String> cannotRun;
    private Optional<String> program = Optional.empty();

    /**
     * @param userOf reads the user from a line
     * @param scriptUser the default user
     * @param hostCheck {@link ImportContext#cannotRun}
     */
    ScriptSection(
            Diagnostics diagnostics,
            ValueParser values,
            String name,
            Statement section,
            BiFunction<Statement, String, Optional<Item>> userOf,
            Optional<Item> scriptUser,
            BiFunction<String, Optional<String>, Optional<String>> hostCheck) {
        super(diagnostics, values, Block.VRRP_SCRIPT, name, section, KEYS);
        this.userOf = userOf;
        readAll(section);
        scriptUser.ifPresent(user -> setIfAbsent("user", user));
        Optional<String> user = get("user").map(item -> item.rendered().replace("\"", ""));
        this.cannotRun = program.isEmpty()
                ? Optional.of("it has no \"script\" line")
                : program.flatMap(found -> hostCheck.apply(found, user));
    }

    @Override
    boolean read(Statement statement, String statementLabel, Source source) {
        switch (statement.keyword()) {
            case "script" -> {
                Optional<Item> command = values.script(statement, statementLabel);
                set("command", command);
                program = command.map(
                        _ -> ShellWords.split(statement.arguments().getFirst().text())
                                .getFirst());
            }
            case "interval", "timeout" -> set(statement.keyword(), values.duration(statement, statementLabel));
            case "rise", "fall" -> set(statement.keyword(), values.number(statement, statementLabel));
            case "weight" -> readWeight(statement, statementLabel);
            case "init_fail" -> set("init", Optional.of(new Item("down", source)));
            case "user" -> set("user", userOf.apply(statement, statementLabel));
            default -> {
                return false;
            }
        }
        return true;
    }

    @Override
    Optional<String> cannotRun() {
        return cannotRun;
    }
}
