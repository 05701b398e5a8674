package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.swarm.Findings;
import dev.holdfast.agent.monitoring.status.triage.PlannedAbsence;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.agent.monitoring.status.triage.StaleNodes;
import dev.holdfast.agent.monitoring.status.triage.Triage;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RejectedSender;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Derives this host's problems ({@link Finding}s) from its {@link AgentSnapshot}: VRRP faults, rejected advertisements,
 * configuration errors, failing hooks and alerts, and the self-healing findings about the Swarm.
 * {@code ClusterFindings} adds the problems that involve several hosts.
 */
public final class HostFindings {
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
        status.peers()
                .duplicateNames()
                .forEach((name, addresses) -> problems.add(
                        Finding.of(FindingCode.DUPLICATE_NAME, name).with("addresses", addresses)));
        checkHooksAndAlerts();
        checkProcess(status.process());
        status.healing().ifPresent(this::checkSwarm);
        status.healing().stream()
                .flatMap(healing -> healing.round().world().peerReports(KnownPeers.PRESENCE_TIMEOUT).stream())
                .filter(report -> !report.isUnderstood())
                .forEach(report -> problems.add(Finding.of(FindingCode.AGENT_INCOMPATIBLE, report.agent())));

        Optional<World> world = status.healing().map(healing -> healing.round().world());
        return triage(problems, status.plannedWork(), world, status.serviceRouters()).stream()
                .map(problem -> problem.asLocal(status.node()).with(Finding.INSTALLATION, HostCommands.LOCAL.label()))
                // Only the first findings are shown, so thousands of stopped services must not crowd out their cause.
                .sorted(Comparator.comparing(Finding::severity)
                        .thenComparing(problem -> problem.is(Trait.SERVICE_FAULT)))
                .toList();
    }

    /** Returns the findings that are not expected, followed by reminders about stale nodes and unfinished maintenance. */
    static List<Finding> triage(
            List<Finding> findings, PlannedWork planned, Optional<World> world, List<InstanceStatus> serviceRouters) {
        List<Finding> remaining = Triage.onHost(findings, planned, world, serviceRouters);
        if (world.isEmpty() || !world.get().hasLeader()) {
            return remaining;
        }
        StaleNodes stale = new StaleNodes(world.get(), planned.members());
        PlannedAbsence absence = new PlannedAbsence(world.get(), planned, stale);
        return Stream.of(
                        Triage.inSwarm(remaining, world.get(), stale, absence),
                        stale.findings().toList(),
                        absence.reminders())
                .flatMap(List::stream)
                .toList();
    }

    private void checkHooksAndAlerts() {
        for (var hook : status.hooks().failing()) {
            problems.add(Finding.of(FindingCode.HOOK_FAILED, hook.subject()).with("failure", hook.text()));
        }
        status.alerts()
                .failing()
                .forEach((receiver, error) -> problems.add(
                        Finding.of(FindingCode.ALERTS_FAILING, receiver).with("error", error)));
    }

    private void checkProcess(AgentSnapshot.ProcessCounters process) {
        process.failingTasks().forEach(task -> problems.add(Finding.of(FindingCode.CHECK_FAILED, task)));
        if (!process.httpOpen()) {
            problems.add(Finding.of(FindingCode.HTTP_BIND_FAILED, status.node()));
        }
    }

    private void checkAdvertisementSigning() {
        boolean enforcedEverywhere = status.instances().stream()
                .map(instance -> instance.vrrp().spec().hmac())
                .allMatch(hmac -> hmac.isPresent() && hmac.get().mode() == HmacMode.ENFORCE);
        if (status.peers().awaitsSigning() && !enforcedEverywhere) {
            problems.add(Finding.of(FindingCode.ADVERTISEMENTS_UNSIGNED, "advertisements"));
        }
    }

    private void checkAddressConflicts(InstanceStatus vrrp) {
        Set<IpAddress> reported = new HashSet<>();
        for (VipConflict conflict : vrrp.conflicts()) {
            boolean isFirstForAddress = reported.add(conflict.address());
            if (isFirstForAddress) {
                problems.add(
                        Finding.of(FindingCode.VIP_CONFLICT, conflict.address().toString())
                                .with("mac", conflict.mac().toString()));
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
            problems.add(Finding.of(FindingCode.CLOCK_SKEW, vrrp.spec().name())
                    .with("vrrpEvidence", vrrp.clock().get().toString()));
        }
    }

    private void addFault(InstanceStatus vrrp, List<TrackerEffect> trackers) {
        List<String> checks = trackers.stream()
                .filter(TrackerEffect::fault)
                .flatMap(effect -> effect.tracker().detail().stream())
                .toList();
        problems.add(aboutInstance(FindingCode.INSTANCE_FAULT, vrrp.spec())
                .with("faults", vrrp.faults().isEmpty() ? List.of(vrrp.reason().text()) : vrrp.faults())
                .with("checks", checks));
    }

    private void addNatProblem(InstanceSpec spec, RejectedSender sender) {
        problems.add(aboutInstance(FindingCode.ADVERTISEMENTS_REWRITTEN, spec)
                .with("sender", sender.host().toString())
                .with("ipv6", sender.host().family() == IpFamily.IPV6));
    }

    private void addRejectedAdvertisements(InstanceSpec spec, RejectedSender sender) {
        boolean needsToken = status.peers().enabled() && WRONG_KEY_REASONS.contains(sender.reason());
        problems.add(aboutInstance(FindingCode.ADVERTISEMENTS_REJECTED, spec)
                .with("sender", sender.host().toString())
                .with("mismatch", describeRejection(sender, spec.name()))
                .with("file", status.configuration().file())
                .with("joinAddress", Optional.of(ownAddress()).filter(_ -> needsToken)));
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
        return switch (sender.reason()) {
            case AUTH_TYPE, AUTH_DATA -> "uses a different password for " + instance;
            case HMAC_MISSING -> "does not sign its advertisements for " + instance;
            case HMAC_BAD, HMAC_UNKNOWN_KEY, HMAC_MALFORMED ->
                "uses a different cluster token or signing key for " + instance;
            case HMAC_REPLAY -> "sends replayed advertisements for " + instance;
            case VERSION -> "uses a different VRRP version for " + instance;
            case ADVERTISEMENT_INTERVAL, ZERO_INTERVAL -> "uses a different advertisement interval for " + instance;
            case UNKNOWN_PEER -> "is not a unicast peer of " + instance;
            case ADDRESS_LIST -> "advertises different VIPs for " + instance;
            case FOREIGN_ROUTER -> "uses the virtual router ID of " + instance + " for other addresses";
            case DESTINATION -> "uses different multicast or unicast settings for " + instance;
            case TTL -> "sends its advertisements for " + instance + " through a router (their TTL is not 255)";
            case OWN_ADDRESS -> "is the source address of two hosts that send advertisements for " + instance;
            default -> "sends malformed advertisements for " + instance;
        };
    }

    private static Finding aboutInstance(FindingCode code, InstanceSpec spec) {
        List<String> vips =
                spec.addresses().stream().map(vip -> vip.address().toString()).toList();
        Finding finding = Finding.of(code, spec.name());
        return vips.isEmpty() ? finding : finding.with("vips", VrrpReport.summarize(vips));
    }

    private void checkConfiguration(AgentSnapshot.Configuration configuration) {
        configuration
                .reloadError()
                .ifPresent(position -> problems.add(Finding.of(FindingCode.CONFIGURATION_REJECTED, configuration.file())
                        .with("position", position)));
        problems.addAll(configuration.findings());
        configuration
                .warnings()
                .forEach(warning -> ofWarning(warning, configuration.file()).ifPresent(problems::add));
    }

    /**
     * Returns the finding for a configuration warning, if that counts as a problem. It says only where the warning is
     * and of which kind, because the status is public and must not quote the file.
     */
    public static Optional<Finding> ofWarning(ConfigWarning warning, String file) {
        return Optional.of(warning.reason())
                .filter(PROBLEM_WARNINGS::contains)
                .map(reason -> Finding.of(codeFor(reason), warning.position().toString())
                        .with("position", warning.position().withKey(warning.key()))
                        .with("warning", reason.name().toLowerCase(Locale.ROOT).replace('_', ' '))
                        .with("file", file));
    }

    private static FindingCode codeFor(WarningReason reason) {
        return switch (reason) {
            case SCRIPT_FORCES_SWARM, SCRIPT_USES_KEEPALIVED -> FindingCode.SCRIPT_INCOMPATIBLE;
            default -> FindingCode.CONFIGURATION;
        };
    }

    /** Returns whether this host's agent created the finding with {@link #ofWarning}. */
    public static boolean isLocalConfigWarning(Finding finding) {
        return finding.value("warning").isPresent() && !finding.remote();
    }

    private void checkSwarm(HealerStatus healing) {
        World world = healing.round().world();
        problems.addAll(Findings.of(healing.round(), status.node()));
        if (!status.peers().enabled() && world.managers().size() > 1) {
            problems.add(Finding.of(FindingCode.HOST_NOT_JOINED, status.node()).with("noToken", true));
        }
    }
}
