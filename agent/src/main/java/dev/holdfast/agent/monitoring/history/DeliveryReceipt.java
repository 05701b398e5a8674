package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.runtime.text.Printable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Records what a delivered notification has announced. Receipts are replicated with the event log, so that no host
 * repeats the notification, and any host can resolve its alerts. A receipt only lists changes, which lets the receipts
 * from both sides of a network partition be merged.
 *
 * @param firing the alerts that were announced
 * @param resolved the IDs of the alerts that were resolved
 * @param notices the {@linkplain #id ids} of the one-off events that were announced
 */
public record DeliveryReceipt(List<Alert> firing, List<String> resolved, List<Integer> notices) {
    /**
     * The maximum number of items of each kind in one log entry, so that a batch of entries fits into a peer message.
     */
    private static final int MAX_ITEMS = 6;

    private static final int MAX_TITLE_LENGTH = 120;

    /**
     * A problem that a receiver has been notified of.
     *
     * @param id the {@linkplain Problem#id id} of the problem
     * @param group the name that the alerts of one incident share; see {@code News}
     * @param reporter the host that reported the finding, unless it comes from comparing several hosts
     * @param sender the host that sent the notification
     */
    public record Alert(String id, String title, String group, Optional<String> reporter, String sender) {
        public Alert {
            title = Printable.line(Printable.truncate(title, MAX_TITLE_LENGTH));
        }

        public String key() {
            return Problem.keyOf(id);
        }

        /** Reconstructs the problem's finding, as far as the alert has recorded it. */
        public Finding toFinding() {
            Finding finding = Problem.findingOf(key());
            return reporter.map(finding::asLocal).orElse(finding);
        }
    }

    /** Returns a short ID for the key of a one-off event, which is the same on all hosts. */
    public static int id(String key) {
        return key.hashCode();
    }

    /** Splits this receipt into one or more that each fit into a log entry. */
    List<DeliveryReceipt> split() {
        int size = Math.max(firing.size(), Math.max(resolved.size(), notices.size()));
        List<DeliveryReceipt> parts = new ArrayList<>();
        for (int from = 0; from == 0 || from < size; from += MAX_ITEMS) {
            parts.add(new DeliveryReceipt(slice(firing, from), slice(resolved, from), slice(notices, from)));
        }
        return parts;
    }

    private static <T> List<T> slice(List<T> items, int from) {
        return items.stream().skip(from).limit(MAX_ITEMS).toList();
    }
}
