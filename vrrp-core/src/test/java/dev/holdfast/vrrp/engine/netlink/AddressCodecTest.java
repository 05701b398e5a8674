package dev.holdfast.vrrp.engine.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.net.IpAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the codec with messages captured from a kernel, and with malformed ones. */
class AddressCodecTest {
    /** The netlink port of the process whose removal was recorded. */
    private static final int PORT = 0x461e;

    static final Map<String, byte[]> RECORDED = recorded();

    private static Map<String, byte[]> recorded() {
        try (var in = Objects.requireNonNull(AddressCodecTest.class.getResourceAsStream("/netlink/recorded.txt"))) {
            Map<String, byte[]> byName = new HashMap<>();
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .forEach(line -> byName.put(
                            line.substring(0, line.indexOf(' ')),
                            HexFormat.of().parseHex(line.substring(line.indexOf(' ') + 1))));
            return byName;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<NetlinkMessage> read(byte[] bytes) {
        List<NetlinkMessage> messages = new ArrayList<>();
        assertThat(NetlinkCodec.read(ByteBuffer.wrap(bytes), messages::add)).isTrue();
        return messages;
    }

    private static HostAddress address(int ifindex, String address, int prefixLength, int flags, int scope) {
        return new HostAddress(ifindex, IpAddress.parse(address), prefixLength, flags, scope, 0);
    }

    static Stream<Arguments> recordings() {
        int permanent = 0x80;
        return Stream.of(
                Arguments.of("address-added", new NetlinkMessage.NewAddress(address(3, "10.77.0.1", 24, permanent, 0))),
                Arguments.of(
                        "address-removed",
                        new NetlinkMessage.AddressGone(address(3, "10.77.0.1", 24, permanent, 0), PORT)),
                Arguments.of(
                        "ipv6-address-added",
                        new NetlinkMessage.NewAddress(
                                address(3, "fd00::1", 64, permanent | HostAddress.IFA_F_NODAD, 0))),
                Arguments.of("point-to-point", new NetlinkMessage.NewAddress(address(2, "10.0.0.1", 32, permanent, 0))),
                Arguments.of(
                        "link-not-running-yet",
                        new NetlinkMessage.NewLink(new Link(2, "e1", 0x11003, 0x020000000002L))),
                Arguments.of("link-up", new NetlinkMessage.NewLink(new Link(2, "e1", 0x11043, 0x020000000002L))),
                Arguments.of(
                        "link-e0-running", new NetlinkMessage.NewLink(new Link(3, "e0", 0x11043, 0x020000000001L))),
                Arguments.of("added", new NetlinkMessage.Ack(7, 0, "")),
                Arguments.of("exists", new NetlinkMessage.Ack(7, -17, "ipv4: Address already assigned")),
                Arguments.of("not-there", new NetlinkMessage.Ack(7, -99, "ipv4: Address not found")),
                Arguments.of("no-device", new NetlinkMessage.Ack(7, -19, "ipv4: Device not found")),
                Arguments.of("dump-done", new NetlinkMessage.Done(9)));
    }

    @ParameterizedTest
    @MethodSource("recordings")
    void readsCapturedKernelMessages(String name, NetlinkMessage expected) {
        assertThat(read(RECORDED.get(name))).containsExactly(expected);
    }

    @Test
    void readsEveryMessageOfDump() {
        assertThat(read(RECORDED.get("dump")))
                .containsExactly(
                        new NetlinkMessage.NewAddress(address(1, "127.0.0.1", 8, 0x80, 254)),
                        new NetlinkMessage.NewAddress(address(2, "10.0.0.1", 32, 0x80, 0)),
                        new NetlinkMessage.NewAddress(address(3, "10.77.0.100", 24, 0x80, 0)));
    }

    @Test
    void readsCarrierState() {
        assertThat(new Link(2, "e1", 0x11003, 0)).returns(true, Link::isUp).returns(false, Link::hasCarrier);
        assertThat(new Link(2, "e1", 0x11043, 0)).returns(true, Link::isUp).returns(true, Link::hasCarrier);
        assertThat(new Link(2, "e1", 0x1002, 0x020000000102L).macBytes()).containsExactly(2, 0, 0, 0, 1, 2);
    }

    /** The kernel flags only the first message after the change, which may be of any type. */
    @ParameterizedTest
    @ValueSource(shorts = {3, AddressCodec.RTM_NEWADDR, LinkCodec.RTM_NEWLINK, 99})
    void reportsInterruptedDumpOnAnyMessage(short type) {
        ByteBuffer bytes = ByteBuffer.wrap(RECORDED.get("dump-done").clone()).order(ByteOrder.nativeOrder());
        bytes.putShort(4, type).putShort(6, (short) 0x12);
        List<NetlinkMessage> messages = new ArrayList<>();
        var _ = NetlinkCodec.read(bytes, messages::add);
        assertThat(messages).startsWith(new NetlinkMessage.Interrupted(9));
    }

    @Test
    void roundTripsRequest() {
        ByteBuffer out = ByteBuffer.allocate(2 * NetlinkCodec.MAX_REQUEST_BYTES);
        HostAddress vip = new HostAddress(3, IpAddress.parse("10.77.0.100"), 24, 0, 0, HostAddress.HOLDFAST);
        AddressCodec.addAddress(out, 5, AddressRequest.of(vip, 0));
        AddressCodec.removeAddress(out, 6, 4, IpAddress.parse("fd00::70"), 128);
        List<NetlinkMessage> messages = new ArrayList<>();
        assertThat(NetlinkCodec.read(out.flip(), messages::add)).isTrue();
        assertThat(messages)
                .containsExactly(
                        new NetlinkMessage.NewAddress(vip),
                        new NetlinkMessage.AddressGone(
                                new HostAddress(4, IpAddress.parse("fd00::70"), 128, HostAddress.IFA_F_NODAD, 0, 0),
                                0));
    }

    /** Otherwise, each VIP that the engine adds would count as a change to the host, and wake all instances. */
    @Test
    void ignoresSecondaryFlag() {
        ByteBuffer out = ByteBuffer.allocate(NetlinkCodec.MAX_REQUEST_BYTES);
        HostAddress second = address(3, "10.77.0.100", 24, HostAddress.IFA_F_SECONDARY, 0);
        AddressCodec.addAddress(out, 5, AddressRequest.of(second, 0));
        assertThat(read(Arrays.copyOf(out.array(), out.position())))
                .containsExactly(new NetlinkMessage.NewAddress(address(3, "10.77.0.100", 24, 0, 0)));
    }

    @Test
    void writesEqualLifetimesAndAllOnesForInfinity() {
        ByteBuffer out = ByteBuffer.allocate(NetlinkCodec.MAX_REQUEST_BYTES);
        AddressCodec.renewAddress(out, 5, AddressRequest.of(address(3, "fd00::70", 128, 0, 0), 4));
        // struct ifa_cacheinfo is last: preferred, valid, created, updated.
        assertThat(out.getInt(out.position() - 16)).isEqualTo(4);
        assertThat(out.getInt(out.position() - 12)).isEqualTo(4);
        out.clear();
        AddressCodec.addAddress(out, 5, AddressRequest.of(address(3, "10.77.0.100", 24, 0, 0), 0));
        assertThat(out.getInt(out.position() - 16)).isEqualTo(-1);
        assertThat(out.getInt(out.position() - 12)).isEqualTo(-1);
    }

    @Test
    void skipsIrrelevantMessageType() {
        byte[] neighbor = RECORDED.get("address-added").clone();
        neighbor[4] = 28;
        assertThat(read(neighbor)).isEmpty();
    }

    /** Wireless extensions send a link event for each scan, which contains the link's name but not its MAC. */
    @Test
    void ignoresWirelessScanEvent() {
        ByteBuffer scan = ByteBuffer.allocate(48).order(ByteOrder.nativeOrder());
        scan.putInt(48).putShort((short) 16).putShort((short) 0).putInt(0).putInt(0);
        scan.putInt(0).putInt(3).putInt(0x11043).putInt(0);
        scan.putShort((short) 8).putShort((short) 3).put("wl0\0".getBytes(StandardCharsets.US_ASCII));
        scan.putShort((short) 8).putShort((short) 11).putInt(0x8b19);
        assertThat(read(scan.array())).isEmpty();
    }

    @Test
    void detectsEveryTruncatedMessage() {
        byte[] whole = RECORDED.get("address-added");
        for (int length = 1; length < whole.length; length++) {
            List<NetlinkMessage> messages = new ArrayList<>();
            assertThat(NetlinkCodec.read(ByteBuffer.wrap(whole, 0, length), messages::add))
                    .as("cut after %d bytes", length)
                    .isFalse();
            assertThat(messages).isEmpty();
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, 50);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void neverThrowsOnGarbage(int seed) {
        Random random = new Random(seed);
        List<byte[]> seedBytes = List.copyOf(RECORDED.values());
        for (int i = 0; i < 400; i++) {
            byte[] bytes = seedBytes.get(random.nextInt(seedBytes.size())).clone();
            bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
            for (int flips = random.nextInt(8); flips >= 0 && bytes.length > 0; flips--) {
                // Lengths and types are in the first bytes, so corruption does the most harm there.
                int at = random.nextBoolean()
                        ? random.nextInt(Math.min(48, bytes.length))
                        : random.nextInt(bytes.length);
                bytes[at] = (byte) random.nextInt();
            }
            NetlinkCodec.read(ByteBuffer.wrap(bytes), message -> {});
        }
    }
}
