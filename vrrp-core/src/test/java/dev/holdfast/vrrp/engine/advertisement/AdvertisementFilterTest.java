package dev.holdfast.vrrp.engine.advertisement;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.SpecBuilder;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.AdvertisementWriter;
import dev.holdfast.vrrp.wire.RejectReason;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class AdvertisementFilterTest {
    private static final IpAddress SENDER = IpAddress.parse("10.77.0.12");

    static Stream<Arguments> pairs() {
        Duration tenth = Duration.ofMillis(100);
        return Stream.of(
                Arguments.of("the same", spec(), spec(), null),
                Arguments.of("the same password", spec().pass("secret"), spec().pass("secret"), null),
                Arguments.of("the same first eight bytes", spec().pass("12345678a"), spec().pass("12345678b"), null),
                Arguments.of("another version", spec(), spec().v3(Duration.ofSeconds(1)), RejectReason.VERSION),
                Arguments.of("an unexpected password", spec(), spec().pass("secret"), RejectReason.AUTH_TYPE),
                Arguments.of("no password", spec().pass("secret"), spec(), RejectReason.AUTH_TYPE),
                Arguments.of("a wrong password", spec().pass("secret"), spec().pass("Secret"), RejectReason.AUTH_DATA),
                Arguments.of(
                        "another interval, version 2",
                        spec(),
                        interval(spec(), 2),
                        RejectReason.ADVERTISEMENT_INTERVAL),
                Arguments.of("another interval, version 3", spec().v3(tenth), spec().v3(tenth.multipliedBy(2)), null),
                Arguments.of("a peer", spec().unicast("10.77.0.13", "10.77.0.12"), spec(), null),
                Arguments.of("not a peer", spec().unicast("10.77.0.13"), spec(), RejectReason.UNKNOWN_PEER),
                Arguments.of("no peers at all", spec().unicast(), spec(), RejectReason.UNKNOWN_PEER),
                Arguments.of(
                        "not a peer, but any sender is accepted",
                        spec().unicast().acceptAnySender(),
                        spec(),
                        null),
                Arguments.of(
                        "other addresses from a non-peer",
                        spec().unicast().acceptAnySender(),
                        spec().addresses("10.77.0.200"),
                        RejectReason.FOREIGN_ROUTER),
                Arguments.of("other addresses", spec(), spec().addresses("10.77.0.200"), RejectReason.FOREIGN_ROUTER),
                Arguments.of(
                        "other addresses from a peer",
                        spec().unicast("10.77.0.12"),
                        spec().addresses("10.77.0.200"),
                        null),
                Arguments.of(
                        "other addresses in addition", spec(), spec().addresses("10.77.0.200", "10.77.0.100"), null),
                Arguments.of("other addresses: none", spec(), spec().addresses(), null),
                Arguments.of(
                        "other addresses, none configured", spec().addresses(), spec().addresses("10.77.0.200"), null),
                Arguments.of(
                        "other addresses, strict",
                        spec().checks(true, false),
                        spec().addresses("10.77.0.200"),
                        RejectReason.ADDRESS_LIST),
                Arguments.of("the same addresses, strict", spec().checks(true, false), spec(), null));
    }

    private static SpecBuilder interval(SpecBuilder spec, int seconds) {
        spec.advertisementInterval = Duration.ofSeconds(seconds);
        return spec;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("pairs")
    void rejectsAdvertisementsThatMismatchConfiguration(
            String name, SpecBuilder receiver, SpecBuilder sender, RejectReason expected) {
        AdvertisementReader reader = new AdvertisementReader();
        ByteBuffer bytes = ByteBuffer.allocate(64);
        AdvertisementWriter.encode(sender.build().advertisement(100), SENDER, Advertisement.GROUP_IPV4, bytes);
        assertThat(reader.read(bytes.flip(), IpFamily.IPV4, 0, SENDER.low(), 0, Advertisement.GROUP_IPV4.low(), false))
                .isNull();
        AdvertisementFilter filter = new AdvertisementFilter(receiver.build());
        assertThat(filter.check(reader, IpFamily.IPV4, 0, SENDER.low(), false)).isEqualTo(expected);
        assertThat(filter.addressesAgree(reader)).isEqualTo(!name.startsWith("other addresses"));
    }

    @ParameterizedTest
    @CsvSource({"false, false, true", "false, true, true", "true, false, true", "true, true, false"})
    void skipsAddressCheckForKnownSenderIfConfigured(boolean skip, boolean known, boolean compared) {
        AdvertisementFilter filter =
                new AdvertisementFilter(spec().checks(false, skip).build());

        assertThat(filter.comparesAddresses(known)).isEqualTo(compared);
    }

    static Stream<Arguments> paths() {
        SpecBuilder multicast = spec();
        SpecBuilder strict = spec().checks(true, false);
        SpecBuilder ownGroup = spec().group("224.0.0.99");
        SpecBuilder routed = spec().unicast("10.77.0.12", 255, 250, 254);
        return Stream.of(
                Arguments.of(multicast, "224.0.0.18", 255, null),
                Arguments.of(multicast, "224.0.0.18", 254, RejectReason.TTL),
                Arguments.of(multicast, "224.0.0.99", 255, RejectReason.DESTINATION),
                Arguments.of(multicast, "10.77.0.11", 255, null),
                Arguments.of(strict, "224.0.0.18", 255, null),
                Arguments.of(strict, "10.77.0.11", 255, RejectReason.DESTINATION),
                Arguments.of(ownGroup, "224.0.0.99", 255, null),
                Arguments.of(ownGroup, "224.0.0.18", 255, RejectReason.DESTINATION),
                Arguments.of(spec().unicast("10.77.0.12"), "10.77.0.11", 255, null),
                Arguments.of(spec().unicast("10.77.0.12"), "10.77.0.11", 254, RejectReason.TTL),
                Arguments.of(routed, "10.77.0.11", 255, RejectReason.TTL),
                Arguments.of(routed, "10.77.0.11", 254, null),
                Arguments.of(routed, "10.77.0.11", 250, null),
                Arguments.of(routed, "10.77.0.11", 249, RejectReason.TTL),
                Arguments.of(spec().unicast("10.77.0.13").acceptAnySender(), "10.77.0.11", 60, null),
                // A peer's TTL range does not apply to other senders.
                Arguments.of(spec().unicast("10.77.0.13", 255, 1, 255), "10.77.0.11", 200, RejectReason.TTL));
    }

    @ParameterizedTest
    @MethodSource("paths")
    void rejectsWrongPathOrTtl(SpecBuilder receiver, String destination, int ttl, RejectReason expected) {
        AdvertisementFilter filter = new AdvertisementFilter(receiver.build());
        long to = IpAddress.parse(destination).low();

        assertThat(filter.checkPath(IpFamily.IPV4, 0, SENDER.low(), 0, to, ttl)).isEqualTo(expected);
    }
}
