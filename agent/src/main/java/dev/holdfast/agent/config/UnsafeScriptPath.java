package dev.holdfast.agent.config;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A path through which a non-root user can change what a command runs: the program, or a directory or link in its path.
 *
 * @param path the writable path
 * @param who who can change it
 * @param text a sentence that describes the problem, without a period
 * @param remedy how to fix it
 */
public record UnsafeScriptPath(Path path, ScriptWritePolicy who, String text, String remedy) {
    /** The PATH of scripts: the absolute folders of this process's PATH, and then the usual ones. */
    public static final String SEARCH_PATH = Pattern.compile(":")
            .splitAsStream(System.getenv().getOrDefault("PATH", "")
                    + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
            .filter(folder -> folder.startsWith("/"))
            .distinct()
            .collect(Collectors.joining(":"));

    /** The characters that can delimit a path in a shell command. */
    private static final Pattern SHELL_DELIMITERS = Pattern.compile("[\\s'\"`;|&()<>{}=$]+");

    /** Interpreters and shell built-ins that run the contents of a file. */
    private static final Pattern INTERPRETER =
            Pattern.compile("^(?:.*/)?(?:(?:ba|da|k|z|a|fi)?sh|(?:python|perl|ruby|node|php|lua)[\\d.]*|source|\\.)$");

    /** The kernel's limit on symbolic links in a path. */
    private static final int MAX_SYMLINKS = 40;

    /** The kernel's limits on the "#!" line, in bytes, and on interpreters that are scripts themselves. */
    private static final int MAX_SHEBANG_BYTES = 256;

    private static final int MAX_INTERPRETERS = 4;

    private static final Pattern SHEBANG = Pattern.compile("#![ \\t]*/?([^\\s\\x00][^\\n\\x00]*)");

    // File types and permissions from stat(2).
    private static final int S_IFMT = 0170000;
    private static final int S_IFLNK = 0120000;
    private static final int S_IFDIR = 0040000;
    private static final int S_ISVTX = 01000;
    private static final int S_IWGRP = 0020;
    private static final int S_IWOTH = 0002;

    /** Describes the problem, and whether the program still runs as root under this setting. */
    public String consequence(ScriptWritePolicy accepted) {
        return text + (accepted.accept(who) ? ", which runs as root" : ", so it does not run as root");
    }

    /** Returns the finding that affects the most users; empty if only root can change what the command runs. */
    public static Optional<UnsafeScriptPath> of(Command command) {
        return programs(command)
                .flatMap(program -> withInterpreters(program, MAX_INTERPRETERS))
                .flatMap(UnsafeScriptPath::checkPathComponents)
                .max(Comparator.comparing(UnsafeScriptPath::who));
    }

    /**
     * Returns the program and any programs in its arguments: {@code sh}, {@code env} and {@code timeout}, for example,
     * run other programs.
     */
    private static Stream<Path> programs(Command command) {
        boolean searchesPath = command.program().endsWith("env");
        List<Path> programs = new ArrayList<>(List.of(command.program()));
        programs.addAll(programsInDirectory(command.program()));
        boolean isInterpreterInput =
                INTERPRETER.matcher(command.program().toString()).find();
        for (String word : command.argv().stream()
                .skip(1)
                // The target of a redirection is not run.
                .map(text -> text.replaceAll(">+\\s*[\\w./-]+", " "))
                .flatMap(SHELL_DELIMITERS::splitAsStream)
                .toList()) {
            Path path = word.startsWith("/") ? Path.of(word) : searchesPath ? search(word) : null;
            // An interpreter's input always counts as a program. Otherwise an attacker could avoid this check by
            // removing the "#!" line.
            if (path != null && ((isInterpreterInput && !Files.isDirectory(path)) || isProgram(path))) {
                programs.add(path);
            }
            // The options "-c", "-e" and "-m" take code or a module name, not a file.
            isInterpreterInput = INTERPRETER.matcher(word).find()
                    || (isInterpreterInput && word.startsWith("-") && !word.matches("-\\w*[cem]"));
        }
        return programs.stream();
    }

    /** Returns a program and what its "#!" line runs. Scripts run in the root directory. */
    private static Stream<Path> withInterpreters(Path program, int depth) {
        if (depth == 0 || !Files.isRegularFile(program)) {
            return Stream.of(program);
        }
        try (var in = Files.newInputStream(program)) {
            Matcher line = SHEBANG.matcher(new String(in.readNBytes(MAX_SHEBANG_BYTES), StandardCharsets.UTF_8));
            Stream<Path> named = line.lookingAt()
                    ? programs(new Command(List.of(("/" + line.group(1)).strip().split("\\s+", 2))))
                    : Stream.empty();
            return Stream.concat(
                    Stream.of(program), named.distinct().flatMap(next -> withInterpreters(next, depth - 1)));
        } catch (IOException | InvalidPathException e) {
            return Stream.of(program);
        }
    }

    /** Returns the programs in a hook directory; empty if the path is not a directory. */
    private static List<Path> programsInDirectory(Path folder) {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(UnsafeScriptPath::isProgram).toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of();
        }
    }

