package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast get}, which shows this host's effective values of the cluster-wide settings that
 * {@link SetCommand} changes. A value in the host's own file overrides the cluster's value.
 */
record GetCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommandHelp.of("get", "Show the cluster-wide settings")
                .paragraph("Shows the policy, the witnesses and the alert URL that are in effect on this host, and"
                        + " where each value comes from. The alert URL may contain a secret, so it is shortened"
                        + " unless you request it by KEY.")
                .example("Show all settings", "sudo holdfast get")
                .example("Print the full alert URL", "sudo holdfast get alerts")
                .toSpec()
                .addPositional(CommonOptions.argument(
                        "KEY", "0..1", "Setting to print: 'policy', 'witnesses' or 'alerts' (default: all)"))
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        Optional<SettingKey> requestedKey =
                parsed.hasMatchedPositional(0) ? Optional.of(SetCommand.parseKey(parsed)) : Optional.empty();
        Stream<SettingStatus> settings =
                Stream.of(new ControlClient(CommonOptions.runDir(parsed)).send("get", SettingStatus[].class));
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(Map.of(
                    "settings",
                    settings.filter(setting -> setting.key() == requestedKey.orElse(setting.key()))
                            .map(setting -> requestedKey.isPresent() ? setting : shortened(setting))
                            .toList()));
        } else if (requestedKey.isPresent()) {
            settings.filter(setting -> setting.key() == requestedKey.get())
                    .forEach(setting -> output.printText(setting.value() + "\n"));
        } else {
            output.printText(TextFormat.table(
                    List.of("KEY", "VALUE", "SOURCE"),
                    settings.map(GetCommand::shortened).map(GetCommand::toRow)));
        }
        return ExitCode.DONE;
    }

    private static SettingStatus shortened(SettingStatus setting) {
        String value = setting.value();
        if (setting.key() == SettingKey.ALERTS) {
            value = EffectiveSettings.parseAlertUrl(value)
                    .map(GetCommand::withoutSecrets)
                    .orElse(value);
        }
        return new SettingStatus(setting.key(), value, setting.inFile(), setting.overridesCluster());
    }

    private static List<String> toRow(SettingStatus setting) {
        String source = setting.inFile() ? "local file" : "cluster";
        return List.of(
                setting.key().label(),
                setting.value(),
                setting.overridesCluster() ? source + " (overrides the cluster's value)" : source);
    }

    /** Keeps only the scheme, host and port, because the login, path and query may be secrets. */
    private static String withoutSecrets(URI url) {
        String port = url.getPort() < 0 ? "" : ":" + url.getPort();
        return url.getScheme() + "://" + url.getHost() + port + "/...";
    }
}
