package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RejectedSender;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Derives this host's problems ({@link Finding}s) from its {@link AgentSnapshot}: VRRP faults, rejected advertisements,
 * configuration errors, failing hooks and alerts, and the self-healing findings about the Swarm.
 * {@link ClusterFindings} adds the problems that involve several hosts.
 */
public final class HostFindings {
    /**
     * A service VIP whose VRRP instance appears within this time after the agent's start is not new, and so gets no
     * {@link #DEPLOYMENT_GRACE}.
     */
    private static final Duration STARTUP_TIME = Duration.ofSeconds(10);

    /** How long a new service VIP may lack a container before that is a problem. */
    private static final Duration DEPLOYMENT_GRACE = Duration.ofMinutes(10);

    private static final Set<RejectReason> WRONG_KEY_REASONS =
            EnumSet.of(RejectReason.HMAC_MISSING, RejectReason.HMAC_BAD, RejectReason.HMAC_UNKNOWN_KEY);

    /** The warnings of {@code holdfast check} that count as problems. All other warnings are informational. */
    private static final Set<WarningReason> PROBLEM_WARNINGS = EnumSet.of(
            WarningReason.NODE_WITHOUT_PRIORITY,
            WarningReason.EQUAL_PRIORITIES,
            WarningReason.NO_PEERS,
            WarningReason.NO_INSTANCES,
            WarningReason.INTERFACE_IS_PORT,
            WarningReason.SCRIPT_MISSING,
            WarningReason.SCRIPT_NOT_EXECUTABLE,
            WarningReason.SCRIPT_WRITABLE_BY_OTHERS,
            WarningReason.SCRIPT_FORCES_SWARM,
            WarningReason.SCRIPT_NOT_RUN,
            WarningReason.SCRIPT_USES_KEEPALIVED,
            WarningReason.KEY_MISSING,
            WarningReason.SECRET_READABLE,
            WarningReason.USER_MISSING);

    private final AgentSnapshot status;
    private final List<Finding> problems = new ArrayList<>();

    private HostFindings(AgentSnapshot status) {
        this.status = status;
    }

    /** Returns this host's problems, the most severe first. */
    public static List<Finding> of(AgentSnapshot status) {
        return new HostFindings(status).collect();
    }

    private List<Finding> collect() {
        status.instances().forEach(instance -> checkInstance(instance.vrrp(), instance.trackers()));
        // For a service VIP, FAULT only means that the service runs on another host.
        status.serviceRouters().stream()
                .filter(vrrp -> vrrp.state() != VrrpState.FAULT)
                .forEach(vrrp -> checkInstance(vrrp, List.of()));
        checkConfiguration(status.configuration());
        checkAdvertisementSigning();
        status.peers().duplicateNames().forEach(this::addDuplicateName);
        checkHooksAndAlerts();
        checkProcess(status.process());
        status.healing().ifPresent(this::checkSwarm);
        status.healing().stream()
                .flatMap(healing -> healing.round().world().peerReports(KnownPeers.PRESENCE_TIMEOUT).stream())
                .filter(report -> !report.isUnderstood())
                .forEach(report -> problems.add(ClusterFindings.notUnderstood(report.agent())));

        Optional<World> world = status.healing().map(healing -> healing.round().world());
        return Triage.ofHost(problems, status.plannedWork(), world).stream()
                .map(problem -> problem.asLocal(status.node()))
                .sorted(Comparator.comparing(Finding::severity))
                .toList();
    }

    private void checkHooksAndAlerts() {
        for (var hook : status.hooks().failing()) {
            add(
                    FindingCode.HOOK_FAILED,
                    hook.subject(),
                    "A hook failed on " + status.node(),
                    "The " + hook.text() + ". Holdfast does not retry it, so its work may not have been done.");
        }
        status.alerts().failing().forEach((receiver, error) -> {
            String title = status.node() + " could not deliver its last notification via " + receiver;
            add(
                    FindingCode.ALERTS_FAILING,
                    receiver,
                    title,
                    "You may miss alerts until this is fixed. Error: " + error + ".");
        });
    }

