package dev.holdfast.agent.config;

import dev.holdfast.agent.config.ScriptReader.Kind;
import dev.holdfast.agent.config.ScriptReader.Step;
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
 * Finds the lines of a script that do harm under Holdfast. Results name places and programs and never quote a line,
 * because it may hold a password.
 */
public final class ScriptReview {
    /** As the command line, the API and the SDKs write it. */
    private static final Pattern FORCE = Pattern.compile("(?i)force[-_]?new[-_]?cluster(?![\\w.-]|\\W*+(false|0)\\b)");

    /** A quoted text that could be run as a force, unlike a sentence that mentions one. */
    private static final Pattern FORCE_COMMAND = Pattern.compile("""
            (^|[;|&(]) \\s*+ ((then|else|do|[A-Z_]++=\\S*+) \\s++){0,8}          # the start of a command
            ( (\\S*/)?(sudo|ssh|timeout|nohup|flock|nice|env|exec|(ba)?sh) \\s.*  # a wrapper,
            | (\\S*docker|[$%{]\\S*+) \\s++ (-.*)? swarm \\s++ init \\s.*         # Docker itself,
            | (swarm\\s++)? init \\s.* | -.* )?                                   # or only its arguments
            --force-new-cluster (?!\\s++[a-z])                                    # init takes only options
            """, Pattern.COMMENTS);

    private static final Pattern QUOTED = Pattern.compile(ScriptReader.QUOTED);

    /** etcd has an option of the same name. */
    private static final Pattern ETCD = Pattern.compile("etcd");

    private static final Pattern NEVER_FORCES = Pattern.compile("[ep]?grep|pkill|sed");

    private static final Pattern KEEPALIVED = Pattern.compile("(\\S*bin/|/|--\\w+=)?keepalived?(@\\S*|\\.service|/)?");
    private static final Pattern ITS_FILES = Pattern.compile(
            ".*(init\\.d/keepalived|keepalived\\.(pid|data|stats)|/tmp/keepalived\\.json|/run/(keepalived[/_])?vrrp\\.pid|org\\.keepalived\\.Vrrp1)");
    private static final Pattern PROCESS_TOOL =
            Pattern.compile("systemctl|service|rc-service|invoke-rc\\.d|initctl|sv|supervisorctl|monit|snap"
                    + "|start-stop-daemon|docker(-compose)?|podman|killall|killproc|pkill|pgrep|pidof|ps|check_procs");
    /** A user, a log's tag or a node's label may have the same name. */
    private static final Pattern NAMES_NO_PROCESS = Pattern.compile("-[tuU]|--(tag|user|label-add|label-rm)");

    private static final Pattern FILTER = Pattern.compile("[ef]?grep|g?awk");
    private static final Pattern LISTS_PROCESSES = Pattern.compile("\\b(ps|pstree|top|systemctl|service)\\s|\\bps\\|");
    private static final Pattern ONLY_ASKS = Pattern.compile("kill(all)? +(-q +)?(-|-s +)0\\b|USR[12]");
    private static final Pattern STARTS = Pattern.compile("\\b((re)?start(?!-)|reload|enable|(SIG)?HUP)\\b");
    private static final Pattern STOPS = Pattern.compile("\\b(stop(_\\w+)?|down|disable|mask|p?kill(all|proc)?)\\b");

    /** Programs that only help the script along. */
    private static final Pattern WITHOUT_EFFECT = Pattern.compile(
            "test|true|false|sleep|date|e?grep|awk|cut|tr|wc|head|tail|dirname|basename|pwd|env|(ba)?sh");

    /** What a line does with keepalived. */
    enum Use {
        STOPS,
        STARTS,
        ASKS
    }

    private final List<Step> steps;

    private ScriptReview(List<Step> steps) {
        this.steps = steps;
    }

    /** Reads the command's scripts as they are now. */
    public static ScriptReview of(Command command) {
        return new ScriptReview(ScriptReader.read(command));
    }

    /** {@return the first place that forces a new Swarm cluster} */
    public Optional<String> force() {
        // To leave and then init makes a new cluster too, and an empty one.
        Stream<Step> anew =
                steps.stream().dropWhile(step -> !runs(step, "swarm leave -")).filter(step -> runs(step, "swarm init"));
        return Stream.concat(steps.stream().filter(ScriptReview::forces), anew)
                .map(Step::place)
                .findFirst();
    }

    private static boolean runs(Step step, String words) {
        return step.kind() != Kind.MESSAGE && code(step).contains(words);
    }

