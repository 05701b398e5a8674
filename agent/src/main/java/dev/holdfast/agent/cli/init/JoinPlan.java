package dev.holdfast.agent.cli.init;

import dev.holdfast.agent.cluster.peers.ClusterAdvertisements;
import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.agent.cluster.survey.InitRefusedException;
import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.net.SocketAddresses;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the host-specific settings for {@code holdfast join}: this host's name, interfaces, VRRP priorities
 * and initial peers.
 *
 * @param members the cluster's current members
 * @param reachableMembers the names of the members whose agents respond
 * @param host the joining host
 */
public record JoinPlan(MemberList members, List<String> reachableMembers, HostSurvey host) {
    private static final int PRIORITY_STEP = 10;
    private static final int DEFAULT_PRIORITY = 100;

    /** Returns whether the member's first address belongs to this host, as it does when a host joins again. */
    public boolean isThisHost(Member member) {
        return host.hasAnyAddress(member.details().addresses().stream()
                .limit(1)
                .map(IpAddress::parse)
                .toList());
    }

    /**
     * Returns the name under which this host joins. Hosts cloned from one image share a host name, so a numeric
     * suffix is added if the name is taken.
     *
     * @param explicit whether the operator chose the name; it then gets no suffix and replaces an unreachable member
     * @throws InitRefusedException if the operator chose the name of another reachable member
     */
    public String chooseName(String requestedName, boolean explicit) throws InitRefusedException {
        if (explicit && isTaken(requestedName) && reachableMembers.contains(requestedName)) {
            throw new InitRefusedException(
                    InitRefusal.NAME_TAKEN,
                    "a running member is already named " + requestedName + "; choose a different name with --node");
        }
        String name = requestedName;
        for (int number = 2; !explicit && isTaken(name); number++) {
            name = requestedName + "-" + number;
        }
        return name;
    }

    private boolean isTaken(String name) {
        return members.entry(name)
                .filter(Member::isMember)
                .filter(member -> !isThisHost(member))
                .isPresent();
    }

    /**
     * Returns the shared settings with this host's interfaces, priorities and unicast peers filled in, and with a
     * longer down timer on Wi-Fi.
     *
     * @param interfaceName the interface that the operator chose, if any
     * @param priority the priority that the operator chose, if any
     */
    public SharedSettings adaptSettings(
            SharedSettings shared, String name, Optional<String> interfaceName, Optional<Integer> priority)
            throws ConfigException {
        SharedSettings adapted = shared;
        HoldfastConfig config = shared.load();
        for (InstanceSpec spec : config.vrrp().specs()) {
            // The file may assign priorities by host name, also to hosts that have not joined yet.
            List<Integer> reserved = config.vrrp().nodes().stream()
                    .flatMap(node -> shared.priorityOf(spec.name(), node).stream())
                    .toList();
            String chosenInterface = interfaceName.orElseGet(() -> chooseInterface(spec));
            int chosenPriority = priority.or(() -> shared.priorityOf(spec.name(), name))
                    .orElseGet(() -> choosePriority(name, reserved));
            adapted = adapted.withInstance(
                    spec.name(), chosenInterface, chosenPriority, ClusterAdvertisements.transport(spec, name, members));
            if (Host.isWireless(chosenInterface) && !spec.hasExtendedDownTimer()) {
                adapted = adapted.withDownTimer(spec, WifiTiming.downTimerAdvertisements(spec.advertisementInterval()));
            }
        }
        return adapted;
    }

    /**
     * Prefers the interface in the VIP's subnet, then the interface with the same name as on the member,
     * and then this host's default interface.
     */
    private String chooseInterface(InstanceSpec spec) {
        boolean hasSameName =
                host.interfaces().stream().anyMatch(nic -> nic.name().equals(spec.interfaceName()));
        // An address that is link-local or is bound to another device reveals nothing about the VRRP interface.
        Optional<IpAddress> firstVip = spec.addresses().stream()
                .filter(vip ->
                        vip.options().device().isEmpty() && !vip.address().isLinkLocal())
                .map(VipAddress::address)
                .findFirst();
        if (firstVip.isEmpty()) {
            return spec.interfaceName();
        }
        IpAddress vip = firstVip.get();
        Optional<InterfaceInfo> inSubnetOrDefault = InitDefaults.findInterface(vip, host);
        if (inSubnetOrDefault.isEmpty()) {
            return spec.interfaceName();
        }
        InterfaceInfo candidate = inSubnetOrDefault.get();
        boolean inSubnet = candidate.addresses().stream().anyMatch(own -> own.networkContains(vip));
        if (inSubnet) {
            return candidate.name();
        }
        return hasSameName ? spec.interfaceName() : candidate.name();
    }

    /**
     * Returns a reinstalled host's previous priority, or for a new host a priority below all others.
     *
     * @param reserved the priorities that the configuration file assigns to hosts by name
     */
    private int choosePriority(String name, List<Integer> reserved) {
        List<Integer> usedPriorities = new ArrayList<>(reserved);
        for (Member member : members.members()) {
            if (member.name().equals(name) || isThisHost(member)) {
                return member.details().priority();
            }
            usedPriorities.add(member.details().priority());
        }
        int lowest = usedPriorities.stream().min(Integer::compare).orElse(DEFAULT_PRIORITY);
        // Near the bottom of the range, steps of one leave room for more hosts.
        return lowest > 2 * PRIORITY_STEP ? lowest - PRIORITY_STEP : Math.max(1, lowest - 1);
    }

    /** Returns {@code ADDRESS:PORT} of each other member, for the agent to contact at its first start. */
    public List<String> seeds(String name) {
        return members.members().stream()
                .filter(member -> !member.name().equals(name) && !isThisHost(member))
                .flatMap(member -> member.details().endpoints().stream().limit(1))
                .map(SocketAddresses::format)
                .distinct()
                .toList();
    }

    /** Refuses to keep a configuration that has VRRP instances, but shares none of them with the cluster. */
    public static void requireSameRouter(HoldfastConfig own, HoldfastConfig cluster) throws InitRefusedException {
        boolean sharesRouter = own.vrrp().specs().stream()
                .anyMatch(local -> cluster.vrrp().specs().stream().anyMatch(remote -> isSameRouter(local, remote)));
        if (!sharesRouter && !own.vrrp().instances().isEmpty()) {
            throw new InitRefusedException(
                    InitRefusal.OTHER_CLUSTER,
                    "this host's configuration has a different VIP, virtual router ID or"
                            + " transport (multicast or unicast) than the cluster; use --force to replace it");
        }
    }

    private static boolean isSameRouter(InstanceSpec local, InstanceSpec remote) {
        boolean sharesAddress = !Collections.disjoint(
                ClusterAdvertisements.virtualAddresses(List.of(local)),
                ClusterAdvertisements.virtualAddresses(List.of(remote)));
        return sharesAddress
                && local.virtualRouterId() == remote.virtualRouterId()
                && local.transport().getClass() == remote.transport().getClass();
    }
}
