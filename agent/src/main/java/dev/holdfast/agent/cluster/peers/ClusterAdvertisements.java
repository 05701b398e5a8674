package dev.holdfast.agent.cluster.peers;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.vrrp.election.RouterSettings;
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

/**
 * Translates between this host's VRRP configuration and the cluster's {@link MemberList}, with pure functions.
 *
 * <p>{@link #engineSpec} completes the configured VRRP instances: the cluster token provides the key that signs
 * advertisements, and the list provides the unicast peers. A new host can therefore join without any changes to the
 * other hosts' configuration files. In the other direction, {@link #describeLocalHost} builds this host's entry for the
 * list.
 */
public final class ClusterAdvertisements {
    private ClusterAdvertisements() {}

    /**
     * Returns this host's stage of advertisement signing: the cluster's stage, unless the configuration overrides it.
     */
    public static MemberList.Signing signingStage(PeersConfig peers, MemberList list) {
        return switch (peers.signAdvertisements()) {
            case AUTO -> list.signing();
            case ALWAYS -> MemberList.Signing.REQUIRED;
            case NEVER -> MemberList.Signing.OFF;
        };
    }

    /**
     * Returns the configured VRRP setup with signing keys and unicast peers added. An instance that has its own keys
     * keeps them. The configuration must have a secret.
     */
    public static EngineSpec engineSpec(HoldfastConfig config, MemberList list) {
        EngineSpec configured = config.vrrp().engineSpec();
        List<HmacKey> keys = config.peers().secrets().stream()
                .map(secret -> new HmacKey(secret.advertisementKeyId(), secret.advertisementKey()))
                .toList();
        MemberList.Signing stage = signingStage(config.peers(), list);
        MemberList effectiveList = list.withSigning(stage);
        return new EngineSpec(
                configured.instances().stream()
                        .map(spec -> spec.withTransport(transport(spec, config.node(), effectiveList))
                                .withHmac(spec.hmac().or(() -> Optional.of(hmac(spec, keys, stage)))))
                        .toList(),
                configured.groups(),
                configured.startupDelay(),
                configured.linkDelays());
    }

    /**
     * Returns the signing settings for a stage. Signing is rolled out in three stages, so that hosts in adjacent stages
     * accept each other: signed advertisements are first accepted (OFF), then also sent (STARTED), and finally required
     * (REQUIRED).
     */
    private static HmacSettings hmac(InstanceSpec spec, List<HmacKey> keys, MemberList.Signing stage) {
        int id = keys.getFirst().id();
        int replayWindowSeconds =
                HmacSettings.defaultWindowSeconds(spec.advertisementInterval().toNanos());
        return switch (stage) {
            // Rejecting replays by wall-clock time needs a signed challenge whenever clocks differ. This stage sends
            // nothing signed, so it ignores the advertisements' wall-clock time.
            case OFF -> new HmacSettings(keys, id, HmacMode.RECEIVE_ONLY, HmacSettings.MONOTONIC);
            case STARTED -> new HmacSettings(keys, id, HmacMode.PERMISSIVE, replayWindowSeconds);
            case REQUIRED -> new HmacSettings(keys, id, HmacMode.ENFORCE, replayWindowSeconds);
        };
    }

    /** Returns the instance's transport. For unicast, the other members are added to the configured peers. */
    public static Transport transport(InstanceSpec spec, String localName, MemberList list) {
        if (!(spec.transport() instanceof Transport.Unicast configured)) {
            return spec.transport();
        }
        List<Transport.Peer> peers = new ArrayList<>(configured.peers());
        boolean signed = list.signing() == MemberList.Signing.REQUIRED;
        // Removed members are dropped only once advertisements are signed. Until then such a host may have returned to
        // keepalived, and must still receive the MASTER's advertisements.
        if (signed) {
            peers.removeIf(peer -> list.isForgottenAddress(peer.address().toInetAddress()));
        }
        // A member may have several addresses. A configured peer, or else the VIP, shows which network this instance
        // uses.
        Optional<Transport.Peer> template = configured.peers().stream()
                .findFirst()
                .or(() -> spec.addresses().stream().findFirst().map(vip -> new Transport.Peer(vip.address())));
        for (Member member : list.members()) {
            Member.Details host = member.details();
            boolean needsUnicast =
                    !member.name().equals(localName) && host.unicastIds().contains(spec.virtualRouterId());
            boolean alreadyListed = peers.stream()
                    .anyMatch(peer -> host.hasAddress(peer.address().toInetAddress()));
            if (needsUnicast && !alreadyListed && template.isPresent()) {
                closestPeer(template.get(), host).ifPresent(peers::add);
            }
        }
        // Accept signed advertisements from unlisted senders, because the MASTER may have joined while this host was
        // down.
        boolean peersOnly = configured.peersOnly() && !signed;
        return new Transport.Unicast(
                configured.source(), peers, configured.hopLimit(), peersOnly, configured.oldChecksum());
    }

