package dev.holdfast.swarm.core.peer;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * The hosts of a cluster. Every agent keeps a copy and merges the others' into it, in any order. So one host can make a
 * change, also while others are away. Pure.
 *
 * @param entries by name, with the forgotten hosts
 * @param signing never goes back
 * @param addresses what labels may name, with the addresses that were taken back
 * @param settings at most one for each key
 */
public record MemberList(
        List<Member> entries, Signing signing, List<AllowedAddress> addresses, List<ClusterSetting> settings) {
    /** The list of an agent that knows nobody. */
    public static final MemberList EMPTY = new MemberList(List.of(), Signing.OFF, List.of(), List.of());

    /** The list must fit into one message. Further names are ignored. */
    public static final int MAX_ENTRIES = 128;

    /** The steps to signed adverts. Hosts that are one step apart still hear each other. */
    public enum Signing {
        /** Signed adverts are understood, but not sent. */
        OFF,
        /** They are sent, but not required. */
        STARTED,
        /** All members send them, so others are refused. */
        REQUIRED
    }

    public MemberList {
        SortedMap<String, Member> byName = new TreeMap<>();
        for (Member entry : entries) {
            if (byName.size() < MAX_ENTRIES || byName.containsKey(entry.name())) {
                byName.merge(entry.name(), entry, Member::merge);
            }
        }
        entries = List.copyOf(byName.values());
        SortedMap<String, AllowedAddress> byAddress = new TreeMap<>();
        for (AllowedAddress entry : addresses) {
            if (byAddress.size() < MAX_ENTRIES || byAddress.containsKey(entry.address())) {
                byAddress.merge(entry.address(), entry, AllowedAddress::merge);
            }
        }
        addresses = List.copyOf(byAddress.values());
        SortedMap<SettingKey, ClusterSetting> byKey = new TreeMap<>();
        settings.forEach(setting -> byKey.merge(setting.key(), setting, BinaryOperator.maxBy(ClusterSetting.AGE)));
        settings = List.copyOf(byKey.values());
    }

    /** {@return the cluster's setting, if one was ever made} */
    public Optional<ClusterSetting> setting(SettingKey key) {
        return settings.stream().filter(setting -> setting.key() == key).findFirst();
    }

    /**
     * {@return the list with a changed setting}
     *
     * @param epochMillis lets the later change win, also if its host has missed earlier ones
     */
    public MemberList set(SettingKey key, String value, String host, long epochMillis) {
        long generation = Math.max(
                epochMillis,
                setting(key).map(old -> increment(old.generation())).orElse(0L));
        return merge(new MemberList(
                List.of(), signing, List.of(), List.of(new ClusterSetting(key, value, generation, host))));
    }

    /** Saturates, because another host may have sent any number. */
    private static long increment(long counter) {
        return counter == Long.MAX_VALUE ? counter : counter + 1;
    }

    /**
     * {@return a new list with only these members} Addresses and settings stay in use. Counters start again, so that all can be changed.
     *
     * @param epochMillis a setting from before this time keeps its generation, so that it still wins against older ones
     */
    public MemberList renewed(Set<String> keep, long epochMillis) {
        return new MemberList(
                members().stream()
                        .filter(member -> keep.contains(member.name()))
                        .map(member -> new Member(member.name(), 1, 0, member.details(), member.maintenance()))
                        .toList(),
                signing,
                allowed().stream()
                        .map(entry -> new AllowedAddress(entry.address(), entry.routerId(), 1))
                        .toList(),
                settings.stream()
                        .map(old -> old.generation() <= epochMillis
                                ? old
                                : new ClusterSetting(old.key(), old.value(), 1, old.setBy()))
                        .toList());
    }

    /** {@return the list in which this host is in maintenance, or is not} */
    public MemberList withMaintenance(String name, boolean on) {
        return entry(name)
                .filter(old -> old.maintenance() != on)
                .map(old -> with(new Member(name, old.generation(), increment(old.revision()), old.details(), on)))
                .orElse(this);
    }

    /** {@return the addresses that labels may name} */
    public List<AllowedAddress> allowed() {
        return addresses.stream()
                .filter(AllowedAddress::present)
                .limit(AllowedAddress.MAX)
                .toList();
    }

    /** {@return whether labels may name this address} */
    public boolean allows(InetAddress address) {
        return allowed().stream().anyMatch(entry -> entry.address().equals(address.getHostAddress()));
    }

    /** {@return the list in which labels may name this address, unless it is full} */
    public MemberList allow(InetAddress address, int routerId) {
        return allows(address) || allowed().size() == AllowedAddress.MAX ? this : toggle(address, routerId);
    }

    /** {@return the list in which they may not} */
    public MemberList disallow(InetAddress address) {
        return allows(address) ? toggle(address, 1) : this;
    }

    private MemberList toggle(InetAddress address, int routerId) {
        String text = address.getHostAddress();
        long generation = addresses.stream()
                .filter(entry -> entry.address().equals(text))
                .mapToLong(AllowedAddress::generation)
                .findFirst()
                .orElse(0);
        return merge(new MemberList(
                List.of(), signing, List.of(new AllowedAddress(text, routerId, increment(generation))), List.of()));
    }

    /** {@return the entries that are not forgotten} */
    public List<Member> members() {
        return entries.stream().filter(Member::present).toList();
    }

    /** {@return the entry with this name, also a forgotten one} */
    public Optional<Member> entry(String name) {
        return entries.stream().filter(entry -> entry.name().equals(name)).findFirst();
    }

    /** {@return whether a member has this name} */
    public boolean has(String name) {
        return entry(name).filter(Member::present).isPresent();
    }

    /** {@return whether a member or a forgotten host has this address} */
    public boolean knows(InetAddress address) {
        return entries.stream().anyMatch(entry -> entry.details().has(address));
    }

    /** {@return whether only forgotten hosts have this address} */
    public boolean forgot(InetAddress address) {
        return knows(address)
                && members().stream().noneMatch(member -> member.details().has(address));
    }

    /** {@return the newest of both lists} */
    public MemberList merge(MemberList other) {
        return new MemberList(
                        Stream.concat(entries.stream(), other.entries.stream()).toList(),
                        signing,
                        Stream.concat(addresses.stream(), other.addresses.stream())
                                .toList(),
                        Stream.concat(settings.stream(), other.settings.stream())
                                .toList())
                .atLeast(other.signing);
    }

    /** {@return the list with a new or reinstalled host} It replaces a member at the same address. */
    public MemberList join(String name, Member.Details details) {
        MemberList next = this;
        for (Member member : members()) {
            if (member.details().samePlaceAs(details)) {
                next = next.forget(member.name());
            }
        }
        return next.admit(name, details);
    }

    private MemberList admit(String name, Member.Details details) {
        long generation = entry(name)
                .map(old -> increment(old.present() ? increment(old.generation()) : old.generation()))
                .orElse(1L);
        return with(new Member(name, generation, 0, details, false));
    }

    /** {@return the list with what a running agent says about itself} A forgotten host that runs is a member again. */
    public MemberList describe(String name, Member.Details details) {
        Member old = entry(name).orElse(null);
        if (old == null) {
            return join(name, details);
        }
        if (!old.present()) {
            return admit(name, details);
        }
        return old.details().equals(details)
                ? this
                : with(new Member(name, old.generation(), increment(old.revision()), details, old.maintenance()));
    }

    /** {@return the list without this member} */
    public MemberList forget(String name) {
        return entry(name)
                .filter(Member::present)
                .map(old -> with(new Member(name, increment(old.generation()), 0, old.details(), false)))
                .orElse(this);
    }

    private MemberList with(Member entry) {
        return merge(new MemberList(List.of(entry), signing, List.of(), List.of()));
    }

    /** {@return the list at this step of signing, unless it is further} */
    public MemberList atLeast(Signing step) {
        return step.compareTo(signing) > 0 ? new MemberList(entries, step, addresses, settings) : this;
    }

    /** {@return the list that requires signed adverts, once all members send them} */
    public MemberList finishSigning() {
        return signing == Signing.STARTED
                        && members().stream()
                                .allMatch(member -> member.details().signs())
                ? atLeast(Signing.REQUIRED)
                : this;
    }
}