    /** Returns a step's words without the quoted sentences, which any function may take as its message. */
    private static String code(Step step) {
        if (step.kind() != Kind.OTHER) {
            return step.words().stream().filter(word -> !isSentence(word)).collect(Collectors.joining(" "));
        }
        String line = QUOTED.matcher(step.line())
                .replaceAll(quoted ->
                        isSentence(step.line().substring(quoted.start() + 1, quoted.end() - 1)) ? " " : "$0");
        return ScriptReader.PUNCTUATION.matcher(line).replaceAll(" ");
    }

    private static boolean isSentence(String text) {
        if (!text.contains(" ") || text.contains("ForceNewCluster")) {
            return false;
        }
        return FORCE.matcher(text).find() ? !FORCE_COMMAND.matcher(text).find() : !text.startsWith("docker swarm ");
    }

    private static boolean forces(Step step) {
        String text = code(step);
        // What a script prints may be the body of its request.
        return (step.kind() != Kind.MESSAGE || text.contains("ForceNewCluster"))
                && FORCE.matcher(text).find()
                && !NEVER_FORCES.matcher(step.program()).matches()
                && !has(step.words(), ETCD);
    }

    /** {@return the programs that it runs besides the force, each with its first place} */
    List<String> otherPrograms() {
        Map<String, String> places = new LinkedHashMap<>();
        for (Step step : steps.subList(1, steps.size())) {
            if (step.kind() != Kind.OTHER
                    && !forces(step)
                    && !WITHOUT_EFFECT.matcher(step.program()).matches()
                    && isProgram(step)) {
                places.putIfAbsent(step.program(), step.program() + " (" + ScriptReader.name(step.place()) + ")");
            }
        }
        return List.copyOf(places.values());
    }

    private static boolean isProgram(Step step) {
        String word = step.words().getFirst();
        return word.matches("[\\w./-]+")
                && Stream.of(UnsafeScriptPath.SEARCH_PATH.split(":"))
                        .anyMatch(folder -> Files.isRegularFile(Path.of(folder).resolve(word)));
    }

    /** {@return the places that address keepalived itself} */
    Map<String, Use> keepalived() {
        Map<String, Use> uses = new LinkedHashMap<>();
        steps.stream().filter(ScriptReview::addressesKeepalived).forEach(step -> uses.put(step.place(), use(step)));
        return uses;
    }

    private static boolean addressesKeepalived(Step step) {
        // Patterns for it are often written ^keepalived$ or [k]eepalived.
        List<String> words = step.words().stream()
                .map(word -> word.replaceAll("[\\[\\]^$*]|[ {].*", ""))
                .toList();
        boolean filtersProcesses = has(words, FILTER)
                && !words.contains("-v")
                && LISTS_PROCESSES.matcher(step.line()).find();
        return step.kind() != Kind.MESSAGE
                && (words.stream().anyMatch(ITS_FILES.asMatchPredicate())
                        || runsKeepalived(step)
                        || (namesKeepalived(words)
                                && (has(step.words(), PROCESS_TOOL)
                                        || step.program().startsWith("stop")
                                        || filtersProcesses)));
    }

    private static boolean namesKeepalived(List<String> words) {
        return IntStream.range(0, words.size())
                .filter(i ->
                        i == 0 || !NAMES_NO_PROCESS.matcher(words.get(i - 1)).matches())
                .mapToObj(words::get)
                .anyMatch(KEEPALIVED.asMatchPredicate());
    }

    private static boolean runsKeepalived(Step step) {
        return step.kind() == Kind.COMMAND
                && (step.words().getFirst().endsWith("bin/keepalived")
                        || String.join(" ", step.words()).startsWith("keepalived -"));
    }

    private static Use use(Step step) {
        // The verb may be elsewhere in the line: kill $(pidof keepalived)
        for (String text : List.of(String.join(" ", step.words()), step.line())) {
            if (ONLY_ASKS.matcher(text).find()) {
                return Use.ASKS;
            } else if (STARTS.matcher(text).find() || runsKeepalived(step)) {
                return Use.STARTS;
            } else if (STOPS.matcher(text).find()) {
                return Use.STOPS;
            } else if (!step.line().contains("kill")) {
                break;
            }
        }
        return Use.ASKS;
    }

    private static boolean has(List<String> words, Pattern program) {
        return words.stream().map(ScriptReader::name).anyMatch(program.asMatchPredicate());
    }
}