    private void checkProcess(AgentSnapshot.ProcessCounters process) {
        for (String task : process.failingTasks()) {
            String title = "A background task of Holdfast is failing on " + status.node();
            add(FindingCode.CHECK_FAILED, task, title, "The agent keeps retrying the task " + task + ".");
        }
        if (!process.httpOpen()) {
            add(
                    FindingCode.HTTP_BIND_FAILED,
                    status.node(),
                    "Holdfast cannot listen on its HTTP port on " + status.node(),
                    "The status page and the metrics are unavailable on that host, probably because another program is using the port.");
        }
    }

    private void add(FindingCode code, String subject, String title, String detail, String remedy) {
        problems.add(new Finding(code, subject, title, detail, remedy));
    }

    private void add(FindingCode code, String subject, String title, String detail) {
        problems.add(new Finding(code, subject, title, detail, Advice.remedyOn(code, status.node())));
    }

    private void addDuplicateName(String name, List<String> addresses) {
        add(
                FindingCode.DUPLICATE_NAME,
                name,
                "The hosts at " + TextFormat.joinWithAnd(addresses) + " are both named " + name,
                "Holdfast counts them as one host, so the loss of either can go unnoticed. The usual cause is a cloned disk.");
    }

    private void checkAdvertisementSigning() {
        boolean enforcedEverywhere = status.instances().stream()
                .map(instance -> instance.vrrp().spec().hmac())
                .allMatch(hmac -> hmac.isPresent() && hmac.get().mode() == HmacMode.ENFORCE);
        if (status.peers().awaitsSigning() && !enforcedEverywhere) {
            add(
                    FindingCode.ADVERTISEMENTS_UNSIGNED,
                    "advertisements",
                    "Unsigned VRRP advertisements are still accepted",
                    "Any device on the network can take over the VIP.");
        }
    }

    private void checkAddressConflicts(InstanceStatus vrrp) {
        Set<IpAddress> reported = new HashSet<>();
        for (VipConflict conflict : vrrp.conflicts()) {
            boolean isFirstForAddress = reported.add(conflict.address());
            if (isFirstForAddress) {
                String address = conflict.address().toString();
                String title = status.node() + " and another device are both using VIP " + address;
                String detail = "Clients may reach either of them. The other device has the MAC address "
                        + conflict.mac() + ".";
                add(FindingCode.VIP_CONFLICT, address, title, detail);
            }
        }
    }

    private void checkInstance(InstanceStatus vrrp, List<TrackerEffect> trackers) {
        if (vrrp.state() == VrrpState.FAULT) {
            addFault(vrrp, trackers);
        }
        // Source addresses can be spoofed, so each of these findings names only one sender, as an example.
        vrrp.rejectedSenders().stream()
                .filter(this::isRewrittenByNat)
                .findFirst()
                .ifPresent(sender -> addNatProblem(vrrp.spec(), sender));
        // A stale signature points to a wrong clock, which is reported separately below.
        vrrp.rejectedSenders().stream()
                .filter(sender -> !isRewrittenByNat(sender) && sender.reason() != RejectReason.HMAC_STALE)
                .findFirst()
                .ifPresent(sender -> addRejectedAdvertisements(vrrp.spec(), sender));
        // Rejected advertisements, as with a wrong token, are the likely cause of a conflict, so they are listed first.
        checkAddressConflicts(vrrp);
        if (vrrp.clock().isPresent()) {
            String title = "The clocks of " + status.node() + " and another host differ";
            add(
                    FindingCode.CLOCK_SKEW,
                    vrrp.spec().name(),
                    title,
                    "Signed VRRP advertisements show that " + vrrp.clock().get() + ".");
        }
    }

    private void addFault(InstanceStatus vrrp, List<TrackerEffect> trackers) {
        String name = vrrp.spec().name();
        String cause = vrrp.faults().isEmpty() ? vrrp.reason().text() : String.join("; ", vrrp.faults());
        String details = trackers.stream()
                .filter(TrackerEffect::fault)
                .flatMap(effect -> effect.tracker().detail().stream())
                .collect(Collectors.joining("; "));
        String title = status.node() + " cannot own " + summarize(vrrp.spec().addresses());
        String detail =
                "VRRP instance " + name + " is in the FAULT state: " + cause + TextFormat.parenthesized(details) + ".";
        add(FindingCode.INSTANCE_FAULT, name, title, detail);
    }

