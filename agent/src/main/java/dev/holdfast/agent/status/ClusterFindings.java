package dev.holdfast.agent.status;

import dev.holdfast.agent.config.TrackerKind;
import dev.holdfast.agent.status.ClusterReport.Agent;
import dev.holdfast.agent.status.ClusterReport.Silence;
import dev.holdfast.agent.status.HostReport.Delivery;
import dev.holdfast.agent.status.HostReport.Instance;
import dev.holdfast.agent.status.SharedAddresses.Member;
import dev.holdfast.agent.text.Layout;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Causes;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.PriorityRange;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the reports of all hosts, and joins what is wrong between them to what each has found. Pure. */
public final class ClusterFindings {
    /** The most findings of one host, and also of all addresses. */
    static final int MAX_PER_HOST = 50;

    /** Two hosts may both be MASTER for a moment while one takes over. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(4);

    /** The skew is in whole seconds, and an answer may take two seconds. */
    private static final long TOLERATED_SKEW_SECONDS = 5;

    /** Hosts that differ in one of these don't hear each other. */
    private static final List<Map.Entry<String, Function<Instance, Object>>> MUST_AGREE = List.of(
            Map.entry("virtual router ids", Instance::vrid), Map.entry("VRRP versions", Instance::version),
            Map.entry("transports", instance -> instance.transport().label()),
                    Map.entry("intervals (ms)", Instance::advertIntervalMillis));

    private static final String END_MAINTENANCE = "Bring a host back into service: sudo holdfast maintenance off";

    private final List<Agent> agents;
    private final Instant now;
    private final long silent;
    private final List<Finding> found = new ArrayList<>();

    /** One cause gives one finding, even if it affects many addresses. */
    private final Map<Template, List<String>> addresses = new LinkedHashMap<>();

    /** A finding whose text is {@code before}, then the addresses, then {@code after}. */
    private record Template(Code code, String before, String after, String remedy) {}

    private ClusterFindings(List<Agent> agents, Instant now) {
        this.agents = agents;
        this.now = now;
        this.silent = agents.stream().filter(agent -> agent.status() == null).count();
    }

    /** {@return one entry for each fault} */
    static List<Finding> of(List<Agent> agents, Instant now) {
        ClusterFindings all = new ClusterFindings(
                agents.stream()
                        .filter(agent ->
                                agent.silence() != Silence.NOT_STARTED && agent.silence() != Silence.MAINTENANCE)
                        .toList(),
                now);
        all.compare();
        agents.forEach(all::addReported);
        if (agents.stream().anyMatch(Agent::inMaintenance)) {
            all.found.removeIf(each -> each.code() == Code.NOBODY_TAKES_OVER);
        }
        return Causes.fold(all.found);
    }

    private void addReported(Agent agent) {
        Stream.ofNullable(agent.status())
                .flatMap(status -> status.problems().stream())
                .flatMap(Finding::withItsEffects)
                .limit(MAX_PER_HOST)
                .map(each -> agent.self() ? each.foundHere(agent.name()) : each.toldBy(agent.name()))
                .map(each -> switch (each.code()) {
                    case SWARM_NO_LEADER -> ifCutOff(each);
                    case NODE_DOWN, NETWORK_BROKEN -> aboutItsHost(each, agent);
                    default -> each;
                })
                .filter(each -> !(agent.inMaintenance()
                        && each.code() == Code.SWARM_NO_LEADER
                        && each.subject().equals(agent.name())))
                .forEach(found::add);
    }

    /** A host that is cut off does not speak for the Swarm. */
    private Finding ifCutOff(Finding noLeader) {
        String text = noLeader.host() + " has no contact with the Swarm's leader, which ";
        return agents.stream()
                .filter(agent -> agent.freshSwarm(now).map(SwarmReport::leader).isPresent())
                .map(agent -> noLeader.about(noLeader.host(), text + agent.name() + " sees"))
                .findFirst()
                .orElse(noLeader);
    }

