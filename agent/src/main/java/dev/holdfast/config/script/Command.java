package dev.holdfast.config.script;

import java.nio.file.Path;
import java.util.List;

/**
 * A configured command line, such as a hook or a check script. It is executed directly, without a shell.
 *
 * @param argv the program's absolute path, followed by its arguments
 */
public record Command(List<String> argv) {
    public Command {
        argv = List.copyOf(argv);
        if (argv.isEmpty()) {
            throw new IllegalArgumentException("a command has at least one word");
        }
    }

    public static Command of(String... argv) {
        return new Command(List.of(argv));
    }

    public Path program() {
        return Path.of(argv.getFirst());
    }

    /** Joins the words with spaces, for display only: nothing is quoted. */
    @Override
    public String toString() {
        return String.join(" ", argv);
    }

    /**
     * Returns the program for display in the public status. It is cut off at the first space, because a user may have
     * written a whole command line there, including a password.
     */
    public String publicName() {
        return program().toString().replaceFirst("(?s)\\s.*", " ...");
    }
}