    private void addNatProblem(InstanceSpec spec, RejectedSender sender) {
        String title =
                status.node() + " is rejecting VRRP advertisements for " + spec.name() + " from " + sender.host();
        String detail =
                "A NAT rule (SNAT or MASQUERADE) on the sender is probably rewriting their source address, so both hosts may own "
                        + summarize(spec.addresses()) + ".";
        String iptables = sender.host().family() == IpFamily.IPV6 ? "ip6tables" : "iptables";
        // The remedy disables connection tracking, because a new NAT rule would not apply to an already tracked flow.
        String remedy = "for chain in OUTPUT PREROUTING; do sudo " + iptables
                + " -t raw -I $chain -p 112 -j CT --notrack; done   # on each host, to exempt VRRP from NAT; also add the rules to your saved firewall configuration";
        add(FindingCode.ADVERTISEMENTS_REWRITTEN, spec.name(), title, detail, remedy);
    }

    private void addRejectedAdvertisements(InstanceSpec spec, RejectedSender sender) {
        String detail = describeRejection(sender, spec.name()) + ", so both hosts may own the VIP.";
        String remedy;
        if (status.peers().enabled() && WRONG_KEY_REASONS.contains(sender.reason())) {
            remedy = "sudo holdfast join " + ownAddress() + "   # on " + sender.host()
                    + ", to give it the same cluster token (in a container, set the same HOLDFAST_TOKEN);"
                    + " if it is not one of your hosts, change its virtual router ID instead";
        } else {
            remedy = "sudoedit " + status.configuration().file()
                    + "   # use the same VRRP settings on both hosts, and then run sudo holdfast reload";
        }
        add(
                FindingCode.ADVERTISEMENTS_REJECTED,
                spec.name(),
                "VRRP advertisements for " + summarize(spec.addresses()) + " are being rejected",
                detail,
                remedy);
    }

    /**
     * Returns whether NAT has probably rewritten the source of the sender's advertisements, which breaks the VRRPv3
     * checksum, the signature and the unicast peer check. The last two can fail for other reasons, so they count only
     * if the source is a VIP.
     */
    private boolean isRewrittenByNat(RejectedSender sender) {
        return switch (sender.reason()) {
            case CHECKSUM -> true;
            case HMAC_BAD, UNKNOWN_PEER ->
                status.instances().stream()
                        .map(instance -> instance.vrrp().spec())
                        .flatMap(InstanceSpec::allAddresses)
                        .anyMatch(vip -> vip.address().equals(sender.host()));
            default -> false;
        };
    }

    private String ownAddress() {
        return status.plannedWork().members().stream()
                .filter(member -> member.name().equals(status.node()))
                .flatMap(member -> member.details().addresses().stream())
                .findFirst()
                .orElse(status.node());
    }

    private static String describeRejection(RejectedSender sender, String instance) {
        String host = sender.host() + " ";
        return switch (sender.reason()) {
            case AUTH_TYPE, AUTH_DATA -> host + "uses a different password for " + instance;
            case HMAC_MISSING -> host + "does not sign its advertisements for " + instance;
            case HMAC_BAD, HMAC_UNKNOWN_KEY, HMAC_MALFORMED ->
                host + "uses a different cluster token or signing key for " + instance;
            case HMAC_REPLAY -> host + "sends replayed advertisements for " + instance;
            case VERSION -> host + "uses a different VRRP version for " + instance;
            case ADVERTISEMENT_INTERVAL, ZERO_INTERVAL ->
                host + "uses a different advertisement interval for " + instance;
            case UNKNOWN_PEER -> host + "is not a unicast peer of " + instance;
            case ADDRESS_LIST -> host + "advertises different VIPs for " + instance;
            case FOREIGN_ROUTER -> host + "uses the virtual router ID of " + instance + " for other addresses";
            case DESTINATION -> host + "uses different multicast or unicast settings for " + instance;
            case TTL -> host + "sends its advertisements for " + instance + " through a router (their TTL is not 255)";
            case OWN_ADDRESS -> host + "is the source address of two hosts that send advertisements for " + instance;
            default -> host + "sends malformed advertisements for " + instance;
        };
    }

    private static String summarize(List<VipAddress> addresses) {
        if (addresses.isEmpty()) {
            return "its VIPs";
        }
        return AddressGroup.summarize(
                addresses.stream().map(vip -> vip.address().toString()).toList());
    }

