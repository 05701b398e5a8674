package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.HostFindings;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.RootCauses;
import dev.holdfast.vrrp.engine.advert.NetworkScan;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Authentication;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the checks of {@code holdfast doctor}: the configuration file, scripts, capabilities, Docker's socket,
 * network interfaces, other VRRP routers and firewalls. Each problem becomes a {@link Finding} with a command
 * that fixes it. The checks change nothing, but block for a few seconds while they listen for VRRP adverts.
 *
 * <p>{@link #examine} creates one instance per run, which collects the results. Each check either calls
 * {@link #recordCheck}, with an empty list if it passed, or notes in {@link #skipped} why it could not run.
 */
public final class Doctor {
    /** The word in {@link Result#openPorts} that the user has to replace with the hosts' subnet. */
    public static final String SUBNET_PLACEHOLDER = "NETWORK";

    /** The number of advert intervals for which to listen for other routers. */
    private static final int LISTEN_INTERVALS = 3;

    private static final Duration MAX_LISTEN_TIME = Duration.ofSeconds(10);
    private static final Set<PosixFilePermission> WORLD_READABLE = Set.of(PosixFilePermission.OTHERS_READ);

    private final HoldfastConfig config;
    private final ConfigFix fix;
    private final List<Finding> findings = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();
    private final HostInspector host = new HostInspector(skipped);
    private int checks;

    private final Consumer<String> progress;

    private Doctor(HoldfastConfig config, ConfigFix fix, Consumer<String> progress) {
        this.config = config;
        this.fix = fix;
        this.progress = progress;
    }

    /**
     * The result of all checks, and the output of {@code doctor --json}.
     *
     * @param checks the number of checks that ran
     * @param findings the problems, most severe first
     * @param unseen the checks that were skipped, each with its reason
     * @param unmeasured the traffic that could not be tested against firewalls, each with its reason
     * @param openPorts commands that open all required ports; empty if all traffic was tested
     */
    public record Result(
            int checks, List<Finding> findings, List<String> unseen, List<String> unmeasured, List<String> openPorts) {
        public Result {
            findings = List.copyOf(findings);
            unseen = List.copyOf(unseen);
            unmeasured = List.copyOf(unmeasured);
            openPorts = List.copyOf(openPorts);
        }
    }

    /** Returns the result for a host that has no configuration file. */
    public static Result missingConfigResult(Path file) {
        Path keepalived = DefaultPaths.KEEPALIVED_CONF;
        String remedy = Files.exists(keepalived)
                ? "holdfast init   # takes over " + keepalived
                : "holdfast init   # asks, and writes it";
        Finding missing = new Finding(
                FindingCode.CONFIGURATION_MISSING,
                file.toString(),
                "there is no " + file + ", and no other file was given with -c",
                remedy);
        return new Result(/* checks= */ 1, List.of(missing), List.of(), List.of(), List.of());
    }

    /**
     * Runs all checks on this host.
     *
     * @param loaded the configuration that the agent uses or will use
     * @param file the path of that configuration
     * @param hocon whether the file is in Holdfast's own format
     * @param cluster the cluster's status; empty if no agent is running
     * @param agent a client of the local agent, which exchanges test packets with the other hosts
     * @param progress receives the name of each check as it starts
     */
    public static Result examine(
            LoadedConfig loaded,
            Path file,
            boolean hocon,
            Optional<ClusterReport> cluster,
            ControlClient agent,
            Consumer<String> progress)
            throws InterruptedException {
        HoldfastConfig config = loaded.config();
        Doctor doctor = new Doctor(config, new ConfigFix(file, hocon), progress);
        progress.accept("the configuration " + file);
        doctor.checkFilePermissions(file);
        ScriptCheck.checkAll(config, doctor::recordCheck);
        doctor.checkConfigWarnings(loaded);
        if (cluster.isEmpty()) {
            // A running agent has its capabilities, even if this user does not.
            doctor.checkCapabilities();
        }
        doctor.checkDockerSocket(cluster.isPresent());
        doctor.checkNetwork();
        List<String> unmeasured;
        if (cluster.isPresent()) {
            unmeasured = doctor.checkFirewalls(agent);
            doctor.addClusterFindings(cluster.get());
        } else {
            unmeasured = List.of("packets between the hosts: no agent runs here");
            doctor.skipped.add("the other agents: no agent runs here that could ask them");
        }
        return new Result(
                doctor.checks,
                RootCauses.group(doctor.findings),
                doctor.skipped.stream().distinct().toList(),
                unmeasured,
                unmeasured.isEmpty() ? List.of() : FirewallAdvice.commandsToOpenAllPorts(config));
    }

    private void checkCapabilities() {
        host.readCapabilities()
                .ifPresent(effective -> recordCheck(SystemSettingsCheck.checkCapabilities(
                        effective, config.vrrp().realTime())));
    }

    private void addClusterFindings(ClusterReport cluster) {
        progress.accept("the status of the agents");
        // Warnings about this file have already been reported, with more specific fixes.
        boolean sameFile = cluster.configFile().equals(Optional.of(fix.file().toString()));
        recordCheck(cluster.findings()
                .filter(problem -> !(sameFile && HostFindings.isLocalConfigWarning(problem)))
                .toList());
    }

    /** Has the agent exchange test packets with the other hosts, and returns the traffic that it could not test. */
    private List<String> checkFirewalls(ControlClient agent) {
        progress.accept("packets to and from the other hosts");
        try {
            FirewallProbes.Report report = agent.send("probe", FirewallProbes.Report.class);
            // Each firewall tool runs once, however many packets were lost.
            Map<String, String> outputs = new HashMap<>();
            FirewallAdvice advice =
                    new FirewallAdvice(command -> outputs.computeIfAbsent(command, this::commandOutput));
            recordCheck(report.lost().stream().map(advice::toFinding).toList());
            return report.unmeasured();
        } catch (ControlException e) {
            return List.of("packets between the hosts: " + e.getMessage());
        }
    }

    private String commandOutput(String command) {
        try {
            return host.runTool(command.split(" ", -1)).orElse("");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }

    /** Returns only the problems that the agents report, for a user who may not read the configuration. */
    public static Result clusterOnlyResult(ClusterReport cluster) {
        return new Result(
                /* checks= */ 1,
                cluster.problems(),
                List.of("everything else: this user may not read the configuration"),
                List.of("packets between the hosts: that needs sudo"),
                List.of());
    }

    private void checkConfigWarnings(LoadedConfig loaded) {
        List<ConfigWarning> warnings = loaded.warningsOnThisHost().stream()
                // ScriptCheck and InterfaceCheck report these problems, each with a fix.
                .filter(warning -> switch (warning.reason()) {
                    case SCRIPT_MISSING,
                            SCRIPT_NOT_EXECUTABLE,
                            SCRIPT_WRITABLE_BY_OTHERS,
                            USER_MISSING,
                            INTERFACE_MISSING,
                            INTERFACE_IS_PORT -> false;
                    default -> true;
                })
                .toList();
        List<Finding> problems = HostFindings.ofWarnings(warnings, fix.file().toString());
        recordCheck(problems);
        // The remaining warnings are too minor to be findings, so they are only counted.
        if (warnings.size() > problems.size()) {
            skipped.add(
                    (warnings.size() - problems.size()) + " notes on the configuration: holdfast check " + fix.file());
        }
    }

    /** Counts one check and records its findings. */
    private void recordCheck(List<Finding> problems) {
        checks++;
        findings.addAll(problems);
    }

    private void checkFilePermissions(Path file) {
        boolean hasPassword =
                config.vrrp().specs().stream().anyMatch(spec -> spec.authentication() instanceof Authentication.Pass);
        if (hasPassword && HostInspector.hasAnyPermission(file, WORLD_READABLE)) {
            recordCheck(List.of(new Finding(
                    FindingCode.PASSWORD_READABLE,
                    file.toString(),
                    "everybody may read " + file + ", which holds a password",
                    "chmod o= " + file)));
        } else {
            recordCheck(List.of());
        }
    }

    private void checkDockerSocket(boolean agentRuns) {
        if (!config.swarm().enabled()) {
            return;
        }
        Path socket = Path.of(config.swarm().dockerHost().getPath());
        progress.accept("Docker");
        if (agentRuns && Files.exists(socket) && !Files.isWritable(socket)) {
            // This user lacks access to the socket, but the running agent may well have it.
            return;
        }
        if (!Files.exists(socket) && !expectsDocker()) {
            skipped.add("Docker: it is not installed; it will be watched when it comes");
        } else if (!Files.exists(socket)) {
            recordCheck(List.of(new Finding(
                    FindingCode.DOCKER_SOCKET_MISSING,
                    socket.toString(),
                    "the Swarm is watched, and " + socket + " is not there",
                    "systemctl start docker")));
        } else if (!Files.isReadable(socket) || !Files.isWritable(socket)) {
            recordCheck(List.of(new Finding(
                    FindingCode.DOCKER_SOCKET_REFUSED,
                    socket.toString(),
                    "this user may not use " + socket,
                    "sudo holdfast doctor   # or: usermod -aG docker USER, which gives that user root access")));
        } else if (!acceptsConnections(socket)) {
            recordCheck(List.of(new Finding(
                    FindingCode.DOCKER_SOCKET_REFUSED,
                    socket.toString(),
                    "the Swarm is watched, and Docker does not run: nobody listens at " + socket,
                    "systemctl start docker   # if it stops again: journalctl -u docker, and holdfast heal status")));
        } else {
            recordCheck(List.of());
        }
    }

    /** Returns whether a missing socket is a problem: Docker is installed, or an instance requires a Swarm. */
    private boolean expectsDocker() {
        boolean hasUnit = Stream.of("/etc", "/lib", "/usr/lib")
                .anyMatch(root -> Files.exists(Path.of(root, "systemd/system/docker.service")));
        boolean requiresSwarm = config.vrrp().effectiveInstances().stream()
                .flatMap(instance -> instance.track().swarm().stream())
                .anyMatch(TrackConfig.SwarmTracking.ON::equals);
        return hasUnit || requiresSwarm;
    }

    private static boolean acceptsConnections(Path socket) {
        try (SocketChannel _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Checks each instance's interface, and looks for conflicting routers on this host and on the network. */
    private void checkNetwork() throws InterruptedException {
        List<InterfaceInfo> interfaces;
        try {
            interfaces = NetworkScan.networkCards();
        } catch (EngineException e) {
            skipped.add("interfaces: " + e.getMessage());
            return;
        }
        List<InstanceSpec> specs = config.vrrp().specs();
        progress.accept("interfaces");
        Set<IpAddress> virtualAddresses = specs.stream()
                .flatMap(spec -> Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream()))
                .map(VipAddress::address)
                .collect(Collectors.toSet());
        List<InstanceSpec> runningKeepalived = host.findRunningKeepalivedInstances();
        // A running keepalived is usually enabled too, and should be reported only once.
        List<InstanceSpec> enabledKeepalived =
                runningKeepalived.isEmpty() ? host.findEnabledKeepalivedInstances() : List.of();
        Map<Segment, List<InstanceSpec>> segments = new LinkedHashMap<>();
        for (InstanceSpec spec : specs) {
            checkInterface(spec, interfaces, virtualAddresses);
            recordCheck(OtherRoutersCheck.checkRunningKeepalived(spec, runningKeepalived));
            recordCheck(OtherRoutersCheck.checkEnabledKeepalived(spec, enabledKeepalived));
            for (InterfaceInfo nic : interfaces) {
                if (nic.name().equals(spec.interfaceName())) {
                    checkNetworkd(spec, nic);
                    // Other routers' adverts can be observed only if they are multicast.
                    if (nic.up() && spec.transport() instanceof Transport.Multicast) {
                        segments.computeIfAbsent(new Segment(nic.index(), spec.family()), _ -> new ArrayList<>())
                                .add(spec);
                    }
                }
            }
        }
        for (var segment : segments.entrySet()) {
            checkAdverts(segment.getKey(), segment.getValue());
        }
    }

    private void checkInterface(InstanceSpec spec, List<InterfaceInfo> interfaces, Set<IpAddress> virtualAddresses) {
        recordCheck(InterfaceCheck.checkLinkAndPrefix(spec, interfaces, virtualAddresses, fix));
        recordCheck(InterfaceCheck.checkSideEffects(spec, interfaces, virtualAddresses, fix));
        recordCheck(InterfaceCheck.checkBridgeOrBondPort(spec, Host.ofThisHost()::masterOf, fix));
        if (Host.isWireless(spec.interfaceName())) {
            recordCheck(InterfaceCheck.checkWireless(spec, fix));
        }
        recordCheck(SystemSettingsCheck.checkSysctls(spec, HostInspector::readSysctl));
    }

    private void checkNetworkd(InstanceSpec spec, InterfaceInfo nic) {
        // networkd treats an address with a lifetime as a DHCP lease, and no safe setting preserves one.
        if (spec.vipLifetime().isZero()) {
            host.readNetworkdFiles(nic.index())
                    .ifPresent(files ->
                            recordCheck(SystemSettingsCheck.checkNetworkd(nic.name(), files.link(), files.network())));
        }
    }
    /** An interface and IP family. One scan covers all instances on it. */
    private record Segment(int ifindex, IpFamily family) {}

    /** Listens for the adverts on a segment, long enough for its slowest instance, and reports conflicts. */
    private void checkAdverts(Segment segment, List<InstanceSpec> specs) throws InterruptedException {
        Set<IpAddress> groups = new HashSet<>();
        Duration listenTime = Duration.ZERO;
        for (InstanceSpec spec : specs) {
            if (spec.transport() instanceof Transport.Multicast multicast) {
                groups.add(multicast.group(spec.family()));
            }
            Duration needed = spec.advertInterval().multipliedBy(LISTEN_INTERVALS);
            listenTime = needed.compareTo(listenTime) > 0 ? needed : listenTime;
        }
        listenTime = listenTime.compareTo(MAX_LISTEN_TIME) > 0 ? MAX_LISTEN_TIME : listenTime;
        progress.accept("adverts on " + specs.getFirst().interfaceName() + ", for "
                + Math.max(1, listenTime.toSeconds()) + " s");
        try {
            Set<ObservedAdvert> adverts = NetworkScan.overhear(segment.ifindex(), segment.family(), groups, listenTime);
            specs.forEach(spec -> recordCheck(OtherRoutersCheck.checkAdverts(spec, adverts, fix)));
        } catch (EngineException e) {
            skipped.add("adverts on " + specs.getFirst().interfaceName() + ": " + e.getMessage());
        }
    }
}
