package dev.holdfast.swarm.core.peer;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The replicated state of a Holdfast cluster: its hosts, the VIPs that containers may claim, and the cluster-wide
 * settings.
 *
 * <p>Every agent keeps a replica, and {@linkplain #merge merges} the other agents' replicas into it. The result does
 * not depend on the order of the merges (the list is a state-based CRDT), so any host can make a change even while
 * others are down. Only a full list depends on the order, because it keeps the entries that arrived first. The list is
 * immutable, and each change returns a copy.
 *
 * <p>When two replicas disagree about an entry, the one with the higher <em>generation</em> wins. For a setting, the
 * generation is the time of the change. For a host or a VIP, it counts the additions and removals: a host has
 * generation 1 when it joins, 2 when it is forgotten, and 3 when it joins again. An odd generation therefore means
 * present. An entry with an even one is a <em>tombstone</em>, which is kept so that a stale replica cannot add the
 * entry again. Changes to a host that stays a member, such as entering maintenance, increment its <em>revision</em>
 * instead, which decides between equal generations.
 *
 * @param entries the hosts, sorted by name, including tombstones of forgotten hosts
 * @param signing the stage of the rollout of signed advertisements, which only advances
 * @param addresses the VIPs that containers may claim, including tombstones of revoked VIPs
 * @param settings the cluster-wide settings, at most one for each key
 */
@RecordBuilder
public record MemberList(
        List<Member> entries, Signing signing, List<AllowedAddress> addresses, List<ClusterSetting> settings)
        implements MemberListBuilder.With {
    public static final MemberList EMPTY = new MemberList(List.of(), Signing.OFF, List.of(), List.of());

    /**
     * The maximum number of hosts, and of VIPs, so that the list fits into one message. Further entries are ignored.
     */
    public static final int MAX_ENTRIES = 128;

    /**
     * The stages of the rollout of signed VRRP advertisements. Hosts in adjacent stages accept each other's
     * advertisements.
     */
    public enum Signing {
        /** Signed advertisements are accepted, but not sent. */
        OFF,
        /** Signed advertisements are sent, but not required. */
        STARTED,
        /** All members sign their advertisements, so unsigned advertisements are rejected. */
        REQUIRED
    }

    public MemberList {
        entries = mergeByKey(entries, Member::name, Member::merge);
        addresses = mergeByKey(addresses, AllowedAddress::address, AllowedAddress::merge);
        settings = settings.stream()
                .filter(setting -> setting.key() != SettingKey.UNKNOWN)
                .toList();
        settings = mergeByKey(settings, ClusterSetting::key, BinaryOperator.maxBy(ClusterSetting.OLDEST_FIRST));
    }

    private static <T, K extends Comparable<K>> List<T> mergeByKey(
            List<T> items, Function<T, K> keyOf, BinaryOperator<T> newer) {
        SortedMap<K, T> byKey = new TreeMap<>();
        for (T item : items) {
            K key = keyOf.apply(item);
            if (byKey.size() < MAX_ENTRIES || byKey.containsKey(key)) {
                byKey.merge(key, item, newer);
            }
        }
        return List.copyOf(byKey.values());
    }

    /** Returns the cluster-wide setting, or empty if it was never set. */
    public Optional<ClusterSetting> setting(SettingKey key) {
        return settings.stream().filter(setting -> setting.key() == key).findFirst();
    }

    /**
     * Returns a copy with a changed setting.
     *
     * @param epochMillis the current time, used as the minimum generation so that the latest change wins even if its
     *     host missed earlier ones
     */
    public MemberList set(SettingKey key, String value, String host, long epochMillis) {
        long generation = Math.max(
                epochMillis,
                setting(key).map(old -> increment(old.generation())).orElse(0L));
        return merge(new MemberList(
                List.of(), signing, List.of(), List.of(new ClusterSetting(key, value, generation, host))));
    }

    /** Returns a copy that has only the settings that pass the test. */
    public MemberList filterSettings(Predicate<ClusterSetting> test) {
        return withSettings(settings.stream().filter(test).toList());
    }

    /** Increments a counter without overflowing. A faulty or malicious host may have sent the maximum value. */
    private static long increment(long counter) {
        return counter == Long.MAX_VALUE ? counter : counter + 1;
    }

    /**
     * Returns the list to continue with after a rotation of the cluster token (the agents' shared secret), in which
     * the hosts accepted both tokens for a while and then retired the old one. It contains the named members, the VIPs and the settings.
     *
     * <p>Anyone who had the old token could have forged an entry with the maximum generation, which no later change
     * could override. The members therefore restart at generation 1, and implausibly high generations of VIPs and
     * settings are lowered.
     *
     * @param epochMillis the current time; a setting keeps its generation unless that lies in the future
     */
    public MemberList afterTokenRotation(Set<String> names, long epochMillis) {
        List<Member> keptMembers = members().stream()
                .filter(member -> names.contains(member.name()))
                .map(member -> new Member(
                        member.name(), /* generation= */ 1, /* revision= */ 0, member.details(), member.maintenance()))
                .toList();
        // Without the tombstones, a host that was down would allow revoked VIPs again. The limit keeps forged
        // tombstones from filling the list.
        Stream<AllowedAddress> tombstones =
                addresses.stream().filter(entry -> !entry.isAllowed()).limit(MAX_ENTRIES / 2);
        List<AllowedAddress> keptAddresses = Stream.concat(allowedAddresses().stream(), tombstones)
                .map(AllowedAddress::withCappedGeneration)
                .toList();
        List<ClusterSetting> keptSettings = settings.stream()
                .map(setting -> resetIfInFuture(setting, epochMillis))
                .toList();
        return new MemberList(keptMembers, signing, keptAddresses, keptSettings);
    }

    /**
     * Returns the list to continue with when a host's token is replaced in a single step instead of being rotated. It
     * contains the VIPs and the settings, but no members. The signing of advertisements starts over too, because its
     * key is derived from the token.
     *
     * <p>The old settings may have been forged with a leaked token, so every change under the new token must win over
     * them. Their generations, which are times in milliseconds, are therefore divided by 1000. That preserves their
     * order among hosts, and keeps them above the initial values, which have generation 0. A setting that has a
     * {@linkplain ClusterSetting#proof proof} from a manager keeps its generation, because an earlier version with a
     * proof could otherwise be replayed over it.
     */
    public MemberList afterTokenReplacement(long epochMillis) {
        MemberList reset = afterTokenRotation(Set.of(), epochMillis);
        List<ClusterSetting> demoted = reset.settings.stream()
                .map(old -> old.proof().isPresent()
                        ? old
                        : new ClusterSetting(old.key(), old.value(), Math.ceilDiv(old.generation(), 1000), old.setBy()))
                .toList();
        return new MemberList(List.of(), Signing.OFF, reset.addresses, demoted);
    }

    /** Lowers a generation that lies in the future. Any proof is dropped, because it covers the generation. */
    private static ClusterSetting resetIfInFuture(ClusterSetting setting, long epochMillis) {
        if (setting.generation() <= epochMillis) {
            return setting;
        }
        return new ClusterSetting(setting.key(), setting.value(), /* generation= */ 1, setting.setBy());
    }

    /** Returns a copy with the named host's maintenance flag set or cleared. */
    public MemberList withMaintenance(String name, boolean on) {
        return entry(name)
                .map(old -> revise(old, old.details(), on, old.absence()))
                .orElse(this);
    }

    /** Returns a copy with the named host's {@link Member.Absence} set or cleared. */
    public MemberList withAbsence(String name, Optional<Member.Absence> absence) {
        return entry(name)
                .map(old -> revise(old, old.details(), old.maintenance(), absence))
                .orElse(this);
    }

    private MemberList revise(
            Member old, Member.Details details, boolean maintenance, Optional<Member.Absence> absence) {
        boolean same = old.details().equals(details)
                && old.maintenance() == maintenance
                && old.absence().equals(absence);
        return same
                ? this
                : with(new Member(
                        old.name(), old.generation(), increment(old.revision()), details, maintenance, absence));
    }

    /** Returns the VIPs that containers may claim. */
    public List<AllowedAddress> allowedAddresses() {
        return addresses.stream()
                .filter(AllowedAddress::isAllowed)
                .limit(AllowedAddress.MAX_ALLOWED)
                .toList();
    }

    /** Returns whether containers may claim the VIP. */
    public boolean allows(InetAddress address) {
        return allowedAddresses().stream().anyMatch(entry -> entry.address().equals(address.getHostAddress()));
    }

    /** Returns a copy in which containers may claim the VIP, or this list if the limit of VIPs is reached. */
    public MemberList allow(InetAddress address, int routerId) {
        boolean isFull = allowedAddresses().size() == AllowedAddress.MAX_ALLOWED;
        return allows(address) || isFull ? this : toggle(address, routerId);
    }

    /** Returns a copy in which the VIP is revoked. */
    public MemberList disallow(InetAddress address) {
        // A tombstone's router ID is never used, so any valid ID will do.
        return allows(address) ? toggle(address, /* routerId= */ 1) : this;
    }

    /** Increments the VIP's generation, which switches it between allowed and revoked. */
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

    /** Returns the current members, without tombstones. */
    public List<Member> members() {
        return entries.stream().filter(Member::isMember).toList();
    }

    /** Returns the entry with this name, which may be a tombstone. */
    public Optional<Member> entry(String name) {
        return entries.stream().filter(entry -> entry.name().equals(name)).findFirst();
    }

    /** Returns whether a current member has this name. */
    public boolean hasMember(String name) {
        return entry(name).filter(Member::isMember).isPresent();
    }

    /** Returns whether a member or a forgotten host has this address. */
    public boolean containsAddress(InetAddress address) {
        return entries.stream().anyMatch(entry -> entry.details().hasAddress(address));
    }

    /** Returns whether only forgotten hosts have this address. */
    public boolean isForgottenAddress(InetAddress address) {
        return containsAddress(address)
                && members().stream().noneMatch(member -> member.details().hasAddress(address));
    }

    /** Returns the union of both lists, with the newer version of each entry. */
    public MemberList merge(MemberList other) {
        MemberList merged = new MemberList(
                concat(entries, other.entries),
                signing,
                concat(addresses, other.addresses),
                concat(settings, other.settings));
        return merged.advanceSigningTo(other.signing);
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** Returns a copy with a new or reinstalled host, which replaces any member at the same address and port. */
    public MemberList join(String name, Member.Details details) {
        MemberList next = this;
        for (Member member : members()) {
            if (member.details().hasSameEndpointAs(details)) {
                next = next.forget(member.name());
            }
        }
        return next.admit(name, details);
    }

    /** Adds the host with the next odd generation, which supersedes every earlier entry of that name. */
    private MemberList admit(String name, Member.Details details) {
        long generation = entry(name).map(MemberList::nextOddGeneration).orElse(1L);
        return with(new Member(name, generation, /* revision= */ 0, details, /* maintenance= */ false));
    }

    private static long nextOddGeneration(Member entry) {
        long tombstoneGeneration = entry.isMember() ? increment(entry.generation()) : entry.generation();
        return increment(tombstoneGeneration);
    }

    /** Returns a copy with the current details of a running agent. An unknown or forgotten host becomes a member. */
    public MemberList withDetails(String name, Member.Details details) {
        if (entry(name).isEmpty()) {
            return join(name, details);
        }
        Member old = entry(name).orElseThrow();
        return old.isMember() ? revise(old, details, old.maintenance(), old.absence()) : admit(name, details);
    }

    /** Returns a copy in which the member is replaced by a tombstone. */
    public MemberList forget(String name) {
        if (!hasMember(name)) {
            return this;
        }
        Member old = entry(name).orElseThrow();
        Member tombstone = new Member(
                name, increment(old.generation()), /* revision= */ 0, old.details(), /* maintenance= */ false);
        return with(tombstone);
    }

    private MemberList with(Member entry) {
        return merge(new MemberList(List.of(entry), signing, List.of(), List.of()));
    }

    /** Returns a copy at the given stage of signing, or this list if it has reached that stage already. */
    public MemberList advanceSigningTo(Signing stage) {
        return stage.compareTo(signing) > 0 ? withSigning(stage) : this;
    }

    /** Returns a copy that requires signed advertisements if all members send them, and otherwise this list. */
    public MemberList finishSigning() {
        boolean allSign = members().stream().allMatch(member -> member.details().signs());
        return signing == Signing.STARTED && allSign ? advanceSigningTo(Signing.REQUIRED) : this;
    }
}