    /** The Swarm may have another name for a host. And a host that answers is not down, whatever a leader says. */
    private Finding aboutItsHost(Finding finding, Agent reporter) {
        Agent host = reporter.swarm().stream()
                .flatMap(swarm -> swarm.nodes().stream())
                .filter(node -> node.hostname().equals(finding.subject()))
                .flatMap(node ->
                        agents.stream().filter(agent -> agent.addresses().contains(node.address())))
                .findFirst()
                .or(() -> agents.stream()
                        .filter(agent -> agent.name().equals(finding.subject()))
                        .findFirst())
                .orElse(null);
        if (host == null) {
            return finding;
        }
        boolean answers = finding.code() == Code.NODE_DOWN && host.status() != null;
        return finding.about(
                host.name(), answers ? "the Swarm's leader does not hear Docker on " + host.name() : finding.text());
    }

    private void compare() {
        for (Agent agent : agents) {
            checkClock(agent);
            if (agent.status() == null) {
                addSilent(agent);
            }
        }
        checkLeaders();
        checkAlerts();
        checkServicesInMaintenance();
        Stream.of(SettingKey.values()).forEach(this::checkSetting);
        for (SharedAddresses each : SharedAddresses.of(agents)) {
            checkHolders(each);
            checkTransports(each);
            checkPriorities(each);
            checkWeights(each);
        }
        addresses.forEach((it, all) ->
                add(it.code(), all.getFirst(), it.before() + SharedAddresses.summarize(all) + it.after(), it.remedy()));
    }

    private void add(Code code, String subject, String text, String remedy) {
        found.add(new Finding(code, subject, Printable.shortLine(text), remedy));
    }

    private void add(Code code, String before, SharedAddresses shared, String after, String remedy) {
        Template template = new Template(code, before, after, remedy);
        if (addresses.size() < MAX_PER_HOST || addresses.containsKey(template)) {
            addresses.computeIfAbsent(template, _ -> new ArrayList<>()).addAll(shared.addresses());
        }
    }

    private void addSilent(Agent agent) {
        String host = agent.name();
        if (agent.self()) {
            add(Code.HOST_SILENT, host, "the agent here hangs: " + agent.error(), "sudo systemctl restart holdfast");
            return;
        }
        String text = host + " is " + agent.notResponding(now) + ": " + whySilent(agent)
                + ", or a firewall blocks the agents' port (usually 9652)";
        if (!isMember(agent)) {
            add(
                    Code.HOST_NOT_JOINED,
                    host,
                    text,
                    "Install Holdfast on " + host
                            + " and let it join. If it is gone for good, remove it from the Swarm and from the configuration.");
            return;
        }
        List<String> lost = agents.stream()
                .filter(other -> other.status() == null && isMember(other))
                .map(Agent::name)
                .sorted()
                .toList();
        boolean noneInService =
                agents.stream().filter(other -> other.status() != null).allMatch(Agent::inMaintenance);
        add(
                Code.HOST_SILENT,
                host,
                text,
                (noneInService ? END_MAINTENANCE + ". " : "") + "Switch on " + Layout.and(lost)
                        + ", or check the cable and that Holdfast runs there. For a host that is gone for good: sudo holdfast forget "
                        + (lost.size() == 1 ? host : "HOST"));
    }

    /** Other hosts are known only by an address from the Swarm or from adverts, or by a name in the priorities. */
    private static boolean isMember(Agent agent) {
        return !agent.node().isEmpty() && !agent.address().isEmpty();
    }

    private String whySilent(Agent agent) {
        if (agent.silence() == Silence.ONE_WAY) {
            return "it reported a moment ago, so Holdfast has just stopped there";
        }
        boolean advertises = agents.getFirst().instances().stream()
                // A host without a link still knows the last MASTER.
                .filter(instance -> instance.state() != VrrpState.FAULT)
                .flatMap(instance -> Stream.ofNullable(instance.master()))
                .anyMatch(master -> master.address().equals(agent.address()));
        if (advertises) {
            return "it is MASTER, but it runs keepalived or has not joined";
        }
        return "it is down, Holdfast does not run there" + (isMember(agent) ? "" : " or has not joined");
    }

    private void checkClock(Agent agent) {
        long skew = agent.clockSkewSeconds();
        if (Math.abs(skew) > TOLERATED_SKEW_SECONDS) {
            String text = "the clock of " + agent.name() + " is " + Math.abs(skew) + " s "
                    + (skew > 0 ? "ahead of" : "behind") + " this host's";
            add(Code.CLOCK_SKEW, agent.name(), text, "sudo timedatectl set-ntp true   # on both hosts");
        }
    }

