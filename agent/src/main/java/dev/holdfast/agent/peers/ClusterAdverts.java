package dev.holdfast.agent.peers;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.HmacKey;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the secret and the member list mean for adverts: their signature, and their unicast peers. Pure. */
public final class ClusterAdverts {
    private ClusterAdverts() {}

    /** {@return this host's step of signing} */
    public static MemberList.Signing signing(PeersConfig peers, MemberList list) {
        return switch (peers.signAdverts()) {
            case AUTO -> list.signing();
            case ALWAYS -> MemberList.Signing.REQUIRED;
            case NEVER -> MemberList.Signing.OFF;
        };
    }

    /** {@return what the engine of a host with a secret runs} An instance that has keys of its own keeps them. */
    public static EngineSpec engineSpec(HoldfastConfig config, MemberList list) {
        EngineSpec written = config.vrrp().engineSpec();
        List<HmacKey> keys = config.peers().secrets().stream()
                .map(secret -> new HmacKey(secret.advertKeyId(), secret.advertKey()))
                .toList();
        MemberList.Signing step = signing(config.peers(), list);
        MemberList here = new MemberList(list.entries(), step, list.addresses(), list.settings());
        return new EngineSpec(
                written.instances().stream()
                        .map(spec -> spec.with(
                                transport(spec, config.node(), here),
                                spec.hmac().or(() -> Optional.of(hmac(spec, keys, step)))))
                        .toList(),
                written.groups(),
                written.startupDelay(),
                written.linkDelays());
    }

    private static HmacSettings hmac(InstanceSpec spec, List<HmacKey> keys, MemberList.Signing step) {
        int id = keys.getFirst().id();
        int window = HmacSettings.defaultWindowSeconds(spec.advertInterval().toNanos());
        return switch (step) {
            // A host that does not sign can't challenge a MASTER whose clock differs, so it must ignore the time.
            case OFF -> new HmacSettings(keys, id, HmacMode.RECEIVE_ONLY, HmacSettings.MONOTONIC);
            case STARTED -> new HmacSettings(keys, id, HmacMode.PERMISSIVE, window);
            case REQUIRED -> new HmacSettings(keys, id, HmacMode.ENFORCE, window);
        };
    }

    /** {@return an instance's transport, with the other members among its unicast peers} */
    public static Transport transport(InstanceSpec spec, String self, MemberList list) {
        if (!(spec.transport() instanceof Transport.Unicast written)) {
            return spec.transport();
        }
        List<Transport.Peer> peers = new ArrayList<>(written.peers());
        boolean signed = list.signing() == MemberList.Signing.REQUIRED;
        // With unsigned adverts, a forgotten host may have gone back to keepalived, and must still hear the MASTER.
        if (signed) {
            peers.removeIf(peer -> list.forgot(peer.address().toInetAddress()));
        }
        Optional<Transport.Peer> model = written.peers().stream()
                .findFirst()
                .or(() -> spec.addresses().stream().findFirst().map(vip -> new Transport.Peer(vip.address())));
        for (Member member : list.members()) {
            Member.Details host = member.details();
            if (!member.name().equals(self)
                    && host.unicastIds().contains(spec.virtualRouterId())
                    && peers.stream().noneMatch(peer -> host.has(peer.address().toInetAddress()))) {
                model.flatMap(like -> peerLike(like, host)).ifPresent(peers::add);
            }
        }
        // The MASTER may have joined while this host was off. Its signature shows that it belongs here.
        boolean peersOnly = written.peersOnly() && !signed;
        return new Transport.Unicast(written.source(), peers, written.hopLimit(), peersOnly, written.oldChecksum());
    }

    /** Of a host's addresses, takes the one that shares the longest prefix with the model. */
    private static Optional<Transport.Peer> peerLike(Transport.Peer model, Member.Details host) {
        BigInteger near = new BigInteger(1, model.address().toBytes());
        return host.addresses().stream()
                .map(IpAddress::parse)
                .filter(address -> address.family() == model.address().family())
                .min(Comparator.comparingInt(address ->
                        new BigInteger(1, address.toBytes()).xor(near).bitLength()))
                .map(address -> new Transport.Peer(address, model.minHopLimit(), model.maxHopLimit()));
    }

    /**
     * {@return what the other members need to know about this host}
     *
     * @param more its further addresses, such as the one in the Swarm
     */
    public static Member.Details describe(
            HoldfastConfig config, List<InterfaceInfo> cards, Collection<InetAddress> more, boolean signs) {
        List<InstanceSpec> specs = config.vrrp().specs();
        Set<InetAddress> virtual = virtualAddresses(specs);
        Set<InetAddress> own =
                new LinkedHashSet<>(List.of(config.peers().listen().getAddress()));
        for (InstanceSpec spec : specs) {
            List<IpAddress> onCard = Stream.concat(
                            spec.transport().source().stream(),
                            cards.stream()
                                    .filter(card -> card.name().equals(spec.interfaceName()))
                                    .flatMap(card -> card.addresses().stream())
                                    .map(VipAddress::address))
                    .filter(address -> !virtual.contains(address.toInetAddress()))
                    .toList();
            Stream.<Predicate<IpAddress>>of(
                            address -> address.family() == IpFamily.IPV4,
                            address -> address.family() == spec.family() && !address.isLinkLocal(),
                            address -> address.family() == spec.family() && address.isLinkLocal())
                    .flatMap(kind -> onCard.stream().filter(kind).limit(1))
                    .forEach(address -> own.add(address.toInetAddress()));
        }
        own.addAll(more);
        return new Member.Details(
                own.stream()
                        .filter(address -> !address.isAnyLocalAddress() && !virtual.contains(address))
                        .limit(Member.Details.MAX_ADDRESSES)
                        .map(InetAddress::getHostAddress)
                        .toList(),
                config.peers().listen().getPort(),
                specs.stream()
                        .filter(spec -> spec.transport() instanceof Transport.Unicast)
                        .map(InstanceSpec::virtualRouterId)
                        .distinct()
                        .toList(),
                specs.stream().mapToInt(InstanceSpec::priority).min().orElse(255),
                signs);
    }

    /** {@return the addresses that move between hosts} */
    public static Set<InetAddress> virtualAddresses(List<InstanceSpec> specs) {
        return specs.stream()
                .flatMap(spec -> Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream()))
                .map(vip -> vip.address().toInetAddress())
                .collect(Collectors.toSet());
    }
}
