package dev.holdfast.config.loader;

import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** The keys that earlier releases accepted, with the advice for a file that still has one. */
final class RemovedKeys {
    private static final String INSTANCE = "vrrp\\.instances\\.([\\w-]+|\"[^\"]*\")";
    private static final String INSTANCE_OR_GROUP = "vrrp\\.(instances|groups)\\.([\\w-]+|\"[^\"]*\")";

    /** The advice by a pattern for the key under {@code holdfast}. */
    private static final Map<Pattern, String> ADVICE = Map.of(
            key("http\\.keepalived-metrics"),
            "delete the key, and change your dashboards and alerting rules from the keepalived_* metrics to the"
                    + " holdfast_* metrics",
            key("vrrp\\.notify"),
            "delete it, and replace the FIFO with a notify.any hook in each instance, which receives the fields of"
                    + " each FIFO line as its arguments",
            key(INSTANCE_OR_GROUP + "\\.notify-priority-changes"),
            "delete the key, which only affected the notify FIFO",
            key(INSTANCE + "\\.routes"),
            "delete the key, and run \"ip route replace\" in a notify.master hook and \"ip route del\" in the"
                    + " backup, fault and stop hooks",
            key(INSTANCE + "\\.rules"),
            "delete the key, and run \"ip rule add\" in a notify.master hook and \"ip rule del\" in the backup, fault"
                    + " and stop hooks",
            key("(vrrp|" + INSTANCE_OR_GROUP + "\\.track)\\.files"),
            "replace each tracked file with a script under vrrp.scripts that tests the file's content, and list that"
                    + " script in track.scripts",
            key("(vrrp|" + INSTANCE_OR_GROUP + "\\.track)\\.processes"),
            "replace each tracked process with a script under vrrp.scripts, such as command = \"/bin/pidof NAME\", and"
                    + " list that script in track.scripts");

    private RemovedKeys() {}

    private static Pattern key(String regex) {
        return Pattern.compile("holdfast\\." + regex);
    }

    /** Returns what to do about a full key, or empty if no release had that key. */
    static Optional<String> findAdvice(String key) {
        return ADVICE.entrySet().stream()
                .filter(entry -> entry.getKey().matcher(key).matches())
                .map(Map.Entry::getValue)
                .findFirst();
    }
}