    private static @Nullable Path search(String name) {
        return Stream.of(SEARCH_PATH.split(":", -1))
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElse(null);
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
        Stream.Builder<UnsafeScriptPath> found = Stream.builder();
        Path root = Path.of("/");
        Path at = root;
        Deque<Path> remaining = new ArrayDeque<>();
        program.forEach(remaining::add);
        int links = 0;
        try {
            checkPermissions(root).ifPresent(found);
            while (!remaining.isEmpty() && links <= MAX_SYMLINKS) {
                String step = remaining.removeFirst().toString();
                if (step.equals("..")) {
                    at = Objects.requireNonNullElse(at.getParent(), root);
                } else if (!step.isEmpty() && !step.equals(".")) {
                    Path next = at.resolve(step);
                    if (!Files.exists(next, LinkOption.NOFOLLOW_LINKS)) {
                        checkMissingFile(at, next).ifPresent(found);
                        return found.build();
                    }
                    checkPermissions(next).ifPresent(found);
                    if (Files.isSymbolicLink(next)) {
                        links++;
                        Path target = Files.readSymbolicLink(next);
                        at = target.isAbsolute() ? root : at;
                        List<Path> steps = new ArrayList<>();
                        target.forEach(steps::add);
                        steps.reversed().forEach(remaining::addFirst);
                    } else {
                        at = next;
                    }
                }
            }
        } catch (IOException e) {
            // A program that can't be reached does not run.
        }
        return found.build();
    }

    /** Checks whether other users could create a missing file just before it is run. */
    private static Optional<UnsafeScriptPath> checkMissingFile(Path folder, Path missing) throws IOException {
        return isWorldWritable(folder)
                ? Optional.of(new UnsafeScriptPath(
                        missing,
                        ScriptWritePolicy.EVERYBODY,
                        missing + " does not exist, and any user can create it",
                        "keep programs where only root can write"))
                : Optional.empty();
    }

    private static Optional<UnsafeScriptPath> checkPermissions(Path path) throws IOException {
        Map<String, Object> attributes = Files.readAttributes(path, "unix:mode,uid,gid", LinkOption.NOFOLLOW_LINKS);
        int mode = number(attributes, "mode");
        int type = mode & S_IFMT;
        // In a sticky directory, users can't replace each other's files. A link has no permissions.
        boolean permissionsCount = type != S_IFLNK && !(type == S_IFDIR && (mode & S_ISVTX) != 0);
        if (permissionsCount && (mode & S_IWOTH) != 0) {
            return found(path, ScriptWritePolicy.EVERYBODY, "any user", "chmod o-w ");
        }
        if (number(attributes, "uid") != 0) {
            String owner = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).getName();
            Path folder = path.getParent();
            if (folder != null && isWorldWritable(folder)) {
                return Optional.of(new UnsafeScriptPath(
                        path,
                        ScriptWritePolicy.EVERYBODY,
                        "any user could have created " + path + ", and it belongs to " + owner,
                        "keep programs where only root can write"));
            }
            // A folder may be a home or hold a program's data, so it must keep its owner.
            return Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                    ? Optional.of(new UnsafeScriptPath(
                            path,
                            ScriptWritePolicy.GROUP,
                            "the user " + owner + " can change " + path,
                            "keep programs where only root can write, such as /usr/local/bin"))
                    : found(path, ScriptWritePolicy.GROUP, "the user " + owner, "chown -h root ");
        }
        if (permissionsCount && (mode & S_IWGRP) != 0 && number(attributes, "gid") != 0) {
            Object group = Files.getAttribute(path, "unix:group", LinkOption.NOFOLLOW_LINKS);
            return found(path, ScriptWritePolicy.GROUP, "the group " + group, "chmod g-w ");
        }
        return Optional.empty();
    }

    private static boolean isWorldWritable(Path folder) throws IOException {
        return (number(Files.readAttributes(folder, "unix:mode"), "mode") & S_IWOTH) != 0;
    }

    private static int number(Map<String, Object> attributes, String name) {
        return (int) Objects.requireNonNull(attributes.get(name));
    }

    private static Optional<UnsafeScriptPath> found(Path path, ScriptWritePolicy who, String name, String remedy) {
        return Optional.of(new UnsafeScriptPath(path, who, name + " can change " + path, remedy + path));
    }

    /** Who besides root may have write access to a program that runs as root. Such a user can become root. */
    public enum ScriptWritePolicy {
        /** Nobody, as with keepalived's {@code enable_script_security}. */
        ROOT,
        /** The owners and groups of the file and of the directories in its path. */
        GROUP,
        /** Any user, as in keepalived without {@code enable_script_security}. */
        EVERYBODY;

        /** Whether a program that these users can change may run as root. */
        public boolean accept(ScriptWritePolicy who) {
            return who.compareTo(this) <= 0;
        }
    }
}
