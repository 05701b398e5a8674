package dev.holdfast.config.loader;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Estimates how much text the substitutions of a HOCON tree would add, before they are resolved. Forty lines such as
 * {@code b = ${a}${a}} expand to terabytes, typesafe-config has no limit of its own, and the JVM exits when its heap
 * is full.
 */
final class SubstitutionLimit {
    /** The number of characters that substitutions may add. */
    private static final long LIMIT = 256 << 10;
    /** The assumed length of an environment variable or a default. */
    private static final int EXTERNAL_LENGTH = 64;

    private static final Pattern SUBSTITUTION = Pattern.compile("\\$\\{\\??+([^${}]{1,1024}+)}");

    /** The unresolved text of each value, by its path with a trailing dot. */
    private final NavigableMap<String, String> texts = new TreeMap<>();

    private final Map<String, Long> growthByPath = new HashMap<>();
    private final Set<String> inProgress = new HashSet<>();

    private SubstitutionLimit() {}

    /** Returns whether the unresolved tree is too large to resolve. */
    static boolean isExceededBy(ConfigObject root) {
        SubstitutionLimit limit = new SubstitutionLimit();
        limit.collect("", root);
        long total = 0;
        for (String path : limit.texts.keySet()) {
            total += limit.growthOf(path);
            if (total > LIMIT) {
                return true;
            }
        }
        return false;
    }

    private void collect(String path, ConfigValue value) {
        if (value instanceof ConfigObject object && canListKeys(object)) {
            object.forEach((key, child) -> collect(path + ConfigUtil.joinPath(key) + ".", child));
        } else {
            texts.put(path, value.render(ConfigRenderOptions.concise()));
        }
    }

    /** Returns false for an empty object, and for one that is merged with a substitution. */
    private static boolean canListKeys(ConfigObject object) {
        try {
            return !object.isEmpty();
        } catch (ConfigException.NotResolved e) {
            return false;
        }
    }

    /** Returns how many characters the substitutions add to one value. It stops counting beyond the limit. */
    private long growthOf(String path) {
        Long known = growthByPath.get(path);
        if (known != null) {
            return known;
        }
        inProgress.add(path);
        String text = texts.getOrDefault(path, "");
        long growth = 0;
        int doublings = 0;
        Matcher substitution = SUBSTITUTION.matcher(text);
        while (growth <= LIMIT && substitution.find()) {
            List<String> targets = findTargets(substitution.group(1) + ".");
            growth += targets.isEmpty() ? EXTERNAL_LENGTH : 0;
            for (String target : targets) {
                if (!inProgress.contains(target)) {
                    growth += texts.getOrDefault(target, "").length() + growthOf(target);
                } else if (!startsValue(text, substitution.start())) {
                    // A key may extend its own earlier value, as += does. Only a further copy makes it grow.
                    doublings++;
                }
            }
        }
        growth = (long) Math.min(LIMIT + 1, Math.scalb((double) growth + text.length(), doublings) - text.length());
        inProgress.remove(path);
        growthByPath.put(path, growth);
        return growth;
    }

    private static boolean startsValue(String text, int index) {
        return index == 0 || ",:".indexOf(text.charAt(index - 1)) >= 0;
    }

    /** Returns the values that a path is, contains or is part of. */
    private List<String> findTargets(String path) {
        List<String> targets =
                new ArrayList<>(texts.subMap(path, path + Character.MAX_VALUE).keySet());
        String previous = texts.lowerKey(path);
        if (previous != null && path.startsWith(previous)) {
            targets.add(previous);
        }
        // In an included file, the path has the include's position as a prefix, but is also looked up without it.
        String shorter = path.substring(path.indexOf('.') + 1);
        return targets.isEmpty() && !shorter.isEmpty() ? findTargets(shorter) : targets;
    }
}
