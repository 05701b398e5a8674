package dev.holdfast.lab.demo;

import dev.holdfast.lab.AlertReceiver.Message;
import java.io.Console;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/** Prints the demo's events with the time since its start. Notifications may arrive from other threads. */
final class Timeline {
    private static final String MARGIN = " ".repeat(7);

    private final PrintStream out;
    private final boolean terminal;
    private final InstantSource clock;
    private final Instant start;

    Timeline(PrintStream out, boolean terminal, InstantSource clock) {
        this.out = out;
        this.terminal = terminal;
        this.clock = clock;
        this.start = clock.instant();
    }

    static Timeline onStandardOutput() {
        boolean terminal = Optional.ofNullable(System.console())
                        .filter(Console::isTerminal)
                        .isPresent()
                && !"dumb".equals(System.getenv("TERM"));
        return new Timeline(System.out, terminal, InstantSource.system());
    }

    void chapter(String title) {
        print("\n" + bold(title));
    }

    void event(String text) {
        Duration time = Duration.between(start, clock.instant());
        print("%2d:%02d  %s".formatted(time.toMinutes(), time.toSecondsPart(), text));
    }

    /** Prints a command with its output. */
    void command(String host, String command, String output) {
        quote(host + "$ " + command, output);
    }

    void message(Message message) {
        quote((message.critical() ? "Critical alert: " : "Notification: ") + message.title(), message.text());
    }

    private synchronized void quote(String heading, String text) {
        event(bold(heading));
        text.lines().forEach(line -> print((MARGIN + "| " + line).stripTrailing()));
    }

    synchronized void print(String text) {
        out.println(text);
    }

    private String bold(String text) {
        return terminal ? "\033[1m" + text + "\033[0m" : text;
    }
}
