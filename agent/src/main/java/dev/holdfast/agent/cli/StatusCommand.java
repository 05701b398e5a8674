package dev.holdfast.agent.cli;

import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.ClusterStatusText;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.HostStatusText;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** {@code holdfast status}, and {@code holdfast} alone. */
record StatusCommand(Output output) implements Subcommand {
    private static final Duration REDRAW = Duration.ofSeconds(1);
    private static final String THIS_HOST = "localhost";

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("status", "Shows who holds each address, who is next, and the state of each host.")
                .addPositional(CommonOptions.argument(
                        "HOST", "0..1", "details of one host: its name, its address, or " + THIS_HOST))
                .addOption(CommonOptions.flag(
                        "--all", "all hosts (the default for text); with --json, the status of each"))
                .addOption(CommonOptions.flag("--json", "the same as /api/v1/status"))
                .addOption(CommonOptions.flag("--watch", "refreshes every second until Ctrl-C; needs a terminal"))
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        if (parsed.hasMatchedOption("--watch")) {
            return watch(parsed);
        }
        if (parsed.hasMatchedOption("--json")) {
            output.json(json(parsed));
        } else {
            output.text(text(parsed));
        }
        return ExitCode.DONE;
    }

    private ExitCode watch(ParseResult parsed) {
        if (parsed.hasMatchedOption("--json")) {
            throw new ParameterException(parsed.commandSpec().commandLine(), "--watch does not work with --json");
        }
        if (!output.terminal().isPresent()) {
            return output.failed("--watch needs a terminal");
        }
        do {
            String text;
            try {
                text = text(parsed);
            } catch (ControlException e) {
                // The agent may be restarting.
                text = "holdfast: " + e.getMessage() + "\n";
            }
            output.clearScreen();
            output.text(text);
            output.out().flush();
        } while (output.terminal().pause(REDRAW));
        return ExitCode.DONE;
    }

    private static Record json(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, THIS_HOST);
        return parsed.hasMatchedOption("--all") ? clusterStatus(parsed) : hostStatus(parsed, host);
    }

    private static String text(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, "");
        return host.isEmpty()
                ? ClusterStatusText.of(clusterStatus(parsed), Clock.system(ZoneId.systemDefault()))
                : HostStatusText.of(hostStatus(parsed, host), Clock.system(ZoneId.systemDefault()));
    }

    private static ClusterReport clusterStatus(ParseResult parsed) throws ControlException {
        return new ControlClient(CommonOptions.runDir(parsed), Duration.ofSeconds(10))
                .ask("status-all", ClusterReport.class);
    }

    private static HostReport hostStatus(ParseResult parsed, String host) throws ControlException {
        Path runDir = CommonOptions.runDir(parsed);
        return host.equals(THIS_HOST)
                ? new ControlClient(runDir).ask("status", HostReport.class)
                : statusOf(clusterStatus(parsed), host);
    }

    private static HostReport statusOf(ClusterReport all, String host) throws ControlException {
        ClusterReport.Agent agent = all.agents().stream()
                .filter(one ->
                        one.name().equalsIgnoreCase(host) || one.addresses().contains(host))
                .findFirst()
                .orElseThrow(() -> new ControlException("no host " + host + " is known here. Known hosts: "
                        + all.agents().stream().map(ClusterReport.Agent::name).collect(Collectors.joining(", "))));
        return Optional.ofNullable(agent.status())
                .orElseThrow(() -> new ControlException(host + " does not answer: " + agent.error()));
    }
}
