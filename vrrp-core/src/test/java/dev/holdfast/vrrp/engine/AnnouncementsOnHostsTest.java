package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the announcements of the VIPs, as a third host receives them. */
@Timeout(120)
class AnnouncementsOnHostsTest extends TwoEngines {
    private static final Duration TENTH = Duration.ofMillis(100);
    private static final String VIP = "10.77.0.100";
    private static final long FIRST_MAC = 0x0200_0a4d_000bL;

    @Override
    void prepare(TestNet hosts) {
        hosts.enableIpv6(11, 12, 13);
    }

    /** Returns settings for a single burst of announcements, without a second one. */
    private static AnnounceSpec once(int repeat, Duration refresh, Duration interval) {
        return new AnnounceSpec(
                repeat, Duration.ZERO, Duration.ofMillis(50), 1, Duration.ZERO, refresh, 1, interval, interval);
    }

    @Test
    void announcesFailoverInBothFormsAsOftenAsConfigured() {
        // A longer burst would depend on the machine's load, because a late announcement replaces the following one.
        int repeat = 2;
        try (Tap tap = new Tap(net, 13, IpFamily.IPV4, List.of(VIP))) {
            Engines.apply(
                            one,
                            List.of(spec().v3(TENTH)
                                    .announcements(once(repeat, Duration.ZERO, Duration.ZERO))
                                    .build()))
                    .join();
            awaitState(one, VrrpState.MASTER);
            await().during(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(tap.heard).hasSize(2 * repeat));
            assertThat(tap.heard)
                    .allSatisfy(frame -> assertThat(frame.claim().mac()).isEqualTo(FIRST_MAC));
        }
    }

    @Test
    void refreshCorrectsStaleNeighborEntries() {
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .excluded("fd00:77::200/64")
                                .announcements(once(1, Duration.ofSeconds(2), Duration.ZERO))
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        // Simulate the entries left by another MASTER during a partition, which yielded as soon as the partition ended.
        net.on(13, "ip neigh replace " + VIP + " lladdr 02:00:0a:4d:00:77 dev eth0 nud stale");
        net.on(13, "ip -6 neigh replace fd00:77::200 lladdr 02:00:0a:4d:00:77 dev eth0 nud stale");
        await().until(() -> net.on(13, "ip neigh show " + VIP).contains("02:00:0a:4d:00:0b")
                && net.on(13, "ip -6 neigh show fd00:77::200").contains("02:00:0a:4d:00:0b"));
    }

    @Test
    void announcesAllAddressesWithinRateLimit() {
        int instances = 60;
        int limit = 100;
        int repeat = 2;
        // The instances set an ARP interval, so only this limit applies.
        one.limitAnnouncements(limit).join();
        List<String> vips = IntStream.range(0, instances)
                .mapToObj(i -> "10.77.0." + (100 + i))
                .toList();
        try (Tap tap = new Tap(net, 13, IpFamily.IPV4, vips)) {
            Engines.apply(
                            one,
                            IntStream.range(0, instances)
                                    .mapToObj(i -> spec().name("VI_" + i)
                                            .vrid(i + 1)
                                            .v3(Duration.ofSeconds(1))
                                            .addresses(vips.get(i) + "/24")
                                            .announcements(once(repeat, Duration.ZERO, Duration.ofNanos(1)))
                                            .build())
                                    .toList())
                    .join();
            awaitState(one, VrrpState.MASTER);
            int frames = 2 * repeat * instances;
            await().until(() -> tap.heard.size() >= frames);
            await().during(Duration.ofMillis(500)).until(() -> tap.heard.size() == frames);
            for (String vip : vips) {
                assertThat(tap.about(vip)).as(vip).hasSize(2 * repeat);
            }
            // Allow some slack, because the frames are timestamped by a thread that may be scheduled late.
            for (int i = 0; i + limit + limit / 5 < frames; i++) {
                long nanos = tap.heard.get(i + limit + limit / 5).atNanos()
                        - tap.heard.get(i).atNanos();
                assertThat(nanos).isGreaterThan(Duration.ofMillis(900).toNanos());
            }
            // First announcements take precedence over repetitions.
            long firsts = tap.heard.stream()
                    .limit(2L * instances + 60)
                    .map(Tap.Heard::address)
                    .distinct()
                    .count();
            assertThat(firsts).isEqualTo(instances);
        }
    }

