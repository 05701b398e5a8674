package dev.holdfast.config.loader;

import com.typesafe.config.ConfigOrigin;
import dev.holdfast.config.report.Position;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Maps the keys of a loaded configuration to their files and lines, so that later checks can cite the source.
 *
 * @param file the name of the main file, which is cited for keys that the user did not write
 * @param byKey the position of each written key, by its full name such as
 *     {@code holdfast.vrrp.instances.VI_1.interface}
 * @param displayName maps a full key to the name to show in messages; for a keepalived.conf, that is its keyword
 */
public record KeyPositions(String file, Map<String, Position> byKey, UnaryOperator<String> displayName) {
    private static final Pattern LINE_NUMBER_SUFFIX = Pattern.compile(": \\d+(-\\d+)?$");
    private static final String MERGED_ORIGIN_PREFIX = "merge of ";

    public KeyPositions {
        byKey = Map.copyOf(byKey);
    }

    /** Returns the position of the key, or else of its closest parent in the file, or else of the whole file. */
    public Position find(String key) {
        return find(file, byKey, key);
    }

    static Position find(String file, Map<String, Position> byKey, String key) {
        return byKey.getOrDefault(nearest(byKey.keySet(), key), Position.of(file));
    }

    /** Returns the key if it is among the written ones, or else its closest parent that is, or else "". */
    public static String nearest(Set<String> written, String key) {
        String current = key;
        while (!written.contains(current)) {
            int parentEnd = Math.max(current.lastIndexOf('.'), current.lastIndexOf('['));
            if (parentEnd < 0) {
                return "";
            }
            current = current.substring(0, parentEnd);
        }
        return current;
    }

    /**
     * Converts an origin of typesafe-config into a position.
     *
     * @param mainFile the name of the main file, which is used if the origin has no line or spans several files
     */
    static Position ofOrigin(String mainFile, @Nullable ConfigOrigin origin) {
        if (origin == null || origin.lineNumber() < 1 || origin.description().startsWith(MERGED_ORIGIN_PREFIX)) {
            return Position.of(mainFile);
        }
        String file = LINE_NUMBER_SUFFIX.matcher(origin.description()).replaceFirst("");
        return new Position(file, origin.lineNumber());
    }
}
