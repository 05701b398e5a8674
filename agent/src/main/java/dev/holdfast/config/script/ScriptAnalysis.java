package dev.holdfast.config.script;

import dev.holdfast.config.script.ScriptScanner.Kind;
import dev.holdfast.config.script.ScriptScanner.Statement;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Searches a user's hook or check script for commands that conflict with Holdfast. Scripts from a keepalived
 * setup often run {@code docker swarm init --force-new-cluster} (a "force"), which can destroy a healthy Swarm,
 * or they control the keepalived process, which no longer runs.
 *
 * <p>The search is a heuristic over the output of {@link ScriptScanner}. Results contain locations and program
 * names but never a source line, because that may contain a password.
 */
public final class ScriptAnalysis {
    /** Matches the force option as spelled in Docker's CLI, API and SDKs, unless it is set to false. */
    private static final Pattern FORCE = Pattern.compile("(?i)force[-_]?new[-_]?cluster(?![\\w.-]|\\W*+(false|0)\\b)");

    /** Matches a string that would force if it were executed, as opposed to prose that mentions the option. */
    private static final Pattern FORCE_COMMAND = Pattern.compile("""
            (^|[;|&(]) \\s*+ ((then|else|do|[A-Z_]++=\\S*+) \\s++){0,8}          # the start of a command
            ( (\\S*/)?(sudo|ssh|timeout|nohup|flock|nice|env|exec|(ba)?sh) \\s.*  # a wrapper,
            | (\\S*docker|[$%{]\\S*+) \\s++ (-.*)? swarm \\s++ init \\s.*         # Docker itself,
            | (swarm\\s++)? init \\s.* | -.* )?                                   # or only its arguments
            --force-new-cluster (?!\\s++[a-z])                                    # init takes only options
            """, Pattern.COMMENTS);

    private static final Pattern QUOTED = Pattern.compile(ScriptScanner.QUOTED);

    /** Matches etcd, which has an unrelated {@code --force-new-cluster} option. */
    private static final Pattern ETCD = Pattern.compile("etcd");

    /** Matches tools that take the option as a search pattern instead of executing it. */
    private static final Pattern PATTERN_TOOL = Pattern.compile("[ep]?grep|pkill|sed");

    /** Matches keepalived as the name of a program, a process or a systemd unit. */
    private static final Pattern KEEPALIVED = Pattern.compile("(\\S*bin/|/|--\\w+=)?keepalived?(@\\S*|\\.service|/)?");

    /** Matches keepalived's init script, PID and state files, and its D-Bus name. */
    private static final Pattern KEEPALIVED_FILE = Pattern.compile(
            ".*(init\\.d/keepalived|keepalived\\.(pid|data|stats)|/tmp/keepalived\\.json|/run/(keepalived[/_])?vrrp\\.pid|org\\.keepalived\\.Vrrp1)");

    private static final Pattern PROCESS_TOOL =
            Pattern.compile("systemctl|service|rc-service|invoke-rc\\.d|initctl|sv|supervisorctl|monit|snap"
                    + "|start-stop-daemon|docker(-compose)?|podman|killall|killproc|pkill|pgrep|pidof|ps|check_procs");

    /** Matches options whose value is a user, a log tag or a node label, so "keepalived" is not the process there. */
    private static final Pattern NON_PROCESS_OPTION = Pattern.compile("-[tuU]|--(tag|user|label-add|label-rm)");

    private static final Pattern FILTER = Pattern.compile("[ef]?grep|g?awk");
    private static final Pattern LISTS_PROCESSES = Pattern.compile("\\b(ps|pstree|top|systemctl|service)\\s|\\bps\\|");

    /** Matches the signals that only test whether a process exists, or make keepalived dump its state. */
    private static final Pattern QUERY_SIGNAL = Pattern.compile("kill(all)? +(-q +)?(-|-s +)0\\b|USR[12]");

    private static final Pattern START_VERB = Pattern.compile("\\b((re)?start(?!-)|reload|enable|(SIG)?HUP)\\b");
    private static final Pattern STOP_VERB =
            Pattern.compile("\\b(stop(_\\w+)?|down|disable|mask|p?kill(all|proc)?)\\b");

    /** Matches utilities without side effects, which are not worth listing in a warning. */
    private static final Pattern HARMLESS_UTILITY = Pattern.compile(
            "test|true|false|sleep|date|e?grep|awk|cut|tr|wc|head|tail|dirname|basename|pwd|env|(ba)?sh");

    /** What a script line does to the keepalived process. */
    public enum KeepalivedUse {
        STOPS,
        STARTS,
        QUERIES
    }

    private final List<Statement> statements;

    private ScriptAnalysis(List<Statement> statements) {
        this.statements = statements;
    }

    /** Analyzes the current content of the scripts that the command runs. */
    public static ScriptAnalysis of(Command command) {
        return new ScriptAnalysis(ScriptScanner.scan(command));
    }

    /** Returns the location, usually {@code FILE:LINE}, of the first command that forces a new Swarm cluster. */
    public Optional<String> findForce() {
        // "swarm leave --force" followed by "swarm init" also replaces the cluster, with an empty one.
        Stream<Statement> initsAfterLeave = statements.stream()
                .dropWhile(statement -> !runs(statement, "swarm leave -"))
                .filter(statement -> runs(statement, "swarm init"));
        return Stream.concat(statements.stream().filter(ScriptAnalysis::forces), initsAfterLeave)
                .map(Statement::location)
                .findFirst();
    }

