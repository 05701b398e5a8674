package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.RivalPolicy;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests multicast groups and unicast TTLs against the real kernel. */
@Timeout(120)
class TransportOnHostsTest extends TwoEngines {
    private static final Duration SLOW = Duration.ofSeconds(30);

    @Override
    void prepare(TestNet hosts) {
        hosts.enableIpv6(11, 12);
    }

    private static SpecBuilder other(SpecBuilder spec) {
        return spec.name("VI_2").vrid(52).addresses("10.77.0.102/24");
    }

    @Test
    void sharesInterfaceBetweenMulticastGroups() {
        Engines.apply(
                        one,
                        List.of(
                                spec().priority(200).v3(TENTH).build(),
                                other(spec())
                                        .priority(200)
                                        .v3(TENTH)
                                        .group("224.0.0.99")
                                        .build()))
                .join();
        Engines.apply(
                        two,
                        List.of(
                                spec().v3(TENTH).build(),
                                other(spec()).v3(TENTH).group("224.0.0.99").build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        await().untilAsserted(() -> assertThat(two.status().join())
                .allSatisfy(
                        status -> assertThat(status.advertisementsReceived()).isGreaterThan(3)));
        awaitState(two, VrrpState.BACKUP);
        assertThat(net.on(12, "ip -4 maddr show dev eth0")).contains("224.0.0.18", "224.0.0.99");

        // When an instance changes its group, the host leaves the old group if no other instance needs it.
        Engines.apply(
                        two,
                        List.of(
                                spec().v3(TENTH).build(),
                                other(spec()).v3(TENTH).group("224.0.0.98").build()))
                .join();
        assertThat(net.on(12, "ip -4 maddr show dev eth0"))
                .contains("224.0.0.18", "224.0.0.98")
                .doesNotContain("224.0.0.99");
        await().until(() -> two.status().join().getLast().state() == VrrpState.MASTER);
        assertThat(two.status().join().getFirst().state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void rejectsAdvertisementForOtherMulticastGroup() {
        Engines.apply(
                        one,
                        List.of(spec().priority(255)
                                .v3(TENTH)
                                .group("224.0.0.99")
                                .build()))
                .join();
        Engines.apply(
                        two,
                        List.of(
                                spec().v3(TENTH).build(),
                                other(spec()).v3(TENTH).group("224.0.0.99").build()))
                .join();
        await().untilAsserted(() -> assertThat(status(two).rejected().getOrDefault(RejectReason.DESTINATION, 0L))
                .isPositive());
        assertThat(status(two).advertisementsReceived()).isZero();
    }

    @Test
    void usesConfiguredIpv6Group() {
        Engines.apply(
                        one,
                        List.of(spec().ipv6(TENTH)
                                .priority(200)
                                .group("ff02::99")
                                .build()))
                .join();
        Engines.apply(two, List.of(spec().ipv6(TENTH).group("ff02::99").build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        await().untilAsserted(
                        () -> assertThat(status(two).advertisementsReceived()).isGreaterThan(3));
        assertThat(status(two).state()).isEqualTo(VrrpState.BACKUP);
        assertThat(net.on(12, "ip -6 maddr show dev eth0")).contains("ff02::99").doesNotContain("ff02::12");
    }

    private static SpecBuilder base(boolean ipv6) {
        return ipv6 ? spec().ipv6(TENTH) : spec().v3(TENTH);
    }

    private static String host(boolean ipv6, int number) {
        return ipv6 ? "fd00:77::" + number : "10.77.0." + number;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sendsConfiguredTtlAndChecksPeersTtlRange(boolean ipv6) {
        Engines.apply(
                        one,
                        List.of(base(ipv6)
                                .priority(200)
                                .unicast(host(ipv6, 12), 64, 255, 255)
                                .source(host(ipv6, 11))
                                .build()))
                .join();
        SpecBuilder receiver = base(ipv6).unicast(host(ipv6, 11), 255, 64, 64).source(host(ipv6, 12));
        Engines.apply(two, List.of(receiver.build())).join();
        awaitState(one, VrrpState.MASTER);
        await().untilAsserted(
                        () -> assertThat(status(two).advertisementsReceived()).isGreaterThan(3));
        assertThat(status(two).state()).isEqualTo(VrrpState.BACKUP);
        assertThat(status(two).rejected()).isEmpty();

        Engines.apply(
                        two,
                        List.of(receiver.unicast(host(ipv6, 11), 255, 65, 255)
                                .source(host(ipv6, 12))
                                .build()))
                .join();
        awaitState(two, VrrpState.MASTER);
        assertThat(status(two).rejected()).containsOnlyKeys(RejectReason.TTL);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void returningUnicastHostHearsMasterImmediately(boolean ipv6) {
        // Make the MASTER try to resolve the absent host only once during the test.
        net.on(12, "sysctl -qw net.ipv4.neigh.eth0.retrans_time_ms=60000 net.ipv6.neigh.eth0.retrans_time_ms=60000");
        net.cut(11, true);
        Engines.apply(
                        two,
                        List.of(base(ipv6)
                                .unicast(host(ipv6, 11))
                                .source(host(ipv6, 12))
                                .build()))
                .join();
        await().until(() -> status(two).advertisementsSent() > 1);
        net.cut(11, false);
        Engines.apply(
                        one,
                        List.of(base(ipv6)
                                .priority(150)
                                .noPreempt()
                                .unicast(host(ipv6, 12))
                                .source(host(ipv6, 11))
                                .build()))
                .join();
        awaitAdvertisementsAsBackup();

        net.carrier(11, false);
        awaitState(one, VrrpState.FAULT);
        net.on(12, "ip neigh flush dev eth0");
        await().until(() -> net.on(12, "ip neigh").contains("INCOMPLETE"));
        net.carrier(11, true);
        awaitAdvertisementsAsBackup();
    }

    private void awaitAdvertisementsAsBackup() {
        long before = status(one).advertisementsReceived();
        await().until(() -> status(one).advertisementsReceived() > before + 10
                || status(one).advertisementsSent() > 0);
        assertThat(status(one).advertisementsSent()).isZero();
    }

    @Test
    void deadPeersDoNotDelayAdvertisementsToOthers() {
        Engines.apply(
                        one,
                        IntStream.rangeClosed(1, 20)
                                .mapToObj(id -> base(false)
                                        .name("V" + id)
                                        .vrid(id)
                                        .addresses("10.77.0." + (100 + id) + "/24")
                                        .unicast("10.77.0.21", "10.77.0.22", "10.77.0.23", "10.77.0.12")
                                        .build())
                                .toList())
                .join();
        await().until(() -> status(one).advertisementsSent() > 25 || !first.errors.isEmpty());
        assertThat(first.errors).isEmpty();
    }

    @Test
    void handsOverFromUnicastToMulticastHost() {
        Engines.apply(two, List.of(base(false).priority(254).build())).join();
        Engines.apply(
                        one,
                        List.of(base(false).priority(255).unicast("10.77.0.12").build()))
                .join();
        await().until(() -> status(two).advertisementsReceived() > 1);
        assertThat(one.handOver(Optional.empty()).join())
                .extracting(HandoverResult::outcome)
                .containsExactly(HandoverResult.Outcome.HANDED_OVER);
        long before = status(one).advertisementsReceived();
        await().until(() -> status(one).advertisementsReceived() > before + 5);
        assertThat(status(one).state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void unicastInstanceIgnoresOtherMulticastRouters() {
        Engines.apply(
                        two,
                        List.of(base(false)
                                .priority(255)
                                .addresses("10.77.0.99/24")
                                .build()))
                .join();
        Engines.apply(
                        one,
                        List.of(base(false)
                                .unicast("10.77.0.13")
                                .acceptAnySender()
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        assertThat(status(one).rejected()).isEmpty();
    }

    @Test
    void ignoresReflectedAdvertisement() {
        net.reflect(11);
        Engines.apply(one, List.of(base(true).build())).join();
        await().until(() -> status(one).advertisementsSent() > 3);
        assertThat(status(one).rejected()).isEmpty();
    }

    @Test
    void acceptsAnyLocalAddressAsMulticastSource() {
        net.on(11, "ip addr add 10.77.0.51/24 dev eth0");
        Engines.apply(
                        one,
                        List.of(spec().priority(255)
                                .v3(TENTH)
                                .source("10.77.0.51")
                                .build()))
                .join();
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        await().untilAsserted(() -> assertThat(status(two).masterAddress()).hasToString("Optional[10.77.0.51]"));
    }

    @Test
    void rejectsAddressMismatchIfStrictAndOtherwiseReportsIt() {
        Engines.apply(
                        one,
                        List.of(spec().priority(200)
                                .v3(TENTH)
                                .addresses("10.77.0.99", "10.77.0.100")
                                .build()))
                .join();
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        awaitState(one, VrrpState.MASTER);
        await().untilAsserted(() -> assertThat(second.errors).hasSize(1));
        assertThat(status(two).state()).isEqualTo(VrrpState.BACKUP);

        Engines.apply(two, List.of(spec().v3(TENTH).checks(true, false).build()))
                .join();
        awaitState(two, VrrpState.MASTER);
        assertThat(status(two).rejected()).containsOnlyKeys(RejectReason.ADDRESS_LIST);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void yieldsWithFinalAdvertisementOnlyIfConfigured(boolean finalAdvertisement) {
        Engines.apply(
                        one,
                        List.of(spec().priority(255)
                                .v3(SLOW)
                                .rivals(new RivalPolicy(false, finalAdvertisement))
                                .build()))
                .join();
        // The second host is an owner too, and wins because it has the higher address.
        Engines.apply(two, List.of(spec().priority(255).v3(TENTH).build())).join();
        awaitState(one, VrrpState.BACKUP);
        assertThat(status(one).advertisementsSent()).isEqualTo(finalAdvertisement ? 2 : 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void answersLosingRivalOnlyIfConfigured(boolean silent) {
        Engines.apply(
                        two,
                        List.of(spec().priority(255)
                                .v3(SLOW)
                                .rivals(new RivalPolicy(silent, true))
                                .build()))
                .join();
        Engines.apply(one, List.of(spec().priority(255).v3(TENTH).build())).join();
        if (silent) {
            await().untilAsserted(() ->
                    assertThat(status(two).advertisementsReceived()).isGreaterThan(5));
            assertThat(status(two).advertisementsSent()).isEqualTo(1);
            assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
        } else {
            awaitState(one, VrrpState.BACKUP);
        }
        assertThat(status(two).state()).isEqualTo(VrrpState.MASTER);
    }
}
