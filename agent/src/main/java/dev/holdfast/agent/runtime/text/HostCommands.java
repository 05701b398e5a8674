package dev.holdfast.agent.runtime.text;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Adapts the commands in a text for users to this host. All texts name the commands of the package. A host that runs
 * the container has neither the program {@code holdfast} nor its systemd unit, and reaches both through Docker.
 */
public final class HostCommands {
    /** The image sets this variable, and the shipped Compose file changes its value. */
    private static final Optional<String> CONTAINER = Optional.ofNullable(System.getenv("HOLDFAST_CONTAINER"));

    private static final String CONFIG_MOUNT = "-v /etc/holdfast:/etc/holdfast";

    /** Matches the program's name, except in a path, in an adapted command, and as the prefix of an error message. */
    private static final String PROGRAM = "(?<![-/.]|holdfast |--rm )(?!^holdfast[a-z ]*: )holdfast";

    private static final List<Map.Entry<Pattern, String>> COMPOSE_FORMS =
            forms("compose up -d", "compose down", "compose run --rm");

    private static final List<Map.Entry<Pattern, String>> RUN_FORMS =
            forms("start holdfast", "update --restart no holdfast", "run -it --network host " + CONFIG_MOUNT + " --rm");

    private HostCommands() {}

    private static List<Map.Entry<Pattern, String>> forms(String start, String disable, String runOnce) {
        return List.of(
                form("systemctl (?:start|enable|enable --now) holdfast", start),
                form("systemctl disable holdfast", disable),
                form("systemctl (stop|restart) holdfast", "$1 holdfast"),
                form("journalctl -u holdfast \\|", "logs holdfast 2>&1 |"),
                form("journalctl -u holdfast", "logs holdfast"),
                // These are needed while the agent's container can't run.
                form(PROGRAM + " (init|join|import|check)\\b", runOnce + " holdfast $1"),
                form(
                        PROGRAM
                                + " (address|alerts|doctor|dropped|forget|get|handover|heal|history|maintenance|pin|reload"
                                + "|set|sign|status|token|whatif|--help)\\b",
                        "exec -it holdfast holdfast $1"));
    }

    /** Returns whether this is a container that the shipped Compose file did not start. */
    public static boolean isStartedByHand() {
        return CONTAINER.filter(value -> !value.equals("compose")).isPresent();
    }

    /** Returns the README's command that starts the agent, with its settings in a file or in the environment. */
    public static String dockerRun(boolean hasFile) {
        return "sudo docker run -d --name holdfast --privileged --network host --pid host --restart always"
                + " -v /var/run/docker.sock:/var/run/docker.sock -v /var/lib/holdfast:/var/lib/holdfast "
                + (hasFile ? CONFIG_MOUNT : "--env-file holdfast.env") + " holdfast";
    }

    /** Returns the text with commands that exist on this host. */
    public static String adapt(String text) {
        return CONTAINER.isPresent() ? forContainer(text, !isStartedByHand()) : text;
    }

    static String forContainer(String text, boolean compose) {
        String adapted = text;
        for (var form : compose ? COMPOSE_FORMS : RUN_FORMS) {
            adapted = form.getKey().matcher(adapted).replaceAll(form.getValue());
        }
        return adapted;
    }

    private static Map.Entry<Pattern, String> form(String packageCommand, String dockerArguments) {
        return Map.entry(Pattern.compile("(?:sudo )?" + packageCommand), "sudo docker " + dockerArguments);
    }
}
