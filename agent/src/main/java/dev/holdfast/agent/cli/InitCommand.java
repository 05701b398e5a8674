package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.cli.doctor.HostProxyCheck;
import dev.holdfast.agent.cli.init.ConfigDraft;
import dev.holdfast.agent.cli.init.InitConfigFile;
import dev.holdfast.agent.cli.init.PolicyChoice;
import dev.holdfast.agent.cluster.survey.ContainerSetup;
import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.agent.cluster.survey.InitRefusedException;
import dev.holdfast.agent.cluster.survey.VipScan;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.keepalived.KeepalivedImporter;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.status.EngineException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast init}, which writes a host's first configuration. It handles three cases:
 * <ul>
 * <li>The host has a keepalived.conf: the file is imported.
 * <li>Another host already advertises the VIP: its VRRP settings are copied from its advertisements.
 * <li>The VIP is free: a new cluster is set up, with a token for {@link JoinCommand}.
 * </ul>
 *
 * <p>In the last two cases, {@link InitWizard} collects the settings.
 *
 * @param keepalivedConf the path at which to look for a keepalived.conf
 */
record InitCommand(Output output, Path keepalivedConf) implements Subcommand {
    private static final Path STDOUT = Path.of("-");
    private static final String SHARE_TOKEN_HINT = "Then share the cluster token: run 'sudo holdfast token' on one"
            + " host, and 'sudo holdfast join THAT_HOST' on the others.";
    private static final String POLICY_MAY_BE_SET =
            "warning: if this host's cluster already has a policy or a witness, it keeps them. To check, run: sudo holdfast get";
    private static final Set<String> UNSUPPORTED_KEEPALIVED_BLOCKS =
            Set.of("virtual_server", "static_ipaddress", "static_routes", "static_rules");

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("init", "Create a configuration, or migrate from keepalived")
                .paragraph("Run this command on the first host to write its configuration and generate the cluster"
                        + " token, then add the other hosts with 'holdfast join'. In a terminal, it prompts for"
                        + " missing options.")
                .paragraph("If the host has a keepalived.conf and you omit --vip, the command offers to import that"
                        + " file and to replace the keepalived service. In that case, run it on every host.")
                .example("Set up the first host interactively", "sudo holdfast init")
                .example("Set it up without prompts", "sudo holdfast init --vip 192.168.1.70 --yes")
                .example(
                        "Use unicast on a network that blocks multicast",
                        "sudo holdfast init --vip 192.168.1.70 --peers swarm")
                .toSpec()
                .addOption(CommonOptions.option(
                        "--vip", "ADDRESS[/PREFIX]", "Virtual IP (default prefix length: that of this host's subnet)"))
                .addOption(CommonOptions.option(
                        "--interface",
                        "NAME",
                        "Network interface for the VIP (default: the interface in the VIP's subnet)"))
                .addOption(CommonOptions.option(
                        "--virtual-router-id",
                        "ID",
                        "VRRP virtual router ID, from 1 to 255 (default: the ID that already advertises the VIP,"
                                + " or else the first free ID from 51)"))
                .addOption(CommonOptions.option(
                        "--node", "NAME", "Name of this host in the cluster (default: the host name)"))
                .addOption(CommonOptions.option(
                        "--nodes",
                        "NAME[=PRIORITY],...",
                        "Names of all hosts, highest priority first (default: the Swarm's nodes, or else only"
                                + " this host)"))
                .addOption(CommonOptions.option(
                        "--peers",
                        "ADDRESS,...",
                        "Send advertisements by unicast; list the IP addresses of all hosts, or use 'swarm' for"
                                + " the Swarm's nodes (default: multicast)"))
                .addOption(CommonOptions.option(
                        "--alerts",
                        "URL",
                        "Send notifications from all hosts to URL, such as an ntfy topic (default: off)"))
                .addOption(CommonOptions.option(
                        "--policy",
                        "POLICY",
                        "Set the cluster's initial policy: 'guarded' recovers a lost quorum automatically, 'manual' waits for"
                                + " 'holdfast heal now', and 'observe' only reports (default: guarded)"))
                .addOption(CommonOptions.pathOption(
                        "--output",
                        "FILE",
                        "Write the configuration to FILE, or to stdout if FILE is '-' (default:" + " "
                                + DefaultPaths.CONFIG_FILE + ")"))
                .addOption(CommonOptions.flag(
                        "--force",
                        "Overwrite an existing configuration, and import a keepalived.conf despite errors; on a"
                                + " host without a configuration, also accept a VIP that may be in use"))
                .addOption(CommonOptions.flag(
                        "--yes",
                        "Accept all defaults without prompting; without --vip, this migrates from keepalived"));
    }

    @Override
    public ExitCode run(ParseResult parsed) {
        Path file = parsed.matchedOptionValue("--output", DefaultPaths.CONFIG_FILE);
        if (!checkContainer(output, file)) {
            return ExitCode.USAGE;
        }
        try {
            boolean hasExistingConfig = !file.equals(STDOUT) && ConfigDraft.hasSettings(file);
            boolean force = parsed.hasMatchedOption("--force");
            if (hasExistingConfig && !force) {
                return output.reportFailure(file + " already contains a configuration; use --force to"
                        + " overwrite it, or --output to write a different file");
            }
            boolean canImport = !parsed.hasMatchedOption("--vip") && Files.isReadable(keepalivedConf);
            if (canImport && confirm(parsed, "Import " + keepalivedConf + "?", /* defaultAnswer= */ true)) {
                return importKeepalived(parsed, file);
            }

            if (!parsed.hasMatchedOption("--vip") && !canImport) {
                String hint = "Migrating from keepalived? " + VipScan.describeMissingKeepalivedConf();
                if (parsed.hasMatchedOption("--yes") || !output.terminal().isInteractive()) {
                    throw new IllegalArgumentException("--vip ADDRESS[/PREFIX] is required. " + hint);
                }
                output.err().println(hint);
            }
            HostSurvey host = HostSurvey.collect(dockerHost());
            InitWizard wizard = new InitWizard(output, parsed, host);
            // --force overrides one safety check at a time. If it is needed to replace a file, it does not also permit
            // a VIP conflict.
            boolean allowAddressConflict = force && !hasExistingConfig;
            InitWizard.VipLocation location = wizard.chooseVip(allowAddressConflict);
            return createConfiguration(parsed, wizard, location, file);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(parsed.commandSpec().commandLine(), String.valueOf(e.getMessage()), e);
        } catch (InitRefusedException | EngineException e) {
            return output.reportFailure(String.valueOf(e.getMessage()));
        } catch (ConfigException e) {
            return output.reportInvalidConfig(e);
        } catch (IOException e) {
            return output.reportFailure("cannot write " + file + ": " + RunDir.describeError(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return output.reportFailure("interrupted");
        }
    }

    /**
     * Asks a yes/no question. With {@code --yes} the default is taken; otherwise, without a terminal, the answer is
     * no.
     */
    private boolean confirm(ParseResult parsed, String question, boolean defaultAnswer) {
        return parsed.hasMatchedOption("--yes")
                ? defaultAnswer
                : output.terminal().confirm(question, defaultAnswer);
    }

    /** Imports the keepalived.conf, writes the result, and offers to switch the services. */
    private ExitCode importKeepalived(ParseResult parsed, Path file)
            throws ConfigException, IOException, InterruptedException {
        KeepalivedImporter.ImportResult imported = KeepalivedImporter.importForThisHost(keepalivedConf);
        output.printWarnings(imported.warnings());
        boolean hasErrors = imported.warnings().stream().anyMatch(ConfigWarning::isError);
        if (hasErrors && !parsed.hasMatchedOption("--force")) {
            output.err()
                    .println("Nothing was written. Fix the errors above and run 'holdfast"
                            + " init' again, or add --force to import the file anyway.");
            return ExitCode.CONFIGURATION;
        }
        Optional<URI> alertUrl =
                EffectiveSettings.parseSharedAlertUrl(parsed.matchedOptionValue("--alerts", EffectiveSettings.OFF));
        PolicyChoice policy = new InitWizard(output, parsed, HostSurvey.collectWithoutDocker()).choosePolicy();
        checkAndWrite(
                createDraft(parsed, file, imported.hocon(), alertUrl),
                policy,
                imported.warnings(),
                file,
                "Wrote " + file + ", which applies only to this host. Run 'holdfast init' on the other hosts too.\n"
                        + SHARE_TOKEN_HINT);
        if (file.equals(STDOUT)) {
            return ExitCode.DONE;
        }
        boolean usesUnsupportedFeatures = imported.warnings().stream()
                .flatMap(warning -> warning.key().stream())
                .anyMatch(UNSUPPORTED_KEEPALIVED_BLOCKS::contains);
        if (usesUnsupportedFeatures) {
            output.out()
                    .println("keepalived also provides load balancing or static"
                            + " addresses, routes or rules on this host. Holdfast does not"
                            + " support these, so they will be lost when keepalived stops.");
        }
        // keepalived runs a script that any user can change, whereas Holdfast would skip it or count it as failed.
        boolean hasUnsafeScript = imported.warnings().stream()
                .anyMatch(warning -> warning.reason() == ConfigWarning.WarningReason.SCRIPT_WRITABLE_BY_OTHERS);
        boolean switchRecommended = !hasErrors && !usesUnsupportedFeatures && !hasUnsafeScript;
        return offerSwitchFromKeepalived(parsed, file, switchRecommended);
    }

    /**
     * Offers to replace the keepalived service with Holdfast's, which reads only the default file. If that is not
     * possible or is declined, prints the command for a later switch.
     *
     * @param recommended the default answer to the question
     */
    private ExitCode offerSwitchFromKeepalived(ParseResult parsed, Path file, boolean recommended)
            throws InterruptedException {
        output.err().flush();
        output.out().flush();
        KeepalivedSwitch services = KeepalivedSwitch.onThisHost(output);
        boolean canSwitch = file.equals(DefaultPaths.CONFIG_FILE) && services.isPossible();
        if (canSwitch && confirm(parsed, "Stop and disable keepalived, and start Holdfast now?", recommended)) {
            return services.run();
        }
        output.out()
                .println("Switch to Holdfast before the next boot, or both programs will claim the VIP:\n    "
                        + KeepalivedSwitch.MANUAL_COMMAND);
        if (!canSwitch) {
            output.out()
                    .println("If keepalived runs in a container, stop it with 'sudo"
                            + " docker stop NAME' and remove it, then start Holdfast.");
        }
        return ExitCode.DONE;
    }

    /** Writes a new configuration, offers to start the service, and prints the steps for the other hosts. */
    private ExitCode createConfiguration(
            ParseResult parsed, InitWizard wizard, InitWizard.VipLocation location, Path file)
            throws ConfigException, IOException, InitRefusedException, InterruptedException {
        InitConfigFile configFile = wizard.collectSettings(location);
        String address = location.vip().address().toString();
        Optional<URI> alerts = wizard.chooseAlertUrl();
        PolicyChoice policy = wizard.choosePolicy();
        ConfigDraft draft = createDraft(parsed, file, HostCommands.adapt(configFile.text()), alerts);
        boolean joinsExistingRouter = location.master().isPresent();
        String nextSteps;
        if (joinsExistingRouter) {
            nextSteps = "This host will be a BACKUP for " + address + ", unless you gave it the highest priority.\n"
                    + "Like the existing hosts, it will send unsigned"
                    + " advertisements. Run 'holdfast init' on those hosts too.\n"
                    + SHARE_TOKEN_HINT;
        } else {
            // A new cluster can sign its advertisements from the start, because every other host will join with the
            // token.
            draft.setSecret(loadOrCreateSecret(file));
            draft.set("peers.sign-adverts", "always");
            nextSteps = "Next, run this on each of the other hosts: sudo holdfast join " + address
                    + "\nIt prompts for the cluster token. To print the token, run this here: sudo holdfast token";
            if (file.equals(STDOUT)) {
                output.err()
                        .println("Save the same cluster token in " + ConfigDraft.secretFile(DefaultPaths.CONFIG_FILE)
                                + " on all hosts, with mode 600. To generate one, run: openssl rand -hex 32");
            }
        }
        checkAndWrite(draft, policy, List.of(), file, "Wrote " + file + ".");
        if (file.equals(STDOUT)) {
            return ExitCode.DONE;
        }
        ExitCode startResult = ServiceStarter.onThisHost(output).offerToStart(file, wizard.isInteractive());
        output.out().println(nextSteps);
        return startResult;
    }

    /** Returns the existing secret, which other hosts may already share, or else a new random one. */
    private static ClusterSecret loadOrCreateSecret(Path file) throws IOException {
        Path existing = ConfigDraft.secretFile(file);
        return Files.isRegularFile(existing)
                ? ClusterSecret.parse(Files.readString(existing).stripTrailing())
                : ClusterSecret.random();
    }

    /**
     * Returns a draft of the text, with the alert URL and {@code --node} added. A draft for standard output refers
     * to the default location, where the user is expected to save it.
     */
    private static ConfigDraft createDraft(ParseResult parsed, Path file, String text, Optional<URI> alerts) {
        String comment = alerts.isEmpty()
                ? ""
                : "# This is only the initial alert URL. To change it on"
                        + " all hosts, run: sudo holdfast set alerts URL\n";
        ConfigDraft draft = new ConfigDraft(
                file.equals(STDOUT) ? DefaultPaths.CONFIG_FILE : file, text + HostCommands.adapt(comment));
        alerts.ifPresent(url -> draft.set("alerts.initial-url", url.toString()));
        if (parsed.hasMatchedOption("--node")) {
            draft.set("node", parsed.matchedOptionValue("--node", ""));
        }
        return draft;
    }

    /**
     * Adds the policy to the configuration, checks it, and then prints or writes it.
     *
     * @param printedWarnings warnings that were printed already
     * @param nextSteps the message to print after writing
     */
    private void checkAndWrite(
            ConfigDraft draft, PolicyChoice policy, List<ConfigWarning> printedWarnings, Path file, String nextSteps)
            throws ConfigException, IOException {
        boolean toStdout = file.equals(STDOUT);
        try (draft) {
            policy.writeTo(draft);
            LoadedConfig loaded = toStdout
                    ? HoconLoader.ofThisHost().forCheck().load("the configuration", draft.text())
                    : draft.check();
            Set<String> alreadyPrinted =
                    printedWarnings.stream().map(ConfigWarning::text).collect(Collectors.toSet());
            output.printWarnings(ConfigDraft.warnings(loaded).stream()
                    .filter(warning -> !alreadyPrinted.contains(warning.text()))
                    .toList());
            adviseOnSwarm();
            output.err().print(TextFormat.findings(HostProxyCheck.run(loaded.config())));
            String policySummary = HostCommands.adapt(
                    policy.describe(DefaultGateway.defaultRoute().map(DefaultGateway.DefaultRoute::gateway)));
            if (toStdout) {
                output.err().print(policySummary);
                output.err().flush();
                output.out().print(draft.text());
            } else {
                if (ConfigDraft.hasSettings(file)) {
                    output.err().println(HostCommands.adapt(POLICY_MAY_BE_SET));
                }
                output.err().flush();
                draft.commit();
                output.out().print(policySummary);
                output.out().println(nextSteps);
            }
        }
    }

    /** Prints any problems with the setup of this host's Swarm. */
    private void adviseOnSwarm() {
        output.err().print(TextFormat.findings(HostSurvey.inspectSwarm(dockerHost())));
    }

    /** Returns whether this process can create a configuration that persists, and prints the reason if it cannot. */
    static boolean checkContainer(Output output, Path file) {
        Optional<Path> directory = file.equals(STDOUT)
                ? Optional.empty()
                : Optional.ofNullable(file.toAbsolutePath().getParent());
        return output.reportContainer(ContainerSetup.inspect(dockerHost())
                .map(container -> container.checkForWriting(HoconLoader.kernelHostName(), directory))
                .orElse(List.of()));
    }

    static URI dockerHost() {
        return URI.create(SwarmConfig.dockerHostOf(System.getenv()));
    }
}
