package dev.holdfast.config.script;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Statically lists the commands that a hook or check may execute, following the scripts that it calls or
 * sources. It executes nothing. {@link ScriptAnalysis} searches the result for commands that interfere with
 * Holdfast.
 *
 * <p>This is a heuristic that covers the shell syntax of ordinary scripts and assumes that every branch runs.
 * Each line is parsed separately, so an unbalanced quote cannot hide later lines. Lines in other languages are
 * only split into words. A value that cannot be determined is represented by a single {@code $}.
 */
final class ScriptScanner {
    // These limits bound the time and memory that a huge or recursive script can take.
    private static final int MAX_FILES = 64;
    private static final int MAX_BYTES = 512 * 1024;
    private static final int MAX_STATEMENTS = 50_000;
    private static final int MAX_DEPTH = 16;

    /** A file with a NUL among this many leading bytes is treated as a binary. */
    private static final int BINARY_PROBE_BYTES = 64;

    /** A regular expression for a string in single or double quotes. */
    static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*+'";

    /** Matches a line up to the {@code #} that starts its comment. */
    private static final Pattern BEFORE_COMMENT = Pattern.compile("(?:" + QUOTED + "|\\\\.|[^#]|(?<=[^\\s;])#)*+");

    /** Matches a command separator, or a word with the output redirection that may precede it. */
    private static final Pattern TOKEN =
            Pattern.compile("(?<output>[\\d&]?>++&?\\s*+)?(?<word>(?:" + QUOTED + "|\\\\.|[^\\s;|&()<>])++)|[;|&()]");

    /** Matches a quoted string or an escaped character. */
    private static final Pattern QUOTING = Pattern.compile(QUOTED + "|\\\\.");

    /** Matches an innermost {@code $(code)} (group 1) or {@code `code`} (group 2). */
    private static final Pattern SUBSTITUTION = Pattern.compile("(?<!\\\\)(?:\\$\\(([^()]*+)\\)|`([^`]*+)`)");

    private static final Pattern ASSIGNMENT = Pattern.compile("(\\w++)=(.*)");

    /** Matches the start of a here-document, such as {@code <<EOF}; group 1 is the delimiter. */
    private static final Pattern HEREDOC_START = Pattern.compile("(?<!<)<<-?\\s*+[\"'\\\\]?([A-Za-z_]\\w*+)");

    static final Pattern PUNCTUATION = Pattern.compile("[\\s\"'`,;:|&(){}\\[\\]]+");
    private static final Pattern SHELL_KEYWORD =
            Pattern.compile("if|then|elif|else|while|until|do|export|local|readonly|declare|[!{]");
    private static final Pattern SHELL = Pattern.compile("(ba|da|a|k|z)?sh");
    private static final Pattern INTERPRETER = Pattern.compile("\\.|source|(python|perl|ruby|php|node|lua)[\\d.]*");
    private static final Pattern STARTS_UNIT = Pattern.compile("\\b(systemctl|service) .*\\b(re)?start\\b");

    /** Matches an {@code Exec...=} or {@code Environment=} line of a systemd unit; group 1 is the value. */
    private static final Pattern UNIT_COMMAND =
            Pattern.compile("^\\s*+(?:Exec\\w++|Environment)\\s*+=[-@+!:\\s]*+(.*)");

    /** Matches the programs that execute shell code from their arguments or their input. */
    private static final Pattern CODE_RUNNER = Pattern.compile(SHELL + "|eval|trap|su|runuser|ssh|flock|at|xargs");

    private static final Pattern PIPE_TO_CODE_RUNNER =
            Pattern.compile("(?<!\\|)\\|\\s*+(sudo )?(\\S*/)?(" + CODE_RUNNER + ")\\b");
    private static final Pattern PRINT_COMMAND = Pattern.compile(
            "echo|printf?|puts|die|fail|fatal|abort|warn|error|wall|mailx?|log|logger|log(ger|ging)?[._](info|warn|error|debug|m)\\w*");
    private static final Pattern MESSAGING_COMMAND = Pattern.compile("\\b(mailx?|sendmail|msmtp|wall|logger)\\b");

