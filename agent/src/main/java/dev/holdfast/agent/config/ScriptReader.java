package dev.holdfast.agent.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Lists what a command may run: itself, its script, and the scripts which that calls or sources. Runs nothing.
 *
 * <p>It knows as much of the shell as ordinary scripts use. Each line stands alone, so an odd quote hides nothing
 * below it. Of other languages it sees only the words of each line.
 */
final class ScriptReader {
    private static final int MAX_FILES = 64;
    private static final int MAX_BYTES = 512 * 1024;
    private static final int MAX_STEPS = 50_000;
    private static final int MAX_DEPTH = 16;
    private static final int MAX_VALUE = 1024;
    private static final int MAX_VALUES = 8;

    static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"|'[^']*+'";
    private static final Pattern BEFORE_COMMENT = Pattern.compile("(?:" + QUOTED + "|\\\\.|[^#]|(?<=[^\\s;])#)*+");
    private static final Pattern TOKEN =
            Pattern.compile("(?<output>[\\d&]?>++&?\\s*+)?(?<word>(?:" + QUOTED + "|\\\\.|[^\\s;|&()<>])++)|[;|&()]");
    private static final Pattern QUOTING = Pattern.compile(QUOTED + "|\\\\.");
    private static final Pattern SUBSTITUTION = Pattern.compile("(?<!\\\\)(?:\\$\\(([^()]*+)\\)|`([^`]*+)`)");
    private static final Pattern VARIABLE = Pattern.compile("\\$(?:(\\w++)|\\{(\\w++)(?::?[-=]([^{}]*+)|[^{}]*+)})");
    private static final Pattern ASSIGNMENT = Pattern.compile("(\\w++)=(.*)");
    private static final Pattern DOCUMENT = Pattern.compile("(?<!<)<<-?\\s*+[\"'\\\\]?([A-Za-z_]\\w*+)");
    static final Pattern PUNCTUATION = Pattern.compile("[\\s\"'`,;:|&(){}\\[\\]]+");
    private static final Pattern GRAMMAR =
            Pattern.compile("if|then|elif|else|while|until|do|export|local|readonly|declare|[!{]");
    private static final Pattern SHELL = Pattern.compile("(ba|da|a|k|z)?sh");
    private static final Pattern INTERPRETER = Pattern.compile("\\.|source|(python|perl|ruby|php|node|lua)[\\d.]*");
    private static final Pattern STARTS_UNIT = Pattern.compile("\\b(systemctl|service) .*\\b(re)?start\\b");
    private static final Pattern UNIT_COMMAND =
            Pattern.compile("^\\s*+(?:Exec\\w++|Environment)\\s*+=[-@+!:\\s]*+(.*)");
    private static final Pattern TAKES_CODE = Pattern.compile(SHELL + "|eval|trap|su|runuser|ssh|flock|at|xargs");
    private static final Pattern PIPES_CODE =
            Pattern.compile("(?<!\\|)\\|\\s*+(sudo )?(\\S*/)?(" + TAKES_CODE + ")\\b");
    private static final Pattern PRINTS = Pattern.compile(
            "echo|printf?|puts|die|fail|fatal|abort|warn|error|wall|mailx?|log|logger|log(ger|ging)?[._](info|warn|error|debug|m)\\w*");
    private static final Pattern MAILS = Pattern.compile("\\b(mailx?|sendmail|msmtp|wall|logger)\\b");
    /** A here-document that goes to neither a file nor a pipe. */
    private static final Pattern SHOWS_DOCUMENT = Pattern.compile("(^|\\s)cat\\s(>&2|[^>|])*+$");

    private static final Pattern RUNS_NOTHING =
            Pattern.compile("\\[+|test|cat|e?grep|sed|tee|tail|head|touch|ls|cp|mv|rm|ln|chmod|chown|stat|which");

    /** Their call says all. Reading {@code service} would lead to every init script of the host. */
    private static final Pattern NOT_READ = Pattern.compile(".*(bin/service|bin/invoke-rc\\.d|init\\.d/keepalived)");

