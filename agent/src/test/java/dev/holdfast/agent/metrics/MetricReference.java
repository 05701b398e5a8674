package dev.holdfast.agent.metrics;

import dev.holdfast.agent.reference.Markdown;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The tables of metrics, from a scrape. */
public final class MetricReference {
    private static final Pattern FAMILY = Pattern.compile("# HELP (\\w+) (.*)\n# TYPE \\w+ (\\w+)\n(.*)");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");

    private MetricReference() {}

    public static String table(String prefix) {
        String scrape = new AgentMetrics(() -> Optional.of(AgentMetricsTest.everything()), Optional::empty, () -> true)
                .scrape();
        return Markdown.table(
                List.of("metric", "labels", "type", "what it is"),
                FAMILY.matcher(scrape)
                        .results()
                        .filter(family -> family.group(1).startsWith(prefix))
                        .map(family -> List.of(
                                Markdown.code(family.group(1)),
                                labels(family.group(4)),
                                family.group(3),
                                family.group(2)))
                        .sorted(Comparator.comparing(List::getFirst)));
    }

    private static String labels(String sample) {
        return LABEL.matcher(sample)
                .results()
                .map(label -> Markdown.code(label.group(1)))
                .collect(Collectors.joining(", "));
    }
}
