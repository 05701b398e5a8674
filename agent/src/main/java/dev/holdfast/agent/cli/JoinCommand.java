package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.cli.init.ConfigDraft;
import dev.holdfast.agent.cli.init.InitDefaults;
import dev.holdfast.agent.cli.init.JoinClient;
import dev.holdfast.agent.cli.init.JoinPlan;
import dev.holdfast.agent.cluster.peers.ClusterAdvertisements;
import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.agent.cluster.survey.InitRefusedException;
import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.agent.runtime.log.LogSetup;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.net.SocketAddresses;
import dev.holdfast.swarm.core.cluster.AddressText;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.vrrp.engine.status.EngineException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast join}, which adds this host to a running Holdfast cluster.
 *
 * <p>The command authenticates to one member with the cluster's token, fetches the member's settings, adapts
 * them to this host with a {@link JoinPlan}, and registers this host. A host that is already configured keeps
 * its own settings unless {@code --force} is given. Nothing is written until the member has accepted the host.
 *
 * @param keepalivedConf the path at which to look for a keepalived.conf, which must be imported before joining
 */
record JoinCommand(Output output, Path keepalivedConf) implements Subcommand {
    private static final int MAX_TOKEN_BYTES = 4096;

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("join", "Add this host to an existing cluster")
                .paragraph("Authenticates with the cluster token, which 'holdfast token' prints on any member, and"
                        + " copies the cluster's configuration unless this host already has one. Also use this"
                        + " command after reinstalling a host. It does not join the host to the Swarm.")
                .example("Join through the VIP, and enter the token at the prompt", "sudo holdfast join 192.168.1.70")
                .example("Join from a script", "sudo holdfast join 192.168.1.70 --token-file token.txt")
                .example(
                        "Take the place of a host that was reinstalled",
                        "sudo holdfast join 192.168.1.70 --node cube03")
                .toSpec()
                .addPositional(CommonOptions.argument(
                        "ADDRESS",
                        "1",
                        "The cluster's VIP, or the name or IP address of any member, optionally followed by"
                                + " ':PORT'"))
                .addOption(CommonOptions.pathOption(
                        "--token-file",
                        "FILE",
                        "Read the cluster token from FILE, or from stdin if FILE is '-', and skip all prompts"
                                + " (default: prompt)"))
                .addOption(CommonOptions.option(
                        "--node", "NAME", "Name of this host in the cluster (default: the host name)"))
                .addOption(CommonOptions.option(
                        "--interface",
                        "NAME",
                        "Network interface for the VIP (default: the interface in the VIP's subnet)"))
                .addOption(
                        CommonOptions.option(
                                "--priority",
                                "N",
                                "VRRP priority, from 1 to 254 (default: this host's previous priority, or else lower than all others)"))
                .addOption(CommonOptions.pathOption(
                        "--output",
                        "FILE",
                        "Write the configuration to FILE (default: " + DefaultPaths.CONFIG_FILE + ")"))
                .addOption(CommonOptions.flag(
                        "--force",
                        "Replace this host's configuration with the cluster's, and ignore any keepalived.conf"))
                .addOption(CommonOptions.flag(
                        "--accept-commands",
                        "Also copy scripts, hooks and other settings that act with root privileges or override"
                                + " the cluster-wide settings"
                                + " (default: prompt, or omit them if prompting is not possible)"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException, ControlException, InterruptedException {
        Path file = parsed.matchedOptionValue("--output", DefaultPaths.CONFIG_FILE);
        boolean force = parsed.hasMatchedOption("--force");
        if (!InitCommand.checkContainer(output, file)) {
            return ExitCode.USAGE;
        }
        try {
            InetSocketAddress address =
                    parseAddress(parsed.matchedPositionalValue(0, "").strip().replaceFirst("/\\d{1,3}$", ""));
            boolean keepSettings = !force && ConfigDraft.hasSettings(file);
            if (file.toString().equals("-")) {
                throw new IllegalArgumentException(
                        "--output must name a file, because the cluster token is saved in the same directory");
            }
            if (keepSettings && (parsed.hasMatchedOption("--priority") || parsed.hasMatchedOption("--interface"))) {
                throw new IllegalArgumentException(file
                        + " already sets the interface and the priority; edit the file, or add --force to replace it");
            }
            if (!force && needsKeepalivedImport(file, keepSettings)) {
                return output.reportFailure("this host has a keepalived.conf. Import it with 'sudo"
                        + " holdfast init' before you join, or add --force to ignore it");
            }
            ClusterSecret secret = readToken(parsed);
            LogSetup.silence(PeerChannel.class.getPackage());
            try (JoinClient client = new JoinClient(address, secret)) {
                join(parsed, client, secret, file, keepSettings);
            }
        } catch (IllegalArgumentException e) {
            throw new ParameterException(parsed.commandSpec().commandLine(), String.valueOf(e.getMessage()), e);
        } catch (InitRefusedException | EngineException | GeneralSecurityException e) {
            return output.reportFailure(e.getMessage() + ". Nothing was written");
        } catch (IOException e) {
            return output.reportFailure("cannot write " + file + ": " + RunDir.describeError(e));
        }
        if (ReloadCommand.isAgentRunningWith(parsed, file)) {
            return new ReloadCommand(output).run(parsed);
        }
        return ServiceStarter.onThisHost(output).offerToStart(file, isPromptAllowed(parsed));
    }

    /** Returns whether this host's only VRRP settings are still in keepalived's format. */
    private boolean needsKeepalivedImport(Path file, boolean fileHasSettings) {
        return fileHasSettings ? ConfigLoader.isKeepalived(file) : Files.exists(keepalivedConf);
    }

    /** {@code --token-file} indicates that a script runs the command, and a script cannot answer prompts. */
    private static boolean isPromptAllowed(ParseResult parsed) {
        return !parsed.hasMatchedOption("--token-file");
    }

    /**
     * Fetches the cluster's settings, validates this host's new configuration, registers, and then writes the files.
     *
     * @param keepSettings whether the new configuration is based on the existing file, and not on the member's
     *     settings
     */
    void join(ParseResult parsed, JoinClient client, ClusterSecret secret, Path file, boolean keepSettings)
            throws InitRefusedException, InterruptedException, ConfigException, IOException {
        output.printStep("Fetching the cluster's settings from " + SocketAddresses.format(client.address()));
        PeerReply.Settings cluster = client.ask(new PeerRequest.Settings(), PeerReply.Settings.class);
        SharedSettings shared = SharedSettings.parse(String.join("\n", cluster.lines()));
        HostSurvey host = HostSurvey.collectWithoutDocker();
        JoinPlan plan = new JoinPlan(cluster.members(), cluster.running(), host);
        requireOtherHost(plan, client.awaitMemberName());
        HoldfastConfig baseConfig =
                keepSettings ? ConfigLoader.loadForCheck(file).config() : shared.load();
        if (keepSettings) {
            JoinPlan.requireSameRouter(baseConfig, shared.load());
        }
        String requestedName = parsed.matchedOptionValue("--node", baseConfig.node());
        String name = plan.chooseName(requestedName, parsed.hasMatchedOption("--node"));
        String text = keepSettings
                ? ConfigFileReader.read(file)
                : copySettings(parsed, plan, shared, client.awaitMemberName(), name);
        try (ConfigDraft draft = new ConfigDraft(file, text)) {
            addMembershipSettings(draft, baseConfig, name, secret, plan);
            // The seeds also mark this host as one that has joined, so the member must not be able to leave them empty.
            List<String> seeds = plan.seeds(name);
            draft.set("peers.seeds", seeds.isEmpty() ? List.of(SocketAddresses.format(client.address())) : seeds);
            LoadedConfig checked = draft.check();
            output.printWarnings(ConfigDraft.warnings(checked));
            Member.Details details = ClusterAdvertisements.describeLocalHost(
                    checked.config(),
                    host.interfaces(),
                    /* extraAddresses= */ List.of(),
                    requiresSignedAdvertisements(cluster.members()));
            if (details.addresses().isEmpty() && !keepSettings) {
                throw new InitRefusedException(
                        InitRefusal.NO_LINK,
                        "this host has no IP address on the interface that was chosen"
                                + " for the VIP; select another one with --interface NAME");
            }
            output.printStep("Registering this host with " + client.awaitMemberName());
            client.ask(new PeerRequest.Join(name, details), PeerReply.Done.class);
            draft.commit();
            output.out()
                    .println("Joined the cluster as " + name + ", with priority " + details.priority() + ". "
                            + (keepSettings ? "Kept the settings in " : "Wrote ") + file + ".");
        }
        printFollowUps(name, requestedName, baseConfig, shared, cluster.members());
    }

    /** Refuses to join through this host's own agent. */
    private static void requireOtherHost(JoinPlan plan, String contactedName) throws InitRefusedException {
        Optional<Member> contacted = plan.members().entry(contactedName);
        if (contacted.isPresent() && plan.isThisHost(contacted.get())) {
            throw new InitRefusedException(
                    InitRefusal.ADDRESS_IS_HERE, "the address belongs to this host; use the address of another member");
        }
    }

    /**
     * Adds what a member needs: its name, the token, and whether to sign advertisements.
     */
    private static void addMembershipSettings(
            ConfigDraft draft, HoldfastConfig baseConfig, String name, ClusterSecret secret, JoinPlan plan) {
        if (!name.equals(baseConfig.node())) {
            draft.set("node", name);
        }
        if (!baseConfig.peers().secrets().contains(secret)) {
            draft.setSecret(secret);
        }
        if (baseConfig.peers().signAdvertisements() != HoldfastConfig.SignAdvertisements.NEVER) {
            draft.set("peers.sign-adverts", requiresSignedAdvertisements(plan.members()) ? "always" : "auto");
        }
    }

    private static boolean requiresSignedAdvertisements(MemberList members) {
        return members.signing() == MemberList.Signing.REQUIRED;
    }

    /** Returns the text of a new configuration: the settings of {@code member}, adapted to this host. */
    private String copySettings(ParseResult parsed, JoinPlan plan, SharedSettings shared, String member, String name)
            throws ConfigException {
        SharedSettings accepted = confirmCommands(parsed, shared, member);
        accepted.describeHealingAndChecks().forEach(line -> output.out().println("Copying " + line));
        SharedSettings adapted = plan.adaptSettings(
                accepted,
                name,
                option(parsed, "--interface"),
                option(parsed, "--priority").map(InitDefaults::parsePriority));
        return "# Holdfast configuration, copied from " + member
                + HostCommands.adapt(" and adapted to this host. After editing it, run: sudo holdfast reload\n")
                + adapted.toHocon();
    }

    /** Prints what the operator may still have to do after a successful join. */
    private void printFollowUps(
            String name, String requestedName, HoldfastConfig baseConfig, SharedSettings shared, MemberList members)
            throws ConfigException {
        if (!name.equals(requestedName)) {
            output.err()
                    .println("warning: another member is already named " + requestedName
                            + ". If this host replaces it, join again with --node " + requestedName);
        }
        // If the alert URL is only in the contacted member's file, a host that keeps its own settings does not get it.
        boolean hasAlertUrl = baseConfig.alerts().isEnabled()
                || members.setting(SettingKey.ALERTS).isPresent();
        if (!hasAlertUrl && shared.load().alerts().isEnabled()) {
            output.err()
                    .println("warning: this host has no alert URL, so it cannot send"
                            + " notifications. To set one for all hosts, run: sudo holdfast set alerts URL");
        }
        if (!requiresSignedAdvertisements(members)) {
            output.out()
                    .println("VRRP advertisements are not signed yet. After the"
                            + " last host has joined, run: sudo holdfast sign");
        }
    }

    /**
     * Removes scripts and hooks from the settings unless the operator accepts them. They would run as root, and any
     * host that has the token could have sent them.
     */
    private SharedSettings confirmCommands(ParseResult parsed, SharedSettings shared, String member) {
        if (shared.describePrivilegedSettings().isEmpty()) {
            return shared;
        }
        output.err()
                .println("These settings from " + member
                        + " would act with root privileges on this host, or override the cluster-wide settings:");
        shared.describePrivilegedSettings().forEach(line -> output.err().println("    " + line));
        output.err().flush();
        if (parsed.hasMatchedOption("--accept-commands")
                || (isPromptAllowed(parsed) && output.terminal().confirm("Copy them?", /* defaultAnswer= */ false))) {
            return shared;
        }
        output.err()
                .println("warning: these settings were not copied, so this host will run without"
                        + " them. To copy them, join again with --force --accept-commands");
        return shared.withoutPrivilegedSettings();
    }

    private static Optional<String> option(ParseResult parsed, String name) {
        return Optional.ofNullable(parsed.<String>matchedOptionValue(name, null))
                .map(String::strip);
    }

    /** Parses {@code HOST}, {@code HOST:PORT} or {@code [IPV6]:PORT}. */
    private static InetSocketAddress parseAddress(String text) throws InitRefusedException {
        InetSocketAddress address = AddressText.splitPort(text)
                .map(parts -> new InetSocketAddress(parts.host(), parts.port()))
                .orElseGet(() -> new InetSocketAddress(text, PeersConfig.DEFAULT_PORT));
        if (address.isUnresolved()) {
            throw new InitRefusedException(
                    InitRefusal.UNREACHABLE, "ADDRESS is neither an IP address nor a host name that can be resolved");
        }
        return address;
    }

    private ClusterSecret readToken(ParseResult parsed) throws InitRefusedException {
        Path tokenFile = parsed.matchedOptionValue("--token-file", null);
        String text;
        if (tokenFile == null) {
            text = output.terminal()
                    .askSecret(
                            HostCommands.adapt("Cluster token (to print it, run 'sudo holdfast token' on a member): "))
                    .orElseThrow(() -> new IllegalArgumentException("the cluster token is required; use --token-file"
                            + " FILE, or --token-file - to read it from stdin"));
        } else {
            try (InputStream in = tokenFile.toString().equals("-") ? System.in : Files.newInputStream(tokenFile)) {
                text = ConfigFileReader.decode(in.readNBytes(MAX_TOKEN_BYTES));
            } catch (IOException e) {
                // The message omits the file name, in case the user passed the token itself by mistake.
                throw new InitRefusedException(InitRefusal.WRONG_TOKEN, "cannot read the file given with --token-file");
            }
        }
        try {
            return ClusterSecret.parse(text.strip());
        } catch (IllegalArgumentException e) {
            throw new InitRefusedException(
                    InitRefusal.WRONG_TOKEN,
                    (tokenFile == null
                                    ? "invalid cluster token: "
                                    : "the file does not contain a valid cluster token: ")
                            + e.getMessage() + ". To print the token, run 'sudo holdfast token' on a member");
        }
    }
}
