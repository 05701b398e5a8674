package dev.holdfast.agent.runtime.text;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Adapts the commands in a text for users to this host. All texts name the commands of the package. A host that runs
 * the container has neither the program {@code holdfast} nor its systemd unit, and reaches both through Docker.
 */
public final class HostCommands {
    /** The container image sets this variable. */
    private static final boolean IN_CONTAINER = System.getenv().containsKey("HOLDFAST_CONTAINER");

    /** Matches the program's name, except in a path, in an adapted command, and as the prefix of an error message. */
    private static final String PROGRAM = "(?<![-/.]|holdfast |--rm )(?!^holdfast[a-z ]*: )holdfast";

    private static final List<Map.Entry<Pattern, String>> CONTAINER_FORMS = List.of(
            form("systemctl (?:start|enable|enable --now) holdfast", "compose up -d"),
            form("systemctl disable holdfast", "compose down"),
            form("systemctl (stop|restart) holdfast", "$1 holdfast"),
            form("journalctl -u holdfast \\|", "logs holdfast 2>&1 |"),
            form("journalctl -u holdfast", "logs holdfast"),
            // These are needed while the agent's container can't run.
            form(PROGRAM + " (init|join|import|check)\\b", "compose run --rm holdfast $1"),
            form(
                    PROGRAM + " (address|alerts|doctor|dropped|forget|get|handover|heal|history|maintenance|pin|reload"
                            + "|set|sign|status|token|whatif|--help)\\b",
                    "exec -it holdfast holdfast $1"));

    private HostCommands() {}

    /** Returns the text with commands that exist on this host. */
    public static String adapt(String text) {
        return IN_CONTAINER ? forContainer(text) : text;
    }

    static String forContainer(String text) {
        String adapted = text;
        for (var form : CONTAINER_FORMS) {
            adapted = form.getKey().matcher(adapted).replaceAll(form.getValue());
        }
        return adapted;
    }

    private static Map.Entry<Pattern, String> form(String packageCommand, String dockerArguments) {
        return Map.entry(Pattern.compile("(?:sudo )?" + packageCommand), "sudo docker " + dockerArguments);
    }
}
