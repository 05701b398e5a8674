package dev.holdfast.agent.reference;

import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats Markdown tables and inline code for the generated pages that {@link ReferenceTest} checks. */
public final class Markdown {
    private Markdown() {}

    public static String table(List<String> header, Stream<List<String>> rows) {
        return row(header)
                + row(Collections.nCopies(header.size(), "---"))
                + rows.map(Markdown::row).collect(Collectors.joining());
    }

    public static String code(String text) {
        return "`" + text + "`";
    }

    private static String row(List<String> cells) {
        return cells.stream().map(cell -> cell.replace("|", "\\|")).collect(Collectors.joining(" | ", "| ", " |\n"));
    }
}
