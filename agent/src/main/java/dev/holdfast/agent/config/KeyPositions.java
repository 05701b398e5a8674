package dev.holdfast.agent.config;

import com.typesafe.config.ConfigOrigin;
import dev.holdfast.config.report.Position;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where each key of a loaded configuration was written.
 *
 * @param file the file's name, for keys that were not written
 * @param byKey the place of each written key, by its full name such as {@code holdfast.vrrp.instances.VI_1.interface}
 * @param called maps a full key to its name in that file
 */
public record KeyPositions(String file, Map<String, Position> byKey, UnaryOperator<String> called) {
    private static final Pattern LINES = Pattern.compile(": \\d+(-\\d+)?$");
    private static final String MERGED_ORIGIN_PREFIX = "merge of ";

    public KeyPositions {
        byKey = Map.copyOf(byKey);
    }

    /** Returns the position of the key, or else of its closest parent in the file, or else of the whole file. */
    public Position of(String key) {
        return of(file, byKey, key);
    }

    static Position of(String file, Map<String, Position> byKey, String key) {
        for (String outer = key;
                ;
                outer = outer.substring(0, Math.max(outer.lastIndexOf('.'), outer.lastIndexOf('[')))) {
            Position position = byKey.get(outer);
            if (position != null) {
                return position;
            }
            if (outer.lastIndexOf('.') < 0 && outer.lastIndexOf('[') < 0) {
                return Position.of(file);
            }
        }
    }

    /**
     * The file and line of an origin from the HOCON parser.
     *
     * @param main the name of the main file, used if the origin has no file or several
     */
    static Position ofOrigin(String main, @Nullable ConfigOrigin origin) {
        if (origin == null || origin.lineNumber() < 1 || origin.description().startsWith(MERGED_ORIGIN_PREFIX)) {
            return Position.of(main);
        }
        String file = LINES.matcher(origin.description()).replaceFirst("");
        return new Position(file, origin.lineNumber());
    }
}