    @Test
    void pacesArpAfterFirstAnnouncementOfEachVip() {
        List<String> vips =
                IntStream.range(0, 20).mapToObj(i -> "10.77.0." + (100 + i)).toList();
        String[] addresses = vips.stream().map(vip -> vip + "/24").toArray(String[]::new);
        // The sender address of a conflict probe is 0.0.0.0, so count the frames of all senders.
        net.on(13, "nft add table arp t");
        net.on(13, "nft add chain arp t c { type filter hook input priority 0 ; }");
        net.on(13, "nft add rule arp t c counter");
        long start = System.nanoTime();
        try (Tap tap = new Tap(net, 13, IpFamily.IPV4, vips)) {
            Engines.apply(one, List.of(spec().v3(TENTH).addresses(addresses).build()))
                    .join();
            await().until(() -> tap.heard.size() >= 2 * vips.size() + 16);
            long frames = Long.parseLong(net.on(13, "nft list table arp t").replaceAll("(?s).*packets (\\d+).*", "$1"));
            long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds() + 1;

            assertThat(tap.heard.stream().limit(2L * vips.size()).map(Tap.Heard::address))
                    .containsAll(vips);
            assertThat(frames - 2L * vips.size()).isBetween(16L, 6 * seconds);
        }
    }

    @Test
    void spacesAnnouncementsOnOneInterface() {
        List<String> vips = List.of("fd00:77::101", "fd00:77::102", "fd00:77::103");
        try (Tap tap = new Tap(net, 13, IpFamily.IPV6, vips)) {
            long start = System.nanoTime();
            Engines.apply(
                            one,
                            List.of(spec().ipv6(TENTH)
                                    .addresses(vips.stream()
                                            .map(vip -> vip + "/64")
                                            .toArray(String[]::new))
                                    .announcements(once(1, Duration.ZERO, Duration.ofMillis(300)))
                                    .build()))
                    .join();
            await().until(() -> tap.heard.size() == 3);
            assertThat(tap.heard)
                    .extracting(Tap.Heard::address)
                    .containsExactlyElementsOf(vips.stream()
                            .map(vip -> IpAddress.parse(vip).toString())
                            .toList());
            for (int i = 1; i < 3; i++) {
                // Measure from the start, because any one frame may be late. The failover itself takes 300 ms.
                assertThat(tap.heard.get(i).atNanos() - start)
                        .isGreaterThan(Duration.ofMillis(300L + 300L * i).toNanos());
            }
        }
    }

    @Test
    void dropsPendingAnnouncementsWhenRoleIsLost() {
        List<String> vips =
                IntStream.range(0, 40).mapToObj(i -> "10.77.0." + (100 + i)).toList();
        String[] addresses = vips.stream().map(vip -> vip + "/24").toArray(String[]::new);
        // This queues 80 frames, with a limit of 10 per second.
        one.limitAnnouncements(10).join();
        try (Tap tap = new Tap(net, 13, IpFamily.IPV4, vips)) {
            Engines.apply(one, List.of(spec().v3(TENTH).addresses(addresses).build()))
                    .join();
            awaitState(one, VrrpState.MASTER);
            await().until(() -> !tap.heard.isEmpty());
            Engines.apply(
                            two,
                            List.of(spec().priority(200)
                                    .v3(TENTH)
                                    .addresses(addresses)
                                    .build()))
                    .join();
            awaitState(two, VrrpState.MASTER);
            awaitState(one, VrrpState.BACKUP);
            long lost = System.nanoTime();
            // Ignore frames that were already in flight, or that the receiving thread read late.
            long late = lost + Duration.ofMillis(500).toNanos();
            // Wait for the new MASTER's second burst, which proves that enough time has passed.
            await().until(() ->
                    tap.heard.getLast().atNanos() > late + Duration.ofSeconds(2).toNanos());
            assertThat(tap.heard)
                    .filteredOn(frame -> frame.atNanos() > late)
                    .isNotEmpty()
                    .noneMatch(frame -> frame.claim().mac() == FIRST_MAC);
        }
    }
}
