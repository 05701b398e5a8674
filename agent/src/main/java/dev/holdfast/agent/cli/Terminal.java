package dev.holdfast.agent.cli;

import dev.holdfast.agent.runtime.text.Printable;
import java.io.Console;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The interactive features that commands use: prompts, colors and periodic refresh. Tests supply fakes. */
interface Terminal {
    /** The implementation for pipes and scripts: it has no colors, and every prompt returns the end of input. */
    Terminal NON_INTERACTIVE = new Terminal() {
        @Override
        public boolean isInteractive() {
            return false;
        }

        @Override
        public boolean hasColors() {
            return false;
        }

        @Override
        public Optional<String> ask(String question) {
            return Optional.empty();
        }

        @Override
        public Optional<String> askSecret(String question) {
            return Optional.empty();
        }

        @Override
        public boolean sleep(Duration duration) {
            return false;
        }
    };

    /** Returns whether standard input and output are connected to a terminal. */
    boolean isInteractive();

    /** Returns whether the output may contain ANSI colors. */
    boolean hasColors();

    /** Prints the question and reads one line. Returns empty at the end of input. */
    Optional<String> ask(String question);

    /** Like {@link #ask}, but does not show what is typed. */
    Optional<String> askSecret(String question);

    /** Asks a yes/no question. Without a terminal, or at the end of input, the answer is no. */
    default boolean confirm(String question, boolean defaultAnswer) {
        return ask(question + (defaultAnswer ? " [yes]: " : " [no]: "))
                .filter(answer ->
                        answer.isBlank() ? defaultAnswer : answer.strip().matches("(?i)y(es)?"))
                .isPresent();
    }

    /** Sleeps between two refreshes. Returns false if the caller should stop, for example after an interrupt. */
    boolean sleep(Duration duration);

    /** Returns the terminal of this process, or {@link #NON_INTERACTIVE} if it has none. */
    static Terminal ofThisProcess(Map<String, String> environment) {
        // Some JDK releases return a console even without a terminal.
        Optional<Console> terminal = Optional.ofNullable(System.console()).filter(Console::isTerminal);
        if (terminal.isEmpty()) {
            return NON_INTERACTIVE;
        }
        Console console = terminal.get();
        // Any non-empty NO_COLOR turns colors off (no-color.org).
        boolean colors = environment.getOrDefault("NO_COLOR", "").isEmpty()
                && !environment.getOrDefault("TERM", "dumb").equals("dumb");
        return new Terminal() {
            @Override
            public boolean isInteractive() {
                return true;
            }

            @Override
            public boolean hasColors() {
                return colors;
            }

            @Override
            public Optional<String> ask(String question) {
                return Optional.ofNullable(console.readLine("%s", Printable.lines(question)));
            }

            @Override
            public Optional<String> askSecret(String question) {
                return Optional.ofNullable(console.readPassword("%s", question)).map(String::new);
            }

            @Override
            public boolean sleep(Duration duration) {
                try {
                    Thread.sleep(duration);
                    return true;
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return false;
                }
            }
        };
    }

    /**
     * Adds ANSI colors to state names. This happens after layout, so escape sequences do not affect column widths.
     */
    final class Colors {
        private static final Pattern HEALTHY_STATE = Pattern.compile("(?<=\\s)(MASTER|HAS_LEADER|UP)(?=[\\s,]|$)");
        private static final Pattern FAULTY_STATE = Pattern.compile(
                "(?<=\\s)(FAULT|DOWN|NO_LEADER|DOCKER_DOWN|BROKEN|LOCKED|no host|no reachable host|unreachable|no leader)(?=[\\s,:]|$)");
        private static final Pattern ERROR = Pattern.compile("(error|holdfast[ a-z]*): ");
        private static final String YELLOW = "\u001b[33m";
        private static final String RED = "\u001b[31m";
        private static final String GREEN = "\u001b[32m";
        private static final String BOLD_RED = "\u001b[1;31m";
        private static final String RESET = "\u001b[0m";

        private Colors() {}

        static String paint(String text) {
            return text.lines().map(Colors::paintLine).collect(Collectors.joining("\n", "", "\n"));
        }

        /** Paints a warning yellow and an error red, and leaves any other line as it is. */
        static String paintMessage(String line) {
            if (line.startsWith("warning: ")) {
                return YELLOW + line + RESET;
            }
            return ERROR.matcher(line).lookingAt() ? BOLD_RED + line + RESET : line;
        }

        private static String paintLine(String line) {
            // In this table header, MASTER is a column title and not a state.
            if (line.startsWith("INSTANCE ")) {
                return line;
            }
            if (line.startsWith("error: ") || line.startsWith("warning: ")) {
                return paintMessage(line);
            }
            String painted = FAULTY_STATE.matcher(line).replaceAll(RED + "$1" + RESET);
            return HEALTHY_STATE.matcher(painted).replaceAll(GREEN + "$1" + RESET);
        }
    }
}