    /** A hook is read before each run, and a monitoring plug-in has thousands of lines. */
    private static final Pattern WORTH_READING = Pattern.compile("(?i)/\\w|\\.sh\\b|force|eepalive");

    /** Where administrators put their own units. */
    private static final String UNITS = "/etc/systemd/system/";

    /** What a step's words are. */
    enum Kind {
        /** A command of the shell. */
        COMMAND,
        /** A message that is only printed. */
        MESSAGE,
        /** A line of another language, or of a here-document. */
        OTHER
    }

    /**
     * One command. Its words and its line may hold passwords.
     *
     * @param place {@code FILE:LINE}, or "the command" for what stands in the configuration
     * @param words at least one; without quotes, and with the known variables replaced
     * @param line the whole line that it is part of
     */
    record Step(String place, Kind kind, List<String> words, String line) {
        String program() {
            return name(words.getFirst());
        }
    }

    private final List<Step> steps = new ArrayList<>();
    private final Set<Path> seen = new HashSet<>();
    private final Map<String, List<String>> variables = new HashMap<>();
    /** Where a relative path may begin: beside a script, or where one changed to. */
    private final Set<Path> folders = new LinkedHashSet<>(List.of(Path.of("/")));

    private int depth;

    private ScriptReader() {}

    static List<Step> read(Command command) {
        ScriptReader reader = new ScriptReader();
        reader.step("the command", Kind.COMMAND, command.argv(), command.toString());
        return reader.steps;
    }

    /** The last part of a path. */
    static String name(String word) {
        return word.substring(word.lastIndexOf('/') + 1);
    }

    private void file(Path file) {
        String text =
                is(NOT_READ, file.toString()) || seen.contains(file) || seen.size() >= MAX_FILES ? "" : textOf(file);
        if (text.isEmpty()) {
            return;
        }
        seen.add(file);
        folders.add(file.resolveSibling(""));
        List<String> lines = text.lines().toList();
        boolean shell = text.startsWith("#!")
                ? PUNCTUATION.splitAsStream(lines.getFirst()).anyMatch(word -> is(SHELL, name(word)))
                : !file.toString().matches(".*\\.(py|pl|rb|php|js|lua|ya?ml|json)");
        String documentEnd = "";
        boolean isMessage = false;
        for (int i = 0; i < lines.size(); i++) {
            String place = file + ":" + (i + 1);
            StringBuilder joined = new StringBuilder(withoutComment(lines.get(i)));
            while (!joined.isEmpty() && joined.charAt(joined.length() - 1) == '\\' && i + 1 < lines.size()) {
                joined.deleteCharAt(joined.length() - 1).append(withoutComment(lines.get(++i)));
            }
            String line = joined.toString();
            if (file.toString().endsWith(".service")) {
                UNIT_COMMAND.matcher(line).results().forEach(command -> shellLine(place, command.group(1)));
            } else if (shell && documentEnd.isEmpty()) {
                shellLine(place, line);
                Matcher document = DOCUMENT.matcher(line);
                documentEnd = document.find() && text.contains("\n" + document.group(1)) ? document.group(1) : "";
                isMessage = MAILS.matcher(line).find()
                        || SHOWS_DOCUMENT.matcher(line).find();
            } else if (line.strip().equals(documentEnd)) {
                documentEnd = "";
            } else if (!isMessage) {
                otherLine(place, line);
            }
        }
    }

