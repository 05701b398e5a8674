package dev.holdfast.agent.status;

import dev.holdfast.agent.config.TrackerKind;
import dev.holdfast.agent.track.TrackerEffect;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DataRisk;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.managers.ManagersStatus;
import dev.holdfast.swarm.once.OnceKeeper;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RefusedSender;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the problems of this host in its agent's status. Has no side effects. */
public final class HostProblems {
    private static final String DOCTOR = "sudo holdfast doctor";

    private static final Set<RejectReason> OTHER_SECRET =
            EnumSet.of(RejectReason.HMAC_MISSING, RejectReason.HMAC_BAD, RejectReason.HMAC_UNKNOWN_KEY);

    /** A manager that returns needs up to a minute. */
    private static final Duration MAX_START = Duration.ofMinutes(2);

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
            WarningReason.USER_MISSING);

    /** The kinds that this class can find. */
    public static final Set<Code> KINDS = EnumSet.of(
            Code.ADVERTS_REFUSED,
            Code.ADVERTS_UNSIGNED,
            Code.MEMBERS_UNCONFIRMED,
            Code.ADVERTS_REWRITTEN,
            Code.ADDRESS_CONFLICT,
            Code.INSTANCE_FAULT,
            Code.CLOCK_SKEW,
            Code.CONFIGURATION_REFUSED,
            Code.CONFIGURATION,
            Code.SCRIPT_FORCES_SWARM,
            Code.SCRIPT_NOT_RUN,
            Code.SCRIPT_ADDRESSES_KEEPALIVED,
            Code.HOOK_FAILED,
            Code.HTTP_CLOSED,
            Code.NO_SECRET,
            Code.SWARM_NO_LEADER,
            Code.DOCKER_DOWN,
            Code.SWARM_NODE_SICK,
            Code.SERVICES_NOT_WHOLE,
            Code.SERVICES_UNKNOWN,
            Code.DATA_NOT_PINNED,
            Code.PORT_NOT_AT_VIP,
            Code.TASK_FROZEN,
            Code.TASK_NOT_GUARDED,
            Code.NO_MANAGER_MAY_FAIL);

    private final AgentStatus status;
    private final List<Problem> problems = new ArrayList<>();

    private HostProblems(AgentStatus status) {
        this.status = status;
    }

    /** {@return all problems, the worst first} */
    public static List<Problem> of(AgentStatus status) {
        HostProblems found = new HostProblems(status);
        status.instances().forEach(instance -> found.checkInstance(instance.vrrp(), instance.trackers()));
        found.checkConfiguration(status.configuration());
        found.checkMembers(status.peers());
        status.hooks()
                .failing()
                .forEach(hook ->
                        found.add(Code.HOOK_FAILED, hook.subject(), hook.text(), "journalctl -u holdfast | grep hook"));
        if (!status.process().httpOpen()) {
            found.add(
                    Code.HTTP_CLOSED,
                    status.node(),
                    "the port for metrics and the page can't be opened; another program may have it",
                    "sudo ss -ltnp   # look for the port of http.listen, usually 9651");
        }
        status.swarm().ifPresent(found::checkSwarm);
        status.managers().ifPresent(managers -> managers.tasks().forEach(found::checkOnceTask));
        return found.problems.stream()
                .sorted(Comparator.comparing(problem -> problem.kind().severity()))
                .toList();
    }

    private void add(Code kind, String subject, String text, String remedy) {
        problems.add(new Problem(kind, subject, text, remedy));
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
        if (!peers.confirmed()
                && status.swarm()
                        .filter(swarm -> swarm.mode() == HealMode.QUORUM)
                        .isPresent()) {
            add(
                    Code.MEMBERS_UNCONFIRMED,
                    "members",
                    "too few hosts have confirmed the last change of members, so policy quorum does not heal",
                    "sudo holdfast forget --force HOST   # only if all silent hosts stay off; otherwise start them");
        }
    }

    private void checkInstance(InstanceStatus vrrp, List<TrackerEffect> trackers) {
        String name = vrrp.spec().name();
        vrrp.conflicts()
                .forEach(conflict -> add(
                        Code.ADDRESS_CONFLICT,
                        conflict.address().toString(),
                        conflict.address() + " is also held by another host, with the MAC " + conflict.mac()
                                + ": the two don't hear each other",
                        DOCTOR + "   # on both hosts"));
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
                    DOCTOR);
        }
        vrrp.refused().stream()
                .filter(this::isRewritten)
                .forEach(
                        sender -> add(
                                Code.ADVERTS_REWRITTEN,
                                sender.host().toString(),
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
                .forEach(sender -> add(
                        Code.ADVERTS_REFUSED,
                        sender.host().toString(),
                        describeRefusal(sender, name) + ", so " + status.node() + " does not hear it and both may hold "
                                + summarize(vrrp.spec().addresses()),
                        status.peers().on() && OTHER_SECRET.contains(sender.reason())
                                ? "sudo holdfast join THIS_HOST   # on " + sender.host() + ", if that host is yours"
                                : "sudoedit " + status.configuration().file()
                                        + "   # use the same settings on both hosts"));
        vrrp.clock()
                .ifPresent(clock -> add(
                        Code.CLOCK_SKEW,
                        clock.host().toString(),
                        clock.toString(),
                        "sudo timedatectl set-ntp true   # on both hosts"));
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
    public static List<Problem> ofWarnings(List<ConfigWarning> warnings, String file) {
        return warnings.stream()
                .filter(warning -> PROBLEM_WARNINGS.contains(warning.reason()))
                .map(warning -> new Problem(
                        switch (warning.reason()) {
                            case SCRIPT_FORCES_SWARM -> Code.SCRIPT_FORCES_SWARM;
                            case SCRIPT_NOT_RUN -> Code.SCRIPT_NOT_RUN;
                            case SCRIPT_ADDRESSES_KEEPALIVED -> Code.SCRIPT_ADDRESSES_KEEPALIVED;
                            default -> Code.CONFIGURATION;
                        },
                        warning.position().toString(),
                        warning.message(),
                        "holdfast check " + file))
                .toList();
    }

    private void checkSwarm(HealStatus swarm) {
        Diagnosis diagnosis = swarm.diagnosis();
        if (diagnosis != null) {
            add(
                    Code.SWARM_NODE_SICK,
                    status.node(),
                    diagnosis.text(),
                    diagnosis.steps().isEmpty() ? "sudo holdfast heal status" : String.join("\n", diagnosis.steps()));
        }
        SwarmState state = swarm.state();
        if (state == SwarmState.NO_LEADER) {
            add(
                    Code.SWARM_NO_LEADER,
                    "swarm",
                    "the Swarm has no leader, so nothing can be started or moved"
                            + (swarm.master() ? "; healing: " + swarm.plan().explanation() : ""),
                    "sudo holdfast heal status");
        } else if (state == SwarmState.ELECTING || (state == SwarmState.STARTING && hasLasted(swarm, MAX_START))) {
            add(
                    Code.SWARM_NO_LEADER,
                    "swarm",
                    "Docker on " + status.node()
                            + " can't tell whether the Swarm has a leader; during an election that is normal",
                    "sudo holdfast heal status");
        } else if (state == SwarmState.LOCKED) {
            add(
                    Code.SWARM_NODE_SICK,
                    status.node(),
                    "the Swarm on " + status.node() + " is locked, so it runs no tasks",
                    "docker swarm unlock");
        } else if (state == SwarmState.BROKEN && diagnosis == null) {
            add(
                    Code.SWARM_NODE_SICK,
                    status.node(),
                    "the Swarm node on " + status.node() + " reports an error",
                    "docker info; journalctl -u docker");
        } else if (swarm.fault() == ConnectionFault.PERMISSION_DENIED) {
            add(
                    Code.DOCKER_DOWN,
                    status.node(),
                    "the agent on " + status.node()
                            + " may not use Docker's socket, so it neither watches nor heals the Swarm",
                    DOCTOR);
        } else if (state == SwarmState.DOCKER_DOWN && !swarm.managers().isEmpty()) {
            add(
                    Code.DOCKER_DOWN,
                    status.node(),
                    "Docker does not answer on " + status.node()
                            + (swarm.master()
                                    ? ", which is MASTER: no other host heals the Swarm meanwhile"
                                            + (tracksSwarm() ? "" : ". Without track.swarm the address stays here")
                                    : ""),
                    "systemctl status docker"
                            + (swarm.master() ? "   # to move the address now: sudo holdfast handover" : ""));
        }
        ServiceHealth services = swarm.services();
        if (services != null) {
            // All hosts see the same tasks and nodes. What a client gets can differ from host to host.
            services.faults().stream()
                    .collect(Collectors.groupingBy(
                            check -> check.kind() == CheckResult.Kind.TASKS || check.kind() == CheckResult.Kind.NODE,
                            LinkedHashMap::new,
                            Collectors.mapping(CheckResult::text, Collectors.toList())))
                    .forEach((shared, texts) -> add(
                            services.faults().stream().allMatch(f -> f.state() == CheckResult.State.NOT_KNOWN_YET)
                                    ? Code.SERVICES_UNKNOWN
                                    : Code.SERVICES_NOT_WHOLE,
                            shared ? "swarm" : status.node(),
                            (shared ? "" : "seen from " + status.node() + ": ") + Excerpt.join("; ", texts),
                            "sudo holdfast test"));
            checkHostPorts(List.of());
            checkData(List.of(), swarm);
        }
        checkManagers(swarm);
        if (!status.peers().on() && swarm.managers().size() > 1) {
            add(Code.NO_SECRET, status.node(), PeersStatus.LACKS, PeersStatus.HOW_TO_JOIN);
        }
    }

    /** Told in advance, because only a leader accepts the constraint. */
    private void checkData(List<DataRisk> all, HealStatus swarm) {
        all.stream().collect(Collectors.partitioningBy(DataRisk::unnamedVolume)).forEach((unnamed, risks) -> {
            if (!risks.isEmpty() && swarm.managers().size() > 1) {
                String text = unnamed
                        ? " would lose a volume without a name if " + status.node()
                                + " healed the Swarm, so a lost quorum may wait for holdfast heal now"
                        : " could start on a host without its data, so a lost quorum may wait for holdfast heal now."
                                + " If every host has that data, give the service the label holdfast.data=movable";
                add(
                        Code.DATA_NOT_PINNED,
                        unnamed ? status.node() : "swarm",
                        DataRisk.names(risks) + text,
                        String.join("\n", DataRisk.remedies(risks)));
            }
        });
    }

    private boolean tracksSwarm() {
        return status.instances().stream()
                .flatMap(instance -> instance.trackers().stream())
                .anyMatch(effect -> effect.tracker().kind() == TrackerKind.SWARM);
    }

    /** If another host holds one of the addresses, the ports may belong to that one. */
    private void checkHostPorts(List<String> elsewhere) {
        List<InstanceStatus> instances =
                status.instances().stream().map(AgentStatus.Instance::vrrp).toList();
        if (!elsewhere.isEmpty()
                && !instances.isEmpty()
                && instances.stream().allMatch(each -> each.state() == VrrpState.MASTER)) {
            add(
                    Code.PORT_NOT_AT_VIP,
                    status.node(),
                    Excerpt.join("; ", elsewhere) + " (host mode), but " + status.node() + " holds "
                            + summarize(instances.getFirst().spec().addresses())
                            + ": clients of that address get no answer there",
                    "sudoedit " + status.configuration().file()
                            + "   # on each host, name the port in track.swarm.ports, with weight = -50; or make the service global, or tie it to its nodes");
        }
    }

    private static boolean hasLasted(HealStatus swarm, Duration time) {
        Instant since = swarm.stateSince();
        Instant latest = swarm.observedAt();
        return since != null && latest != null && since.plus(time).isBefore(latest);
    }

    private void checkOnceTask(ManagersStatus.Task task) {
        if (task.task() == ManagersStatus.MaintenanceTask.ONCE
                && !task.plan().equals(OnceKeeper.State.RUNNING.label())) {
            boolean frozen = task.plan().equals(OnceKeeper.State.FROZEN.label());
            add(
                    frozen ? Code.TASK_FROZEN : Code.TASK_NOT_GUARDED,
                    status.node(),
                    "on " + status.node() + ", " + task.explanation() + (frozen ? "" : "; it could run twice"),
                    "sudo holdfast heal status");
        }
    }

    /** Warns if one more failure loses the quorum. A Swarm with a single manager gets no warning, because that is obvious. */
    private void checkManagers(HealStatus swarm) {
        List<Manager> managers = swarm.managers();
        if (swarm.leader() == null || managers.size() < 2) {
            return;
        }
        Stream<Manager> reached =
                managers.stream().filter(manager -> manager.reachability().equals("reachable"));
        if (reached.count() <= managers.size() / 2 + 1) {
            add(
                    Code.NO_MANAGER_MAY_FAIL,
                    "swarm",
                    "no manager of the Swarm may fail now: " + (managers.size() / 2 + 1) + " of " + managers.size()
                            + " are needed, and no more are reachable",
                    "docker node ls");
        }
    }
}
