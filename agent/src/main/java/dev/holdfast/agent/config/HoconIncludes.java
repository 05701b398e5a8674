package dev.holdfast.agent.config;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderClasspath;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigIncluderURL;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import java.io.File;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the includes of a HOCON file. Only files are allowed, and paths are relative to the including file. Depth and
 * number are limited, so loading always ends.
 */
final class HoconIncludes implements ConfigIncluder, ConfigIncluderFile, ConfigIncluderURL, ConfigIncluderClasspath {
    private static final int MAX_DEPTH = 16;
    private static final int MAX_FILES = 256;
    private static final Map<String, ConfigSyntax> SUFFIXES = new LinkedHashMap<>();

    static {
        // For a name without a suffix, earlier entries take precedence.
        SUFFIXES.put(".conf", ConfigSyntax.CONF);
        SUFFIXES.put(".json", ConfigSyntax.JSON);
        SUFFIXES.put(".properties", ConfigSyntax.PROPERTIES);
    }

    private final String includer;
    private final Optional<Path> folder;
    private final int depth;
    private final Map<String, String> texts;
    private final int[] fileCount;

    private HoconIncludes(
            String includer, Optional<Path> folder, int depth, Map<String, String> texts, int[] fileCount) {
        this.includer = includer;
        this.folder = folder;
        this.depth = depth;
        this.texts = texts;
        this.fileCount = fileCount;
    }

    /** Carries an include error through the parser, which allows no checked exceptions. */
    static final class RefusedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient ConfigException configException;

        private RefusedException(ConfigException configException) {
            super(configException);
            this.configException = configException;
        }

        ConfigException configException() {
            return configException;
        }
    }

    /**
     * Creates the includer for one main text.
     *
     * @param name the file name to show in messages
     * @param folder the base directory of includes; empty if the text does not come from a file and can't include any
     */
    static HoconIncludes of(String name, Optional<Path> folder) {
        return new HoconIncludes(name, folder, 0, new HashMap<>(), new int[1]);
    }

    /** Parses a text with what it includes; substitutions are not resolved. */
    ConfigObject parse(String text, ConfigSyntax syntax) {
        texts.put(includer, text);
        return ConfigFactory.parseString(
                        text,
                        ConfigParseOptions.defaults()
                                .setSyntax(syntax)
                                .setOriginDescription(includer)
                                .setIncluder(this))
                .root();
    }

    /** Returns the text of a file that was read, by the name used in positions. */
    Optional<String> text(String name) {
        return Optional.ofNullable(texts.get(name));
    }

    @Override
    public ConfigIncluder withFallback(ConfigIncluder fallback) {
        return this;
    }

    @Override
    public ConfigObject include(ConfigIncludeContext context, String what) {
        if (folder.isEmpty()) {
            throw refused("no include, because this text does not come from a file");
        }
        Path named;
        try {
            named = folder.get().resolve(what);
        } catch (InvalidPathException e) {
            throw refused("include and the name of a file");
        }
        List<Path> found = SUFFIXES.keySet().stream().anyMatch(what::endsWith)
                ? List.of(named)
                : SUFFIXES.keySet().stream()
                        .map(suffix -> Path.of(named + suffix))
                        .toList();
        found = found.stream().filter(Files::exists).toList();
        if (found.isEmpty() && !context.parseOptions().getAllowMissing()) {
            throw new RefusedException(ConfigFileReader.missing(named));
        }
        ConfigObject included = ConfigFactory.empty().root();
        for (Path file : found) {
            included = included.withFallback(read(file));
        }
        return included;
    }

    private ConfigObject read(Path file) {
        if (depth == MAX_DEPTH || ++fileCount[0] > MAX_FILES) {
            throw refused(
                    "at most " + MAX_DEPTH + " nested files and " + MAX_FILES + " in total; does one include itself?");
        }
        String name = file.toString();
        ConfigSyntax syntax = SUFFIXES.entrySet().stream()
                .filter(suffix -> name.endsWith(suffix.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(ConfigSyntax.CONF);
        try {
            return new HoconIncludes(name, Optional.of(file.resolveSibling("")), depth + 1, texts, fileCount)
                    .parse(ConfigFileReader.read(file), syntax);
        } catch (ConfigException e) {
            throw new RefusedException(e);
        }
    }

    @Override
    public ConfigObject includeFile(ConfigIncludeContext context, File what) {
        return include(context, what.getPath());
    }

    @Override
    public ConfigObject includeURL(ConfigIncludeContext context, URL what) {
        throw refused("include of files only, not of url(...)");
    }

    @Override
    public ConfigObject includeResources(ConfigIncludeContext context, String what) {
        throw refused("include of files only, not of classpath(...)");
    }

    private RefusedException refused(String accepted) {
        return new RefusedException(new ConfigException(
                List.of(new ConfigFault(FaultReason.OUT_OF_RANGE, Position.of(includer), "include", "", accepted))));
    }
}
