package dev.holdfast.agent.monitoring.status.cluster;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.Step;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.monitoring.status.host.ServicesReport;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.world.nodes.HostIdentity;
import dev.holdfast.vrrp.election.VrrpState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reports of all hosts and the problems of the cluster, as served by {@code /api/v1/cluster} and {@code holdfast
 * status --all}. The component names are the JSON keys.
 *
 * @param agents one entry for each known host, this host first
 * @param problems the problems of the individual hosts and of the cluster as a whole, with effects nested under their
 *     causes
 * @param serviceList the Swarm's services, from the host that has the most current list; empty if no manager has
 *     reported them
 * @param at when the report was created
 * @param presence the hosts, which are derived from {@code agents} and therefore not serialized
 */
public record ClusterReport(
        List<Agent> agents,
        List<Finding> problems,
        List<AddressHolder> addresses,
        Optional<ServiceList> serviceList,
        Instant at,
        @JsonIgnore Presence presence) {
    /** The summary can be short, because the full list of problems follows it. */
    private static final int MAX_HEADLINES = 3;

    @JsonCreator
    public ClusterReport(
            @JsonProperty("agents") List<Agent> agents,
            @JsonProperty("problems") List<Finding> problems,
            @JsonProperty("addresses") List<AddressHolder> addresses,
            @JsonProperty("serviceList") Optional<ServiceList> serviceList,
            @JsonProperty("at") Instant at) {
        this(agents, problems, addresses, serviceList, at, HostJoin.of(agents, at));
    }

    /**
     * The result of polling one agent: either a {@code status} or an {@code error}. The {@link Host} adds what follows
     * from the other agents' reports.
     *
     * @param address the agent's address, if known; "this host" for the local agent
     * @param node the name of a remote agent, if known
     * @param self whether this is the local agent
     * @param clockSkewSeconds how far the agent's clock is ahead of this host's
     * @param unreachableReason why the status is missing, if there is an explanation other than a failed host
     * @param answeredAt when an unreachable agent last responded, if known
     */
    @JsonInclude(NON_ABSENT)
    public record Agent(
            @JsonInclude Optional<String> address,
            Optional<String> node,
            boolean self,
            Optional<HostReport> status,
            long clockSkewSeconds,
            Optional<String> error,
            Optional<UnreachableReason> unreachableReason,
            Optional<Instant> answeredAt) {

        /** Returns the entry for this host. The status is empty if the agent's event loop does not respond. */
        public static Agent local(Optional<HostReport> status) {
            Optional<String> error =
                    status.isPresent() ? Optional.empty() : Optional.of("its event loop is not responding");
            return new Agent(
                    Optional.of("this host"),
                    /* node= */ Optional.empty(),
                    /* self= */ true,
                    status,
                    /* clockSkewSeconds= */ 0,
                    error,
                    /* unreachableReason= */ Optional.empty(),
                    /* answeredAt= */ Optional.empty());
        }

        /** Returns the entry for another agent that has delivered its report. */
        public static Agent responding(Optional<String> address, HostReport status, long clockSkewSeconds) {
            return new Agent(
                    address,
                    Optional.of(status.node()),
                    /* self= */ false,
                    Optional.of(status),
                    clockSkewSeconds,
                    /* error= */ Optional.empty(),
                    /* unreachableReason= */ Optional.empty(),
                    /* answeredAt= */ Optional.empty());
        }

        /** Returns the entry for another agent that has delivered no report. */
        public static Agent unreachable(Optional<String> address, Optional<String> node, String error) {
            return new Agent(
                    address,
                    node,
                    /* self= */ false,
                    /* status= */ Optional.empty(),
                    /* clockSkewSeconds= */ 0,
                    Optional.of(error),
                    /* unreachableReason= */ Optional.empty(),
                    /* answeredAt= */ Optional.empty());
        }

        public Agent withUnreachableReason(UnreachableReason reason) {
            return new Agent(address, node, self, status, clockSkewSeconds, error, Optional.of(reason), answeredAt);
        }

        /** Returns a copy with the time at which the agent last responded. */
        public Agent withLastAnswer(Instant time) {
            return new Agent(
                    address, node, self, status, clockSkewSeconds, error, unreachableReason, Optional.of(time));
        }

        /** Returns the agent's name for display, or its address if the name is unknown. */
        public String name() {
            return status.map(HostReport::node).or(() -> node).or(() -> address).orElse("");
        }

        public boolean isResponding() {
            return status.isPresent();
        }

        public boolean isUnreachableBecause(UnreachableReason... anyOf) {
            return unreachableReason.filter(List.of(anyOf)::contains).isPresent();
        }

        /** Returns whether another host has joined the cluster. Otherwise only its name or its address is known. */
        public boolean isMember() {
            return node.isPresent() && address.isPresent();
        }

        public List<InstanceReport> instances() {
            return status.map(report -> report.vrrp().instances()).orElse(List.of());
        }

        /** Returns the polled address, followed by the addresses that the host has reported. */
        public List<String> addresses() {
            List<String> reported =
                    status.map(report -> report.network().addresses()).orElse(List.of());
            return Stream.concat(address.stream(), reported.stream()).toList();
        }

        /** Returns the agent's view of the cluster's Swarm. A host in a different Swarm has none. */
        public Optional<SwarmReport> swarm() {
            return reportsDifferentSwarm() ? Optional.empty() : status.flatMap(HostReport::swarm);
        }

        /** Returns the ID that the agent reports for its node in the cluster's Swarm. */
        public Optional<String> nodeId() {
            return swarm().flatMap(swarm -> swarm.membership().nodeId());
        }

        /** Returns whether a VRRP instance of this agent currently receives advertisements from the other one. */
        boolean receivesAdvertisementsFrom(Agent other) {
            return instances().stream()
                    // An instance in FAULT still remembers the last MASTER, which may be gone.
                    .filter(instance -> instance.state() != VrrpState.FAULT)
                    .flatMap(instance -> instance.master().stream())
                    .anyMatch(master -> other.address().equals(Optional.of(master.address())));
        }

        boolean reportsDifferentSwarm() {
            return status.stream()
                    .flatMap(report -> report.problems().stream())
                    .anyMatch(finding -> finding.code() == FindingCode.DIFFERENT_SWARM);
        }

        /** Returns whether the agent reports that its Docker daemon is in no state to vote in the cluster's Swarm. */
        boolean cannotVote() {
            return reportsDifferentSwarm()
                    || swarm().map(SwarmReport::lastPoll)
                            // A daemon that is slow, or that denies access to its socket, may well be voting.
                            .filter(poll -> poll.fault().stream().allMatch(ConnectionFault.NOT_RUNNING::equals))
                            .flatMap(SwarmReport.LastPoll::state)
                            .filter(state -> state.isOutOfOrder() || state == SwarmState.LOCKED)
                            .isPresent();
        }

        /** Returns the agent's view of the Swarm, unless that view is stale because Docker hangs. */
        Optional<SwarmReport> freshSwarm(Instant now) {
            return swarm().filter(swarm -> !swarm.isStale(now.plusSeconds(clockSkewSeconds)));
        }

        /** Returns whether the agent has no cluster token, and so cannot contact other agents. */
        public boolean lacksPeerChannel() {
            return status.isPresent() && !status.get().peers().enabled();
        }

        /** Returns whether the node could run on this agent's host. {@link Host#nodes} also considers the other agents. */
        public boolean hostsNode(SwarmMembership.Node swarmNode) {
            HostIdentity identity = HostIdentity.ofAgent(name(), nodeId(), addresses());
            return swarmNode
                    .identity()
                    .findAgent(List.of(this), _ -> identity, List.of())
                    .isPresent();
        }

        /** Returns whether an operator has taken the host out of service. */
        public boolean isInMaintenance() {
            return status.map(HostReport::maintenance).orElse(isUnreachableBecause(UnreachableReason.MAINTENANCE));
        }

        private Agent withoutServiceList() {
            return new Agent(
                    address,
                    node,
                    self,
                    status.map(HostReport::withoutServiceList),
                    clockSkewSeconds,
                    error,
                    unreachableReason,
                    answeredAt);
        }
    }

    /** An explanation for a missing status, other than a failed host. */
    public enum UnreachableReason implements LabeledEnum {
        /** The host has joined the cluster, but its agent has never run. */
        NOT_STARTED,
        /** An operator has taken the host out of service. */
        MAINTENANCE,
        /** The agent was stopped within the last few minutes, or its host has just joined. */
        EXPECTED_BACK,
        /** The agent responds, but this version cannot read its status. */
        NOT_UNDERSTOOD,
        /** The agent's heartbeats arrive, but its status comes too late. */
        SLOW,
        /** This host cannot connect to the agent, but the agent's heartbeats still arrive. */
        ONE_WAY
    }

    /** A group of VIPs, the host that owns them, and the host that would take them over. */
    public record AddressHolder(List<String> addresses, Optional<String> holder, Optional<String> next) {
        static AddressHolder of(AddressGroup group) {
            return new AddressHolder(
                    group.addresses(), firstHost(group.membersIn(VrrpState.MASTER)), firstHost(group.successors()));
        }

        private static Optional<String> firstHost(List<AddressGroup.Member> members) {
            return members.stream().findFirst().map(AddressGroup.Member::host);
        }
    }

    /** Compares the agents' reports. The first agent must be this host. */
    public static ClusterReport of(List<Agent> agents, Instant now) {
        List<Agent> withoutServices =
                agents.stream().map(Agent::withoutServiceList).toList();
        Presence presence = HostJoin.of(withoutServices, now);
        List<Finding> problems = ClusterFindings.of(presence);
        List<AddressHolder> holders =
                AddressGroup.of(agents).stream().map(AddressHolder::of).toList();
        return new ClusterReport(
                withoutServices, problems, holders, selectServiceList(agents, presence, problems), now, presence);
    }

    /** Selects the best list among the hosts' reports, and corrects it for what its source cannot know. */
    private static Optional<ServiceList> selectServiceList(
            List<Agent> agents, Presence presence, List<Finding> problems) {
        Set<String> downHosts =
                presence.down().stream().flatMap(host -> host.names().stream()).collect(Collectors.toSet());
        Set<String> faulty = ServiceList.namesOfFaulty(problems.stream().flatMap(Finding::flatten));
        // During a split-brain, the tasks that one side misses may be running on the other.
        Predicate<ServiceList.Service> mayRunElsewhere =
                service -> presence.isSplit() && service.lacksTasks() && !faulty.contains(service.name());
        Optional<ServiceList> outdated = Optional.empty();
        for (Agent agent : agents) {
            Optional<ServiceList> list = agent.status().flatMap(HostReport::serviceList);
            if (list.isPresent()
                    && list.get().current()
                    && agent.freshSwarm(presence.now()).isPresent()) {
                return Optional.of(list.get().reassess(/* isCurrent= */ true, downHosts, mayRunElsewhere));
            }
            outdated = outdated.isPresent() ? outdated : list;
        }
        return outdated.map(list -> list.reassess(/* isCurrent= */ false, downHosts, mayRunElsewhere));
    }

    /** Returns the rows of the host table, sorted by address. */
    @JsonProperty
    public List<Host> hosts() {
        return presence.allHosts()
                .sorted(Comparator.comparing(Host::address, AddressGroup.BY_ADDRESS))
                .toList();
    }

    /** Returns the state of the Swarm, or empty if none of the hosts is in a Swarm. */
    @JsonProperty
    public Optional<SwarmOverview> swarm() {
        return SwarmOverview.of(presence);
    }

    /** Returns the title of a finding, or one title for all hosts that are down if it is about one of them. */
    public String headline(Finding finding) {
        int down = presence.down().size();
        return isAboutDownHost(finding) && down > 1
                ? down + " of " + agents.size() + " hosts are down"
                : finding.title();
    }

    public boolean isAboutDownHost(Finding finding) {
        return finding.code() == FindingCode.HOST_UNREACHABLE
                && presence.down().stream().anyMatch(host -> host.name().equals(finding.subject()));
    }

    /** Returns a sentence that names the owner of each VIP that has one. */
    public Stream<String> describeOwners() {
        Stream<String> configured = addresses.stream()
                .filter(group -> group.holder().isPresent())
                .map(group -> Excerpt.join(", ", group.addresses()) + " is on "
                        + group.holder().orElseThrow() + ".");
        Stream<String> ofServices = presence.self().status().stream()
                .flatMap(local -> local.vrrp().serviceAddresses().stream())
                .filter(address -> !address.holders().isEmpty())
                .map(address -> address.address() + " is on " + TextFormat.joinWithAnd(address.holders()) + ".");
        return Stream.concat(configured, ofServices);
    }

    /** Returns the name of the host that owns the VIP, which may be a service VIP, or empty if none is known to. */
    public Optional<String> findOwner(String vip) {
        Stream<String> configured = addresses.stream()
                .filter(group -> group.addresses().contains(vip))
                .flatMap(group -> group.holder().stream());
        Stream<String> ofService = presence.self().status().stream()
                .flatMap(local -> local.vrrp().serviceAddresses().stream())
                .filter(address -> address.address().equals(vip))
                .flatMap(address -> address.holders().stream());
        return Stream.concat(configured, ofService).findFirst();
    }

    /**
     * Returns whether a host's heartbeats arrive although this host cannot connect to it, which points to a firewall.
     */
    public boolean hasOneWayHost() {
        return agents.stream().anyMatch(agent -> agent.isUnreachableBecause(UnreachableReason.ONE_WAY));
    }

    /** Returns the first line of {@code holdfast status}, which sums up what is wrong. Empty without errors. */
    @JsonProperty
    public Optional<String> summary() {
        if (presence.isIsolated()) {
            // An isolated host cannot tell what is wrong with the other hosts.
            return problems.stream().findFirst().map(cause -> cause.title() + ".");
        }
        List<String> sentences = new ArrayList<>(problems.stream()
                .flatMap(Finding::withVisibleEffects)
                .filter(finding -> finding.isError() || finding.code() == FindingCode.RECOVERY_IN_PROGRESS)
                .map(finding -> headline(finding) + ".")
                .distinct()
                .limit(MAX_HEADLINES)
                .toList());
        describeStoppedServices().ifPresent(sentences::add);
        return sentences.isEmpty() ? Optional.empty() : Optional.of(String.join(" ", sentences));
    }

    /**
     * Returns the commands with which a person can make the decision that a recovery is waiting for. Each is a line
     * for the host that it is meant for. Other remedies are left out, because they depend on the steps around them.
     */
    @JsonProperty
    public List<String> awaitedCommands() {
        return findings()
                .filter(finding -> finding.isProblem() && finding.isWaitingForPerson())
                .flatMap(finding -> HostCommands.adapt(
                        finding.steps().stream()
                                .filter(step -> step.command().matches("sudo (holdfast heal|docker swarm unlock).*"))
                                .map(step -> new Step("", step.command(), step.comment()).line())
                                .toList(),
                        finding)
                        .stream())
                .distinct()
                .toList();
    }

    /**
     * Names the services that stopped when the quorum was lost. Without a leader, there are no findings about services.
     */
    public Optional<String> describeStoppedServices() {
        if (presence.hasLeader()) {
            return Optional.empty();
        }
        return presence.views()
                .filter(swarm -> swarm.is(SwarmState.NO_LEADER))
                .flatMap(swarm -> swarm.services().stream())
                .map(ServicesReport::missing)
                .filter(names -> !names.isEmpty())
                .findFirst()
                .map(names -> Printable.shortLine("Not running: " + String.join(", ", names) + "."));
    }

    /** Returns whether any host has a finding with that code, be it a cause, an effect or a note. */
    public boolean has(FindingCode code) {
        return findings().anyMatch(finding -> finding.code() == code);
    }

    /** Returns whether any host reports that it has no leader, even if the others have one. */
    public boolean reportsMissingLeader() {
        return has(FindingCode.SWARM_NO_LEADER);
    }

    /** Returns all agents except the local one. */
    public List<Agent> peers() {
        return agents.subList(1, agents.size());
    }

    /**
     * Returns the path of this host's configuration file. It is empty if the local agent has delivered no status, or
     * is still starting and has not applied a file yet.
     */
    public Optional<String> configFile() {
        return agents.getFirst().status().map(report -> report.config().file()).filter(file -> !file.isEmpty());
    }

    /** Returns all findings as a flat stream of causes and effects. */
    public Stream<Finding> findings() {
        return problems.stream().flatMap(Finding::flatten);
    }

    /** Returns the names of the hosts that do not respond, and whose absence is not planned. */
    @JsonProperty
    public List<String> lost() {
        return presence.hostsWhere(Host::isLost).stream().map(Host::name).toList();
    }

    /** Returns whether all hosts and services were checked, so that no problem can be hidden. */
    @JsonProperty
    public boolean measured() {
        return !presence.lacksReports()
                && !presence.hasBrokenLink()
                && !presence.isSplit()
                && !isLeaderless()
                && !has(FindingCode.SERVICE_STARTING)
                && !has(FindingCode.CHECK_PENDING)
                && !has(FindingCode.RECOVERY_IN_PROGRESS);
    }

    /** Returns whether no manager has a current list of the services, although there is a leader. */
    public boolean lacksServiceList() {
        return presence.hasLeader() && serviceList.filter(ServiceList::current).isEmpty();
    }

    /** Returns whether there is a Swarm, and no host can list its nodes and services now. */
    public boolean isLeaderless() {
        boolean hasManager = presence.views().anyMatch(SwarmReport::isManager);
        return !presence.hasLeader() && (hasManager || reportsMissingLeader() || has(FindingCode.DOCKER_DOWN));
    }
}