    /** Matches a {@code cat} that prints to the terminal rather than to a file or a pipe. */
    private static final Pattern CAT_TO_TERMINAL = Pattern.compile("(^|\\s)cat\\s(>&2|[^>|])*+$");

    /** Matches the programs that take file names but never execute those files. */
    private static final Pattern FILE_UTILITY =
            Pattern.compile("\\[+|test|cat|e?grep|sed|tee|tail|head|touch|ls|cp|mv|rm|ln|chmod|chown|stat|which");

    /** Matches service wrappers, which are skipped because they would lead to every init script of the host. */
    private static final Pattern SERVICE_WRAPPER =
            Pattern.compile(".*(bin/service|bin/invoke-rc\\.d|init\\.d/keepalived)");

    /**
     * Matches the lines of other languages that are worth parsing: those with a path, "force" or "keepalived". This
     * filter matters because a hook is scanned before each run, and may have thousands of lines.
     */
    private static final Pattern RELEVANT_LINE = Pattern.compile("(?i)/\\w|\\.sh\\b|force|eepalive");

    /** The directory in which administrators install their own systemd units. */
    private static final String UNIT_DIRECTORY = "/etc/systemd/system/";

    /** The kind of source text that a {@link Statement} represents. */
    enum Kind {
        /** A shell command. */
        COMMAND,
        /** A command that only prints or logs its arguments. */
        MESSAGE,
        /** A line of another language, or of a here-document. */
        OTHER
    }

    /**
     * One command found in a script. Its words and its line may contain passwords.
     *
     * @param location {@code FILE:LINE}, or "the command" for the command line in the configuration
     * @param words the program and its arguments, unquoted and with known variables expanded; never empty
     * @param line the whole source line that contains the command
     */
    record Statement(String location, Kind kind, List<String> words, String line) {
        String program() {
            return baseName(words.getFirst());
        }
    }

    private final List<Statement> statements = new ArrayList<>();
    private final Set<Path> visitedFiles = new HashSet<>();
    private final ShellVariables variables = new ShellVariables();
    private final ScriptPathResolver paths = new ScriptPathResolver();

    private int depth;

    private ScriptScanner() {}

    /** Returns the command itself, followed by everything that it may execute. */
    static List<Statement> scan(Command command) {
        ScriptScanner scanner = new ScriptScanner();
        scanner.addStatement("the command", Kind.COMMAND, command.argv(), command.toString());
        return scanner.statements;
    }

    /** Returns the last component of a path. */
    static String baseName(String word) {
        return word.substring(word.lastIndexOf('/') + 1);
    }

    private void scanFile(Path file) {
        if (matches(SERVICE_WRAPPER, file.toString())
                || visitedFiles.contains(file)
                || visitedFiles.size() >= MAX_FILES) {
            return;
        }
        readScript(file).ifPresent(text -> {
            visitedFiles.add(file);
            paths.addDirectoryOf(file);
            scanText(file, text);
        });
    }

    private void scanText(Path file, String text) {
        List<String> lines = text.lines().toList();
        boolean isShell = isShellScript(file, lines.getFirst());
        Optional<String> heredocDelimiter = Optional.empty();
        boolean heredocIsMessage = false;
        for (int i = 0; i < lines.size(); i++) {
            String location = file + ":" + (i + 1);
            // A trailing backslash continues the line.
            StringBuilder joined = new StringBuilder(withoutComment(lines.get(i)));
            while (!joined.isEmpty() && joined.charAt(joined.length() - 1) == '\\' && i + 1 < lines.size()) {
                joined.deleteCharAt(joined.length() - 1).append(withoutComment(lines.get(++i)));
            }
            String line = joined.toString();
            if (file.toString().endsWith(".service")) {
                UNIT_COMMAND.matcher(line).results().forEach(command -> scanShellLine(location, command.group(1)));
            } else if (isShell && heredocDelimiter.isEmpty()) {
                scanShellLine(location, line);
                heredocDelimiter = findHeredocDelimiter(line, text);
                heredocIsMessage = MESSAGING_COMMAND.matcher(line).find()
                        || CAT_TO_TERMINAL.matcher(line).find();
            } else if (heredocDelimiter.isPresent() && heredocDelimiter.get().equals(line.strip())) {
                heredocDelimiter = Optional.empty();
            } else if (!heredocIsMessage) {
                scanForeignLine(location, line);
            }
        }
    }

