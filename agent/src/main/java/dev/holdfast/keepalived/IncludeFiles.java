package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Resolves {@code include} lines for {@link Preprocessor}. File names may contain the shell patterns {@code *},
 * {@code ?}, {@code [a-z]} and {@code {a,b{1,2}}}.
 */
final class IncludeFiles {
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[]");

    private static final int MAX_DEPTH = 16;
    private static final int MAX_FILES = 1_000;

    private final String file;
    private final ImportContext context;
    private final Diagnostics diagnostics;
    private final WorkLimit limit;
    private final BiConsumer<String, String> reader;
    private final Deque<Path> includeStack = new ArrayDeque<>();
    private int fileCount;

    /**
     * Creates the resolver for one conversion.
     *
     * @param file the name of the main file
     * @param reader receives the name and the text of each included file
     */
    IncludeFiles(
            String file,
            ImportContext context,
            Diagnostics diagnostics,
            WorkLimit limit,
            BiConsumer<String, String> reader) {
        this.file = file;
        this.context = context;
        this.diagnostics = diagnostics;
        this.limit = limit;
        this.reader = reader;
    }

    /**
     * Reads all files that one {@code include} line matches.
     *
     * @param name the file that contains the line
     * @param strictness the letter after {@code include}, if any, which selects the missing files that are errors
     */
    void include(String name, Position at, String strictness, String pattern) {
        String keyword = "include" + strictness;
        Optional<Path> directory = directoryOf(name);
        if (context.files().isEmpty() || directory.isEmpty()) {
            diagnostics.warnNotConverted(
                    at, keyword, "is ignored, because this configuration was not read from a file");
            return;
        }
        for (String alternative : expandBraces(pattern, limit)) {
            List<Path> found;
            try {
                found = findFiles(directory.get(), alternative, limit);
            } catch (InvalidPathException e) {
                found = List.of();
            }
            if (found.isEmpty()) {
                reportNoMatch(at, keyword, strictness, alternative, !alternative.equals(pattern));
            }
            for (Path path : found) {
                if (isExecutable(path)) {
                    diagnostics.warn(
                            WarningReason.NOT_INCLUDED,
                            at,
                            keyword,
                            path
                                    + " is skipped, as in keepalived, because it is executable; use chmod -x to include it");
                } else {
                    readFile(at, keyword, path, context.files().get());
                }
            }
        }
    }

