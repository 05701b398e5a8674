package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.cluster.ClusterSettings;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast set}, which changes a cluster-wide setting (see {@link SettingKey}). The local
 * agent replicates the value. The command then lists the hosts that are unreachable or that override the value
 * in their own file.
 */
record SetCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        String valueHelp =
                "policy: guarded or observe. witnesses: gateway, ADDRESS or tcp:HOST:PORT, with commas between."
                        + " alerts: a URL, or off. - reads it from standard input";
        return CommonOptions.command("set", "Changes the policy, the witnesses or the alert URL on all hosts.")
                .addPositional(CommonOptions.argument("KEY", "1", "policy, witnesses or alerts"))
                .addPositional(CommonOptions.argument("VALUE", "1", valueHelp).toBuilder()
                        .index("1")
                        .build())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        SettingKey key = parseKey(parsed);
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed));
        agent.send("set", new ClusterSettings.Request(key, readValue(parsed)), ControlServer.Empty.class);
        output.out().println("Set " + key.label() + " for all hosts.");
        for (ClusterReport.Agent host :
                agent.send("status-all", ClusterReport.class).agents()) {
            Optional<HostReport> status = host.status();
            if (status.isEmpty()) {
                output.out().println(host.name() + " does not answer. It catches up when it is back.");
            } else if (status.get().settings().stream().anyMatch(setting -> setting.key() == key && setting.inFile())) {
                output.err()
                        .println("warning: the file on " + host.name() + " wins there. Remove " + key.path()
                                + " from it, and reload");
            }
        }
        return ExitCode.DONE;
    }

    /** Parses the first argument, which is either a setting's short name or the end of its configuration path. */
    static SettingKey parseKey(ParseResult parsed) {
        String name = parsed.matchedPositionalValue(0, "");
        return SettingKey.KNOWN.stream()
                .filter(key -> key.label().equals(name) || (".holdfast." + key.path()).endsWith("." + name))
                .findFirst()
                .orElseThrow(() -> new ParameterException(
                        parsed.commandSpec().commandLine(),
                        "the key must be policy, witnesses or alerts; all else is set in each host's file"));
    }

    /** Returns the second argument, or the content of standard input if that argument is {@code -}. */
    private static String readValue(ParseResult parsed) throws ControlException {
        String value = parsed.matchedPositionalValue(1, "");
        if (!value.equals("-")) {
            return value.strip();
        }
        try {
            // Read beyond the limit, so that an overlong value is rejected and not silently cut off.
            byte[] input = System.in.readNBytes(2 * EffectiveSettings.MAX_LENGTH);
            return new String(input, StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new ControlException("standard input can't be read: " + e.getMessage());
        }
    }
}
