package dev.holdfast.agent.views;

import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when a finding comes and when it goes. */
final class FindingLog {
    private static final Logger LOG = LoggerFactory.getLogger(FindingLog.class);

    private static final int UPDATES_PER_COMPARISON = 6;

    private final Supplier<List<Finding>> compareHosts;
    private List<Finding> between = List.of();
    private long suspicions;
    private Map<String, Finding> told = Map.of();

    FindingLog(Supplier<List<Finding>> compareHosts) {
        this.compareHosts = compareHosts;
    }

    /** {@return the findings of this host, and those between the hosts} */
    List<Finding> update(List<Finding> own, PeersStatus peers) {
        // On a good day no other host is asked.
        boolean suspect = !between.isEmpty()
                || peers.connected() < peers.peers().size()
                || own.stream()
                        .anyMatch(found ->
                                found.severity() == Code.Severity.ERROR || found.code() == Code.INSTANCE_FAULT);
        if (suspect && ++suspicions % UPDATES_PER_COMPARISON == 0) {
            between = compareHosts.get();
        }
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
