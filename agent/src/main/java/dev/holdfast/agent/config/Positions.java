package dev.holdfast.agent.config;

import dev.holdfast.config.report.Position;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Where each key of a loaded configuration was written.
 *
 * @param file the file's name, for keys that were not written
 * @param byKey the place of each written key, by its full name such as {@code holdfast.vrrp.instances.VI_1.interface}
 * @param called what a key is called in that file
 */
public record Positions(String file, Map<String, Position> byKey, UnaryOperator<String> called) {
    public Positions {
        byKey = Map.copyOf(byKey);
    }

    /** For a file that uses Holdfast's own key names. */
    public Positions(String file, Map<String, Position> byKey) {
        this(file, byKey, UnaryOperator.identity());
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
}