    private static boolean isExecutable(Path path) {
        try {
            return Files.getPosixFilePermissions(path).stream()
                    .anyMatch(permission -> permission.name().endsWith("EXECUTE"));
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
    }

    /** Reports an include without a match. For {@code include} and {@code includer} it is not an error. */
    private void reportNoMatch(
            Position at, String keyword, String strictness, String pattern, boolean isBraceAlternative) {
        boolean isError = switch (strictness) {
            case "a" -> true;
            case "m" -> !isPattern(pattern) && !isBraceAlternative;
            case "w" -> !isBraceAlternative;
            case "b" -> isBraceAlternative;
            default -> false;
        };
        if (isError) {
            diagnostics.fault(FaultReason.UNREADABLE, at, keyword, pattern, "no file matches");
        } else {
            diagnostics.warn(
                    WarningReason.NOT_INCLUDED,
                    at,
                    keyword,
                    (isPattern(pattern) ? "no file matches " : "there is no file ") + pattern + "; nothing is included"
                            + (pattern.startsWith("\"") ? "; keepalived reads the quotes as part of the name" : ""));
        }
    }

    private void readFile(Position at, String keyword, Path path, ImportContext.FileText fileReader) {
        Path absolute = path.toAbsolutePath().normalize();
        if (includeStack.isEmpty()) {
            includeStack.push(Path.of(file).toAbsolutePath().normalize());
        }
        if (includeStack.contains(absolute)) {
            diagnostics.fault(
                    FaultReason.MALFORMED,
                    at,
                    keyword,
                    path.toString(),
                    "a file that does not include itself, directly or indirectly");
            return;
        }
        if (includeStack.size() > MAX_DEPTH || ++fileCount > MAX_FILES) {
            diagnostics.fault(
                    FaultReason.OUT_OF_RANGE,
                    at,
                    keyword,
                    path.toString(),
                    "at most " + MAX_DEPTH + " nested files and " + MAX_FILES + " in total");
            return;
        }
        includeStack.push(absolute);
        try {
            reader.accept(path.toString(), fileReader.read(path));
        } catch (ConfigException e) {
            diagnostics.faults().addAll(e.faults());
        } finally {
            includeStack.pop();
        }
    }

    static Optional<Path> directoryOf(String name) {
        try {
            return Optional.of(Path.of(name).resolveSibling(""));
        } catch (InvalidPathException e) {
            return Optional.empty();
        }
    }

    private static boolean isPattern(String text) {
        return WILDCARD.matcher(text).find();
    }

    /** Expands the braces of a pattern, in order. Returns an empty list if that exceeds the work limit. */
    private static List<String> expandBraces(String pattern, WorkLimit limit) {
        List<String> complete = new ArrayList<>();
        Deque<String> pending = new ArrayDeque<>(List.of(pattern));
        while (!pending.isEmpty()) {
            String text = pending.pop();
            int close = text.indexOf('}');
            int begin = close < 0 ? -1 : text.lastIndexOf('{', close);
            if (begin < 0) {
                complete.add(text);
                continue;
            }
            // Expand the innermost braces first. Later iterations expand the outer ones.
            List<String> parts = List.of(text.substring(begin + 1, close).split(",", -1));
            for (String part : parts.reversed()) {
                if (!limit.spend(text.length())) {
                    return List.of();
                }
                pending.push(text.substring(0, begin) + part + text.substring(close + 1));
            }
        }
        return complete.stream().distinct().toList();
    }

    /**
     * Returns the regular files that match a pattern without braces, sorted by name. Returns an empty list if the
     * search exceeds the work limit.
     */
    private static List<Path> findFiles(Path directory, String pattern, WorkLimit limit) {
        List<Path> found = List.of(pattern.startsWith("/") ? Path.of("/") : directory);
        for (String segment : pattern.split("/", -1)) {
            if (segment.isEmpty()) {
                continue;
            }
            List<Path> next = new ArrayList<>();
            for (Path path : found) {
                if (!limit.spend(WorkLimit.FILE_COST)) {
                    return List.of();
                }
                if (isPattern(segment)) {
                    next.addAll(listMatches(path, segment, limit));
                } else if (Files.exists(path.resolve(segment))) {
                    next.add(path.resolve(segment));
                }
            }
            found = next;
        }
        return found.stream().filter(Files::isRegularFile).toList();
    }

    private static List<Path> listMatches(Path directory, String segment, WorkLimit limit) {
        List<Path> found = new ArrayList<>();
        // An empty path stands for the working directory.
        Path listed = directory.toString().isEmpty() ? Path.of(".") : directory;
        // Open only directories: opening a FIFO can block forever.
        if (!Files.isDirectory(listed)) {
            return List.of();
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(listed)) {
            PathMatcher matcher = FileSystems.getDefault()
                    .getPathMatcher("glob:" + segment.replace("{", "\\{").replace("}", "\\}"));
            for (Path entry : entries) {
                if (!limit.spend(WorkLimit.FILE_COST)) {
                    return List.of();
                }
                Path name = entry.getFileName();
                boolean hidden = name.toString().startsWith(".") && !segment.startsWith(".");
                if (!hidden && matcher.matches(name)) {
                    found.add(directory.resolve(name));
                }
            }
        } catch (IOException | DirectoryIteratorException | PatternSyntaxException e) {
            // As in a shell, an unreadable directory or an invalid pattern matches nothing.
            return List.of();
        }
        found.sort(null);
        return List.copyOf(found);
    }
}
