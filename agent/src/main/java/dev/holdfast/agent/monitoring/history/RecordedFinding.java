package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A finding as the event log stores it. The code is kept as its label, so that a host which does not know it still
 * passes it on unchanged.
 */
record RecordedFinding(String code, String subject, Map<String, Object> values, Optional<String> host, boolean outage) {
    private static final int MAX_NAME_LENGTH = 200;

    /** The limit for all values together, so that a batch of entries fits into a peer message. */
    private static final int MAX_VALUES_LENGTH = 1_800;

    /** Limits the size, because the finding may come from another host. The longest values are dropped first. */
    RecordedFinding {
        code = shorten(code);
        subject = shorten(subject);
        host = host.map(RecordedFinding::shorten);
        Map<String, Object> kept = new TreeMap<>();
        values.entrySet().stream()
                .sorted(Comparator.comparingInt(value -> String.valueOf(value).length()))
                .takeWhile(value ->
                        kept.toString().length() + String.valueOf(value).length() <= MAX_VALUES_LENGTH)
                .forEach(value -> kept.put(value.getKey(), value.getValue()));
        values = Collections.unmodifiableMap(kept);
    }

    static RecordedFinding of(Finding finding) {
        return new RecordedFinding(
                finding.code().label(), finding.subject(), finding.values(), finding.host(), finding.outage());
    }

    /** Returns the finding without its remedy, which is outdated by now. */
    Finding toFinding() {
        Finding finding = Finding.of(FindingCode.fromLabel(code), subject)
                .withValues(values)
                .withOutage(outage)
                .withoutRemedy();
        if (!Problem.hasKnownCode(code)) {
            finding = finding.with("title", "Another version of Holdfast reported " + code + " for " + subject);
        }
        // The history is public, and a stored entry may be older than the rule that only root sees the names of
        // secrets.
        if (values.get("differences") instanceof List<?> differences) {
            finding = finding.with(
                    "differences",
                    SwarmInventory.withoutSecretNames(
                            differences.stream().map(String::valueOf).toList()));
        }
        return host.map(finding::asLocal).orElse(finding);
    }

    private static String shorten(String text) {
        return Printable.truncate(text, MAX_NAME_LENGTH);
    }
}
