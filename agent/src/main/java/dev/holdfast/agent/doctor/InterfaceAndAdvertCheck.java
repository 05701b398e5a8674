package dev.holdfast.agent.doctor;

import dev.holdfast.agent.status.Problem;
import dev.holdfast.agent.status.ProblemKind;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.host.NetworkCard;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Checks an instance against the interfaces and the received adverts. */
final class InterfaceAndAdvertCheck {
    private static final int LARGEST_ID = 255;

    private InterfaceAndAdvertCheck() {}

    /**
     * What is wrong with the instance's interface.
     *
     * @param virtual the virtual addresses of all instances, which are no host's own
     */
    static List<Problem> card(InstanceSpec spec, List<NetworkCard> cards, Set<IpAddress> virtual, FixCommand setting) {
        String name = spec.interfaceName();
        Optional<NetworkCard> found =
                cards.stream().filter(card -> card.name().equals(name)).findFirst();
        if (found.isEmpty()) {
            String others = cards.stream().map(NetworkCard::name).collect(Collectors.joining(", "));
            return List.of(new Problem(
                    ProblemKind.INTERFACE_MISSING,
                    name,
                    spec.name() + ": this host has no interface " + name + "; it has " + others,
                    "ip link show   # then set the key interface of " + spec.name()));
        }
        NetworkCard card = found.get();
        if (!card.up()) {
            return List.of(new Problem(
                    ProblemKind.INTERFACE_DOWN,
                    name,
                    spec.name() + ": the interface " + name + " is down",
                    "ip link set " + name + " up"));
        }
        if (!card.carrier()) {
            return List.of(new Problem(
                    ProblemKind.NO_CARRIER,
                    name,
                    spec.name() + ": the interface " + name + " has no link; check the cable and the switch",
                    "ip link show " + name));
        }
        List<Problem> findings = new ArrayList<>();
        for (VipAddress vip : spec.addresses()) {
            if (spec.deviceOf(vip).equals(name)) {
                prefix(spec, vip, card, virtual, setting).ifPresent(findings::add);
            }
        }
        return findings;
    }

    private static Optional<Problem> prefix(
            InstanceSpec spec, VipAddress vip, NetworkCard card, Set<IpAddress> virtual, FixCommand setting) {
        List<VipAddress> around = card.addresses().stream()
                .filter(address -> !virtual.contains(address.address()))
                .filter(address -> address.networkContains(vip.address()))
                .toList();
        if (around.isEmpty()) {
            return vip.address().isLinkLocal()
                    ? Optional.empty()
                    : Optional.of(new Problem(
                            ProblemKind.NO_ADDRESS_IN_PREFIX,
                            spec.name(),
                            spec.name() + ": " + card.name() + " has no address of its own in the network of " + vip,
                            "ip address add ADDRESS/" + vip.prefixLength() + " dev " + card.name()));
        }
        boolean fits = vip.prefixLength() == vip.address().family().addressBytes() * 8
                || around.stream().anyMatch(address -> address.prefixLength() == vip.prefixLength());
        if (fits) {
            return Optional.empty();
        }
        VipAddress own = around.getFirst();
        return Optional.of(new Problem(
                ProblemKind.PREFIX_MISMATCH,
                spec.name(),
                spec.name() + ": the virtual address is " + vip + ", and " + card.name() + " has " + own
                        + ", with a different prefix length",
                setting.edit("write " + vip.address() + "/" + own.prefixLength())));
    }

    /** Whether others use the instance's id for other addresses, or two hosts are MASTER of it. */
    static List<Problem> wire(InstanceSpec spec, Collection<ObservedAdvert> heard, FixCommand setting) {
        int id = spec.virtualRouterId();
        Set<IpAddress> own = spec.addresses().stream().map(VipAddress::address).collect(Collectors.toUnmodifiableSet());
        List<Problem> findings = new ArrayList<>();
        Set<IpAddress> strangers = new TreeSet<>();
        Set<IpAddress> theirs = new TreeSet<>();
        Set<IpAddress> masters = new TreeSet<>();
        for (ObservedAdvert advert : heard) {
            if (advert.virtualRouterId() != id || advert.source().family() != spec.family()) {
                continue;
            }
            // In a cloud a hook moves the address, and adverts may have none.
            boolean same = own.isEmpty()
                    || advert.addresses().isEmpty()
                    || advert.addresses().stream().anyMatch(own::contains);
            if (!same) {
                strangers.add(advert.source());
                theirs.addAll(advert.addresses());
            } else if (advert.priority() > 0) {
                masters.add(advert.source());
            }
        }
        if (!strangers.isEmpty()) {
            findings.add(new Problem(
                    ProblemKind.VRID_IN_USE,
                    spec.name(),
                    spec.name() + ": " + joined(strangers) + " uses the virtual router id " + id + " on "
                            + spec.interfaceName() + " for " + joined(theirs),
                    setting.command(spec.name(), "virtual-router-id", free(heard, id)) + "   # on all hosts"));
        }
        if (masters.size() > 1) {
            findings.add(new Problem(
                    ProblemKind.TWO_MASTERS,
                    spec.name(),
                    spec.name() + ": " + joined(masters)
                            + " both advertise virtual router id " + id + " on " + spec.interfaceName()
                            + "; they don't hear each other",
                    "holdfast doctor   # on each of them: look for a firewall, different passwords or a cut network"));
        }
        return findings;
    }

    private static String joined(Set<IpAddress> addresses) {
        return addresses.stream().map(IpAddress::toString).collect(Collectors.joining(", "));
    }

    /** The first unused id after the taken one. */
    static int free(Collection<ObservedAdvert> heard, int taken) {
        Set<Integer> used = heard.stream().map(ObservedAdvert::virtualRouterId).collect(Collectors.toSet());
        int candidate = taken;
        do {
            candidate = candidate % LARGEST_ID + 1;
        } while (used.contains(candidate) && candidate != taken);
        return candidate;
    }
}
