package dev.holdfast.agent.config;

import com.typesafe.config.ConfigOrigin;
import dev.holdfast.config.report.Position;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts an origin from the HOCON parser into a {@link Position}. */
final class HoconOrigins {
    private static final Pattern LINES = Pattern.compile(": \\d+(-\\d+)?$");
    private static final String OF_SEVERAL_FILES = "merge of ";

    private HoconOrigins() {}

    /**
     * The file and line.
     *
     * @param main the name of the main file, used if the origin has no file or several
     */
    static Position position(String main, @Nullable ConfigOrigin origin) {
        if (origin == null || origin.lineNumber() < 1 || origin.description().startsWith(OF_SEVERAL_FILES)) {
            return Position.of(main);
        }
        String file = LINES.matcher(origin.description()).replaceFirst("");
        return new Position(file, origin.lineNumber());
    }
}
