package dev.holdfast.agent.cli;

import dev.holdfast.agent.text.Printable;
import java.io.Console;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The user's terminal, if there is one. */
interface Terminal {
    /** No terminal: no colours and no questions. */
    Terminal NONE = new Terminal() {
        @Override
        public boolean isPresent() {
            return false;
        }

        @Override
        public boolean hasColours() {
            return false;
        }

        @Override
        public Optional<String> ask(String question) {
            return Optional.empty();
        }

        @Override
        public boolean pause(Duration howLong) {
            return false;
        }
    };

    /** Whether input and output are a terminal. */
    boolean isPresent();

    /** Whether the output may be coloured. */
    boolean hasColours();

    /** Asks and waits for a line; empty at the end of the input. */
    Optional<String> ask(String question);

    /** Like {@link #ask}, but does not show what is typed. */
    default Optional<String> askSecret(String question) {
        return ask(question);
    }

    /** Asks a question with the answer yes or no. Without a terminal, and at the end of the input, the answer is no. */
    default boolean confirms(String question, boolean byDefault) {
        return ask(question + (byDefault ? " [yes]: " : " [no]: "))
                .filter(answer -> answer.isBlank() ? byDefault : answer.strip().matches("(?i)y(es)?"))
                .isPresent();
    }

    /** Waits; false means to stop. */
    boolean pause(Duration howLong);

    /** The terminal of this process. */
    static Terminal ofThisProcess(Map<String, String> environment) {
        // Some JDK releases return a console even without a terminal.
        Optional<Console> terminal = Optional.ofNullable(System.console()).filter(Console::isTerminal);
        if (terminal.isEmpty()) {
            return NONE;
        }
        Console console = terminal.get();
        // Any non-empty NO_COLOR turns colours off (no-color.org).
        boolean colours = environment.getOrDefault("NO_COLOR", "").isEmpty()
                && !environment.getOrDefault("TERM", "dumb").equals("dumb");
        return new Terminal() {
            @Override
            public boolean isPresent() {
                return true;
            }

            @Override
            public boolean hasColours() {
                return colours;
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
            public boolean pause(Duration howLong) {
                try {
                    Thread.sleep(howLong);
                    return true;
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return false;
                }
            }
        };
    }

    /** Colours the state names in a finished text, so that the columns stay aligned. */
    final class Colours {
        private static final Pattern GOOD = Pattern.compile("(?<=\\s)(MASTER|HAS_LEADER|UP)(?=[\\s,]|$)");
        private static final Pattern BAD = Pattern.compile(
                "(?<=\\s)(FAULT|DOWN|NO_LEADER|DOCKER_DOWN|BROKEN|LOCKED|nobody|not responding)(?=[\\s,:]|$)");
        private static final String RED = "\u001b[31m";
        private static final String GREEN = "\u001b[32m";
        private static final String BOLD_RED = "\u001b[1;31m";
        private static final String RESET = "\u001b[0m";

        private Colours() {}

        static String paint(String text) {
            return text.lines().map(Colours::line).collect(Collectors.joining("\n", "", "\n"));
        }

        private static String line(String line) {
            if (line.startsWith("INSTANCE ")) {
                return line;
            }
            if (line.startsWith("error: ") || line.startsWith("warning: ")) {
                return BOLD_RED + line + RESET;
            }
            String bad = BAD.matcher(line).replaceAll(RED + "$1" + RESET);
            return GOOD.matcher(bad).replaceAll(GREEN + "$1" + RESET);
        }
    }
}
