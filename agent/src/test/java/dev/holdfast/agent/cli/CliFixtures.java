package dev.holdfast.agent.cli;

import dev.holdfast.agent.runtime.text.Printable;
import java.io.PrintWriter;

/** Creates command lines for tests. They never prompt or use colors, even if the tests run at a terminal. */
public final class CliFixtures {
    private CliFixtures() {}

    /** Returns a command line on which {@code holdfast run} does nothing. */
    public static Cli nonInteractive(PrintWriter out, PrintWriter err) {
        return nonInteractive((_, _, _) -> {}, out, err);
    }

    /** Returns a command line on which {@code holdfast run} calls the runner. */
    public static Cli nonInteractive(Cli.Runner runner, PrintWriter out, PrintWriter err) {
        return new Cli(runner, new Output(out, Printable.writer(err), Terminal.NON_INTERACTIVE));
    }
}
