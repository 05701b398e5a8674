package dev.holdfast.agent.cli;

import dev.holdfast.agent.config.ConfigHostChecks.Host;
import dev.holdfast.agent.config.EffectiveSettings;
import dev.holdfast.agent.config.HoconLoader;
import dev.holdfast.agent.config.KeepalivedImporter;
import dev.holdfast.agent.config.LoadedConfig;
import dev.holdfast.agent.init.ConfigDraft;
import dev.holdfast.agent.init.HostSurvey;
import dev.holdfast.agent.init.InitConfigFile;
import dev.holdfast.agent.init.InitDefaults;
import dev.holdfast.agent.init.InitRefusedException;
import dev.holdfast.agent.init.InitRefusedException.InitRefusal;
import dev.holdfast.agent.init.VipHolderToJoin;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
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

/** {@code holdfast init}: asks, or takes options, and writes the first configuration. */
record InitCommand(Output output, Path keepalivedConf) implements Subcommand {
    /** Where keepalived has its configuration. */
    static final Path KEEPALIVED_CONF = Path.of("/etc/keepalived/keepalived.conf");

    private static final Path STDOUT = Path.of("-");
    private static final Pattern COMMA = Pattern.compile("\\s*[, ]\\s*");
    private static final String SHARE_A_SECRET =
            "Then give them one token: sudo holdfast token on one host, and sudo holdfast join THAT_HOST on the others.";
    private static final String SWARM = "swarm";
    private static final Set<String> ONLY_IN_KEEPALIVED =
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
                .addOption(CommonOptions.path(
                        "--output",
                        "FILE",
                        "the file to write, or - for standard output (" + ConfigFileOptions.DEFAULT + ")"))
                .addOption(
                        CommonOptions.flag(
                                "--force",
                                "replaces an existing configuration; if there is none, writes one even if two hosts may then hold the address"))
                .addOption(CommonOptions.flag(
                        "--yes", "accepts all defaults and does not ask; without --vip, switches from keepalived"));
    }

    @Override
    public ExitCode run(ParseResult parsed) {
        Path file = parsed.matchedOptionValue("--output", ConfigFileOptions.DEFAULT);
        try {
            boolean replaces = !file.equals(STDOUT) && ConfigDraft.hasSettings(file);
            boolean force = parsed.hasMatchedOption("--force");
            if (replaces && !force) {
                return output.failed(
                        file + " is a configuration already; --force replaces it, --output writes another one");
            }
            if (!parsed.hasMatchedOption("--vip")
                    && Files.isReadable(keepalivedConf)
                    && confirms(parsed, "Take over " + keepalivedConf + "?", true)) {
                return importKeepalived(parsed, file);
            }
            HostSurvey host = HostSurvey.collect(URI.create(SwarmConfig.dockerHostOf(System.getenv())));
            // --force overrides only one refusal. Replacing a file must not also allow two holders of the address.
            return write(parsed, host, place(parsed, host, force && !replaces), file);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(parsed.commandSpec().commandLine(), String.valueOf(e.getMessage()), e);
        } catch (InitRefusedException | EngineException e) {
            return output.failed(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            return output.failed(file + " can't be written: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return output.failed("interrupted");
        }
    }

    /** Without a terminal and without --yes, the answer is no. */
    private boolean confirms(ParseResult parsed, String question, boolean byDefault) {
        return parsed.hasMatchedOption("--yes") ? byDefault : output.terminal().confirms(question, byDefault);
    }

    /** Imports the keepalived.conf, writes the result, and offers to switch the services. */
    private ExitCode importKeepalived(ParseResult parsed, Path file) throws IOException, InterruptedException {
        KeepalivedImporter.Imported imported;
        try {
            imported = KeepalivedImporter.importForThisHost(keepalivedConf);
        } catch (ConfigException e) {
            return output.refused(e);
        }
        output.warnings(imported.warnings());
        boolean broken = imported.warnings().stream().anyMatch(ConfigWarning::isError);
        if (broken && !parsed.hasMatchedOption("--force")) {
            output.err()
                    .println("Nothing was written. Change these lines and run holdfast init again, or add --force.");
            return ExitCode.CONFIGURATION;
        }
        ExitCode written = write(
                draft(
                        parsed,
                        file,
                        imported.hocon(),
                        EffectiveSettings.alertUrl(parsed.matchedOptionValue("--alerts", EffectiveSettings.OFF))),
                imported.warnings(),
                file,
                "Wrote " + file + ", for this host. Run holdfast init on the other hosts too.\n" + SHARE_A_SECRET);
        if (written != ExitCode.DONE || file.equals(STDOUT)) {
            return written;
        }
        boolean losesMore =
                imported.warnings().stream().anyMatch(warning -> ONLY_IN_KEEPALIVED.contains(warning.key()));
        if (losesMore) {
            output.out()
                    .println(
                            "keepalived also balances load or sets static addresses or routes here. That ends when it stops.");
        }
        output.err().flush();
        output.out().flush();
        KeepalivedSwitch services = KeepalivedSwitch.onThisHost(output);
        if (file.equals(ConfigFileOptions.DEFAULT)
                && services.isPossible()
                && confirms(parsed, "Stop and disable keepalived, and start Holdfast now?", !broken && !losesMore)) {
            return services.run();
        }
        output.out()
                .println("Switch before the next boot, or both programs claim the address:\n    "
                        + KeepalivedSwitch.COMMAND);
        return ExitCode.DONE;
    }

    /**
     * The virtual address and what was found in its network.
     *
     * @param heard the adverts received on the interface
     * @param master the advert of the MASTER to join; empty if no host has the address
     */
    private record VipLocation(
            VipAddress vip, InterfaceInfo card, Set<ObservedAdvert> heard, Optional<ObservedAdvert> master) {}

    /** Asks for the address until it is one that this host can have. */
    private VipLocation place(ParseResult parsed, HostSurvey host, boolean force)
            throws InterruptedException, InitRefusedException {
        Optional<Integer> id = Optional.ofNullable(parsed.<String>matchedOptionValue("--virtual-router-id", null))
                .map(InitCommand::virtualRouterId);
        while (true) {
            VipAddress vip = answer(
                    parsed,
                    "--vip",
                    "The virtual address, in this host's network: a free one, or the one that other hosts have already",
                    "",
                    text -> InitDefaults.vip(text, host));
            InterfaceInfo card = answer(
                    parsed,
                    "--interface",
                    "The network interface",
                    InitDefaults.card(vip.address(), host)
                            .map(InterfaceInfo::name)
                            .orElse(""),
                    name -> card(name, host));
            if (isInteractive(parsed)) {
                output.err().println("Listening on " + card.name() + " for other virtual routers, 3 s ...");
                output.err().flush();
            }
            Set<ObservedAdvert> heard = Set.of();
            try {
                VipHolderToJoin found = host.find(vip.address(), card);
                heard = found.heard();
                Optional<ObservedAdvert> master = found.toJoin(vip.address(), id, parsed.hasMatchedOption("--peers"));
                if (master.isPresent()) {
                    VipHolderToJoin.checkAddresses(master.get(), vip.address(), host);
                }
                return new VipLocation(vip, card, heard, master);
            } catch (InitRefusedException e) {
                if (force) {
                    output.err().println("warning: " + e.getMessage());
                    return new VipLocation(vip, card, heard, Optional.empty());
                }
                if (parsed.hasMatchedOption("--vip")
                        || !isInteractive(parsed)
                        || e.refusal() == InitRefusal.CLUSTER_RUNS) {
                    throw e;
                }
                output.err().println(e.getMessage());
            }
        }
    }

    /** Asks for the remaining settings and writes the file. */
    private ExitCode write(ParseResult parsed, HostSurvey host, VipLocation place, Path file)
            throws IOException, InitRefusedException, InterruptedException {
        Optional<ObservedAdvert> master = place.master();
        String address = place.vip().address().toString();
        master.ifPresent(router -> output.err()
                .println(router.source() + " has " + address + " now, with the virtual router id "
                        + router.virtualRouterId() + ". This host joins it."));
        InitDefaults.addresses(place.vip(), master, host).stream()
                .skip(1)
                .forEach(more -> output.err()
                        .println("It also advertises " + more.address() + ", which this host will take over too."));

        List<IpAddress> peers = peers(parsed, host, place);
        int id = master.isPresent() ? master.get().virtualRouterId() : virtualRouterId(parsed, place);
        Map<String, Integer> priorities = priorities(parsed, host, place);
        InitConfigFile configFile = new InitConfigFile(
                InitDefaults.addresses(place.vip(), master, host),
                place.card().name(),
                Host.isWireless(place.card().name()),
                id,
                master.map(ObservedAdvert::settings).orElse(ObservedAdvert.Settings.USUAL),
                priorities,
                peers,
                parsed.hasMatchedOption("--peers") || isUnicast(master),
                host.route().map(DefaultGateway.DefaultRoute::gateway));
        Optional<URI> alerts = answer(
                parsed,
                "--alerts",
                "A URL for messages, such as https://ntfy.sh/A-TOPIC-THAT-NOBODY-GUESSES",
                EffectiveSettings.OFF,
                EffectiveSettings::alertUrl);
        ConfigDraft draft = draft(parsed, file, configFile.text(), alerts);
        String next = "This host will be a standby for " + address + ", unless you gave it the highest priority.\n"
                + "Its adverts are not signed, like the others'. Run holdfast init on those hosts too.\n"
                + SHARE_A_SECRET;
        if (master.isEmpty()) {
            draft.setSecret(secret(file));
            draft.set("peers.sign-adverts", "always");
            next = "Then, on each other host: sudo holdfast join " + address
                    + "\nIt asks for the token. To print that here: sudo holdfast token";
            if (file.equals(STDOUT)) {
                output.err()
                        .println("Give all hosts the same " + ConfigDraft.secretFile(ConfigFileOptions.DEFAULT)
                                + ", with mode 600. To make one: openssl rand -hex 32");
            }
        }
        ExitCode written = write(draft, List.of(), file, "Wrote " + file + ".");
        if (written != ExitCode.DONE || file.equals(STDOUT)) {
            return written;
        }
        ExitCode started = ServiceStart.onThisHost(output).offer(file, isInteractive(parsed));
        output.out().println(next);
        return started;
    }

    /** Keeps a secret that is there: other hosts may have it. */
    private static ClusterSecret secret(Path file) throws IOException {
        Path existing = ConfigDraft.secretFile(file);
        return Files.isRegularFile(existing)
                ? ClusterSecret.parse(Files.readString(existing).stripTrailing())
                : ClusterSecret.random();
    }

    private static ConfigDraft draft(ParseResult parsed, Path file, String text, Optional<URI> alerts) {
        String comment = alerts.isEmpty()
                ? ""
                : "# Only the first value. To change it on all hosts: sudo holdfast set alerts URL\n";
        ConfigDraft draft = new ConfigDraft(file.equals(STDOUT) ? ConfigFileOptions.DEFAULT : file, text + comment);
        alerts.ifPresent(url -> draft.set("alerts.initial-url", url.toString()));
        if (parsed.hasMatchedOption("--node")) {
            draft.set("node", parsed.matchedOptionValue("--node", ""));
        }
        return draft;
    }

    private static boolean isUnicast(Optional<ObservedAdvert> master) {
        return master.filter(router -> router.settings().unicast()).isPresent();
    }

    private Map<String, Integer> priorities(ParseResult parsed, HostSurvey host, VipLocation place) {
        if (place.master().isPresent() && !parsed.hasMatchedOption("--nodes")) {
            return Map.of(
                    host.hostName(), InitDefaults.priorityBelow(place.master().get(), place.card()));
        }
        List<String> nodes = host.nodes().isEmpty() ? List.of(host.hostName()) : host.nodes();
        return answer(
                parsed,
                "--nodes",
                "The names of all nodes, highest priority first, as in cube01,cube02,cube03",
                String.join(",", nodes),
                text -> InitDefaults.priorities(list(text)));
    }

    private List<IpAddress> peers(ParseResult parsed, HostSurvey host, VipLocation place) throws InitRefusedException {
        IpFamily family = place.vip().address().family();
        if (!isUnicast(place.master())) {
            return peers(
                    parsed.matchedOptionValue("--peers", SWARM).strip(),
                    parsed.hasMatchedOption("--peers"),
                    family,
                    host,
                    place.card());
        }
        ObservedAdvert master = place.master().orElseThrow();
        if (!parsed.hasMatchedOption("--peers") && !isInteractive(parsed)) {
            throw new InitRefusedException(
                    InitRefusal.PEERS_UNKNOWN,
                    master.source() + " advertises " + place.vip().address()
                            + " by unicast, and its peers are not known here; name all hosts: --peers ADDRESS,...");
        }
        return answer(
                parsed,
                "--peers",
                "The addresses of all hosts of this virtual router, which advertises by unicast",
                "",
                text -> {
                    List<IpAddress> all = peers(text, true, family, host, place.card());
                    if (!all.contains(master.source())) {
                        throw new IllegalArgumentException(
                                master.source() + " is missing from the list; it has the address now");
                    }
                    return all;
                });
    }

    private static List<IpAddress> peers(
            String value, boolean required, IpFamily family, HostSurvey host, InterfaceInfo card) {
        if (!value.equals(SWARM)) {
            return list(value).stream().map(IpAddress::parse).toList();
        }
        List<IpAddress> found = host.nodeAddresses().stream()
                .filter(address -> address.family() == family)
                .toList();
        if (required && found.isEmpty()) {
            throw new IllegalArgumentException("--peers swarm: no Swarm here lists the addresses of its nodes");
        }
        // Adverts leave from this interface. Peers that expect them from the Swarm's own network would refuse them.
        boolean usable = found.size() >= host.nodes().size()
                && card.addresses().stream().anyMatch(own -> found.contains(own.address()));
        if (required && !usable) {
            throw new IllegalArgumentException(
                    "--peers swarm: the Swarm does not list every node's address on the network of " + card.name()
                            + "; name them: --peers ADDRESS,...");
        }
        return usable ? found : List.of();
    }

    private static InterfaceInfo card(String name, HostSurvey host) {
        return host.cards().stream()
                .filter(card -> card.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        (name.isEmpty() ? "--interface NAME is missing" : "this host has no interface " + name)
                                + "; it has "
                                + host.cards().stream().map(InterfaceInfo::name).collect(Collectors.joining(", "))));
    }

    private int virtualRouterId(ParseResult parsed, VipLocation place) {
        int id = answer(
                parsed,
                "--virtual-router-id",
                "The virtual router id",
                String.valueOf(InitDefaults.virtualRouterId(place.heard())),
                InitCommand::virtualRouterId);
        place.heard().stream()
                .filter(router -> router.virtualRouterId() == id)
                .findFirst()
                .ifPresent(router -> output.err()
                        .println("warning: " + router.source() + " uses the virtual router id " + id + " on "
                                + place.card().name() + " for other addresses"));
        return id;
    }

    private static int virtualRouterId(String text) {
        if (!text.matches("\\d{1,3}") || Integer.parseInt(text) < 1 || Integer.parseInt(text) > 255) {
            throw new IllegalArgumentException("\"" + text + "\" is not a virtual router id of 1..255");
        }
        return Integer.parseInt(text);
    }

    /**
     * Takes the option's value if it is given. Otherwise asks at the terminal until the answer is valid, or uses the
     * default.
     *
     * @param reader throws IllegalArgumentException, with a message for people, if the text is wrong
     */
    private <T> T answer(
            ParseResult parsed, String option, String question, String defaultValue, Function<String, T> reader) {
        if (parsed.hasMatchedOption(option)) {
            return reader.apply(parsed.<String>matchedOptionValue(option, "").strip());
        }
        if (!isInteractive(parsed)) {
            return reader.apply(defaultValue);
        }
        while (true) {
            String answer = output.terminal()
                    .ask(question + (defaultValue.isEmpty() ? ": " : " [" + defaultValue + "]: "))
                    .orElseThrow(() -> new IllegalArgumentException("no answer, so nothing was written"))
                    .strip();
            try {
                return reader.apply(answer.isEmpty() ? defaultValue : answer);
            } catch (IllegalArgumentException e) {
                output.err().println(e.getMessage());
                output.err().flush();
            }
        }
    }

    private boolean isInteractive(ParseResult parsed) {
        return output.terminal().isPresent() && !parsed.hasMatchedOption("--yes");
    }

    private static List<String> list(String text) {
        return COMMA.splitAsStream(text).filter(part -> !part.isEmpty()).toList();
    }

    /**
     * Checks the configuration, then prints or writes it.
     *
     * @param printedWarnings warnings that were printed already
     * @param nextSteps the message to print after writing
     */
    private ExitCode write(ConfigDraft draft, List<ConfigWarning> printedWarnings, Path file, String nextSteps)
            throws IOException {
        boolean print = file.equals(STDOUT);
        try (draft) {
            LoadedConfig loaded =
                    print ? HoconLoader.ofThisHost().forCheck().load("the configuration", draft.text()) : draft.check();
            Set<String> known =
                    printedWarnings.stream().map(ConfigWarning::text).collect(Collectors.toSet());
            output.warnings(ConfigDraft.warnings(loaded).stream()
                    .filter(warning -> !known.contains(warning.text()))
                    .toList());
            for (Finding finding : HostSurvey.dataAtRisk(URI.create(SwarmConfig.dockerHostOf(System.getenv())))) {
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
            return output.refused(e);
        }
    }
}
