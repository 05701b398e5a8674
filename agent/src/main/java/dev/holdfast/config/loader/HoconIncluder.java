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
import com.typesafe.config.ConfigUtil;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.StreamSupport;

/**
 * Resolves HOCON's {@code include} statements for {@link HoconLoader}, in place of typesafe-config's default
 * includer. Only files can be included, and paths are relative to the including file. Unlike in plain HOCON,
 * a file name may be a glob pattern, and an include that matches no file is an error. The depth and the number
 * of includes are limited, so that a cycle is reported as an error.
 *
 * <p>Each file has its own instance. All instances of one load share the counters and the texts read so far.
 */
final class HoconIncluder implements ConfigIncluder, ConfigIncluderFile, ConfigIncluderURL, ConfigIncluderClasspath {
    private static final int MAX_DEPTH = 16;
    private static final int MAX_FILES = 256;
    /** The parser needs several hundred bytes for each token, so a dense file below the size limit can fill the heap. */
    private static final int MAX_TOKENS = 100_000;
    /** Long words and comments count as one more token for this many characters. */
    private static final int CHARACTERS_PER_TOKEN = 64;

    private static final Pattern TOKEN = Pattern.compile("(?m)^\\h*+#.*|\\s++|\\W");
    private static final Pattern GLOB = Pattern.compile("[*?\\[{]");
    /** HOCON ends a line only at LF, so a comment would swallow the lines that follow a CR. */
    private static final Pattern BARE_CARRIAGE_RETURN = Pattern.compile("[^\r\n]\r++[^\r\n]");
    /** Matches {@code password = ab#cd}, which HOCON would cut off at the comment sign. */
    private static final Pattern PASSWORD_BEFORE_COMMENT =
            Pattern.compile("(?m)^[^#/\"\\n]*password\\h*+[=:]\\h*+[^\"\\s#}]{1,64}(#|//)");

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
    private final AtomicLong tokenCount;

    private HoconIncluder(
            String currentFile,
            Optional<Path> directory,
            int depth,
            Map<String, String> textsByFile,
            AtomicInteger fileCount,
            AtomicLong tokenCount) {
        this.currentFile = currentFile;
        this.directory = directory;
        this.depth = depth;
        this.textsByFile = textsByFile;
        this.fileCount = fileCount;
        this.tokenCount = tokenCount;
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
        return new HoconIncluder(name, directory, 0, new HashMap<>(), new AtomicInteger(), new AtomicLong());
    }

    /** Parses a text and its includes, without resolving substitutions. */
    ConfigObject parse(String text, ConfigSyntax syntax) {
        checkText(text);
        textsByFile.put(currentFile, text);
        return ConfigFactory.parseString(
                        text,
                        ConfigParseOptions.defaults()
                                .setSyntax(syntax)
                                .setOriginDescription(currentFile)
                                .setIncluder(this))
                .root();
    }

    /** Rejects a text that typesafe-config would misread, or could not hold in memory. */
    private void checkText(String text) {
        long tokens = TOKEN.matcher(text).results().count() + text.length() / CHARACTERS_PER_TOKEN;
        if (tokenCount.addAndGet(tokens) > MAX_TOKENS) {
            throw error(ConfigFault.ofFile(
                    FaultReason.UNREADABLE,
                    Position.of(currentFile),
                    "the configuration has too many keys and values"));
        }
        if (BARE_CARRIAGE_RETURN.matcher(text).find()) {
            throw error(ConfigFault.ofFile(
                    FaultReason.UNREADABLE,
                    Position.of(currentFile),
                    "its lines end with a carriage return (CR) alone; save it with LF or CRLF line endings"));
        }
        Matcher password = PASSWORD_BEFORE_COMMENT.matcher(text);
        if (password.find()) {
            int line = (int) text.substring(0, password.end()).lines().count();
            throw error(ConfigFault.ofFile(
                    FaultReason.SYNTAX,
                    new Position(currentFile, line),
                    "a password in double quotes if it contains # or //, or else a space before the comment"));
        }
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
        List<Path> files = findFiles(resolved);
        if (files.isEmpty()) {
            throw error(new ConfigFault(
                    FaultReason.NOT_FOUND,
                    Position.of(currentFile),
                    Optional.of("include " + ConfigUtil.quoteString(target)),
                    /* value= */ Optional.empty(),
                    "no file matches " + resolved + ", so correct the name or remove the include"));
        }
        ConfigObject included = ConfigFactory.empty().root();
        for (Path file : files) {
            included = included.withFallback(read(file));
        }
        return included;
    }

    /** Returns the files that a name stands for. Earlier ones take precedence. */
    private List<Path> findFiles(Path name) {
        List<Path> withSuffix = SUFFIXES.keySet().stream()
                .map(suffix -> Path.of(name + suffix))
                .filter(Files::exists)
                .toList();
        if (!withSuffix.isEmpty() && SUFFIXES.keySet().stream().noneMatch(name.toString()::endsWith)) {
            return withSuffix;
        }
        String pattern = String.valueOf(name.getFileName());
        if (GLOB.matcher(pattern).find() && !Files.exists(name)) {
            return listMatches(name.resolveSibling(""), pattern);
        }
        // If it is unknown whether the file exists, reading it reports the cause.
        return Files.notExists(name) ? List.of() : List.of(name);
    }

    /** Lists the matching files in reverse order of their names. As in a shell, a wildcard skips hidden files. */
    private List<Path> listMatches(Path parent, String pattern) {
        try (DirectoryStream<Path> matches = Files.newDirectoryStream(parent, pattern)) {
            return StreamSupport.stream(matches.spliterator(), /* parallel= */ false)
                    .filter(file -> pattern.startsWith(".")
                            || !String.valueOf(file.getFileName()).startsWith("."))
                    .filter(file -> !Files.isDirectory(file))
                    .sorted(Comparator.reverseOrder())
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (IOException | DirectoryIteratorException | PatternSyntaxException e) {
            throw includeError("a valid pattern in a directory that the current user can read");
        }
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
            return new HoconIncluder(
                            name, Optional.of(file.resolveSibling("")), depth + 1, textsByFile, fileCount, tokenCount)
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
        return error(fault);
    }

    private static IncludeException error(ConfigFault fault) {
        return new IncludeException(new ConfigException(List.of(fault)));
    }
}
