package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.reference.Markdown;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Generates the documentation's table of metrics from a real scrape, so that it cannot drift from the code. */
public final class MetricReference {
    private static final Pattern FAMILY =
            Pattern.compile("# HELP (?<name>\\w+) (?<help>.*)\n# TYPE \\w+ (?<type>\\w+)\n(?<sample>.*)");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");

    private MetricReference() {}

    /** Returns a Markdown table of Holdfast's own metrics, without those of the JVM. */
    public static String table() {
        String scrape = new AgentMetrics(
                        sampleTimers(), () -> Optional.of(SampleAgentSnapshot.withAllMetrics()), Optional::empty)
                .scrape();
        return Markdown.table(
                List.of("Metric", "Labels", "Type", "Description"),
                FAMILY.matcher(scrape)
                        .results()
                        .filter(family -> family.group("name").startsWith("holdfast_"))
                        .map(family -> List.of(
                                Markdown.code(family.group("name")),
                                labels(family.group("sample")),
                                family.group("type"),
                                family.group("help")))
                        .sorted(Comparator.comparing(List::getFirst)));
    }

    /** Records one sample of each kind, because a timer is exported only after its first sample. */
    private static AgentTimers sampleTimers() {
        AgentTimers timers = new AgentTimers();
        timers.recordAction(Action.FORCE, Result.SUCCESS, Duration.ZERO);
        timers.recordCheck(TrackerKind.SCRIPT, "api", /* success= */ true, Duration.ZERO);
        timers.recordDockerRequest("GET", "/info", new ApiReply.Ok<>("{}"), Duration.ZERO);
        return timers;
    }

    private static String labels(String sample) {
        return LABEL.matcher(sample)
                .results()
                .map(label -> Markdown.code(label.group(1)))
                .collect(Collectors.joining(", "));
    }
}