    private static boolean isShellScript(Path file, String firstLine) {
        if (firstLine.startsWith("#!")) {
            return PUNCTUATION.splitAsStream(firstLine).anyMatch(word -> matches(SHELL, baseName(word)));
        }
        return !file.toString().matches(".*\\.(py|pl|rb|php|js|lua|ya?ml|json)");
    }

    /** Returns the delimiter if the line opens a here-document that the script also closes. */
    private static Optional<String> findHeredocDelimiter(String line, String script) {
        Matcher heredoc = HEREDOC_START.matcher(line);
        boolean opensHeredoc = heredoc.find() && script.contains("\n" + heredoc.group(1));
        return opensHeredoc ? Optional.of(heredoc.group(1)) : Optional.empty();
    }

    /** Returns the text of a file, unless the file is empty, binary or unreadable. */
    private static Optional<String> readScript(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            String head = new String(in.readNBytes(BINARY_PROBE_BYTES), StandardCharsets.UTF_8);
            if (head.isEmpty() || head.contains("\0")) {
                return Optional.empty();
            }
            return Optional.of(head + new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static String withoutComment(String line) {
        Matcher code = BEFORE_COMMENT.matcher(line);
        return code.lookingAt() ? code.group() : line;
    }

    private void scanForeignLine(String location, String line) {
        if (!RELEVANT_LINE.matcher(line).find()) {
            return;
        }
        addStatement(
                location,
                Kind.OTHER,
                PUNCTUATION.splitAsStream(line).filter(word -> !word.isEmpty()).toList(),
                line);
    }

    private void scanShellLine(String location, String line) {
        String rest = line;
        // Scan command substitutions from the innermost outwards. $(which x) becomes x; any other result is unknown.
        for (int i = 0; i < MAX_DEPTH && SUBSTITUTION.matcher(rest).find(); i++) {
            rest = SUBSTITUTION.matcher(rest).replaceAll(inner -> {
                String code = Objects.requireNonNullElse(inner.group(1), inner.group(2));
                scanCommands(location, code, line);
                return code.matches("(which|command -v) [\\w.-]+") ? code.substring(code.lastIndexOf(' ') + 1) : "\\$";
            });
        }
        scanCommands(location, rest, line);
    }

    /** Splits shell code at its command separators and adds each command. Redirection targets are dropped. */
    private void scanCommands(String location, String code, String line) {
        List<String> words = new ArrayList<>();
        Matcher token = TOKEN.matcher(code + " ;");
        while (token.find()) {
            if (token.group("word") == null) {
                addStatement(location, Kind.COMMAND, List.copyOf(words), line);
                words.clear();
            } else if (token.group("output") == null) {
                addWord(words, token.group("word"));
            }
        }
    }

    /** Appends a token to the current command, unless the token is a leading assignment or shell keyword. */
    private void addWord(List<String> words, String token) {
        String word = unquote(token);
        Matcher assignment = ASSIGNMENT.matcher(word);
        if (words.isEmpty() && assignment.matches()) {
            variables.assign(assignment.group(1), variables.expand(assignment.group(2)));
        } else if (!words.isEmpty() || !matches(SHELL_KEYWORD, word)) {
            boolean isQuoted = !word.equals(token);
            for (String value : variables.expand(word)) {
                words.addAll(isQuoted ? List.of(value) : List.of(value.split(" +", -1)));
            }
            // An empty variable, as in "$SUDO docker", is not the program.
            if (words.getFirst().isEmpty()) {
                words.removeIf(String::isEmpty);
            }
        }
    }

    private static String unquote(String word) {
        return QUOTING.matcher(word).replaceAll(match -> {
            boolean isEscape = match.group().startsWith("\\");
            int end = isEscape ? match.end() : match.end() - 1;
            return Matcher.quoteReplacement(word.substring(match.start() + 1, end));
        });
    }

    /** Records one command, and then scans the code and the files that it may execute. */
    private void addStatement(String location, Kind kind, List<String> words, String line) {
        if (words.isEmpty() || depth >= MAX_DEPTH || statements.size() >= MAX_STATEMENTS) {
            return;
        }
        String program = baseName(words.getFirst());
        boolean isPipedToShell = PIPE_TO_CODE_RUNNER.matcher(line).find();
        // In other languages, a print statement may contain a call that executes something.
        boolean hasNestedCall = line.indexOf('(') != line.lastIndexOf('(') || line.contains("`");
        boolean onlyPrints =
                matches(PRINT_COMMAND, program) && !isPipedToShell && (kind == Kind.COMMAND || !hasNestedCall);
        List<String> ownWords = matches(SHELL, program) ? withoutInlineCode(words) : words;
        statements.add(new Statement(location, onlyPrints ? Kind.MESSAGE : kind, ownWords, line));
        // A loop has the form: for NAME in VALUE...
        if (program.equals("for") && words.size() > 3) {
            variables.assign(words.get(1), words.subList(3, words.size()));
        }
        if (program.equals("cd") && paths.canAddDirectory()) {
            paths.addWorkingDirectory(words.getLast());
        } else if (!onlyPrints && (isPipedToShell || !matches(FILE_UTILITY, program))) {
            depth++;
            scanArguments(location, kind, words, isPipedToShell);
            findInstructionFiles(words)
                    .flatMap(word -> paths.resolve(word, /* isProgram= */ false))
                    .filter(Files::isRegularFile)
                    .forEach(this::scanFile);
            depth--;
        }
    }

    /** Removes the code argument of {@code sh -c}, which is scanned separately. */
    private static List<String> withoutInlineCode(List<String> words) {
        return words.stream()
                .filter(word -> word.equals(words.getFirst()) || !word.contains(" "))
                .toList();
    }

    /**
     * Scans every word that may be inline code or a script. Arguments count too, because wrappers such as sudo,
     * timeout and shell functions execute them.
     */
    private void scanArguments(String location, Kind kind, List<String> words, boolean isPipedToShell) {
        boolean followsCodeRunner = isPipedToShell;
        boolean followsInterpreter = false;
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            boolean isProgram = i == 0;
            boolean isReadAsCode = (followsInterpreter || followsCodeRunner) && !word.endsWith(".log");
            boolean hasBlanks = word.chars().anyMatch(Character::isWhitespace);
            if (hasBlanks && (followsCodeRunner || isProgram)) {
                word.replace("\\\n", "").lines().forEach(line -> scanShellLine(location, withoutComment(line)));
            } else if (hasBlanks && followsInterpreter) {
                scanForeignLine(location, word);
            }
            if (kind == Kind.COMMAND || word.contains("/") || word.endsWith(".sh")) {
                // run-parts executes all programs of a directory.
                boolean isRunPartsDirectory =
                        !isProgram && baseName(words.getFirst()).equals("run-parts");
                paths.resolve(isRunPartsDirectory ? word + "/*" : word, isProgram)
                        .filter(Files::isRegularFile)
                        .filter(file -> isReadAsCode || Files.isExecutable(file))
                        .forEach(this::scanFile);
            }
            followsCodeRunner |= matches(CODE_RUNNER, baseName(word));
            followsInterpreter = matches(INTERPRETER, baseName(word)) || (followsInterpreter && word.startsWith("-"));
        }
    }

    /**
     * Returns the files that another program executes: systemd units, Ansible playbooks and Docker API request
     * bodies.
     */
    private static Stream<String> findInstructionFiles(List<String> words) {
        String text = String.join(" ", words);
        if (STARTS_UNIT.matcher(text).find()) {
            return words.stream()
                    .map(word -> word.replaceFirst("(?<=@).*|\\.service$", "") + ".service")
                    .map(unit -> unit.startsWith("/") ? unit : UNIT_DIRECTORY + unit);
        } else if (text.contains("ansible-playbook")) {
            return words.stream().filter(word -> word.matches(".*\\.ya?ml"));
        }
        return words.stream()
                .filter(word -> word.startsWith("@") && text.contains("/swarm/init"))
                .map(word -> word.substring(1));
    }

    private static boolean matches(Pattern pattern, String word) {
        return pattern.matcher(word).matches();
    }
}
