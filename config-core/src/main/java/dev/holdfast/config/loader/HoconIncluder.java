package dev.holdfast.config.loader;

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
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Resolves HOCON's {@code include} statements for {@link HoconLoader}, in place of typesafe-config's default
 * includer. Only files can be included, and paths are relative to the including file. The depth and the number
 * of includes are limited, so that a cycle is reported as an error.
 *
 * <p>Each file has its own instance. All instances of one load share the file counter and the texts read so far.
 */
final class HoconIncluder implements ConfigIncluder, ConfigIncluderFile, ConfigIncluderURL, ConfigIncluderClasspath {
    private static final int MAX_DEPTH = 16;
    private static final int MAX_FILES = 256;
    private static final Map<String, ConfigSyntax> SUFFIXES = new LinkedHashMap<>();

    static {
        // For a name without a suffix, earlier entries take precedence.
        SUFFIXES.put(".conf", ConfigSyntax.CONF);
        SUFFIXES.put(".json", ConfigSyntax.JSON);
        SUFFIXES.put(".properties", ConfigSyntax.PROPERTIES);
    }

    private final String currentFile;
    private final Optional<Path> directory;
    private final int depth;
    private final Map<String, String> textsByFile;
    private final AtomicInteger fileCount;

    private HoconIncluder(
            String currentFile,
            Optional<Path> directory,
            int depth,
            Map<String, String> textsByFile,
            AtomicInteger fileCount) {
        this.currentFile = currentFile;
        this.directory = directory;
        this.depth = depth;
        this.textsByFile = textsByFile;
        this.fileCount = fileCount;
    }

    /** Carries an include error through the parser, which allows no checked exceptions. */
    static final class IncludeException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient ConfigException configException;

        private IncludeException(ConfigException configException) {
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
     * @param directory the base directory of includes; empty if the text does not come from a file and cannot include
     *     any
     */
    static HoconIncluder of(String name, Optional<Path> directory) {
        return new HoconIncluder(name, directory, 0, new HashMap<>(), new AtomicInteger());
    }

    /** Parses a text and its includes, without resolving substitutions. */
    ConfigObject parse(String text, ConfigSyntax syntax) {
        textsByFile.put(currentFile, text);
        return ConfigFactory.parseString(
                        text,
                        ConfigParseOptions.defaults()
                                .setSyntax(syntax)
                                .setOriginDescription(currentFile)
                                .setIncluder(this))
                .root();
    }

    /** Returns the text of a parsed file, given its name as in {@link Position#file()}. */
    Optional<String> findText(String name) {
        return Optional.ofNullable(textsByFile.get(name));
    }

    @Override
    public ConfigIncluder withFallback(ConfigIncluder fallback) {
        return this;
    }

    @Override
    public ConfigObject include(ConfigIncludeContext context, String target) {
        if (directory.isEmpty()) {
            throw includeError("a configuration without includes, because this one was not read from a file");
        }
        Path resolved;
        try {
            resolved = directory.get().resolve(target);
        } catch (InvalidPathException e) {
            throw includeError("a valid file name");
        }
        List<Path> existingFiles =
                listCandidates(resolved, target).stream().filter(Files::exists).toList();
        if (existingFiles.isEmpty() && !context.parseOptions().getAllowMissing()) {
            throw new IncludeException(ConfigFileReader.missingFileError(resolved));
        }
        ConfigObject included = ConfigFactory.empty().root();
        for (Path file : existingFiles) {
            included = included.withFallback(read(file));
        }
        return included;
    }

    /** Returns the file itself if its name has a known suffix, or else the file with each suffix appended. */
    private static List<Path> listCandidates(Path file, String target) {
        if (SUFFIXES.keySet().stream().anyMatch(target::endsWith)) {
            return List.of(file);
        }
        return SUFFIXES.keySet().stream().map(suffix -> Path.of(file + suffix)).toList();
    }

    private ConfigObject read(Path file) {
        if (depth == MAX_DEPTH || fileCount.incrementAndGet() > MAX_FILES) {
            throw includeError("at most " + MAX_DEPTH + " nested files and " + MAX_FILES
                    + " in total; check whether a file includes itself");
        }
        String name = file.toString();
        ConfigSyntax syntax = SUFFIXES.entrySet().stream()
                .filter(suffix -> name.endsWith(suffix.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(ConfigSyntax.CONF);
        try {
            return new HoconIncluder(name, Optional.of(file.resolveSibling("")), depth + 1, textsByFile, fileCount)
                    .parse(ConfigFileReader.read(file), syntax);
        } catch (ConfigException e) {
            throw new IncludeException(e);
        }
    }

    @Override
    public ConfigObject includeFile(ConfigIncludeContext context, File target) {
        return include(context, target.getPath());
    }

    @Override
    public ConfigObject includeURL(ConfigIncludeContext context, URL target) {
        throw includeError("a file name; url(...) cannot be included");
    }

    @Override
    public ConfigObject includeResources(ConfigIncludeContext context, String target) {
        throw includeError("a file name; classpath(...) cannot be included");
    }

    private IncludeException includeError(String accepted) {
        ConfigFault fault = new ConfigFault(
                FaultReason.OUT_OF_RANGE,
                Position.of(currentFile),
                Optional.of("include"),
                /* value= */ Optional.empty(),
                accepted);
        return new IncludeException(new ConfigException(List.of(fault)));
    }
}
