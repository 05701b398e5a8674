package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.ConfigHostChecks.Host;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.LoadedConfig;
import dev.holdfast.agent.config.TrackConfig;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.HostFindings;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.core.finding.Causes;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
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

/** Gathers facts about this host and checks them. Blocks for some advertisement intervals, and changes nothing. */
public final class Doctor {
    private static final int LISTEN_INTERVALS = 3;
    private static final Duration MAX_LISTEN_TIME = Duration.ofSeconds(10);
    private static final Set<PosixFilePermission> READ = Set.of(PosixFilePermission.OTHERS_READ);

    private final HoldfastConfig config;
    private final ConfigFix fix;
    private final List<Finding> findings = new ArrayList<>();
    private final List<String> unseen = new ArrayList<>();
    private final HostFacts host = new HostFacts(unseen);
    private int checks;

    private final Consumer<String> progress;

    private Doctor(HoldfastConfig config, ConfigFix fix, Consumer<String> progress) {
        this.config = config;
        this.fix = fix;
        this.progress = progress;
    }

    /**
     * The result of all checks.
     *
     * @param checks how many were made
     * @param findings what is wrong, the worst first
     * @param unseen what could not be checked, and why
     * @param unmeasured which packets could not be tested, and why
     * @param openPorts the commands that open all ports, if something could not be tested
     */
    public record Result(
            int checks, List<Finding> findings, List<String> unseen, List<String> unmeasured, List<String> openPorts) {
        /** Copies the lists. */
        public Result {
            findings = List.copyOf(findings);
            unseen = List.copyOf(unseen);
            unmeasured = List.copyOf(unmeasured);
            openPorts = List.copyOf(openPorts);
        }
    }

    /** The result when no file was given and the default file does not exist. */
    public static Result ofMissingConfig(Path file) {
        Path keepalived = Path.of("/etc/keepalived/keepalived.conf");
        String remedy = Files.exists(keepalived)
                ? "holdfast init   # takes over " + keepalived
                : "holdfast init   # asks, and writes it";
        return new Result(
                1,
                List.of(new Finding(
                        Code.CONFIGURATION_MISSING,
                        file.toString(),
                        "there is no " + file + ", and no other file was given with -c",
                        remedy)),
                List.of(),
                List.of(),
                List.of());
    }

    /**
     * Examines this host.
     *
     * @param loaded what the agent runs, or will run
     * @param file where it was read
     * @param hocon whether the file is in Holdfast's own format
     * @param agents what {@code status --all} reports; empty if no agent runs
     * @param agent the running agent, which exchanges test packets with the others
     * @param progress receives the name of each check
     */
    public static Result of(
            LoadedConfig loaded,
            Path file,
            boolean hocon,
            Optional<ClusterReport> agents,
            ControlClient agent,
            Consumer<String> progress)
            throws InterruptedException {
        HoldfastConfig config = loaded.config();
        Doctor doctor = new Doctor(config, new ConfigFix(file, hocon), progress);
        progress.accept("the configuration " + file);
        doctor.file(file);
        ScriptCheck.all(config, doctor::add);
        doctor.warnings(loaded);
        if (agents.isEmpty()) {
            // A running agent has its capabilities, even if this user does not.
            doctor.host
                    .capabilities()
                    .ifPresent(set -> doctor.add(
                            SystemSettingsCheck.capabilities(set, config.vrrp().realTime())));
        }
        doctor.docker(agents.isPresent());
        doctor.network();
        List<String> unmeasured =
                agents.isPresent() ? doctor.packets(agent) : List.of("packets between the hosts: no agent runs here");
        if (agents.isPresent()) {
            progress.accept("the status of the agents");
            boolean sameFile = agents.get().file().equals(file.toString());
            doctor.add(agents.get()
                    .findings()
                    // This host's file was checked above, with better commands.
                    .filter(problem -> !(sameFile && HostFindings.isOwnWarning(problem)))
                    .toList());
        } else {
            doctor.unseen.add("the other agents: no agent runs here that could ask them");
        }
        return new Result(
                doctor.checks,
                Causes.fold(doctor.findings),
                doctor.unseen.stream().distinct().toList(),
                unmeasured,
                unmeasured.isEmpty() ? List.of() : FirewallAdvice.openAll(config));
    }

