package dev.holdfast.agent.cli;

import dev.holdfast.agent.cli.init.ConfigDraft;
import dev.holdfast.agent.cli.init.InitConfigFile;
import dev.holdfast.agent.cli.init.InitDefaults;
import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.agent.cluster.survey.InitRefusedException;
import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.agent.cluster.survey.VipScan;
import dev.holdfast.config.ConfigHostChecks.Host;
import dev.holdfast.config.EffectiveSettings;
import dev.holdfast.config.HoconLoader;
import dev.holdfast.config.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.keepalived.KeepalivedImporter;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast init}, which writes a host's first configuration. It handles three cases:
 * <ul>
 * <li>The host has a keepalived.conf: the file is imported.
 * <li>Another host already advertises the virtual address: its VRRP settings are copied from its adverts.
 * <li>The address is free: a new cluster is set up, with a token for {@link JoinCommand}.
 * </ul>
 *
 * <p>Each value comes from its option, from a prompt at the terminal, or from {@link InitDefaults}.
 *
 * @param keepalivedConf the path at which to look for a keepalived.conf
 */
record InitCommand(Output output, Path keepalivedConf) implements Subcommand {
    /** The default location of keepalived's configuration. */
    static final Path KEEPALIVED_CONF = Path.of("/etc/keepalived/keepalived.conf");

    private static final Path STDOUT = Path.of("-");
    private static final Pattern LIST_SEPARATOR = Pattern.compile("\\s*[, ]\\s*");
    private static final String SHARE_TOKEN_HINT =
            "Then give them one token: sudo holdfast token on one host, and sudo holdfast join THAT_HOST on the others.";
    /** The value of {@code --peers} that selects the addresses of the Swarm's nodes. */
    private static final String PEERS_FROM_SWARM = "swarm";

    private static final Set<String> UNSUPPORTED_KEEPALIVED_BLOCKS =
            Set.of("virtual_server", "static_ipaddress", "static_routes", "static_rules");

    @Override
    public CommandSpec spec() {
        return CommonOptions.command(
                        "init",
                        "Writes the first host's configuration and the cluster's token, or takes over from keepalived."
                                + " At a terminal, asks for missing options.")
                .addOption(CommonOptions.option(
                        "--vip",
                        "ADDRESS[/PREFIX]",
                        "the virtual address (default prefix: that of this host's network)"))
                .addOption(CommonOptions.option(
                        "--interface",
                        "NAME",
                        "the network interface (default: the one in the network of the address)"))
                .addOption(CommonOptions.option(
                        "--virtual-router-id",
                        "ID",
                        "1..255 (default: the id of the hosts that it joins, otherwise the first free id from 51)"))
                .addOption(CommonOptions.option(
                        "--node", "NAME", "this host's name in the cluster (default: the host name)"))
                .addOption(CommonOptions.option(
                        "--nodes",
                        "NAME[=PRIORITY],...",
                        "the nodes, highest priority first (default: the Swarm's nodes, or only this host)"))
                .addOption(CommonOptions.option(
                        "--peers",
                        "ADDRESS,...",
                        "for unicast: the addresses of all nodes, or swarm for the Swarm's nodes (default: multicast)"))
                .addOption(CommonOptions.option(
                        "--alerts", "URL", "where all hosts send their messages, such as an ntfy topic"))
                .addOption(CommonOptions.pathOption(
                        "--output",
                        "FILE",
                        "the file to write, or - for standard output (" + ConfigFileOptions.DEFAULT_FILE + ")"))
                .addOption(
                        CommonOptions.flag(
                                "--force",
                                "replaces an existing configuration; if there is none, writes one even if two hosts may then hold the address"))
                .addOption(CommonOptions.flag(
                        "--yes", "accepts all defaults and does not ask; without --vip, switches from keepalived"));
    }