    private void checkAlerts() {
        Map<Boolean, String> hosts = agents.stream()
                .flatMap(agent -> Stream.ofNullable(agent.status()))
                .sorted(Comparator.comparing(HostReport::node))
                .collect(Collectors.groupingBy(
                        HostReport::sendsAlerts, Collectors.mapping(HostReport::node, Collectors.joining(" and "))));
        if (hosts.size() > 1) {
            add(
                    Code.ALERTS_MISSING,
                    "alerts",
                    "alerts are not set on " + hosts.get(false) + ", so no message would tell you of the loss of "
                            + hosts.get(true),
                    "Give all hosts a URL with sudo holdfast set alerts URL, or copy alerts.command into the file of each.");
        }
    }

    /** Without a file that overrides it, hosts differ only for the moment that a change needs to spread. */
    private void checkSetting(SettingKey key) {
        Map<String, SettingStatus> byHost = new TreeMap<>();
        for (Agent agent : agents) {
            Stream.ofNullable(agent.status())
                    .flatMap(status -> status.settings().stream())
                    .filter(setting -> setting.key() == key)
                    .forEach(setting -> byHost.put(agent.name(), setting));
        }
        Map<String, List<String>> byValue = new TreeMap<>();
        byHost.forEach((host, setting) ->
                byValue.computeIfAbsent(setting.value(), _ -> new ArrayList<>()).add(host));
        List<String> own = byHost.entrySet().stream()
                .filter(host -> host.getValue().inFile()
                        && (byValue.size() > 1 || host.getValue().overridesCluster()))
                .map(Map.Entry::getKey)
                .toList();
        if (!own.isEmpty()) {
            String values = byValue.entrySet().stream()
                    .map(each -> each.getKey() + " on " + Layout.and(each.getValue()))
                    .collect(Collectors.joining("; "));
            add(
                    Code.SETTING_DIFFERS,
                    key.label(),
                    "the file on " + Layout.and(own) + " overrides the cluster's " + key.label() + ": " + values,
                    "Remove " + key.path() + " from the file on " + Layout.and(own)
                            + ", and reload there. To choose for all hosts: sudo holdfast set " + key.label()
                            + " VALUE");
        }
    }

    /** No host reports such an address as unserved, because a container is ready for it. */
    private void checkServicesInMaintenance() {
        List<String> out =
                agents.stream().filter(Agent::inMaintenance).map(Agent::name).toList();
        Stream.ofNullable(agents.getFirst().status())
                .flatMap(own -> own.serviceAddresses().stream())
                .filter(each -> each.holders().isEmpty() && !each.ready().isEmpty() && out.containsAll(each.ready()))
                .forEach(each -> add(
                        Code.NO_MASTER,
                        each.address(),
                        "no host holds " + each.address() + ", because it has a container only on "
                                + Layout.and(each.ready()),
                        END_MAINTENANCE));
    }

    private void checkLeaders() {
        Map<String, Map<String, String>> byCluster = new TreeMap<>();
        for (Agent agent : agents) {
            agent.freshSwarm(now)
                    .filter(SwarmReport::leads)
                    .ifPresent(swarm -> byCluster
                            .computeIfAbsent(swarm.clusterId(), _ -> new LinkedHashMap<>())
                            .put(swarm.nodeId(), agent.name()));
        }
        for (Map<String, String> leaders : byCluster.values()) {
            if (leaders.size() > 1) {
                add(
                        Code.TWO_LEADERS,
                        Finding.SWARM,
                        String.join(" and ", leaders.values())
                                + " each say that they lead this Swarm. An old leader stops that within a minute."
                                + " Otherwise the Swarm is split and its tasks may run twice",
                        """
                        docker node ls   # on each of them; if both still lead, keep the one with more nodes
                        docker service ls; docker secret ls; docker config ls   # on both: what only the other has will be lost
                        docker swarm leave --force   # on the other, after you have made that again; it stops the tasks there
                        docker swarm join-token manager   # on the one that you keep; run what it prints on the other""");
            }
        }
    }

