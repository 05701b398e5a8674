package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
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
    /** The history shows no more than this of any text. */
    private static final int MAX_TEXT_LENGTH = 300;

    /** The limit for all values together, so that a batch of entries fits into a peer message. */
    private static final int MAX_VALUES_LENGTH = 1_200;

    /** Limits the size, because the finding may come from another host. The longest values are dropped first. */
    RecordedFinding {
        code = shorten(code);
        subject = shorten(subject);
        host = host.map(RecordedFinding::shorten);
        List<Map.Entry<String, Object>> bySize = values.entrySet().stream()
                .map(value -> Map.entry(value.getKey(), shortenValue(value.getValue())))
                .sorted(Comparator.comparing(value -> value.toString().length()))
                .toList();
        Map<String, Object> kept = new TreeMap<>();
        for (var value : bySize) {
            if (kept.toString().length() + value.toString().length() <= MAX_VALUES_LENGTH) {
                kept.put(value.getKey(), value.getValue());
            }
        }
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
        return host.map(finding::asLocal).orElse(finding);
    }

    private static Object shortenValue(Object value) {
        return switch (value) {
            case String text -> shorten(text);
            case List<?> items -> {
                List<String> texts = items.stream()
                        .limit(MAX_TEXT_LENGTH)
                        .map(item -> shorten(String.valueOf(item)))
                        .toList();
                int count = texts.size();
                while (count > 1 && String.join("", texts.subList(0, count - 1)).length() > MAX_TEXT_LENGTH) {
                    count--;
                }
                yield List.copyOf(texts.subList(0, count));
            }
            default -> value;
        };
    }

    private static String shorten(String text) {
        return Printable.truncate(text, MAX_TEXT_LENGTH);
    }
}
