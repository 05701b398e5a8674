package dev.holdfast.agent.cli;

import dev.holdfast.agent.cli.init.InitConfigFile;
import dev.holdfast.agent.cli.init.InitDefaults;
import dev.holdfast.agent.cli.init.PolicyChoice;
import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.agent.cluster.survey.InitRefusedException;
import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.agent.cluster.survey.VipScan;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.config.loader.ValueType;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.ParseResult;

/**
 * Collects the settings of a new configuration for {@link InitCommand}. Each value comes from its command-line
 * option, from a prompt at the terminal, or from {@link InitDefaults}, in that order. An invalid option causes an
 * {@link IllegalArgumentException} with a message for the user.
 *
 * @param parsed the command line of {@code holdfast init}
 * @param host the host that is being configured
 */
record InitWizard(Output output, ParseResult parsed, HostSurvey host) {

    /** The value of {@code --peers} that selects the addresses of the Swarm's nodes. */
    private static final String PEERS_FROM_SWARM = "swarm";

    /**
     * The VIP and what was found on its network.
     *
     * @param advertisements the advertisements received on the interface
     * @param master the advertisement of the MASTER to join; empty if no host owns the VIP
     */
    record VipLocation(
            VipAddress vip,
            InterfaceInfo nic,
            Set<ObservedAdvertisement> advertisements,
            Optional<ObservedAdvertisement> master) {}

    /**
     * Determines the VIP and its interface, and scans the network for a current MASTER. An interactive
     * user is asked for another address if this one cannot be used safely.
     *
     * @param force whether to accept an unsafe address with a warning, and treat it as free
     */
    VipLocation chooseVip(boolean force) throws InterruptedException, InitRefusedException {
        Optional<Integer> id = Optional.ofNullable(parsed.<String>matchedOptionValue("--virtual-router-id", null))
                .map(InitWizard::parseRouterId);
        while (true) {
            VipAddress vip = chooseAddress();
            InterfaceInfo nic = chooseInterface(vip);
            if (isInteractive()) {
                output.err().println("Listening for other VRRP routers on " + nic.name() + " for 3 s...");
                output.err().flush();
            }
            Set<ObservedAdvertisement> advertisements = Set.of();
            try {
                VipScan scan = host.scanForVip(vip.address(), nic);
                advertisements = scan.advertisements();
                Optional<ObservedAdvertisement> master =
                        scan.findMasterToJoin(vip.address(), id, parsed.hasMatchedOption("--peers"));
                if (master.isPresent()) {
                    VipScan.requireSafeAddresses(master.get(), vip.address(), host);
                }
                return new VipLocation(vip, nic, advertisements, master);
            } catch (InitRefusedException e) {
                if (force) {
                    output.err().println("warning: " + e.getMessage());
                    return new VipLocation(vip, nic, advertisements, Optional.empty());
                }
                // If a Holdfast cluster owns the VIP, the user needs "holdfast join" rather than a different address.
                boolean shouldJoinInstead = e.refusal() == InitRefusal.CLUSTER_RUNS;
                boolean canAskAgain = isInteractive() && !parsed.hasMatchedOption("--vip") && !shouldJoinInstead;
                if (!canAskAgain) {
                    throw e;
                }
                output.err().println(e.getMessage());
            }
        }
    }

    /** Determines the remaining VRRP settings, copying them from the current MASTER if there is one. */
    InitConfigFile collectSettings(VipLocation location) throws InitRefusedException {
        Optional<ObservedAdvertisement> master = location.master();
        String address = location.vip().address().toString();
        if (master.isPresent()) {
            output.err()
                    .println(master.get().source() + " currently owns " + address + ", with virtual router ID "
                            + master.get().virtualRouterId() + ". This host will join that virtual router.");
        }
        List<VipAddress> addresses = InitDefaults.allVirtualAddresses(location.vip(), master, host);
        // The first address is the one that the user asked for.
        for (VipAddress extraVip : addresses.subList(1, addresses.size())) {
            output.err()
                    .println("It also advertises " + extraVip.address() + ", which will be added to this host's VIPs.");
        }

        List<IpAddress> peers = choosePeers(location);
        int id = master.isPresent() ? master.get().virtualRouterId() : chooseRouterId(location);
        Map<String, Integer> priorities = choosePriorities(location);
        boolean unicast = parsed.hasMatchedOption("--peers") || isUnicast(master);
        return new InitConfigFile(
                addresses,
                location.nic().name(),
                Host.isWireless(location.nic().name()),
                id,
                master.map(ObservedAdvertisement::settings).orElse(ObservedAdvertisement.Settings.DEFAULT),
                priorities,
                peers,
                unicast,
                host.defaultRoute().map(DefaultGateway.DefaultRoute::gateway));
    }