    private void checkHolders(SharedAddresses shared) {
        List<Member> masters = shared.in(VrrpState.MASTER);
        List<Member> settled = masters.stream().filter(this::isSettled).toList();
        if (settled.size() > 1) {
            String who = hosts(settled) + (settled.size() == 2 ? " both hold " : " all hold ");
            String why = ", because they don't hear each other" + difference(settled);
            add(Code.TWO_MASTERS, who, shared, why, Advice.remedy(Code.TWO_MASTERS));
        }
        if (masters.isEmpty()
                && !agents.getFirst().hasNoChannel()
                && shared.heardMaster().isEmpty()
                && shared.members().stream().allMatch(this::isSettled)) {
            add(
                    Code.NO_MASTER,
                    silent == 0 ? "no host holds " : "no host that responds holds ",
                    shared,
                    "",
                    agents.stream().anyMatch(Agent::inMaintenance) ? END_MAINTENANCE : Advice.remedy(Code.NO_MASTER));
        }
        if (masters.size() == 1
                && agents.size() > 1
                && shared.next().isEmpty()
                && agents.stream().noneMatch(agent -> agent.silence() == Silence.ONE_WAY)) {
            long absent = shared.members().size() - 1 + silent;
            String why = absent == 0
                    ? ": only " + hosts(masters) + " is configured for it"
                    : ": " + absent + " of " + (absent + 1) + " hosts " + (absent == 1 ? "is" : "are")
                            + " not available" + (silent == 0 ? "" : ", unless keepalived runs there");
            add(Code.NOBODY_TAKES_OVER, "nobody would take over ", shared, why, Advice.remedy(Code.NOBODY_TAKES_OVER));
        }
    }

    private boolean isSettled(Member member) {
        return !now.isBefore(member.since().plus(SETTLE_TIME));
    }

    private static String difference(List<Member> members) {
        for (var setting : MUST_AGREE) {
            List<String> values = members.stream()
                    .map(member -> setting.getValue().apply(member.instance()).toString())
                    .toList();
            if (Set.copyOf(values).size() > 1) {
                return ": their " + setting.getKey() + " differ, " + String.join(" and ", values);
            }
        }
        return "";
    }

    /** A mix works only where multicast gets through, and that stays hidden until the roles change. */
    private void checkTransports(SharedAddresses shared) {
        String unicast = hosts(shared.where(instance -> instance.transport() == Delivery.UNICAST));
        String multicast = hosts(shared.where(instance -> instance.transport() == Delivery.MULTICAST));
        if (shared.in(VrrpState.MASTER).size() < 2 && !unicast.isEmpty() && !multicast.isEmpty()) {
            String why =
                    " may not hear each other after a take-over: unicast on " + unicast + ", multicast on " + multicast;
            add(Code.CONFIGURATION, "the hosts of ", shared, why, edit("use unicast on all hosts or on none"));
        }
    }

    private void checkPriorities(SharedAddresses shared) {
        for (int priority : shared.members().stream()
                .map(member -> member.instance().priority())
                .distinct()
                .toList()) {
            List<Member> equal = shared.where(instance -> instance.priority() == priority);
            if (equal.size() > 1) {
                String who = hosts(equal) + " have the same priority for ";
                String why = ", " + priority + ": their addresses decide which of them takes over";
                add(Code.DUPLICATE_PRIORITY, who, shared, why, edit("priority, on one of them"));
            }
        }
    }

    /** The host with the highest priority must be able to fall below another one, or its checks do nothing. */
    private void checkWeights(SharedAddresses shared) {
        List<Member> ranked = shared.members().stream()
                .sorted(Comparator.comparingInt(member -> -range(member).highest()))
                .toList();
        if (ranked.size() < 2 || silent > 0) {
            return;
        }
        Member first = ranked.getFirst();
        Member second = ranked.get(1);
        range(first)
                .neverFallsBelow(
                        first.host(),
                        range(second),
                        second.host(),
                        second.instance().preempt())
                .ifPresent(why -> add(
                        Code.WEIGHT_TOO_SMALL,
                        "a failed check can never move ",
                        shared,
                        ": " + why,
                        edit("weight, on all hosts")));
    }

    private static PriorityRange range(Member member) {
        return new PriorityRange(
                member.instance().priority(),
                member.instance().trackers().stream()
                        .filter(tracker -> tracker.kind() != TrackerKind.FILE)
                        .map(HostReport.Tracker::weight)
                        .toList());
    }

    /** The first agent is this host, so its file name is safe in a command. */
    private String edit(String what) {
        HostReport own = agents.getFirst().status();
        return "sudoedit "
                + (own == null ? "/etc/holdfast/holdfast.conf" : own.config().file()) + "   # " + what;
    }

    private static String hosts(List<Member> members) {
        return members.stream().map(Member::host).sorted().collect(Collectors.joining(" and "));
    }
}
