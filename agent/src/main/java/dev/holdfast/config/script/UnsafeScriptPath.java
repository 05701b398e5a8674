package dev.holdfast.config.script;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A file, directory or symbolic link through which a non-root user can change what a command executes. If the
 * agent ran that command as root, the user could become root. {@link #find} searches for such a path, and the
 * configured {@link ScriptWritePolicy} decides whether the command still runs.
 *
 * @param path the writable path
 * @param writers the class of users who can change the path
 * @param description a sentence that describes the problem, without a period
 * @param remedy advice or a shell command that fixes the problem
 */
public record UnsafeScriptPath(Path path, ScriptWritePolicy writers, String description, String remedy) {
    /** The PATH for scripts: the absolute directories of this process's PATH, followed by the standard directories. */
    public static final String SEARCH_PATH = Pattern.compile(":")
            .splitAsStream(System.getenv().getOrDefault("PATH", "")
                    + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
            .filter(directory -> directory.startsWith("/"))
            .distinct()
            .collect(Collectors.joining(":"));

    /** The characters that can delimit a path in a shell command. */
    private static final Pattern SHELL_DELIMITERS = Pattern.compile("[\\s'\"`;|&()<>{}=$]+");

    /** Interpreters and shell built-ins that run the contents of a file. */
    private static final Pattern INTERPRETER =
            Pattern.compile("^(?:.*/)?(?:(?:ba|da|k|z|a|fi)?sh|(?:python|perl|ruby|node|php|lua)[\\d.]*|source|\\.)$");

    /** The kernel's limit on symbolic links in a path. */
    private static final int MAX_SYMLINKS = 40;

    /** The kernel's limit on the length of a "#!" line. */
    private static final int MAX_SHEBANG_BYTES = 256;

    /** The kernel's limit on nested interpreters that are scripts themselves. */
    private static final int MAX_INTERPRETERS = 4;

    private static final Pattern SHEBANG = Pattern.compile("#![ \\t]*/?([^\\s\\x00][^\\n\\x00]*)");

    // File types and permissions from stat(2).
    private static final int S_IFMT = 0170000;
    private static final int S_IFLNK = 0120000;
    private static final int S_IFDIR = 0040000;
    private static final int S_ISVTX = 01000;
    private static final int S_IWGRP = 0020;
    private static final int S_IWOTH = 0002;

    /** Describes the problem, and whether the program still runs as root under the given policy. */
    public String describeConsequence(ScriptWritePolicy policy) {
        return description + (policy.permits(writers) ? ", which runs as root" : ", so it is not run as root");
    }

    /** Returns the unsafe path that the most users can change; empty if only root can change what the command runs. */
    public static Optional<UnsafeScriptPath> find(Command command) {
        List<UnsafeScriptPath> paths = listPrograms(command)
                .flatMap(program -> withInterpreters(program, MAX_INTERPRETERS))
                .flatMap(UnsafeScriptPath::checkPathComponents)
                .toList();
        // Each path that any user can change keeps the command from running, so the remedy covers all of them.
        String remedies = paths.stream()
                .filter(path -> path.writers() == ScriptWritePolicy.EVERYBODY)
                .map(UnsafeScriptPath::remedy)
                .distinct()
                .collect(Collectors.joining("; "));
        return paths.stream()
                .max(Comparator.comparing(UnsafeScriptPath::writers))
                .map(worst -> remedies.isEmpty()
                        ? worst
                        : new UnsafeScriptPath(worst.path(), worst.writers(), worst.description(), remedies));
    }

    /**
     * Returns the program and any programs in its arguments: {@code sh}, {@code env} and {@code timeout}, for example,
     * run other programs.
     */
    private static Stream<Path> listPrograms(Command command) {
        boolean searchesPath = command.program().endsWith("env");
        List<Path> programs = new ArrayList<>(List.of(command.program()));
        programs.addAll(programsInDirectory(command.program()));
        boolean isInterpreterInput =
                INTERPRETER.matcher(command.program().toString()).find();
        for (String word : splitArguments(command)) {
            Optional<Path> path = resolveWord(word, searchesPath);
            // An interpreter's input always counts as a program. Otherwise an attacker could avoid this check by
            // removing the "#!" line.
            Predicate<Path> isExecuted =
                    isInterpreterInput ? file -> !Files.isDirectory(file) : UnsafeScriptPath::isProgram;
            path.filter(isExecuted).ifPresent(programs::add);
            // The options "-c", "-e" and "-m" take code or a module name, not a file.
            isInterpreterInput = INTERPRETER.matcher(word).find()
                    || (isInterpreterInput && word.startsWith("-") && !word.matches("-\\w*[cem]"));
        }
        return programs.stream();
    }

    /** Splits the arguments at shell delimiters, and drops redirection targets, which are not executed. */
    private static List<String> splitArguments(Command command) {
        return command.argv().stream()
                .skip(1)
                .map(argument -> argument.replaceAll(">+\\s*[\\w./-]+", " "))
                .flatMap(SHELL_DELIMITERS::splitAsStream)
                .toList();
    }

    /** Returns a program and, recursively, the programs on its "#!" line. */
    private static Stream<Path> withInterpreters(Path program, int depth) {
        if (depth == 0 || !Files.isRegularFile(program)) {
            return Stream.of(program);
        }
        try (var in = Files.newInputStream(program)) {
            Matcher shebang = SHEBANG.matcher(new String(in.readNBytes(MAX_SHEBANG_BYTES), StandardCharsets.UTF_8));
            if (!shebang.lookingAt()) {
                return Stream.of(program);
            }
            // Scripts run in the root directory, so a relative interpreter path starts there.
            Command interpreter = Command.of(("/" + shebang.group(1)).strip().split("\\s+", 2));
            return Stream.concat(
                    Stream.of(program),
                    listPrograms(interpreter).distinct().flatMap(next -> withInterpreters(next, depth - 1)));
        } catch (IOException | InvalidPathException e) {
            return Stream.of(program);
        }
    }

    /** Returns the programs in a hook directory; empty if the path is not a directory. */
    private static List<Path> programsInDirectory(Path directory) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(UnsafeScriptPath::isProgram).toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of();
        }
    }

    private static Optional<Path> resolveWord(String word, boolean searchesPath) {
        if (word.startsWith("/")) {
            return Optional.of(Path.of(word));
        }
        if (!searchesPath) {
            return Optional.empty();
        }
        return Stream.of(SEARCH_PATH.split(":", -1))
                .map(directory -> Path.of(directory, word))
                .filter(Files::isExecutable)
                .findFirst();
    }

    private static boolean isProgram(Path path) {
        if (!Files.isRegularFile(path)) {
            return false;
        }
        if (Files.isExecutable(path)) {
            return true;
        }
        // A script that is passed to a shell does not have to be executable.
        try (var in = Files.newInputStream(path)) {
            return in.read() == '#' && in.read() == '!';
        } catch (IOException e) {
            return false;
        }
    }

    /** Resolves the path step by step like the kernel, and checks each directory and link. */
    private static Stream<UnsafeScriptPath> checkPathComponents(Path program) {
        Stream.Builder<UnsafeScriptPath> findings = Stream.builder();
        Path root = Path.of("/");
        Path current = root;
        Deque<Path> remaining = new ArrayDeque<>();
        program.forEach(remaining::add);
        int links = 0;
        try {
            checkPermissions(root).ifPresent(findings);
            while (!remaining.isEmpty() && links <= MAX_SYMLINKS) {
                String step = remaining.removeFirst().toString();
                if (step.equals("..")) {
                    current = Objects.requireNonNullElse(current.getParent(), root);
                } else if (!step.isEmpty() && !step.equals(".")) {
                    Path next = current.resolve(step);
                    if (!Files.exists(next, LinkOption.NOFOLLOW_LINKS)) {
                        checkMissingFile(current, next).ifPresent(findings);
                        return findings.build();
                    }
                    checkPermissions(next).ifPresent(findings);
                    if (Files.isSymbolicLink(next)) {
                        links++;
                        Path target = Files.readSymbolicLink(next);
                        current = target.isAbsolute() ? root : current;
                        List<Path> steps = new ArrayList<>();
                        target.forEach(steps::add);
                        steps.reversed().forEach(remaining::addFirst);
                    } else {
                        current = next;
                    }
                }
            }
        } catch (IOException e) {
            // A program with an inaccessible path cannot run, so it is not a risk.
        }
        return findings.build();
    }

    /** Checks whether other users could create a missing file just before it is run. */
    private static Optional<UnsafeScriptPath> checkMissingFile(Path directory, Path missing) throws IOException {
        if (!isWorldWritable(directory)) {
            return Optional.empty();
        }
        return Optional.of(new UnsafeScriptPath(
                missing,
                ScriptWritePolicy.EVERYBODY,
                missing + " does not exist, and any user can create it",
                "keep scripts in a directory that only root can write to"));
    }

    private static Optional<UnsafeScriptPath> checkPermissions(Path path) throws IOException {
        Map<String, Object> attributes = Files.readAttributes(path, "unix:mode,uid,gid", LinkOption.NOFOLLOW_LINKS);
        int mode = intAttribute(attributes, "mode");
        int type = mode & S_IFMT;
        // In a sticky directory, users cannot replace each other's files. A link has no permissions.
        boolean writeBitsApply = type != S_IFLNK && !(type == S_IFDIR && (mode & S_ISVTX) != 0);
        if (writeBitsApply && (mode & S_IWOTH) != 0) {
            return writableBy(path, ScriptWritePolicy.EVERYBODY, "any user", "sudo chmod o-w ");
        }
        if (intAttribute(attributes, "uid") != 0) {
            String owner = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).getName();
            Path directory = path.getParent();
            if (directory != null && isWorldWritable(directory)) {
                return Optional.of(new UnsafeScriptPath(
                        path,
                        ScriptWritePolicy.EVERYBODY,
                        "any user could have created " + path + ", and it belongs to " + owner,
                        "keep scripts in a directory that only root can write to"));
            }
            if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
                // Do not suggest chown: this may be a home directory or a program's data directory.
                return Optional.of(new UnsafeScriptPath(
                        path,
                        ScriptWritePolicy.GROUP,
                        "the user " + owner + " can change " + path,
                        "keep scripts in a directory that only root can write to, such as /usr/local/bin"));
            }
            return writableBy(path, ScriptWritePolicy.GROUP, "the user " + owner, "sudo chown -h root ");
        }
        if (writeBitsApply && (mode & S_IWGRP) != 0 && intAttribute(attributes, "gid") != 0) {
            Object group = Files.getAttribute(path, "unix:group", LinkOption.NOFOLLOW_LINKS);
            return writableBy(path, ScriptWritePolicy.GROUP, "the group " + group, "sudo chmod g-w ");
        }
        return Optional.empty();
    }

    private static boolean isWorldWritable(Path directory) throws IOException {
        return (intAttribute(Files.readAttributes(directory, "unix:mode"), "mode") & S_IWOTH) != 0;
    }

    private static int intAttribute(Map<String, Object> attributes, String name) {
        return (int) Objects.requireNonNull(attributes.get(name));
    }

    private static Optional<UnsafeScriptPath> writableBy(
            Path path, ScriptWritePolicy writers, String name, String remedy) {
        return Optional.of(new UnsafeScriptPath(path, writers, name + " can change " + path, remedy + path));
    }

    /** Who besides root may have write access to a program that runs as root. Such a user can become root. */
    public enum ScriptWritePolicy {
        /** Nobody, as with keepalived's {@code enable_script_security}. */
        ROOT,
        /** The owners and groups of the file and of the directories in its path. */
        GROUP,
        /** Any user, as in keepalived without {@code enable_script_security}. */
        EVERYBODY;

        /** Returns whether this policy lets a program run as root although the given class of users can change it. */
        public boolean permits(ScriptWritePolicy writers) {
            return writers.compareTo(this) <= 0;
        }
    }
}
