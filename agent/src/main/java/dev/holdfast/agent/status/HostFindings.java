package dev.holdfast.agent.status;

import dev.holdfast.agent.track.TrackerEffect;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RefusedSender;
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
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the problems of this host in its agent's status. Has no side effects. */
public final class HostFindings {
    /** The routers of addresses that were allowed before the agent started appear within this time. */
    private static final Duration AGENT_START = Duration.ofSeconds(10);

    private static final Duration FIRST_DEPLOYMENT = Duration.ofMinutes(10);

    private static final Set<RejectReason> OTHER_SECRET =
            EnumSet.of(RejectReason.HMAC_MISSING, RejectReason.HMAC_BAD, RejectReason.HMAC_UNKNOWN_KEY);

    /** The warnings of {@code check} that count as problems. The others are only notes. */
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
            WarningReason.SCRIPT_ADDRESSES_KEEPALIVED,
            WarningReason.KEY_MISSING,
            WarningReason.SECRET_READABLE,
            WarningReason.USER_MISSING);

    private final AgentStatus status;
    private final List<Finding> problems = new ArrayList<>();

    private HostFindings(AgentStatus status) {
        this.status = status;
    }

    /** {@return all problems, the worst first} */
    public static List<Finding> of(AgentStatus status) {
        HostFindings found = new HostFindings(status);
        status.instances().forEach(instance -> found.checkInstance(instance.vrrp(), instance.trackers()));
        // Their FAULT only means that the service runs elsewhere.
        status.serviceRouters().stream()
                .filter(vrrp -> vrrp.state() != VrrpState.FAULT)
                .forEach(vrrp -> found.checkInstance(vrrp, List.of()));
        found.checkConfiguration(status.configuration());
        found.checkMembers(status.peers());
        status.hooks()
                .failing()
                .forEach(hook ->
                        found.add(Code.HOOK_FAILED, hook.subject(), hook.text(), "journalctl -u holdfast | grep hook"));
        status.alerts()
                .failing()
                .forEach((receiver, why) -> found.add(
                        Code.ALERTS_FAILING,
                        receiver,
                        status.node() + " could not send its last message by " + receiver + ": " + why,
                        Advice.remedy(Code.ALERTS_FAILING)));
        status.process()
                .failingTasks()
                .forEach(task -> found.add(
                        Code.CHECK_FAILED,
                        task,
                        "Holdfast's task " + task + " fails on " + status.node(),
                        Advice.remedy(Code.CHECK_FAILED)));
        if (!status.process().httpOpen()) {
            found.add(
                    Code.HTTP_CLOSED,
                    status.node(),
                    "the port for metrics and the page can't be opened; another program may have it",
                    "sudo ss -ltnp   # look for the port of http.listen, usually 9651");
        }
        status.swarm().ifPresent(found::checkSwarm);
        List<SwarmNode> nodes = status.swarm()
                .map(healing -> healing.round().world().engine().snapshot())
                .map(SwarmSnapshot::nodes)
                .orElse(List.of());
        found.problems.removeIf(problem -> status.maintenance().explains(problem, nodes));
        return found.problems.stream()
                .map(each -> each.foundHere(status.node()))
                .sorted(Comparator.comparing(problem -> problem.code().severity()))
                .toList();
    }

    private void add(Code kind, String subject, String text, String remedy) {
        problems.add(new Finding(kind, subject, text, remedy));
    }

    private void checkMembers(PeersStatus peers) {
        if (peers.awaitsSigning()
                && status.instances().stream()
                        .anyMatch(instance -> instance.vrrp()
                                .spec()
                                .hmac()
                                .filter(hmac -> hmac.mode() == HmacMode.ENFORCE)
                                .isEmpty())) {
            add(
                    Code.ADVERTS_UNSIGNED,
                    "adverts",
                    "adverts need no signature yet, so any device on the network can take the address",
                    "sudo holdfast sign   # on one host, once no keepalived is left and all hosts have run holdfast join");
        }
    }

    private void checkInstance(InstanceStatus vrrp, List<TrackerEffect> trackers) {
        String name = vrrp.spec().name();
        Set<IpAddress> contested = new HashSet<>();
        vrrp.conflicts().stream()
                .filter(conflict -> contested.add(conflict.address()))
                .forEach(conflict -> add(
                        Code.ADDRESS_CONFLICT,
                        conflict.address().toString(),
                        conflict.address() + " is also held by another host, with the MAC " + conflict.mac()
                                + ": the two don't hear each other",
                        Advice.remedy(Code.ADDRESS_CONFLICT)));
        if (vrrp.state() == VrrpState.FAULT) {
            String why = vrrp.faults().isEmpty() ? vrrp.reason().text() : String.join("; ", vrrp.faults());
            String details = trackers.stream()
                    .filter(TrackerEffect::fault)
                    .map(effect -> effect.tracker().detail())
                    .filter(detail -> !detail.isEmpty())
                    .collect(Collectors.joining("; "));
            why += details.isEmpty() ? "" : " (" + details + ")";
            add(
                    Code.INSTANCE_FAULT,
                    name,
                    name + " can't hold " + summarize(vrrp.spec().addresses()) + " on " + status.node() + ": " + why,
                    Advice.remedy(Code.INSTANCE_FAULT));
        }
        // Anybody can invent senders, so these findings are about the instance, and name one sender as an example.
        vrrp.refused().stream()
                .filter(this::isRewritten)
                .limit(1)
                .forEach(
                        sender -> add(
                                Code.ADVERTS_REWRITTEN,
                                name,
                                "adverts for " + name + " arrive from " + sender.host() + " and are refused ("
                                        + sender.reason().label()
                                        + "): most likely a NAT rule (SNAT or MASQUERADE) on the sender changes their source, so both hosts may hold "
                                        + summarize(vrrp.spec().addresses()),
                                // A NAT rule would not reach a flow that is already tracked.
                                "for chain in OUTPUT PREROUTING; do sudo "
                                        + (sender.host().family() == IpFamily.IPV6 ? "ip6tables" : "iptables")
                                        + " -t raw -I $chain -p 112 -j CT --notrack; done   # on each host: exempts VRRP from NAT. Add it to your saved rules too"));
        vrrp.refused().stream()
                .filter(sender -> !isRewritten(sender))
                .filter(sender -> sender.reason() != RejectReason.HMAC_STALE)
                .limit(1)
                .forEach(sender -> add(
                        Code.ADVERTS_REFUSED,
                        name,
                        describeRefusal(sender, name) + ", so " + status.node() + " does not hear it and both may hold "
                                + summarize(vrrp.spec().addresses()),
                        status.peers().on() && OTHER_SECRET.contains(sender.reason())
                                ? "sudo holdfast join THIS_HOST   # on " + sender.host()
                                        + ", if that host is yours; otherwise give that device another virtual router id"
                                : "sudoedit " + status.configuration().file()
                                        + "   # use the same settings on both hosts"));
        vrrp.clock()
                .ifPresent(clock -> add(
                        Code.CLOCK_SKEW, name, clock.toString(), "sudo timedatectl set-ntp true   # on both hosts"));
    }

    /** Version 3's checksum, a signature and the list of peers all depend on the source. The last two have other causes too. */
    private boolean isRewritten(RefusedSender sender) {
        return switch (sender.reason()) {
            case CHECKSUM -> true;
            case HMAC_BAD, UNKNOWN_PEER ->
                status.instances().stream()
                        .map(instance -> instance.vrrp().spec())
                        .flatMap(spec -> Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream()))
                        .anyMatch(vip -> vip.address().equals(sender.host()));
            default -> false;
        };
    }

    private static String describeRefusal(RefusedSender sender, String instance) {
        String host = sender.host() + " ";
        return switch (sender.reason()) {
            case AUTH_TYPE, AUTH_DATA -> host + "uses another password for " + instance;
            case HMAC_MISSING -> host + "does not sign its adverts for " + instance;
            case HMAC_BAD, HMAC_UNKNOWN_KEY, HMAC_MALFORMED -> host + "signs with another key for " + instance;
            case HMAC_REPLAY -> host + "sends adverts of " + instance + " that were heard before";
            case VERSION -> host + "uses another version of VRRP for " + instance;
            case ADVERT_INTERVAL, ZERO_INTERVAL -> host + "has another advert interval for " + instance;
            case UNKNOWN_PEER -> host + "is not among the unicast peers of " + instance;
            case ADDRESS_LIST -> host + "has other virtual addresses for " + instance;
            case FOREIGN_ROUTER -> host + "uses the virtual router id of " + instance + " for other addresses";
            case DESTINATION -> host + "sends to another group, or by unicast, for " + instance;
            case TTL -> host + "is heard through a router (its TTL is not 255) for " + instance;
            case OWN_ADDRESS ->
                host + "is this host's own address, and somebody else sends adverts from it for " + instance;
            default ->
                host + "sends adverts for " + instance + " that can't be read ("
                        + sender.reason().label() + ")";
        };
    }

    private static String summarize(List<VipAddress> addresses) {
        return addresses.isEmpty()
                ? "its addresses"
                : addresses.getFirst().address()
                        + (addresses.size() == 1 ? "" : " and " + (addresses.size() - 1) + " more");
    }

    private void checkConfiguration(AgentStatus.Configuration configuration) {
        configuration
                .refused()
                .ifPresent(fault -> add(
                        Code.CONFIGURATION_REFUSED,
                        configuration.file(),
                        "the configuration on disk is not used, and the next start would fail, because it is wrong: "
                                + fault,
                        "sudoedit " + configuration.file() + " && sudo holdfast reload"));
        problems.addAll(ofWarnings(configuration.warnings(), configuration.file()));
    }

    /** {@return the warnings of {@code check} that count as problems} */
    public static List<Finding> ofWarnings(List<ConfigWarning> warnings, String file) {
        return warnings.stream()
                .filter(warning -> PROBLEM_WARNINGS.contains(warning.reason()))
                .map(warning -> new Finding(
                        switch (warning.reason()) {
                            case SCRIPT_FORCES_SWARM -> Code.SCRIPT_FORCES_SWARM;
                            case SCRIPT_NOT_RUN -> Code.SCRIPT_NOT_RUN;
                            case SCRIPT_ADDRESSES_KEEPALIVED -> Code.SCRIPT_ADDRESSES_KEEPALIVED;
                            default -> Code.CONFIGURATION;
                        },
                        warning.position().toString(),
                        warning.message(),
                        "sudoedit " + file + " && sudo holdfast reload"))
                .toList();
    }

    /** {@return whether this host's agent has it from {@link #ofWarnings}} */
    public static boolean isOwnWarning(Finding found) {
        return switch (found.code()) {
            case CONFIGURATION, SCRIPT_FORCES_SWARM, SCRIPT_NOT_RUN, SCRIPT_ADDRESSES_KEEPALIVED ->
                !found.remote() && !found.host().isEmpty();
            default -> false;
        };
    }

    /** An address that was allowed minutes ago and has never been served has no clients yet: its service is still being deployed. */
    private boolean awaitsFirstContainer(Finding found, World world) {
        return found.code() == Code.ADDRESS_NOT_SERVED
                && status.serviceRouters().stream()
                        .filter(vrrp -> vrrp.spec().addresses().stream()
                                .anyMatch(vip -> vip.address()
                                        .toInetAddress()
                                        .getHostAddress()
                                        .equals(found.subject())))
                        .anyMatch(vrrp -> vrrp.transitions().getOrDefault(VrrpState.MASTER, 0L) == 0
                                && vrrp.since()
                                        .isAfter(world.timers().started().wall().plus(AGENT_START))
                                && vrrp.since().isAfter(world.now().wall().minus(FIRST_DEPLOYMENT)));
    }

    private void checkSwarm(AgentStatus.Healing healing) {
        Findings.of(healing.round(), status.node()).stream()
                .filter(found -> !awaitsFirstContainer(found, healing.round().world()))
                .forEach(problems::add);
        if (!status.peers().on() && healing.round().world().managers().size() > 1) {
            add(Code.NO_TOKEN, "", PeersStatus.LACKS, PeersStatus.HOW_TO_JOIN);
        }
    }
}