    /** Creates a unicast peer from the host's address that shares the longest prefix with the template. */
    private static Optional<Transport.Peer> closestPeer(Transport.Peer template, Member.Details host) {
        return host.addresses().stream()
                .map(IpAddress::parse)
                .filter(address -> address.family() == template.address().family())
                .min(Comparator.comparingInt(address -> bitsAfterCommonPrefix(address, template.address())))
                .map(address -> new Transport.Peer(address, template.minHopLimit(), template.maxHopLimit()));
    }

    private static int bitsAfterCommonPrefix(IpAddress first, IpAddress second) {
        return new BigInteger(1, first.toBytes())
                .xor(new BigInteger(1, second.toBytes()))
                .bitLength();
    }

    /**
     * Builds this host's entry for the member list.
     *
     * @param extraAddresses further addresses of this host, such as its Swarm node address
     */
    public static Member.Details describeLocalHost(
            HoldfastConfig config,
            List<InterfaceInfo> interfaces,
            Collection<InetAddress> extraAddresses,
            boolean signs) {
        List<InstanceSpec> specs = config.vrrp().specs();
        Set<InetAddress> virtual = virtualAddresses(specs);
        Set<InetAddress> localAddresses =
                new LinkedHashSet<>(List.of(config.peers().listen().getAddress()));
        for (InstanceSpec spec : specs) {
            localAddresses.addAll(instanceAddresses(spec, interfaces, virtual));
        }
        localAddresses.addAll(extraAddresses);
        List<String> addresses = localAddresses.stream()
                .filter(address -> !address.isAnyLocalAddress() && !virtual.contains(address))
                .limit(Member.Details.MAX_ADDRESSES)
                .map(InetAddress::getHostAddress)
                .toList();
        List<Integer> unicastRouterIds = specs.stream()
                .filter(spec -> spec.transport() instanceof Transport.Unicast)
                .map(InstanceSpec::virtualRouterId)
                .distinct()
                .toList();
        int lowestPriority =
                specs.stream().mapToInt(InstanceSpec::priority).min().orElse(RouterSettings.OWNER_PRIORITY);
        return new Member.Details(
                addresses, config.peers().listen().getPort(), unicastRouterIds, lowestPriority, signs);
    }

    /** Picks the first IPv4, the first global and the first link-local address of the instance's interface. */
    private static List<InetAddress> instanceAddresses(
            InstanceSpec spec, List<InterfaceInfo> interfaces, Set<InetAddress> virtual) {
        Stream<IpAddress> interfaceAddresses = interfaces.stream()
                .filter(nic -> nic.name().equals(spec.interfaceName()))
                .flatMap(nic -> nic.addresses().stream())
                .map(VipAddress::address);
        List<IpAddress> candidates = Stream.concat(spec.transport().source().stream(), interfaceAddresses)
                .filter(address -> !virtual.contains(address.toInetAddress()))
                .toList();
        Predicate<IpAddress> ipv4 = address -> address.family() == IpFamily.IPV4;
        Predicate<IpAddress> global = address -> address.family() == spec.family() && !address.isLinkLocal();
        Predicate<IpAddress> linkLocal = address -> address.family() == spec.family() && address.isLinkLocal();
        return Stream.of(ipv4, global, linkLocal)
                .flatMap(kind -> candidates.stream().filter(kind).limit(1))
                .map(IpAddress::toInetAddress)
                .toList();
    }

    /** Returns the VIPs of all these instances. */
    public static Set<InetAddress> virtualAddresses(List<InstanceSpec> specs) {
        return specs.stream()
                .flatMap(InstanceSpec::allAddresses)
                .map(vip -> vip.address().toInetAddress())
                .collect(Collectors.toSet());
    }
}
