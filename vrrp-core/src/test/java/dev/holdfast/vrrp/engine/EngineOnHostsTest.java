package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.host.AddressRepairLimit;
import dev.holdfast.vrrp.engine.loop.FloodLimiter;
import dev.holdfast.vrrp.engine.neighbors.NeighborSendSocket;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.Ipv4Header;
import dev.holdfast.vrrp.wire.RejectReason;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests engines against the real kernel, on hosts in network namespaces. */
@Timeout(120)
class EngineOnHostsTest extends TwoEngines {
    private static final String VIP = "10.77.0.100";
    private static final int FLOOD = 10 * FloodLimiter.MAX_PER_SECOND;

    private void electFirst() {
        Engines.apply(one, List.of(spec().priority(200).v3(TENTH).build())).join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().priority(100).v3(TENTH).build())).join();
        assertThat(status(two).state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void onlyHigherPriorityHoldsAddress() {
        electFirst();
        assertThat(net.hasAddress(11, VIP)).isTrue();
        assertThat(net.hasAddress(12, VIP)).isFalse();
        InstanceStatus status = status(one);
        assertThat(status.heldAddresses()).containsExactly(VipAddress.parse("10.77.0.100/24"));
        assertThat(status.masterAddress()).hasToString("Optional[10.77.0.11]");
        await().untilAsserted(() -> assertThat(status(two).masterAddress()).hasToString("Optional[10.77.0.11]"));
        assertThat(first.errors).isEmpty();
        assertThat(second.errors).isEmpty();
    }

    @Test
    void movesAddressOnSilentCutAndBackOnRepair() {
        electFirst();
        net.cut(11, true);
        awaitState(two, VrrpState.MASTER);
        assertThat(net.hasAddress(12, VIP)).isTrue();
        assertThat(second.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_DOWN);
        net.cut(11, false);
        awaitState(two, VrrpState.BACKUP);
        assertThat(net.hasAddress(12, VIP)).isFalse();
        assertThat(net.hasAddress(11, VIP)).isTrue();
        assertThat(second.transitions.getLast().detail()).isEqualTo("10.77.0.11 has priority 200");
    }

    @Test
    void plannedStopHandsOverAndCleansUp() {
        electFirst();
        one.stop().join();
        awaitState(two, VrrpState.MASTER);
        assertThat(second.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_RESIGNED);
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(first.transitions.getLast().to()).isEqualTo(VrrpState.INIT);
    }

    @Test
    void neighborsLearnNewHolderImmediately() {
        electFirst();
        net.on(13, "ip neigh replace " + VIP + " lladdr 02:00:0a:4d:00:0b dev eth0 nud stale");
        net.cut(11, true);
        awaitState(two, VrrpState.MASTER);
        await().until(() -> net.on(13, "ip neigh show " + VIP).contains("02:00:0a:4d:00:0c"));
    }

    @Test
    void restoresRemovedAddress() {
        electWithoutRenewals();
        assertThat(first.restored).isEmpty();
        net.on(11, "ip addr del 10.77.0.100/24 dev eth0");
        await().until(() -> net.hasAddress(11, VIP) && first.restored.size() == 1);
        assertThat(first.errors)
                .singleElement()
                .asString()
                .startsWith("10.77.0.100/24 disappeared from eth0")
                .containsPattern("removed by (ip \\(process \\d+\\)|process \\d+, which has since exited)");
    }

    @Test
    void restoresRepeatedlyRemovedAddressOncePerSecond() {
        electWithoutRenewals();
        long beforeTheLastAtOnce = 0;
        for (int i = 0; i < AddressRepairLimit.MAX_UNDELAYED; i++) {
            await().until(() -> net.hasAddress(11, VIP));
            beforeTheLastAtOnce = System.nanoTime();
            net.on(11, "ip addr del 10.77.0.100/24 dev eth0");
        }
        await().until(() -> net.hasAddress(11, VIP));
        net.on(11, "ip addr del 10.77.0.100/24 dev eth0");
        await().pollInterval(Duration.ofMillis(10)).until(() -> net.hasAddress(11, VIP));
        assertThat(System.nanoTime() - beforeTheLastAtOnce).isGreaterThan(AddressRepairLimit.PAUSE_NANOS);
        assertThat(first.errors).anySatisfy(trouble -> assertThat(trouble).contains("it keeps disappearing"));
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 50})
    void reloadMovesAddressToEarlierInstance(int priorityOfTheSecond) {
        Engines.apply(
                        one,
                        List.of(
                                member("VI_1", 51).build(),
                                second(priorityOfTheSecond).build()))
                .join();
        awaitMaster(one, "VI_1");
        if (priorityOfTheSecond == 50) {
            Engines.apply(
                            two,
                            List.of(second(200)
                                    .addresses("10.77.0.102/24", "10.77.0.109/24")
                                    .build()))
                    .join();
            await().until(() -> one.status().join().getLast().state() == VrrpState.BACKUP);
        } else {
            awaitMaster(one, "VI_2");
        }
        Engines.apply(
                        one,
                        List.of(
                                member("VI_1", 51)
                                        .addresses("10.77.0.100/24", "10.77.0.102/24")
                                        .build(),
                                second(priorityOfTheSecond)
                                        .addresses("10.77.0.103/24")
                                        .build()))
                .join();
        assertThat(net.hasAddress(11, VIP)).isTrue();
        assertThat(net.hasAddress(11, "10.77.0.102")).isTrue();
        assertThat(first.errors).noneMatch(trouble -> trouble.contains("disappeared") || trouble.contains("removed"));
    }

    @Test
    void announcesAgainWhenRoleReturnsDuringHandover() {
        AnnounceSpec noAnswers = new AnnounceSpec(
                1,
                Duration.ZERO,
                Duration.ZERO,
                0,
                Duration.ZERO,
                Duration.ofMinutes(10),
                1,
                Duration.ZERO,
                Duration.ZERO);
        Engines.apply(
                        one,
                        List.of(spec().priority(200)
                                .v3(TENTH)
                                .announcements(noAnswers)
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);
        net.on(13, "ip neigh replace " + VIP + " lladdr 02:00:0a:4d:00:0b dev eth0 nud stale");
        CompletableFuture<List<HandoverResult>> handover = one.handOver(Optional.of("VI_1"));
        awaitState(one, VrrpState.BACKUP);
        two.stop().join();
        awaitState(one, VrrpState.MASTER);
        handover.join();
        await().untilAsserted(
                        () -> assertThat(net.on(13, "ip neigh show " + VIP)).contains("02:00:0a:4d:00:0b"));
        assertThat(net.hasAddress(11, VIP)).isTrue();
    }

    private static SpecBuilder member(String name, int vrid) {
        return spec().name(name).vrid(vrid).v3(TENTH);
    }

    private static SpecBuilder second(int priority) {
        return member("VI_2", 52).priority(priority).addresses("10.77.0.102/24");
    }

    /** As in keepalived, each instance has its own peers, and only accepts advertisements from them. */
    @Test
    void sharesRouterIdBetweenInstancesWithDifferentPeers() {
        Engines.apply(
                        one,
                        List.of(
                                member("alone", 51)
                                        .addresses("10.77.0.102/24")
                                        .unicast("10.77.0.13")
                                        .build(),
                                member("shared", 51)
                                        .number(1)
                                        .unicast("10.77.0.12")
                                        .build()))
                .join();
        awaitMaster(one, "alone");
        awaitMaster(one, "shared");
        Engines.apply(
                        two,
                        List.of(spec().priority(200)
                                .v3(TENTH)
                                .unicast("10.77.0.11")
                                .build()))
                .join();
        awaitState(two, VrrpState.MASTER);
        await().until(() -> one.status().join().getLast().state() == VrrpState.BACKUP);
        assertThat(one.status().join().getFirst().state()).isEqualTo(VrrpState.MASTER);
        Engines.apply(one, List.of(member("shared", 51).unicast("10.77.0.12").build()))
                .join();
        assertThat(status(one).state()).isEqualTo(VrrpState.BACKUP);
    }

    private static void awaitMaster(VrrpEngine engine, String instance) {
        await().until(() -> engine.status().join().stream()
                .anyMatch(status -> status.spec().name().equals(instance) && status.state() == VrrpState.MASTER));
    }

    @Test
    void removesAddressFromRenamedInterface() {
        Engines.apply(one, List.of(spec().v3(TENTH).vipLifetime(Duration.ZERO).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        net.on(11, "ip link set eth0 name wan0");
        awaitState(one, VrrpState.FAULT);
        assertThat(net.hasAddress(11, VIP)).isFalse();
        net.on(11, "ip link set wan0 name eth0");
        awaitState(one, VrrpState.MASTER);
        assertThat(net.hasAddress(11, VIP)).isTrue();
    }

    @Test
    void removesAddressAddedToBackup() {
        electFirst();
        net.on(12, "ip addr add 10.77.0.100/32 dev eth0");
        await().until(() -> !net.hasAddress(12, VIP));
    }

    @Test
    void removesLeftoverAddressAtStart() {
        net.on(12, "ip addr add 10.77.0.100/24 dev eth0");
        Engines.apply(two, List.of(spec().build())).join();
        assertThat(net.hasAddress(12, VIP)).isFalse();
        assertThat(second.errors).singleElement().asString().contains("not MASTER");
    }

    @Test
    void adoptsAndKeepsOwnersOwnAddress() {
        Engines.apply(one, List.of(spec().priority(255).addresses("10.77.0.11").build()))
                .join();
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
        assertThat(net.on(11, "ip -o -4 addr show dev eth0").lines().count()).isEqualTo(1);
        one.stop().join();
        assertThat(net.hasAddress(11, "10.77.0.11")).isTrue();
    }

    @Test
    void releasesOwnersFloatingAddress() {
        Engines.apply(one, List.of(spec().priority(255).build())).join();
        assertThat(net.hasAddress(11, VIP)).isTrue();
        one.stop().join();
        assertThat(net.hasAddress(11, VIP)).isFalse();
    }

    @Test
    void recognizesOwnersAddressFromEarlierRun() {
        InstanceSpec owner = spec().priority(255).build();
        Engines.apply(one, List.of(owner)).join();
        // As after a crash, the new engine finds the VIP already present, and must not mistake it for the host's own
        // address.
        RecordingListener third = new RecordingListener();
        try (VrrpEngine later = net.engine(11, third)) {
            Engines.apply(later, List.of(owner)).join();
        }
        await().untilAsserted(() ->
                assertThat(first.errors).singleElement().asString().contains("disappeared"));
    }

    @Test
    void faultsWhileLinkIsDown() {
        electFirst();
        net.on(11, "ip link set eth0 down");
        awaitState(one, VrrpState.FAULT);
        assertThat(status(one).faults()).containsExactly("interface eth0 is down");
        assertThat(net.hasAddress(11, VIP)).isFalse();
        awaitState(two, VrrpState.MASTER);
        net.on(11, "ip link set eth0 up");
        awaitState(one, VrrpState.MASTER);
        assertThat(first.transitions)
                .extracting(RecordingListener.Transition::reason)
                .contains(TransitionReason.INTERFACE_DOWN, TransitionReason.FAULT_CLEARED);
    }

    @Test
    void faultsOnCarrierLoss() {
        electFirst();
        net.carrier(11, false);
        awaitState(one, VrrpState.FAULT);
        assertThat(status(one).faults()).containsExactly("interface eth0 has no carrier");
        net.carrier(11, true);
        awaitState(one, VrrpState.MASTER);
    }

    @Test
    void recoversOnRecreatedInterface() {
        electFirst();
        net.unplug(11);
        awaitState(one, VrrpState.FAULT);
        assertThat(status(one).faults()).containsExactly("interface eth0 does not exist");
        awaitState(two, VrrpState.MASTER);
        net.plug(11);
        awaitState(one, VrrpState.MASTER);
        awaitState(two, VrrpState.BACKUP);
        assertThat(net.hasAddress(11, VIP)).isTrue();
    }

    @Test
    void waitsForMissingInterface() {
        Engines.apply(one, List.of(spec().on("late0").v3(TENTH).build())).join();
        assertThat(status(one).state()).isEqualTo(VrrpState.FAULT);
        net.on(11, "ip link add late0 type veth peer name late1");
        net.on(11, "ip link set late1 up");
        net.on(11, "ip link set late0 up");
        await().untilAsserted(() -> assertThat(status(one).faults())
                .containsExactly("interface late0 has no IPv4 address of its own to send advertisements from"));
        net.on(11, "ip addr add 10.78.0.1/24 dev late0");
        awaitState(one, VrrpState.MASTER);
    }

    @Test
    void faultsWhileSourceAddressIsMissing() {
        Engines.apply(one, List.of(spec().v3(TENTH).source("10.77.0.99").build()))
                .join();
        assertThat(status(one).faults()).containsExactly("source address 10.77.0.99 is not on this host");
        net.on(11, "ip addr add 10.77.0.99/24 dev eth0");
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().v3(TENTH).priority(50).build())).join();
        await().untilAsserted(() -> assertThat(status(two).masterAddress()).hasToString("Optional[10.77.0.99]"));
    }

    @Test
    void failedTrackerFaultsAndWeightsMoveRole() {
        electFirst();
        one.track("VI_1", new EffectivePriority(200, List.of("apiserver"))).join();
        assertThat(status(one).state()).isEqualTo(VrrpState.FAULT);
        assertThat(net.hasAddress(11, VIP)).isFalse();
        awaitState(two, VrrpState.MASTER);
        one.track("VI_1", new EffectivePriority(200, List.of())).join();
        awaitState(one, VrrpState.MASTER);
        one.track("VI_1", new EffectivePriority(50, List.of())).join();
        awaitState(two, VrrpState.MASTER);
        awaitState(one, VrrpState.BACKUP);
    }

    @Test
    void electsAmongUnicastPeersAndRejectsStrangers() {
        Engines.apply(
                        one,
                        List.of(spec().priority(200)
                                .v3(TENTH)
                                .unicast("10.77.0.12")
                                .build()))
                .join();
        Engines.apply(
                        two,
                        List.of(spec().priority(100)
                                .v3(TENTH)
                                .unicast("10.77.0.11")
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        await().untilAsserted(
                        () -> assertThat(status(two).advertisementsReceived()).isPositive());
        Engines.apply(
                        two,
                        List.of(spec().priority(100)
                                .v3(TENTH)
                                .unicast("10.77.0.99")
                                .build()))
                .join();
        await().untilAsserted(() -> assertThat(second.rejected).contains(RejectReason.UNKNOWN_PEER));
    }

    /** A DHCP client that loses its lease assigns itself an address, which the peers neither accept nor send to. */
    @Test
    void sendsUnicastOnlyFromAddressKnownToPeers() {
        Engines.apply(one, List.of(spec().v3(TENTH).unicast("10.77.0.12").build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        net.on(11, "ip addr add 169.254.7.7/16 dev eth0");
        net.on(11, "ip addr del 10.77.0.11/24 dev eth0");
        awaitState(one, VrrpState.FAULT);

        net.on(11, "ip addr add 10.78.0.11/24 dev eth0");
        net.on(11, "ip addr add 10.77.0.11/24 dev eth0");
        Engines.apply(
                        one,
                        List.of(spec().priority(200)
                                .v3(TENTH)
                                .unicast("10.77.0.11", "10.77.0.12")
                                .build()))
                .join();
        Engines.apply(
                        two,
                        List.of(spec().priority(100)
                                .v3(TENTH)
                                .unicast("10.77.0.11", "10.77.0.12")
                                .build()))
                .join();
        await().untilAsserted(() -> assertThat(status(two).masterAddress()).hasToString("Optional[10.77.0.11]"));
        net.on(11, "ip addr del 10.77.0.11/24 dev eth0");
        awaitState(one, VrrpState.FAULT);
        assertThat(status(one).faults()).containsExactly("source address 10.77.0.11 is not on this host");
    }

    @Test
    void sendsNothingWithEmptyPeerList() {
        Engines.apply(one, List.of(spec().priority(200).v3(TENTH).unicast().build()))
                .join();
        Engines.apply(two, List.of(spec().priority(100).v3(TENTH).build())).join();
        awaitState(one, VrrpState.MASTER);
        awaitState(two, VrrpState.MASTER);
        assertThat(status(one).advertisementsSent()).isZero();
        assertThat(status(two).advertisementsReceived()).isZero();
    }

    @Test
    void rejectsAndCountsWrongPassword() {
        Engines.apply(one, List.of(spec().priority(255).pass("right").build())).join();
        Engines.apply(two, List.of(spec().priority(100).pass("wrong").build())).join();
        await().untilAsserted(() -> assertThat(status(two).rejected()).containsKey(RejectReason.AUTH_DATA));
        assertThat(status(two).advertisementsReceived()).isZero();
    }

    @Test
    void countsUnknownRouterIdPerInterface() {
        Engines.apply(one, List.of(spec().priority(255).vrid(7).build())).join();
        Engines.apply(two, List.of(spec().build())).join();
        await().untilAsserted(() ->
                assertThat(two.rejectedByInterface().join().get("eth0")).containsKey(RejectReason.UNKNOWN_VRID));
    }

    /** Uses the default interval, because with a shorter one, a brief stall of a busy machine causes a failover. */
    @Test
    void blocksFloodingSenderAndStillHearsMaster() {
        Engines.apply(
                        one,
                        List.of(spec().priority(200).v3(Duration.ofSeconds(1)).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(
                        two,
                        List.of(spec().priority(100).v3(Duration.ofSeconds(1)).build()))
                .join();

        // A block expires by itself, so repeat the flood until an advertisement has provably arrived during one.
        await().atMost(Duration.ofSeconds(100)).untilAsserted(() -> {
            // On a busy machine, a longer flood would outlast the block that it causes.
            floodFrom("10.77.0.13", 2 * FloodLimiter.MAX_PER_SECOND);
            // Once an advertisement has been read, so have the packets that were queued before it.
            awaitAdvertisement(two);
            long rejected = countFloodPackets(two);
            assertThat(rejected).isGreaterThanOrEqualTo(FloodLimiter.MAX_PER_SECOND);
            floodFrom("10.77.0.13", 1);
            awaitAdvertisement(two);
            assertThat(countFloodPackets(two)).isEqualTo(rejected);
        });

        assertThat(second.transitions).hasSize(1);
    }

    private static void awaitAdvertisement(VrrpEngine engine) {
        long heard = status(engine).advertisementsReceived();
        await().until(() -> status(engine).advertisementsReceived() > heard);
    }

    private static long countFloodPackets(VrrpEngine engine) {
        return status(engine).rejected().getOrDefault(RejectReason.VERSION, 0L);
    }

    /**
     * The kernel drops packets with a local source address, so a separate socket receives them once another host claims
     * the VIP.
     */
    @Test
    void blocksFloodFromVirtualAddress() throws Exception {
        electFirst();
        floodUntilMostIsDropped(one, VIP);
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
    }

    /** Retries, because on a busy machine the sender can stay below the flood limit, and then nothing is dropped. */
    private void floodUntilMostIsDropped(VrrpEngine victim, String source) {
        await().atMost(Duration.ofMinutes(3)).untilAsserted(() -> {
            long before = countFloodPackets(victim);
            floodFrom(source, FLOOD);
            assertThat(countFloodPackets(victim) - before).isBetween((long) FloodLimiter.MAX_PER_SECOND, FLOOD / 2L);
        });
    }

    /** Makes host 13 claim the address and send advertisements with an invalid version. */
    private void floodFrom(String address, int packets) throws Exception {
        net.inside(13, () -> {
            NetworkInterface link = NetworkInterface.getByName("eth0");
            IpAddress source = IpAddress.parse(address);
            long group = Advertisement.GROUP_IPV4.low();
            try (Arena arena = Arena.ofConfined();
                    NeighborSendSocket arp = new NeighborSendSocket(new Libc(arena), arena);
                    RawSocket socket = RawSocket.open(new Libc(arena), IpFamily.IPV4, link.getIndex())) {
                MemorySegment datagram = arena.allocate(Ipv4Header.MIN_LENGTH + 8);
                Ipv4Header.write(datagram.asByteBuffer(), 0, 255, source.low(), group);
                datagram.set(ValueLayout.JAVA_BYTE, Ipv4Header.MIN_LENGTH + 1, (byte) 51);
                MemorySegment message = Layouts.message(arena, datagram, Layouts.sockaddrIn(arena, group));
                Libc libc = new Libc(arena);
                for (int i = 0; i < packets; i++) {
                    if (i % 1000 == 0) {
                        arp.announce(link.getIndex(), link.getHardwareAddress(), source);
                    }
                    libc.sendmsg(socket.fd(), message, 0);
                }
                return true;
            }
        });
    }

    @Test
    void reloadAppliesOnlyChanges() {
        InstanceSpec unchanged =
                spec().name("VI_2").vrid(52).v3(TENTH).addresses("10.77.0.102").build();
        Engines.apply(one, List.of(spec().v3(TENTH).build(), unchanged)).join();
        awaitState(one, VrrpState.MASTER);
        await().until(() -> one.status().join().get(1).state() == VrrpState.MASTER);
        int before = first.transitions.size();

        Engines.apply(
                        one,
                        List.of(
                                spec().name("under another name")
                                        .v3(TENTH)
                                        .priority(150)
                                        .addresses("10.77.0.100/24", "10.77.0.101")
                                        .build(),
                                unchanged))
                .join();
        assertThat(first.transitions).hasSize(before);
        assertThat(net.hasAddress(11, VIP)).isTrue();
        assertThat(net.hasAddress(11, "10.77.0.101")).isTrue();

        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .priority(150)
                                .addresses("10.77.0.101")
                                .build()))
                .join();
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(net.hasAddress(11, "10.77.0.101")).isTrue();
        assertThat(net.hasAddress(11, "10.77.0.102")).isFalse();
        assertThat(first.transitions).hasSize(before + 1);
        assertThat(first.errors).isEmpty();
    }

    @Test
    void movesExcludedAddresses() {
        Engines.apply(one, List.of(spec().v3(TENTH).excluded("10.77.0.200/24").build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        assertThat(net.hasAddress(11, "10.77.0.200")).isTrue();
        Engines.apply(one, List.of()).join();
        assertThat(net.hasAddress(11, "10.77.0.200")).isFalse();
        assertThat(net.hasAddress(11, VIP)).isFalse();
    }

    /** Disables renewals, because one could restore a deleted address before the engine notices the deletion. */
    private void electWithoutRenewals() {
        Engines.apply(one, List.of(spec().v3(TENTH).vipLifetime(Duration.ZERO).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
    }

    @Test
    void newInstanceDoesNotPreemptBeforeFirstTrackerResult() {
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH.multipliedBy(3)).priority(100).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        InstanceSpec better = spec().v3(TENTH.multipliedBy(3)).priority(200).build();
        two.apply(Engines.specOf(List.of(better)), Set.of(better.name())).join();
        await().until(() -> status(two).advertisementsReceived() > 6);
        assertThat(status(two).state()).isEqualTo(VrrpState.BACKUP);
        two.track(better.name(), new EffectivePriority(200, List.of())).join();
        awaitState(two, VrrpState.MASTER);
    }
}
