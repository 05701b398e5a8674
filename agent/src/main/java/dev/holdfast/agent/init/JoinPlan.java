package dev.holdfast.agent.init;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.SharedSettings;
import dev.holdfast.agent.init.InitRefusedException.InitRefusal;
import dev.holdfast.agent.peers.ClusterAdverts;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.Inet6Address;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Works out this host's part of a cluster's settings. Pure.
 *
 * @param members the cluster's hosts
 * @param running the names of those that answer
 */
public record JoinPlan(MemberList members, List<String> running, HostSurvey host) {
    private static final int STEP = 10;

    /** {@return whether a member has an address of this host, so that it is this host or was} */
    public boolean isHere(Member member) {
        return host.has(member.details().addresses().stream()
                .limit(1)
                .map(IpAddress::parse)
                .toList());
    }

    /**
     * {@return this host's name} Hosts from one image have the same name, so it gets a number if another host has it.
     *
     * @param exact whether the operator chose it; it then replaces a silent member at another address
     */
    public String name(String wanted, boolean exact) throws InitRefusedException {
        if (exact && isTaken(wanted) && running.contains(wanted)) {
            throw new InitRefusedException(
                    InitRefusal.NAME_TAKEN, "another host is called " + wanted + "; choose another --node");
        }
        String name = wanted;
        for (int number = 2; !exact && isTaken(name); number++) {
            name = wanted + "-" + number;
        }
        return name;
    }

    private boolean isTaken(String name) {
        return members.entry(name)
                .filter(Member::present)
                .filter(member -> !isHere(member))
                .isPresent();
    }

    /** {@return the shared settings with this host's interfaces, priorities and unicast peers} */
    public SharedSettings settings(
            SharedSettings shared, String name, Optional<String> card, Optional<Integer> priority)
            throws ConfigException {
        SharedSettings own = shared;
        HoldfastConfig config = shared.load();
        for (InstanceSpec spec : config.vrrp().specs()) {
            List<Integer> reserved = config.vrrp().nodes().stream()
                    .flatMap(node -> shared.priorityOf(spec.name(), node).stream())
                    .toList();
            own = own.withRouter(
                    spec.name(),
                    card.orElseGet(() -> card(spec)),
                    priority.or(() -> shared.priorityOf(spec.name(), name)).orElseGet(() -> priority(name, reserved)),
                    ClusterAdverts.transport(spec, name, members));
        }
        return own;
    }

    /** The interface in the address's network; otherwise the one with the same name, or the usual one. */
    private String card(InstanceSpec spec) {
        boolean sameName = host.cards().stream().anyMatch(card -> card.name().equals(spec.interfaceName()));
        return spec.addresses().stream()
                .filter(vip ->
                        vip.options().device().isEmpty() && !vip.address().isLinkLocal())
                .map(VipAddress::address)
                .findFirst()
                .flatMap(vip -> InitDefaults.card(vip, host)
                        .filter(card ->
                                !sameName || card.addresses().stream().anyMatch(own -> own.networkContains(vip))))
                .map(InterfaceInfo::name)
                .orElse(spec.interfaceName());
    }

    /** A reinstalled host gets its priority back. A new one is the last in line. */
    private int priority(String name, List<Integer> reserved) {
        int lowest = Stream.concat(
                        reserved.stream(),
                        members.members().stream()
                                .map(member -> member.details().priority()))
                .min(Integer::compare)
                .orElse(100);
        return members.members().stream()
                .filter(member -> member.name().equals(name) || isHere(member))
                .map(member -> member.details().priority())
                .findFirst()
                .orElse(lowest > 2 * STEP ? lowest - STEP : Math.max(1, lowest - 1));
    }

    /** {@return where the agent finds the other members at its first start} */
    public List<String> seeds(String name) {
        return members.members().stream()
                .filter(member -> !member.name().equals(name) && !isHere(member))
                .flatMap(member -> member.details().endpoints().stream().limit(1))
                .map(at -> (at.getAddress() instanceof Inet6Address ? "[%s]:%s" : "%s:%s")
                        .formatted(at.getAddress().getHostAddress(), at.getPort()))
                .distinct()
                .toList();
    }

    /** Refuses to keep a configuration that shares no virtual router with the cluster. */
    public static void requireSameRouter(HoldfastConfig own, HoldfastConfig cluster) throws InitRefusedException {
        boolean shares = own.vrrp().specs().stream()
                .anyMatch(here -> cluster.vrrp().specs().stream()
                        .anyMatch(there -> here.virtualRouterId() == there.virtualRouterId()
                                && here.transport().getClass()
                                        == there.transport().getClass()
                                && !Collections.disjoint(
                                        ClusterAdverts.virtualAddresses(List.of(here)),
                                        ClusterAdverts.virtualAddresses(List.of(there)))));
        if (!shares && !own.vrrp().instances().isEmpty()) {
            throw new InitRefusedException(
                    InitRefusal.OTHER_CLUSTER,
                    "this host has a configuration with another address, virtual router id or transport than the cluster; --force replaces it");
        }
    }
}
