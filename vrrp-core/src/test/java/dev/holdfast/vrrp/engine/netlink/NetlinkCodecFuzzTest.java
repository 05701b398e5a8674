package dev.holdfast.vrrp.engine.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the codec stays within bounds on arbitrary netlink input, and that every address that it decodes can be
 * encoded as a request.
 */
@Tag("fuzz")
@Timeout(60)
class NetlinkCodecFuzzTest {
    private static final int SHORTEST_MESSAGE = 16;

    static Stream<byte[]> recordings() {
        return AddressCodecTest.RECORDED.values().stream();
    }

    @MethodSource("recordings")
    @FuzzTest
    void staysInBoundsOnAnyBytes(byte[] bytes) {
        ByteBuffer exact = ByteBuffer.wrap(bytes).asReadOnlyBuffer();
        List<NetlinkMessage> messages = new ArrayList<>();
        boolean complete = NetlinkCodec.read(exact, messages::add);

        assertThat(exact.limit()).isEqualTo(bytes.length);
        assertThat(complete).isNotEqualTo(exact.hasRemaining());
        assertThat(messages.size()).isLessThanOrEqualTo(bytes.length / SHORTEST_MESSAGE);
        assertIndependentOfBuffer(bytes, complete, messages);
        for (NetlinkMessage message : messages) {
            switch (message) {
                case NetlinkMessage.NewAddress(HostAddress address) -> assertRoundTrips(address);
                case NetlinkMessage.AddressGone(HostAddress address, int _) -> assertRoundTrips(address);
                case NetlinkMessage.NewLink(Link link) -> {
                    assertThat(link.mac() >>> 48).isZero();
                    assertThat(link.macBytes()).hasSize(6);
                    assertThat(link.name()).doesNotContain("\0");
                }
                case NetlinkMessage.Ack(int _, int _, String text) ->
                    assertThat(text).doesNotContain("\0");
                case NetlinkMessage.LinkGone _,
                        NetlinkMessage.Done _,
                        NetlinkMessage.Interrupted _,
                        NetlinkMessage.Route _ -> {}
            }
        }
    }

    private static void assertIndependentOfBuffer(byte[] bytes, boolean complete, List<NetlinkMessage> expected) {
        for (int filling : new int[] {0x00, 0xFF}) {
            ByteBuffer larger = ByteBuffer.allocateDirect(bytes.length + 64);
            while (larger.hasRemaining()) {
                larger.put((byte) filling);
            }
            larger.put(8, bytes).limit(8 + bytes.length).position(8);
            List<NetlinkMessage> messages = new ArrayList<>();
            assertThat(NetlinkCodec.read(larger, messages::add)).isEqualTo(complete);
            assertThat(messages).isEqualTo(expected);
        }
    }

    /** Checks that the address survives a round trip through a request, except for the fields that the kernel sets. */
    private static void assertRoundTrips(HostAddress address) {
        assertThat(address.address().family()).isIn((Object[]) IpFamily.values());
        ByteBuffer request = ByteBuffer.allocate(NetlinkCodec.MAX_REQUEST_BYTES);
        AddressCodec.addAddress(request, 1, AddressRequest.of(address, 4));
        List<NetlinkMessage> messages = new ArrayList<>();
        assertThat(NetlinkCodec.read(request.flip(), messages::add)).isTrue();
        assertThat(messages)
                .singleElement()
                .isInstanceOfSatisfying(
                        NetlinkMessage.NewAddress.class,
                        added -> assertThat(added.address().sameEntry(address)).isTrue());
    }
}
