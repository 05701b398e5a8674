package dev.holdfast.agent.findings;

/**
 * One step of a remedy: an instruction, a command, or an instruction that ends with a command. A part that the step
 * does not have is empty.
 *
 * @param markdown the instruction, in which backticks mark names and commands
 * @param command a shell command or a line of configuration, which can be pasted as it is
 * @param comment where or when to take the step
 */
public record Step(String markdown, String command, String comment) {
    private static final String COMMENT_SEPARATOR = "   # ";

    /** Creates a step from a line of shell, which may end with a comment. */
    static Step ofShell(String line) {
        String[] parts = line.split(COMMENT_SEPARATOR, 2);
        return new Step("", parts[0], parts.length > 1 ? parts[1] : "");
    }

    /** Returns a copy with the given comment after its own. */
    Step withComment(String addition) {
        return new Step(markdown, command, join(comment, "; ", addition));
    }

    /** Returns the instruction as plain text. */
    public String text() {
        return markdown.replace("`", "");
    }

    /** Returns the whole step as one line of plain text. */
    public String line() {
        return join(join(text(), " ", command), COMMENT_SEPARATOR, comment);
    }

    private static String join(String first, String separator, String second) {
        return first.isEmpty() || second.isEmpty() ? first + second : first + separator + second;
    }
}
