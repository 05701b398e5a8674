package dev.holdfast.config.script;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/**
 * Guesses which files a word of a shell script refers to, for {@link ScriptScanner}. The script's working directory is
 * unknown, so several directories are tried. A {@code $} in a word represents a value that the scanner does not know.
 */
final class ScriptPathResolver {
    private static final int MAX_DIRECTORIES = 64;
    private static final int MAX_GLOB_MATCHES = 64;

    /**
     * The directories against which relative paths are resolved: those of the scripts, and the targets of
     * {@code cd}.
     */
    private final Set<Path> directories = new LinkedHashSet<>(List.of(Path.of("/")));

    void addDirectoryOf(Path script) {
        directories.add(script.resolveSibling(""));
    }

    /** Returns whether the number of directories is still below its limit. */
    boolean canAddDirectory() {
        return directories.size() < MAX_DIRECTORIES;
    }

    /** Adds the existing directories that the argument of a {@code cd} command may refer to. */
    void addWorkingDirectory(String word) {
        directories.addAll(
                resolve(word, /* isProgram= */ false).filter(Files::isDirectory).toList());
    }

    /**
     * Returns the paths that a word may refer to. An unknown prefix, as in {@code $(dirname $0)/heal.sh}, is tried
     * with each of {@link #directories}. Other unknown parts of a program's path are treated as wildcards.
     *
     * @param isProgram whether the word is a command's program rather than an argument
     */
    Stream<Path> resolve(String word, boolean isProgram) {
        String name = word.startsWith("$/") ? word.substring(2) : word;
        boolean expandsUnknownParts = isProgram && !name.endsWith("/$");
        boolean allowsGlob = name.contains("/") && (!name.contains("$") || expandsUnknownParts);
        try {
            Path relative = Path.of(word.contains("/") ? name.replace('$', '*') : name);
            return listBaseDirectories(word, isProgram)
                    .map(directory -> directory.resolve(relative).normalize())
                    .distinct()
                    .flatMap(path -> allowsGlob && path.toString().contains("*") ? expandGlob(path) : Stream.of(path));
        } catch (InvalidPathException e) {
            return Stream.empty();
        }
    }

    private Stream<Path> listBaseDirectories(String word, boolean isProgram) {
        Stream<Path> scriptDirectories = List.copyOf(directories).stream();
        if (word.contains("/")) {
            return scriptDirectories;
        }
        // Arguments are searched only among the locally installed programs.
        Stream<Path> searchPath = Stream.of(UnsafeScriptPath.SEARCH_PATH.split(":"))
                .filter(directory -> isProgram || directory.startsWith("/usr/local"))
                .map(Path::of);
        // A word without a suffix, such as "master", is searched only in bin directories.
        return Stream.concat(scriptDirectories, searchPath)
                .filter(directory -> word.contains(".") || directory.toString().endsWith("bin"));
    }

    private static Stream<Path> expandGlob(Path glob) {
        List<Path> paths = new ArrayList<>();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(glob.resolveSibling(""), ScriptScanner.baseName(glob.toString()))) {
            for (var iterator = files.iterator(); iterator.hasNext() && paths.size() < MAX_GLOB_MATCHES; ) {
                paths.add(iterator.next());
            }
        } catch (IOException | DirectoryIteratorException | PatternSyntaxException e) {
            // The word was not a readable path after all.
        }
        return paths.stream().sorted();
    }
}
