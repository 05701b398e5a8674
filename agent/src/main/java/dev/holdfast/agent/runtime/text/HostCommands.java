package dev.holdfast.agent.runtime.text;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Puts the commands in user-facing text into the form that works on the host where they must run.
 *
 * <p>All messages are written for the package installation, and suggest commands such as {@code sudo holdfast status}
 * or {@code sudo systemctl restart holdfast}. A host that runs Holdfast as a container has neither that program nor the
 * systemd unit, so this class replaces each command with its {@code docker} equivalent.
 */
public final class HostCommands {
    /** This host's installation. The image sets the variable, and our Compose file changes it to "compose". */
    public static final Installation LOCAL = Optional.ofNullable(System.getenv("HOLDFAST_CONTAINER"))
            .map(value -> value.equals("compose") ? Installation.COMPOSE : Installation.DOCKER_RUN)
            .orElse(Installation.PACKAGE);

    private static final String CONFIG_MOUNT = "-v /etc/holdfast:/etc/holdfast";

    /**
     * Matches the word "holdfast" as a command. The lookbehind excludes paths, and commands that have already been
     * rewritten, such as {@code docker exec -it holdfast holdfast status}. The lookahead excludes the prefix of an
     * error message, such as "holdfast init: ".
     */
    private static final String PROGRAM = "(?<![-/.]|holdfast |--rm )(?!^holdfast[a-z ]*: )holdfast";

    private static final List<Map.Entry<Pattern, String>> COMPOSE_RULES =
            rewriteRules("compose up -d", "compose down", "compose run --rm");

    private static final List<Map.Entry<Pattern, String>> DOCKER_RUN_RULES = rewriteRules(
            "start holdfast", "update --restart no holdfast", "run -it --network host " + CONFIG_MOUNT + " --rm");

    private HostCommands() {}

    /**
     * Returns pairs of a pattern and its replacement. The parameters are the {@code docker} arguments that start the
     * agent, disable it, and run a command in a temporary container.
     */
    private static List<Map.Entry<Pattern, String>> rewriteRules(String start, String disable, String runOnce) {
        return List.of(
                rewriteRule("systemctl (?:start|enable|enable --now) holdfast", start),
                rewriteRule("systemctl disable holdfast", disable),
                rewriteRule("systemctl (stop|restart) holdfast", "$1 holdfast"),
                rewriteRule("journalctl -u holdfast \\|", "logs holdfast 2>&1 |"),
                rewriteRule("journalctl -u holdfast", "logs holdfast"),
                // These commands are needed before the agent can start, so they run in a temporary container.
                rewriteRule(PROGRAM + " (init|join|import|check)\\b", runOnce + " holdfast $1"),
                rewriteRule(
                        PROGRAM
                                + " (address|alerts|doctor|forget|get|handover|heal|history|maintenance|pin|reload"
                                + "|set|sign|status|token|whatif|--help)\\b",
                        "exec -it holdfast holdfast $1"));
    }

    /** Returns whether this is a container that was started without our Compose file, as with {@code docker run}. */
    public static boolean isStartedByHand() {
        return LOCAL == Installation.DOCKER_RUN;
    }

    /**
     * Returns the {@code docker run} command that starts the agent, as in the README.
     *
     * @param hasFile true to mount a configuration file, false to configure the agent with environment variables
     */
    public static String dockerRun(boolean hasFile) {
        return "sudo docker run -d --name holdfast --privileged --network host --pid host --restart always"
                + " -v /var/run/docker.sock:/var/run/docker.sock -v /var/lib/holdfast:/var/lib/holdfast "
                + (hasFile ? CONFIG_MOUNT : "--env-file holdfast.env") + " holdfast";
    }

    /** Returns the text with its commands in the form for this host. It must not contain a finding's remedy. */
    public static String adapt(String text) {
        return adapt(text, LOCAL);
    }

    /** Returns lines of a finding's text, in the form for the host that they are meant for, or else for this host. */
    public static List<String> adapt(List<String> lines, Finding finding) {
        Installation installation = finding.value(Finding.INSTALLATION)
                .flatMap(label -> LabeledEnum.parse(Installation.class, label))
                .orElse(LOCAL);
        return lines.stream().map(line -> adapt(line, installation)).toList();
    }

    /** Returns the text with its commands in the form for the given installation. */
    public static String adapt(String text, Installation installation) {
        if (installation == Installation.PACKAGE) {
            return text;
        }
        String adapted = text;
        for (var rule : installation == Installation.COMPOSE ? COMPOSE_RULES : DOCKER_RUN_RULES) {
            adapted = rule.getKey().matcher(adapted).replaceAll(rule.getValue());
        }
        return adapted;
    }

    private static Map.Entry<Pattern, String> rewriteRule(String packageCommand, String dockerArguments) {
        return Map.entry(Pattern.compile("(?:sudo )?" + packageCommand), "sudo docker " + dockerArguments);
    }
}
