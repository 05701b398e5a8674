package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.cluster.ClusterSettings;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.config.loader.ValueType;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.io.IOException;
import java.time.Duration;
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
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("set", "Change a cluster-wide setting")
                .paragraph("Changes the setting on all hosts. A value in a host's own configuration file takes"
                        + " precedence on that host. There are three settings, and the first two can only be changed on a"
                        + " Swarm manager.")
                .paragraph("'policy' controls what Holdfast may change in Docker. With 'guarded' (the default), it"
                        + " makes protective repairs and forces a new cluster after a quorum loss."
                        + " With 'manual', it makes the same repairs, but on"
                        + " quorum loss it sends a critical alert and waits for 'holdfast heal now'. With 'observe',"
                        + " it starts no change in Docker.")
                .paragraph("'witnesses' lists the targets that a host must reach before it forces a new cluster"
                        + " automatically. Separate them with commas. Each is 'gateway' (the default), an IP"
                        + " address, or 'tcp:HOST:PORT'. The command warns about any that this host cannot reach.")
                .paragraph("'alerts' is the URL that receives notifications, or 'off'.")
                .example("Never force a new cluster automatically", "sudo holdfast set policy manual")
                .example(
                        "Use the default gateway and a file server as witnesses",
                        "sudo holdfast set witnesses gateway,tcp:192.168.1.10:445")
                .example("Keep a secret URL out of the shell history", "sudo holdfast set alerts - < alert-url.txt")
                .toSpec()
                .addPositional(
                        CommonOptions.argument("KEY", "1", "Setting to change: 'policy', 'witnesses' or 'alerts'"))
                .addPositional(
                        CommonOptions.argument("VALUE", "1", "New value, or '-' to read it from stdin").toBuilder()
                                .index("1")
                                .build())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        SettingKey key = parseKey(parsed);
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed));
        String value = readValue(parsed);
        agent.send("set", new ClusterSettings.Request(key, value), ControlServer.Empty.class);
        output.out().println("Updated the " + key.label() + " setting for the cluster.");
        for (ClusterReport.Agent host :
                agent.send("status-all", ClusterReport.class).agents()) {
            Optional<HostReport> status = host.status();
            if (status.isEmpty()) {
                output.out().println(host.name() + " is unreachable, and will receive the setting when it returns.");
            } else if (status.get().settings().stream().anyMatch(setting -> setting.key() == key && setting.inFile())) {
                output.err()
                        .println(
                                "warning: the configuration file on " + host.name() + " overrides this setting. Remove "
                                        + key.path() + " from that file, then run 'sudo holdfast reload' there");
            }
        }
        if (key == SettingKey.WITNESSES) {
            warnAboutSilentWitnesses(new ControlClient(CommonOptions.runDir(parsed), PROBE_TIMEOUT), value);
        }
        return ExitCode.DONE;
    }

    private void warnAboutSilentWitnesses(ControlClient agent, String witnesses) throws ControlException {
        for (String witness : ValueType.split(witnesses)) {
            agent.send(
                            "probe-witness",
                            new ControlCommands.WitnessRequest(witness),
                            ControlCommands.WitnessResponse.class)
                    .problem()
                    .ifPresent(problem -> output.err()
                            .println("warning: the witness " + witness
                                    + " blocks automatic quorum recovery from this host: " + problem));
        }
    }

    /** Parses the first argument, which is either a setting's short name or the end of its configuration path. */
    static SettingKey parseKey(ParseResult parsed) {
        String name = ValueType.keyword(parsed.matchedPositionalValue(0, ""));
        return SettingKey.KNOWN.stream()
                .filter(key -> key.label().equals(name) || (".holdfast." + key.path()).endsWith("." + name))
                .findFirst()
                .orElseThrow(() -> new ParameterException(
                        parsed.commandSpec().commandLine(),
                        "KEY must be 'policy', 'witnesses' or 'alerts'; all other"
                                + " settings belong in each host's configuration file"));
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
            return ConfigFileReader.decode(input).strip();
        } catch (IOException e) {
            throw new ControlException("cannot read from stdin: " + e.getMessage());
        }
    }
}
