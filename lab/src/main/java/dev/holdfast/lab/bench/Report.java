package dev.holdfast.lab.bench;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;

/**
 * The results of a whole run.
 *
 * @param suite the suite that was run
 * @param quick whether {@code --quick} was used
 * @param machine the machine and the time of the run
 * @param loadAfter the one-minute load average at the end
 * @param versions the version of each contender
 * @param results the results, in the order of the table
 */
record Report(
        Suite suite,
        boolean quick,
        Machine machine,
        double loadAfter,
        Map<Contender, String> versions,
        List<Result> results) {
    private static final ObjectMapper JSON = new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    /** Formats the report as JSON. A value that is missing or infinite becomes null, and has a note. */
    String json() {
        ObjectNode root = JSON.createObjectNode();
        root.put("bench", suite.key());
        root.put("quick", quick);
        root.put("date", machine.date().toString());
        root.putObject("machine")
                .put("kernel", machine.kernel())
                .put("cores", machine.cores())
                .put("load_before", machine.loadBefore())
                .put("load_after", loadAfter);
        ObjectNode versionsNode = root.putObject("versions");
        versions.forEach((contender, version) -> versionsNode.put(contender.label(), version));
        ArrayNode benchmarks = root.putArray("figures");
        results.forEach(result -> benchmarks.add(benchmark(result)));
        try {
            return JSON.writeValueAsString(root) + "\n";
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot serialize the report", e);
        }
    }

    /** Converts one benchmark, which the JSON format calls a "figure", with the readings of each of its metrics. */
    private static ObjectNode benchmark(Result result) {
        ObjectNode node = JSON.createObjectNode();
        node.put("figure", result.benchmark().key());
        node.put("title", result.benchmark().title());
        ArrayNode metrics = node.putArray("metrics");
        for (Metric metric : result.benchmark().metrics()) {
            ObjectNode metricNode = metrics.addObject();
            metricNode.put("metric", metric.key());
            metricNode.put("label", metric.label());
            metricNode.put("unit", metric.unit());
            for (Contender contender : Contender.values()) {
                Reading reading = result.reading(contender, metric);
                ObjectNode readingNode = metricNode.putObject(contender.label());
                put(readingNode, "value", reading.value());
                if (!reading.note().isEmpty()) {
                    readingNode.put("note", reading.note());
                }
                if (!reading.samples().isEmpty()) {
                    ArrayNode samples = readingNode.putArray("samples");
                    reading.samples().forEach(samples::add);
                }
            }
            put(metricNode, "ratio", result.ratio(metric));
            metricNode.put("goal", metric.goal().text());
            metricNode.put("verdict", result.verdict(metric).label());
        }
        return node;
    }

    private static void put(ObjectNode node, String key, OptionalDouble value) {
        // JSON cannot represent infinity. The reading's note explains that the event never happened.
        if (value.isPresent() && Double.isFinite(value.getAsDouble())) {
            node.put(key, value.getAsDouble());
        } else {
            node.putNull(key);
        }
    }
}
