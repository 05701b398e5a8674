package dev.holdfast.agent.views;

import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.finding.Finding;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when a finding comes and when it goes. */
final class FindingLog {
    private static final Logger LOG = LoggerFactory.getLogger(FindingLog.class);

    private Map<String, Finding> told = Map.of();

    /** {@return the findings of this host, and those between the hosts} */
    List<Finding> update(List<Finding> own, List<Finding> between) {
        Map<String, Finding> now = new LinkedHashMap<>();
        Stream.concat(own.stream(), between.stream()).forEach(found -> now.putIfAbsent(found.key(), found));
        now.forEach((key, found) -> {
            if (!told.containsKey(key)) {
                LOG.warn(
                        "Problem: {} [{}]",
                        Printable.line(found.text()),
                        found.code().label());
            }
        });
        told.forEach((key, found) -> {
            if (!now.containsKey(key)) {
                LOG.info(
                        "Problem over: {} [{}]",
                        Printable.line(found.subject()),
                        found.code().label());
            }
        });
        told = now;
        return List.copyOf(now.values());
    }
}