    private void checkConfiguration(AgentSnapshot.Configuration configuration) {
        if (configuration.reloadError().isPresent()) {
            String title = "The configuration file on " + status.node() + " was rejected";
            String detail =
                    "The agent is still using its previous configuration, but may fail to start after a restart. See "
                            + configuration.reloadError().get() + ".";
            String remedy = "sudo holdfast reload   # on " + status.node()
                    + "; correct the errors that it lists, and run it again";
            add(FindingCode.CONFIGURATION_REJECTED, configuration.file(), title, detail, remedy);
        }
        problems.addAll(configuration.container());
        problems.addAll(ofWarnings(
                configuration.warnings(), configuration.file(), status.node(), HostFindings::describeInPublic));
    }

    /** Says only where the warning is and of which kind, because the status is public and must not quote the file. */
    private static String describeInPublic(ConfigWarning warning) {
        return "See " + warning.position().with(warning.key()) + " ("
                + warning.reason().name().toLowerCase(Locale.ROOT).replace('_', ' ')
                + "). For details, run sudo holdfast doctor on that host.";
    }

    /** Returns a finding for each configuration warning that counts as a problem, with the given detail. */
    public static List<Finding> ofWarnings(
            List<ConfigWarning> warnings, String file, String host, Function<ConfigWarning, String> detail) {
        return warnings.stream()
                .filter(warning -> PROBLEM_WARNINGS.contains(warning.reason()))
                .map(warning -> new Finding(
                        codeFor(warning.reason()),
                        warning.position().toString(),
                        "The configuration on " + host + " has a problem",
                        detail.apply(warning),
                        "sudoedit " + file + " && sudo holdfast reload"))
                .toList();
    }

    private static FindingCode codeFor(WarningReason reason) {
        return switch (reason) {
            case SCRIPT_FORCES_SWARM -> FindingCode.SCRIPT_FORCES_SWARM;
            case SCRIPT_NOT_RUN -> FindingCode.SCRIPT_NOT_RUN;
            case SCRIPT_USES_KEEPALIVED -> FindingCode.SCRIPT_USES_KEEPALIVED;
            default -> FindingCode.CONFIGURATION;
        };
    }

    /** Returns whether this host's agent created the finding with {@link #ofWarnings}. */
    public static boolean isLocalConfigWarning(Finding finding) {
        return switch (finding.code()) {
            case CONFIGURATION, SCRIPT_FORCES_SWARM, SCRIPT_NOT_RUN, SCRIPT_USES_KEEPALIVED ->
                !finding.remote() && finding.host().isPresent();
            default -> false;
        };
    }

    /** Returns whether the finding is about a new service VIP whose service is probably still being deployed. */
    private boolean awaitsFirstContainer(Finding finding, World world) {
        return finding.code() == FindingCode.VIP_NOT_SERVED
                && status.serviceRouters().stream()
                        .anyMatch(vrrp -> hasAddress(vrrp.spec(), finding.subject()) && isNewAndUnused(vrrp, world));
    }

    private static boolean hasAddress(InstanceSpec spec, String address) {
        return spec.addresses().stream()
                .anyMatch(vip -> vip.address().toInetAddress().getHostAddress().equals(address));
    }

    private static boolean isNewAndUnused(InstanceStatus vrrp, World world) {
        boolean neverMaster = vrrp.transitions().getOrDefault(VrrpState.MASTER, 0L) == 0;
        boolean addedAfterStart =
                vrrp.since().isAfter(world.transientState().startedAt().wall().plus(STARTUP_TIME));
        boolean addedRecently = vrrp.since().isAfter(world.now().wall().minus(DEPLOYMENT_GRACE));
        return neverMaster && addedAfterStart && addedRecently;
    }

    private void checkSwarm(HealerStatus healing) {
        Findings.of(healing.round(), status.node()).stream()
                .filter(finding ->
                        !awaitsFirstContainer(finding, healing.round().world()))
                .forEach(problems::add);
        if (!status.peers().enabled() && healing.round().world().managers().size() > 1) {
            add(
                    FindingCode.NO_TOKEN,
                    status.node(),
                    status.node() + " has not joined the other hosts",
                    PeersStatus.NO_TOKEN_WARNING + ".",
                    PeersStatus.HOW_TO_JOIN);
        }
    }
}