    /** Returns the URL to which alerts are sent, or empty if alerts stay off. */
    Optional<URI> chooseAlertUrl() {
        return optionOrPrompt(
                "--alerts",
                "URL for notifications, such as https://ntfy.sh/YOUR-SECRET-TOPIC",
                Optional.of(EffectiveSettings.OFF),
                EffectiveSettings::parseSharedAlertUrl);
    }

    /** Returns the cluster's initial policy.  */
    PolicyChoice choosePolicy() {
        return new PolicyChoice(optionOrPrompt(
                "--policy",
                "Recovery policy (guarded, manual, or observe to only report problems)",
                Optional.of(RecoveryPolicy.GUARDED.label()),
                EffectiveSettings::parsePolicy));
    }

    private VipAddress chooseAddress() {
        return optionOrPrompt(
                "--vip",
                "Virtual IP (an unused address in this host's subnet, or the VIP that your other hosts already use)",
                Optional.empty(),
                text -> InitDefaults.parseVip(text, host));
    }

    InterfaceInfo chooseInterface(VipAddress vip) {
        Optional<String> defaultName =
                InitDefaults.findInterface(vip.address(), host).map(InterfaceInfo::name);
        return optionOrPrompt("--interface", "Network interface", defaultName, this::requireInterface);
    }

    private static boolean isUnicast(Optional<ObservedAdvertisement> master) {
        return master.filter(router -> router.settings().unicast()).isPresent();
    }

    /** Returns the VRRP priorities by host name. A host that joins a MASTER sets only its own by default. */
    private Map<String, Integer> choosePriorities(VipLocation location) {
        if (location.master().isPresent() && !parsed.hasMatchedOption("--nodes")) {
            return Map.of(
                    host.hostName(),
                    InitDefaults.priorityBelow(location.master().get(), location.nic()));
        }
        List<String> nodes = host.nodeNames().isEmpty() ? List.of(host.hostName()) : host.nodeNames();
        return optionOrPrompt(
                "--nodes",
                "Names of all hosts, highest priority first (for example, cube01,cube02,cube03)",
                Optional.of(String.join(",", nodes)),
                text -> InitDefaults.assignPriorities(ValueType.split(text.replaceAll("\\s*=\\s*", "="))));
    }

    /**
     * Returns the unicast peers. They are mandatory if the MASTER that this host joins uses unicast. Otherwise they
     * default to the Swarm's nodes, which the file then lists only in a comment, as an alternative to multicast.
     */
    private List<IpAddress> choosePeers(VipLocation location) throws InitRefusedException {
        if (isUnicast(location.master())) {
            return choosePeersOfUnicastMaster(location);
        }
        return resolvePeers(
                parsed.matchedOptionValue("--peers", PEERS_FROM_SWARM).strip(),
                /* required= */ parsed.hasMatchedOption("--peers"),
                location.vip().address().family(),
                location.nic());
    }

    /** Returns the peers that the user names, which must include the MASTER. */
    private List<IpAddress> choosePeersOfUnicastMaster(VipLocation location) throws InitRefusedException {
        IpFamily family = location.vip().address().family();
        ObservedAdvertisement master = location.master().orElseThrow();
        if (!parsed.hasMatchedOption("--peers") && !isInteractive()) {
            throw new InitRefusedException(
                    InitRefusal.PEERS_UNKNOWN,
                    master.source() + " advertises " + location.vip().address()
                            + " by unicast, so its peers cannot be discovered; list all hosts with --peers ADDRESS,...");
        }
        return optionOrPrompt(
                "--peers",
                "IP addresses of all hosts (required because this virtual router uses unicast)",
                Optional.empty(),
                text -> {
                    List<IpAddress> peers = resolvePeers(text, /* required= */ true, family, location.nic());
                    if (!peers.contains(master.source())) {
                        throw new IllegalArgumentException(
                                "the list must include " + master.source() + ", which currently owns the VIP");
                    }
                    return peers;
                });
    }