    private static boolean runs(Statement statement, String words) {
        return statement.kind() != Kind.MESSAGE && withoutProse(statement).contains(words);
    }

    /** Returns the text of a statement without quoted prose, which is probably a message rather than code. */
    private static String withoutProse(Statement statement) {
        if (statement.kind() != Kind.OTHER) {
            return statement.words().stream().filter(word -> !isProse(word)).collect(Collectors.joining(" "));
        }
        String line = QUOTED.matcher(statement.line())
                .replaceAll(quoted ->
                        isProse(statement.line().substring(quoted.start() + 1, quoted.end() - 1)) ? " " : "$0");
        return ScriptScanner.PUNCTUATION.matcher(line).replaceAll(" ");
    }

    /** Returns whether a quoted string is prose rather than a command line or an API request body. */
    private static boolean isProse(String text) {
        if (!text.contains(" ") || text.contains("ForceNewCluster")) {
            return false;
        }
        if (FORCE.matcher(text).find()) {
            return !FORCE_COMMAND.matcher(text).find();
        }
        return !text.startsWith("docker swarm ");
    }

    private static boolean forces(Statement statement) {
        String text = withoutProse(statement);
        // Printed JSON may become the body of a Docker API request.
        boolean mayTakeEffect = statement.kind() != Kind.MESSAGE || text.contains("ForceNewCluster");
        return mayTakeEffect
                && FORCE.matcher(text).find()
                && !PATTERN_TOOL.matcher(statement.program()).matches()
                && !containsProgram(statement.words(), ETCD);
    }

    /** Returns the programs that the script runs besides the force, each as {@code NAME (FILE:LINE)}. */
    public List<String> listOtherPrograms() {
        Map<String, String> descriptions = new LinkedHashMap<>();
        // The first statement is the call of the script itself.
        for (Statement statement : statements.subList(1, statements.size())) {
            if (statement.kind() != Kind.OTHER
                    && !forces(statement)
                    && !HARMLESS_UTILITY.matcher(statement.program()).matches()
                    && isInstalledProgram(statement)) {
                descriptions.putIfAbsent(
                        statement.program(),
                        statement.program() + " (" + ScriptScanner.baseName(statement.location()) + ")");
            }
        }
        return List.copyOf(descriptions.values());
    }

    private static boolean isInstalledProgram(Statement statement) {
        String word = statement.words().getFirst();
        return word.matches("[\\w./-]+")
                && Stream.of(UnsafeScriptPath.SEARCH_PATH.split(":"))
                        .anyMatch(directory ->
                                Files.isRegularFile(Path.of(directory).resolve(word)));
    }

    /** Returns how the script controls or queries keepalived, by location. */
    public Map<String, KeepalivedUse> findKeepalivedUses() {
        Map<String, KeepalivedUse> uses = new LinkedHashMap<>();
        statements.stream()
                .filter(ScriptAnalysis::usesKeepalived)
                .forEach(statement -> uses.put(statement.location(), classifyUse(statement)));
        return uses;
    }

    private static boolean usesKeepalived(Statement statement) {
        if (statement.kind() == Kind.MESSAGE) {
            return false;
        }
        // Strip regular expression syntax, as in ^keepalived$ or [k]eepalived.
        List<String> words = statement.words().stream()
                .map(word -> word.replaceAll("[\\[\\]^$*]|[ {].*", ""))
                .toList();
        boolean filtersProcesses = containsProgram(words, FILTER)
                && !words.contains("-v")
                && LISTS_PROCESSES.matcher(statement.line()).find();
        boolean handlesProcesses = containsProgram(statement.words(), PROCESS_TOOL)
                || statement.program().startsWith("stop")
                || filtersProcesses;
        boolean usesKeepalivedFile = words.stream().anyMatch(KEEPALIVED_FILE.asMatchPredicate());
        return usesKeepalivedFile || runsKeepalived(statement) || (handlesProcesses && namesKeepalived(words));
    }

    private static boolean namesKeepalived(List<String> words) {
        return IntStream.range(0, words.size())
                .filter(i ->
                        i == 0 || !NON_PROCESS_OPTION.matcher(words.get(i - 1)).matches())
                .mapToObj(words::get)
                .anyMatch(KEEPALIVED.asMatchPredicate());
    }

    private static boolean runsKeepalived(Statement statement) {
        return statement.kind() == Kind.COMMAND
                && (statement.words().getFirst().endsWith("bin/keepalived")
                        || String.join(" ", statement.words()).startsWith("keepalived -"));
    }

    private static KeepalivedUse classifyUse(Statement statement) {
        // Try the statement first, then its whole line, to cover cases such as: kill $(pidof keepalived)
        for (String text : List.of(String.join(" ", statement.words()), statement.line())) {
            if (QUERY_SIGNAL.matcher(text).find()) {
                return KeepalivedUse.QUERIES;
            } else if (START_VERB.matcher(text).find() || runsKeepalived(statement)) {
                return KeepalivedUse.STARTS;
            } else if (STOP_VERB.matcher(text).find()) {
                return KeepalivedUse.STOPS;
            } else if (!statement.line().contains("kill")) {
                break;
            }
        }
        return KeepalivedUse.QUERIES;
    }

    private static boolean containsProgram(List<String> words, Pattern program) {
        return words.stream().map(ScriptScanner::baseName).anyMatch(program.asMatchPredicate());
    }
}
