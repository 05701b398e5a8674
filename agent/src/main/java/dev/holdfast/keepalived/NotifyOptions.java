package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts the {@code notify} lines of an instance or a sync group to hooks. */
final class NotifyOptions {
    private static final String RIVAL_GONE = "rival-gone";
    private static final List<String> KEYS = List.of("any", "master", "backup", "fault", "stop", RIVAL_GONE);

    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final Optional<Item> user;
    private final Map<String, Item> hooks = new HashMap<>();

    /** Creates an empty set of hooks, which run as {@code user} unless a line names another user. */
    NotifyOptions(Diagnostics diagnostics, ValueParser values, Optional<Item> user) {
        this.diagnostics = diagnostics;
        this.values = values;
        this.user = user;
    }

    /** Reads the statement; returns false if its keyword is not handled here. */
    boolean read(Statement statement, String label) {
        String keyword = statement.keyword();
        String key = keyword.equals("notify") ? "any" : keyword.replaceFirst("^notify_", "");
        if (!keyword.startsWith("notify") || !KEYS.contains(key) || key.equals(RIVAL_GONE)) {
            return false;
        }
        add(key, statement, label);
        return true;
    }

    /** Reads {@code notify_master_rx_lower_pri}, which only an instance has. */
    void readRivalGone(Statement statement, String label) {
        add(RIVAL_GONE, statement, label);
    }

    private void add(String key, Statement statement, String label) {
        if (hooks.containsKey(key)) {
            // keepalived keeps the first hook, although for most keywords the last line wins.
            diagnostics.warn(WarningReason.REPEATED, statement.at(), label, "is set twice; the first line is used");
        } else {
            values.hook(statement, label).ifPresent(command -> hooks.put(key, command));
        }
    }

    void write(HoconWriter writer) {
        if (hooks.isEmpty()) {
            return;
        }
        writer.open("notify");
        user.ifPresent(name -> writer.put("user", name));
        for (String key : KEYS) {
            Item command = hooks.get(key);
            if (command != null) {
                writer.putList(key, List.of(command));
            }
        }
        writer.close();
    }
}