    /**
     * Resolves a value of {@code --peers} to addresses.
     *
     * @param required whether to throw, rather than return an empty list, if the Swarm's addresses are unusable
     */
    private List<IpAddress> resolvePeers(String value, boolean required, IpFamily family, InterfaceInfo nic) {
        if (!ValueType.keyword(value).equals(PEERS_FROM_SWARM)) {
            return ValueType.split(value).stream().map(IpAddress::parse).toList();
        }
        List<IpAddress> nodeAddresses = host.nodeAddresses().stream()
                .filter(address -> address.family() == family)
                .toList();
        if (required && nodeAddresses.isEmpty()) {
            throw new IllegalArgumentException("--peers swarm: cannot get the addresses of the Swarm's"
                    + " nodes on this host; list them with --peers ADDRESS,...");
        }
        // The Swarm's addresses are usable only if the Swarm runs on the VRRP interface. Otherwise the peers would
        // reject advertisements for their unexpected source address.
        boolean swarmUsesInterface = nic.addresses().stream().anyMatch(own -> nodeAddresses.contains(own.address()));
        boolean coversAllNodes = nodeAddresses.size() >= host.nodeNames().size();
        boolean usable = swarmUsesInterface && coversAllNodes;
        if (required && !usable) {
            throw new IllegalArgumentException(
                    "--peers swarm: the Swarm does not list an address for every node on the network of " + nic.name()
                            + "; list them with --peers ADDRESS,...");
        }
        return usable ? nodeAddresses : List.of();
    }

    private InterfaceInfo requireInterface(String name) {
        for (InterfaceInfo nic : host.interfaces()) {
            if (nic.name().equals(name)) {
                return nic;
            }
        }
        String problem = name.isEmpty() ? "--interface NAME is required" : "this host has no interface named " + name;
        String available = host.interfaces().stream().map(InterfaceInfo::name).collect(Collectors.joining(", "));
        throw new IllegalArgumentException(problem + "; available interfaces: " + available);
    }

    private int chooseRouterId(VipLocation location) {
        int id = optionOrPrompt(
                "--virtual-router-id",
                "Virtual router ID",
                Optional.of(String.valueOf(InitDefaults.findUnusedRouterId(location.advertisements()))),
                InitWizard::parseRouterId);
        for (ObservedAdvertisement advertisement : location.advertisements()) {
            if (advertisement.virtualRouterId() == id) {
                output.err()
                        .println("warning: " + advertisement.source() + " already uses virtual router ID " + id + " on "
                                + location.nic().name() + " for other addresses");
                break;
            }
        }
        return id;
    }

    static int parseRouterId(String text) {
        return ValueType.ROUTER_ID.parse("virtual router ID", text);
    }

    /**
     * Returns the option's value if it is given. Otherwise prompts until the input is valid, or uses the default if
     * the session is not interactive.
     *
     * @param parser parses the text; throws {@link IllegalArgumentException} with a message for the user
     */
    private <T> T optionOrPrompt(
            String option, String question, Optional<String> defaultValue, Function<String, T> parser) {
        if (parsed.hasMatchedOption(option)) {
            return parser.apply(parsed.<String>matchedOptionValue(option, "").strip());
        }
        if (!isInteractive()) {
            return parser.apply(defaultValue.orElse(""));
        }
        while (true) {
            String answer = output.terminal()
                    .ask(question
                            + defaultValue.map(value -> " [" + value + "]: ").orElse(": "))
                    .orElseThrow(() -> new IllegalArgumentException("unexpected end of input; nothing was written"))
                    .strip();
            try {
                return parser.apply(answer.isEmpty() ? defaultValue.orElse("") : answer);
            } catch (IllegalArgumentException e) {
                output.err().println(e.getMessage());
                output.err().flush();
            }
        }
    }

    /** Returns whether the user may be prompted. */
    boolean isInteractive() {
        return output.terminal().isInteractive() && !parsed.hasMatchedOption("--yes");
    }
}