    /** Empty for a compiled program, and for a file that can't be read. */
    private static String textOf(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            String head = new String(in.readNBytes(64), StandardCharsets.UTF_8);
            return head.contains("\0") ? "" : head + new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "";
        }
    }

    private static String withoutComment(String line) {
        Matcher code = BEFORE_COMMENT.matcher(line);
        return code.lookingAt() ? code.group() : line;
    }

    private void otherLine(String place, String line) {
        if (!WORTH_READING.matcher(line).find()) {
            return;
        }
        step(
                place,
                Kind.OTHER,
                PUNCTUATION.splitAsStream(line).filter(word -> !word.isEmpty()).toList(),
                line);
    }

    private void shellLine(String place, String line) {
        String rest = line;
        // From the inside out. What is not known becomes a single $.
        for (int i = 0; i < MAX_DEPTH && SUBSTITUTION.matcher(rest).find(); i++) {
            rest = SUBSTITUTION.matcher(rest).replaceAll(inner -> {
                String code = Objects.requireNonNullElse(inner.group(1), inner.group(2));
                commands(place, code, line);
                return code.matches("(which|command -v) [\\w.-]+") ? code.substring(code.lastIndexOf(' ') + 1) : "\\$";
            });
        }
        commands(place, rest, line);
    }

    private void commands(String place, String code, String line) {
        List<String> words = new ArrayList<>();
        Matcher token = TOKEN.matcher(code + " ;");
        while (token.find()) {
            if (token.group("word") == null) {
                step(place, Kind.COMMAND, List.copyOf(words), line);
                words.clear();
            } else if (token.group("output") == null) {
                String word = unquoted(token.group("word"));
                Matcher assignment = ASSIGNMENT.matcher(word);
                if (words.isEmpty() && assignment.matches()) {
                    assign(assignment.group(1), expand(assignment.group(2)));
                } else if (!words.isEmpty() || !is(GRAMMAR, word)) {
                    boolean quoted = !word.equals(token.group("word"));
                    expand(word)
                            .forEach(value -> words.addAll(quoted ? List.of(value) : List.of(value.split(" +", -1))));
                    if (words.getFirst().isEmpty()) {
                        words.removeIf(String::isEmpty);
                    }
                }
            }
        }
    }

    /** Nobody knows which branch runs, so a variable has all the values that it was given. */
    private void assign(String variable, List<String> values) {
        variables.put(
                variable,
                Stream.concat(values.stream(), variables.getOrDefault(variable, List.of()).stream())
                        .filter(value -> value.length() <= MAX_VALUE)
                        .distinct()
                        .limit(MAX_VALUES)
                        .toList());
    }

    /** The word with the latest values of its variables, then with the ones before. */
    private List<String> expand(String word) {
        if (!word.contains("$") || word.length() > MAX_VALUE) {
            return List.of(word);
        }
        return IntStream.range(0, MAX_VALUES)
                .mapToObj(age ->
                        VARIABLE.matcher(word).replaceAll(variable -> Matcher.quoteReplacement(value(variable, age))))
                .distinct()
                .toList();
    }

    private String value(MatchResult variable, int age) {
        List<String> values =
                variables.getOrDefault(Objects.requireNonNullElse(variable.group(1), variable.group(2)), List.of());
        return values.isEmpty()
                ? Objects.requireNonNullElse(variable.group(3), "$")
                : values.get(Math.min(age, values.size() - 1));
    }

    private static String unquoted(String word) {
        return QUOTING.matcher(word)
                .replaceAll(part -> Matcher.quoteReplacement(word.substring(
                        part.start() + 1, part.end() - (part.group().startsWith("\\") ? 0 : 1))));
    }

    private void step(String place, Kind kind, List<String> words, String line) {
        if (words.isEmpty() || depth >= MAX_DEPTH || steps.size() >= MAX_STEPS) {
            return;
        }
        String program = name(words.getFirst());
        boolean piped = PIPES_CODE.matcher(line).find();
        // In other languages a message may print the result of a call.
        boolean prints = is(PRINTS, program)
                && !piped
                && (kind == Kind.COMMAND || (line.indexOf('(') == line.lastIndexOf('(') && !line.contains("`")));
        // The code of sh -c becomes steps of its own.
        List<String> own = is(SHELL, program)
                ? words.stream()
                        .filter(word -> word.equals(words.getFirst()) || !word.contains(" "))
                        .toList()
                : words;
        steps.add(new Step(place, prints ? Kind.MESSAGE : kind, own, line));
        if (program.equals("for") && words.size() > 3) {
            assign(words.get(1), words.subList(3, words.size()));
        }
        if (program.equals("cd") && folders.size() < MAX_FILES) {
            folders.addAll(
                    paths(words.getLast(), false).filter(Files::isDirectory).toList());
        } else if (!prints && (piped || !is(RUNS_NOTHING, program))) {
            depth++;
            follow(place, kind, words, piped);
            instructions(words)
                    .flatMap(word -> paths(word, false))
                    .filter(Files::isRegularFile)
                    .forEach(this::file);
            depth--;
        }
    }

    /** Any word may be what runs, because sudo, timeout and the script's own functions pass their arguments on. */
    private void follow(String place, Kind kind, List<String> words, boolean piped) {
        boolean takesCode = piped;
        boolean interpreted = false;
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            boolean sourced = interpreted || takesCode;
            boolean hasBlanks = word.chars().anyMatch(Character::isWhitespace);
            if (hasBlanks && (takesCode || i == 0)) {
                word.replace("\\\n", "").lines().forEach(line -> shellLine(place, withoutComment(line)));
            } else if (hasBlanks && interpreted) {
                otherLine(place, word);
            }
            if (kind == Kind.COMMAND || word.contains("/") || word.endsWith(".sh")) {
                String path = i > 0 && name(words.getFirst()).equals("run-parts") ? word + "/*" : word;
                paths(path, i == 0)
                        .filter(file -> Files.isRegularFile(file)
                                && (Files.isExecutable(file) || (sourced && !word.endsWith(".log"))))
                        .forEach(this::file);
            }
            takesCode |= is(TAKES_CODE, name(word));
            interpreted = is(INTERPRETER, name(word)) || (interpreted && word.startsWith("-"));
        }
    }

    /** The files that tell another program what to do: units, playbooks, and the body of a request to Docker. */
    private static Stream<String> instructions(List<String> words) {
        String text = String.join(" ", words);
        if (STARTS_UNIT.matcher(text).find()) {
            return words.stream()
                    .map(word -> word.replaceFirst("(?<=@).*|\\.service$", "") + ".service")
                    .map(unit -> unit.startsWith("/") ? unit : UNITS + unit);
        } else if (text.contains("ansible-playbook")) {
            return words.stream().filter(word -> word.matches(".*\\.ya?ml"));
        }
        return words.stream()
                .filter(word -> word.startsWith("@") && text.contains("/swarm/init"))
                .map(word -> word.substring(1));
    }

    /** What a word may name. An unknown beginning, as in {@code $(dirname $0)/heal.sh}, is one of {@link #folders}. */
    private Stream<Path> paths(String word, boolean isProgram) {
        String known = word.startsWith("$/") ? word.substring(2) : word;
        Stream<Path> searchPath = Stream.of(UnsafeScriptPath.SEARCH_PATH.split(":"))
                .filter(folder -> !word.contains("/") && (isProgram || folder.startsWith("/usr/local")))
                .map(Path::of);
        try {
            Path path = Path.of(word.contains("/") ? known.replace('$', '*') : known);
            return Stream.concat(List.copyOf(folders).stream(), searchPath)
                    // A bare word, such as "master", is no file beside the script.
                    .filter(folder -> word.contains("/")
                            || word.contains(".")
                            || folder.toString().endsWith("bin"))
                    .map(folder -> folder.resolve(path).normalize())
                    .distinct()
                    .flatMap(found -> found.toString().contains("*")
                                    && (!known.contains("$") || (isProgram && !known.endsWith("/$")))
                                    && known.contains("/")
                            ? matching(found)
                            : Stream.of(found));
        } catch (InvalidPathException e) {
            return Stream.empty();
        }
    }

    private static Stream<Path> matching(Path glob) {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(glob.resolveSibling(""), name(glob.toString()))) {
            for (var each = files.iterator(); each.hasNext() && found.size() < MAX_FILES; ) {
                found.add(each.next());
            }
        } catch (IOException | DirectoryIteratorException | PatternSyntaxException e) {
            // It was no path.
        }
        return found.stream().sorted();
    }

    private static boolean is(Pattern pattern, String word) {
        return pattern.matcher(word).matches();
    }
}
