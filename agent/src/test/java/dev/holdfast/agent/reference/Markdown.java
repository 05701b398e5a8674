package dev.holdfast.agent.reference;

import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the tables of the reference. */
public final class Markdown {
    private Markdown() {}

    public static String table(List<String> head, Stream<List<String>> rows) {
        return row(head)
                + row(Collections.nCopies(head.size(), "---"))
                + rows.map(Markdown::row).collect(Collectors.joining());
    }

    public static String code(String text) {
        return "`" + text + "`";
    }

    private static String row(List<String> cells) {
        return cells.stream().map(cell -> cell.replace("|", "\\|")).collect(Collectors.joining(" | ", "| ", " |\n"));
    }
}