    @Override
    public ExitCode run(ParseResult parsed) {
        Path file = parsed.matchedOptionValue("--output", ConfigFileOptions.DEFAULT_FILE);
        try {
            boolean hasExistingConfig = !file.equals(STDOUT) && ConfigDraft.hasSettings(file);
            boolean force = parsed.hasMatchedOption("--force");
            if (hasExistingConfig && !force) {
                return output.reportFailure(
                        file + " is a configuration already; --force replaces it, --output writes another one");
            }
            if (!parsed.hasMatchedOption("--vip")
                    && Files.isReadable(keepalivedConf)
                    && confirm(parsed, "Take over " + keepalivedConf + "?", true)) {
                return importKeepalived(parsed, file);
            }
            HostSurvey host = HostSurvey.collect(URI.create(SwarmConfig.dockerHostOf(System.getenv())));
            // --force overrides one safety check at a time. If it is needed to replace a file, it does not also permit
            // an address conflict.
            return createConfiguration(parsed, host, chooseVip(parsed, host, force && !hasExistingConfig), file);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(parsed.commandSpec().commandLine(), String.valueOf(e.getMessage()), e);
        } catch (InitRefusedException | EngineException e) {
            return output.reportFailure(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            return output.reportFailure(file + " can't be written: " + e);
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
    private ExitCode importKeepalived(ParseResult parsed, Path file) throws IOException, InterruptedException {
        KeepalivedImporter.ImportResult imported;
        try {
            imported = KeepalivedImporter.importForThisHost(keepalivedConf);
        } catch (ConfigException e) {
            return output.reportInvalidConfig(e);
        }
        output.printWarnings(imported.warnings());
        boolean hasErrors = imported.warnings().stream().anyMatch(ConfigWarning::isError);
        if (hasErrors && !parsed.hasMatchedOption("--force")) {
            output.err()
                    .println("Nothing was written. Change these lines and run holdfast init again, or add --force.");
            return ExitCode.CONFIGURATION;
        }
        Optional<URI> alertUrl =
                EffectiveSettings.parseAlertUrl(parsed.matchedOptionValue("--alerts", EffectiveSettings.OFF));
        ExitCode writeResult = checkAndWrite(
                createDraft(parsed, file, imported.hocon(), alertUrl),
                imported.warnings(),
                file,
                "Wrote " + file + ", for this host. Run holdfast init on the other hosts too.\n" + SHARE_TOKEN_HINT);
        if (writeResult != ExitCode.DONE || file.equals(STDOUT)) {
            return writeResult;
        }
        boolean usesUnsupportedFeatures =
                imported.warnings().stream().anyMatch(warning -> UNSUPPORTED_KEEPALIVED_BLOCKS.contains(warning.key()));
        if (usesUnsupportedFeatures) {
            output.out()
                    .println(
                            "keepalived also balances load or sets static addresses or routes here. That ends when it stops.");
        }
        return offerSwitchFromKeepalived(parsed, file, !hasErrors && !usesUnsupportedFeatures);
    }

    private ExitCode offerSwitchFromKeepalived(ParseResult parsed, Path file, boolean recommended)
            throws InterruptedException {
        output.err().flush();
        output.out().flush();
        KeepalivedSwitch services = KeepalivedSwitch.onThisHost(output);
        if (file.equals(ConfigFileOptions.DEFAULT_FILE)
                && services.isPossible()
                && confirm(parsed, "Stop and disable keepalived, and start Holdfast now?", recommended)) {
            return services.run();
        }
        output.out()
                .println("Switch before the next boot, or both programs claim the address:\n    "
                        + KeepalivedSwitch.MANUAL_COMMAND);
        return ExitCode.DONE;
    }

    /**
     * The virtual address and what was found in its network.
     *
     * @param adverts the adverts received on the interface
     * @param master the advert of the MASTER to join; empty if no host has the address
     */
    private record VipLocation(
            VipAddress vip, InterfaceInfo nic, Set<ObservedAdvert> adverts, Optional<ObservedAdvert> master) {}

    /**
     * Determines the virtual address and its interface, and scans the network for a current holder. An interactive
     * user is asked for another address if this one cannot be used safely.
     */
    private VipLocation chooseVip(ParseResult parsed, HostSurvey host, boolean force)
            throws InterruptedException, InitRefusedException {
        Optional<Integer> id = Optional.ofNullable(parsed.<String>matchedOptionValue("--virtual-router-id", null))
                .map(InitCommand::parseRouterId);
        while (true) {
            VipAddress vip = optionOrPrompt(
                    parsed,
                    "--vip",
                    "The virtual address, in this host's network: a free one, or the one that other hosts have already",
                    "",
                    text -> InitDefaults.parseVip(text, host));
            String defaultInterface = InitDefaults.findInterface(vip.address(), host)
                    .map(InterfaceInfo::name)
                    .orElse("");
            InterfaceInfo nic = optionOrPrompt(
                    parsed,
                    "--interface",
                    "The network interface",
                    defaultInterface,
                    name -> requireInterface(name, host));
            if (isInteractive(parsed)) {
                output.err().println("Listening on " + nic.name() + " for other virtual routers, 3 s ...");
                output.err().flush();
            }
            Set<ObservedAdvert> adverts = Set.of();
            try {
                VipScan scan = host.scanForVip(vip.address(), nic);
                adverts = scan.adverts();
                Optional<ObservedAdvert> master =
                        scan.findMasterToJoin(vip.address(), id, parsed.hasMatchedOption("--peers"));
                if (master.isPresent()) {
                    VipScan.requireSafeAddresses(master.get(), vip.address(), host);
                }
                return new VipLocation(vip, nic, adverts, master);
            } catch (InitRefusedException e) {
                if (force) {
                    output.err().println("warning: " + e.getMessage());
                    return new VipLocation(vip, nic, adverts, Optional.empty());
                }
                boolean canAskAgain = isInteractive(parsed)
                        && !parsed.hasMatchedOption("--vip")
                        && e.refusal() != InitRefusal.CLUSTER_RUNS;
                if (!canAskAgain) {
                    throw e;
                }
                output.err().println(e.getMessage());
            }
        }
    }

    /** Determines the remaining VRRP settings, copying them from the current MASTER if there is one. */
    private InitConfigFile collectSettings(ParseResult parsed, HostSurvey host, VipLocation location)
            throws InitRefusedException {
        Optional<ObservedAdvert> master = location.master();
        String address = location.vip().address().toString();
        master.ifPresent(router -> output.err()
                .println(router.source() + " has " + address + " now, with the virtual router id "
                        + router.virtualRouterId() + ". This host joins it."));
        InitDefaults.allVirtualAddresses(location.vip(), master, host).stream()
                .skip(1)
                .forEach(extraVip -> output.err()
                        .println("It also advertises " + extraVip.address() + ", which this host will take over too."));

        List<IpAddress> peers = choosePeers(parsed, host, location);
        int id = master.isPresent() ? master.get().virtualRouterId() : chooseRouterId(parsed, location);
        Map<String, Integer> priorities = choosePriorities(parsed, host, location);
        return new InitConfigFile(
                InitDefaults.allVirtualAddresses(location.vip(), master, host),
                location.nic().name(),
                Host.isWireless(location.nic().name()),
                id,
                master.map(ObservedAdvert::settings).orElse(ObservedAdvert.Settings.USUAL),
                priorities,
                peers,
                parsed.hasMatchedOption("--peers") || isUnicast(master),
                host.defaultRoute().map(DefaultGateway.DefaultRoute::gateway));
    }

    /** Writes a new configuration, offers to start the service, and prints the steps for the other hosts. */
    private ExitCode createConfiguration(ParseResult parsed, HostSurvey host, VipLocation location, Path file)
            throws IOException, InitRefusedException, InterruptedException {
        InitConfigFile configFile = collectSettings(parsed, host, location);
        String address = location.vip().address().toString();
        Optional<URI> alerts = optionOrPrompt(
                parsed,
                "--alerts",
                "A URL for messages, such as https://ntfy.sh/A-TOPIC-THAT-NOBODY-GUESSES",
                EffectiveSettings.OFF,
                EffectiveSettings::parseAlertUrl);
        ConfigDraft draft = createDraft(parsed, file, configFile.text(), alerts);
        String nextSteps = "This host will be a standby for " + address + ", unless you gave it the highest priority.\n"
                + "Its adverts are not signed, like the others'. Run holdfast init on those hosts too.\n"
                + SHARE_TOKEN_HINT;
        if (location.master().isEmpty()) {
            draft.setSecret(loadOrCreateSecret(file));
            draft.set("peers.sign-adverts", "always");
            nextSteps = "Then, on each other host: sudo holdfast join " + address
                    + "\nIt asks for the token. To print that here: sudo holdfast token";
            if (file.equals(STDOUT)) {
                output.err()
                        .println("Give all hosts the same " + ConfigDraft.secretFile(ConfigFileOptions.DEFAULT_FILE)
                                + ", with mode 600. To make one: openssl rand -hex 32");
            }
        }
        ExitCode writeResult = checkAndWrite(draft, List.of(), file, "Wrote " + file + ".");
        if (writeResult != ExitCode.DONE || file.equals(STDOUT)) {
            return writeResult;
        }
        ExitCode startResult = ServiceStarter.onThisHost(output).offerToStart(file, isInteractive(parsed));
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

    private static ConfigDraft createDraft(ParseResult parsed, Path file, String text, Optional<URI> alerts) {
        String comment = alerts.isEmpty()
                ? ""
                : "# Only the first value. To change it on all hosts: sudo holdfast set alerts URL\n";
        ConfigDraft draft =
                new ConfigDraft(file.equals(STDOUT) ? ConfigFileOptions.DEFAULT_FILE : file, text + comment);
        alerts.ifPresent(url -> draft.set("alerts.initial-url", url.toString()));
        if (parsed.hasMatchedOption("--node")) {
            draft.set("node", parsed.matchedOptionValue("--node", ""));
        }
        return draft;
    }

    private static boolean isUnicast(Optional<ObservedAdvert> master) {
        return master.filter(router -> router.settings().unicast()).isPresent();
    }

    private Map<String, Integer> choosePriorities(ParseResult parsed, HostSurvey host, VipLocation location) {
        if (location.master().isPresent() && !parsed.hasMatchedOption("--nodes")) {
            return Map.of(
                    host.hostName(),
                    InitDefaults.priorityBelow(location.master().get(), location.nic()));
        }
        List<String> nodes = host.nodeNames().isEmpty() ? List.of(host.hostName()) : host.nodeNames();
        return optionOrPrompt(
                parsed,
                "--nodes",
                "The names of all nodes, highest priority first, as in cube01,cube02,cube03",
                String.join(",", nodes),
                text -> InitDefaults.assignPriorities(splitList(text)));
    }

    /** Returns the unicast peers. They are mandatory if the MASTER that this host joins uses unicast. */
    private List<IpAddress> choosePeers(ParseResult parsed, HostSurvey host, VipLocation location)
            throws InitRefusedException {
        IpFamily family = location.vip().address().family();
        if (!isUnicast(location.master())) {
            return resolvePeers(
                    parsed.matchedOptionValue("--peers", PEERS_FROM_SWARM).strip(),
                    parsed.hasMatchedOption("--peers"),
                    family,
                    host,
                    location.nic());
        }
        ObservedAdvert master = location.master().orElseThrow();
        if (!parsed.hasMatchedOption("--peers") && !isInteractive(parsed)) {
            throw new InitRefusedException(
                    InitRefusal.PEERS_UNKNOWN,
                    master.source() + " advertises " + location.vip().address()
                            + " by unicast, and its peers are not known here; name all hosts: --peers ADDRESS,...");
        }
        return optionOrPrompt(
                parsed,
                "--peers",
                "The addresses of all hosts of this virtual router, which advertises by unicast",
                "",
                text -> {
                    List<IpAddress> peers = resolvePeers(text, /* required= */ true, family, host, location.nic());
                    if (!peers.contains(master.source())) {
                        throw new IllegalArgumentException(
                                master.source() + " is missing from the list; it has the address now");
                    }
                    return peers;
                });
    }

    /**
     * Resolves a value of {@code --peers} to addresses.
     *
     * @param required whether to throw, rather than return an empty list, if the Swarm's addresses are unusable
     */
    private static List<IpAddress> resolvePeers(
            String value, boolean required, IpFamily family, HostSurvey host, InterfaceInfo nic) {
        if (!value.equals(PEERS_FROM_SWARM)) {
            return splitList(value).stream().map(IpAddress::parse).toList();
        }
        List<IpAddress> nodeAddresses = host.nodeAddresses().stream()
                .filter(address -> address.family() == family)
                .toList();
        if (required && nodeAddresses.isEmpty()) {
            throw new IllegalArgumentException("--peers swarm: no Swarm here lists the addresses of its nodes");
        }
        // The Swarm's addresses are usable only if the Swarm runs on the VRRP interface. Otherwise the peers would
        // reject adverts for their unexpected source address.
        boolean usable = nodeAddresses.size() >= host.nodeNames().size()
                && nic.addresses().stream().anyMatch(own -> nodeAddresses.contains(own.address()));
        if (required && !usable) {
            throw new IllegalArgumentException(
                    "--peers swarm: the Swarm does not list every node's address on the network of " + nic.name()
                            + "; name them: --peers ADDRESS,...");
        }
        return usable ? nodeAddresses : List.of();
    }

    private static InterfaceInfo requireInterface(String name, HostSurvey host) {
        return host.interfaces().stream()
                .filter(nic -> nic.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException((name.isEmpty()
                                ? "--interface NAME is missing"
                                : "this host has no interface " + name)
                        + "; it has "
                        + host.interfaces().stream().map(InterfaceInfo::name).collect(Collectors.joining(", "))));
    }

    private int chooseRouterId(ParseResult parsed, VipLocation location) {
        int id = optionOrPrompt(
                parsed,
                "--virtual-router-id",
                "The virtual router id",
                String.valueOf(InitDefaults.findUnusedRouterId(location.adverts())),
                InitCommand::parseRouterId);
        location.adverts().stream()
                .filter(router -> router.virtualRouterId() == id)
                .findFirst()
                .ifPresent(router -> output.err()
                        .println("warning: " + router.source() + " uses the virtual router id " + id + " on "
                                + location.nic().name() + " for other addresses"));
        return id;
    }

    private static int parseRouterId(String text) {
        if (!text.matches("\\d{1,3}") || Integer.parseInt(text) < 1 || Integer.parseInt(text) > 255) {
            throw new IllegalArgumentException("\"" + text + "\" is not a virtual router id of 1..255");
        }
        return Integer.parseInt(text);
    }

    /**
     * Returns the option's value if it is given. Otherwise prompts until the input is valid, or uses the default if
     * the session is not interactive.
     *
     * @param parser parses the text; throws {@link IllegalArgumentException} with a message for the user
     */
    private <T> T optionOrPrompt(
            ParseResult parsed, String option, String question, String defaultValue, Function<String, T> parser) {
        if (parsed.hasMatchedOption(option)) {
            return parser.apply(parsed.<String>matchedOptionValue(option, "").strip());
        }
        if (!isInteractive(parsed)) {
            return parser.apply(defaultValue);
        }
        while (true) {
            String answer = output.terminal()
                    .ask(question + (defaultValue.isEmpty() ? ": " : " [" + defaultValue + "]: "))
                    .orElseThrow(() -> new IllegalArgumentException("no answer, so nothing was written"))
                    .strip();
            try {
                return parser.apply(answer.isEmpty() ? defaultValue : answer);
            } catch (IllegalArgumentException e) {
                output.err().println(e.getMessage());
                output.err().flush();
            }
        }
    }

    private boolean isInteractive(ParseResult parsed) {
        return output.terminal().isInteractive() && !parsed.hasMatchedOption("--yes");
    }

    private static List<String> splitList(String text) {
        return LIST_SEPARATOR
                .splitAsStream(text)
                .filter(part -> !part.isEmpty())
                .toList();
    }

    /**
     * Checks the configuration, then prints or writes it.
     *
     * @param printedWarnings warnings that were printed already
     * @param nextSteps the message to print after writing
     */
    private ExitCode checkAndWrite(ConfigDraft draft, List<ConfigWarning> printedWarnings, Path file, String nextSteps)
            throws IOException {
        boolean print = file.equals(STDOUT);
        try (draft) {
            LoadedConfig loaded =
                    print ? HoconLoader.ofThisHost().forCheck().load("the configuration", draft.text()) : draft.check();
            Set<String> alreadyPrinted =
                    printedWarnings.stream().map(ConfigWarning::text).collect(Collectors.toSet());
            output.printWarnings(ConfigDraft.warnings(loaded).stream()
                    .filter(warning -> !alreadyPrinted.contains(warning.text()))
                    .toList());
            for (Finding finding : HostSurvey.findDataAtRisk(URI.create(SwarmConfig.dockerHostOf(System.getenv())))) {
                output.err()
                        .print("warning: " + finding.text() + "\n"
                                + String.join("\n", finding.remedy()).indent(4));
            }
            output.err().flush();
            if (print) {
                output.out().print(draft.text());
            } else {
                draft.commit();
                output.out().println(nextSteps);
            }
            return ExitCode.DONE;
        } catch (ConfigException e) {
            return output.reportInvalidConfig(e);
        }
    }
}