    /** Returns what could not be measured. */
    private List<String> packets(ControlClient agent) {
        progress.accept("packets to and from the other hosts");
        try {
            FirewallProbes.Report report = agent.ask("probe", FirewallProbes.Report.class);
            Map<String, String> outputs = new HashMap<>();
            FirewallAdvice advice = new FirewallAdvice(command -> outputs.computeIfAbsent(command, this::output));
            add(report.lost().stream().map(advice::problem).toList());
            return report.unmeasured();
        } catch (ControlException e) {
            return List.of("packets between the hosts: " + e.getMessage());
        }
    }

    private String output(String command) {
        try {
            return host.tool(command.split(" ", -1)).orElse("");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }

    /** Only the problems that the agents report, for a user who may not read the configuration. */
    public static Result ofAgentsAlone(ClusterReport agents) {
        return new Result(
                1,
                agents.problems(),
                List.of("everything else: this user may not read the configuration"),
                List.of("packets between the hosts: that needs sudo"),
                List.of());
    }

    private void warnings(LoadedConfig loaded) {
        List<ConfigWarning> all = loaded.warningsOnThisHost().stream()
                // These have their own checks, which print a fix.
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
        List<Finding> found = HostFindings.ofWarnings(all, fix.file().toString());
        add(found);
        if (all.size() > found.size()) {
            unseen.add((all.size() - found.size()) + " notes on the configuration: holdfast check " + fix.file());
        }
    }

    private void add(List<Finding> found) {
        checks++;
        findings.addAll(found);
    }

    private void file(Path file) {
        boolean password =
                config.vrrp().specs().stream().anyMatch(spec -> spec.authentication() instanceof Authentication.Pass);
        add(
                password && HostFacts.permits(file, READ)
                        ? List.of(new Finding(
                                Code.PASSWORD_READABLE,
                                file.toString(),
                                "everybody may read " + file + ", which holds a password",
                                "chmod o= " + file))
                        : List.of());
    }

    /** @param agentRuns whether an agent runs, which may use Docker's socket even if this user may not */
    private void docker(boolean agentRuns) {
        if (!config.swarm().enabled()
                || !"unix".equals(config.swarm().dockerHost().getScheme())) {
            return;
        }
        Path socket = Path.of(config.swarm().dockerHost().getPath());
        progress.accept("Docker");
        if (agentRuns && Files.exists(socket) && !Files.isWritable(socket)) {
            return;
        }
        if (!Files.exists(socket) && !expectsDocker()) {
            unseen.add("Docker: it is not installed; it will be watched when it comes");
        } else if (!Files.exists(socket)) {
            add(List.of(new Finding(
                    Code.DOCKER_SOCKET_MISSING,
                    socket.toString(),
                    "the Swarm is watched, and " + socket + " is not there",
                    "systemctl start docker")));
        } else if (!Files.isReadable(socket) || !Files.isWritable(socket)) {
            add(List.of(new Finding(
                    Code.DOCKER_SOCKET_REFUSED,
                    socket.toString(),
                    "this user may not use " + socket,
                    "sudo holdfast doctor   # or: usermod -aG docker USER, which gives that user root access")));
        } else if (!answers(socket)) {
            add(List.of(new Finding(
                    Code.DOCKER_SOCKET_REFUSED,
                    socket.toString(),
                    "the Swarm is watched, and Docker does not run: nobody listens at " + socket,
                    "systemctl start docker   # if it stops again: journalctl -u docker, and holdfast heal status")));
        } else {
            add(List.of());
        }
    }

    private boolean expectsDocker() {
        return Stream.of("/etc", "/lib", "/usr/lib")
                        .anyMatch(root -> Files.exists(Path.of(root, "systemd/system/docker.service")))
                || config.vrrp().groupedInstances().stream()
                        .flatMap(instance -> instance.track().swarm().stream())
                        .anyMatch(TrackConfig.SwarmTracking.ON::equals);
    }

    private static boolean answers(Path socket) {
        try (SocketChannel _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void network() throws InterruptedException {
        List<InterfaceInfo> cards;
        try {
            cards = NetworkScan.networkCards();
        } catch (EngineException e) {
            unseen.add("interfaces: " + e.getMessage());
            return;
        }
        List<InstanceSpec> specs = config.vrrp().specs();
        progress.accept("interfaces");
        Set<IpAddress> virtual = specs.stream()
                .flatMap(spec -> Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream()))
                .map(VipAddress::address)
                .collect(Collectors.toSet());
        List<InstanceSpec> ofKeepalived = host.keepalived();
        List<InstanceSpec> afterBoot = ofKeepalived.isEmpty() ? host.keepalivedAfterBoot() : List.of();
        Map<Segment, List<InstanceSpec>> segments = new LinkedHashMap<>();
        for (InstanceSpec spec : specs) {
            add(InterfaceCheck.card(spec, cards, virtual, fix));
            add(InterfaceCheck.sideEffects(spec, cards, virtual, fix));
            add(InterfaceCheck.port(spec, Host.ofThisHost()::masterOf, fix));
            if (Host.isWireless(spec.interfaceName())) {
                add(InterfaceCheck.wireless(spec, fix));
            }
            add(SystemSettingsCheck.kernel(spec, HostFacts::sysctl));
            add(OtherRoutersCheck.keepalived(spec, ofKeepalived));
            add(OtherRoutersCheck.keepalivedAfterBoot(spec, afterBoot));
            for (InterfaceInfo card : cards) {
                if (card.name().equals(spec.interfaceName())) {
                    // networkd treats an address with a lifetime as a DHCP lease, and no safe setting keeps one.
                    host.networkd(card.index())
                            .filter(_ -> spec.vipLifetime().isZero())
                            .ifPresent(networkd -> add(
                                    SystemSettingsCheck.networkd(card.name(), networkd.link(), networkd.network())));
                    if (card.up() && spec.transport() instanceof Transport.Multicast) {
                        segments.computeIfAbsent(new Segment(card.index(), spec.family()), _ -> new ArrayList<>())
                                .add(spec);
                    }
                }
            }
        }
        for (var segment : segments.entrySet()) {
            listen(segment.getKey(), segment.getValue());
        }
    }

    /** An interface and IP family. One scan covers all instances on it. */
    private record Segment(int ifindex, IpFamily family) {}

    private void listen(Segment segment, List<InstanceSpec> specs) throws InterruptedException {
        Set<IpAddress> groups = new HashSet<>();
        Duration howLong = Duration.ZERO;
        for (InstanceSpec spec : specs) {
            if (spec.transport() instanceof Transport.Multicast multicast) {
                groups.add(multicast.group(spec.family()));
            }
            Duration wanted = spec.advertInterval().multipliedBy(LISTEN_INTERVALS);
            howLong = wanted.compareTo(howLong) > 0 ? wanted : howLong;
        }
        howLong = howLong.compareTo(MAX_LISTEN_TIME) > 0 ? MAX_LISTEN_TIME : howLong;
        progress.accept(
                "adverts on " + specs.getFirst().interfaceName() + ", for " + Math.max(1, howLong.toSeconds()) + " s");
        try {
            Set<ObservedAdvert> heard = NetworkScan.overhear(segment.ifindex(), segment.family(), groups, howLong);
            specs.forEach(spec -> add(OtherRoutersCheck.adverts(spec, heard, fix)));
        } catch (EngineException e) {
            unseen.add("adverts on " + specs.getFirst().interfaceName() + ": " + e.getMessage());
        }
    }
}
