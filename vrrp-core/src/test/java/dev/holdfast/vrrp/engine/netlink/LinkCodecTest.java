package dev.holdfast.vrrp.engine.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LinkCodecTest {
    private static final int IFINFOMSG_LENGTH = 16;

    /** Otherwise, Linux 7.2 answers "NLA_F_NESTED is missing". Most kernels that run the tests accept both forms. */
    @Test
    void marksContainersOfIpv4SettingsAsNested() {
        ByteBuffer request = ByteBuffer.allocate(NetlinkCodec.MAX_REQUEST_BYTES).order(ByteOrder.nativeOrder());

        LinkCodec.setIpv4(request, 1, 2, Map.of(Ipv4Conf.PROMOTE_SECONDARIES, 1));

        // Each attribute is the first child of the previous one, and its type follows its 16-bit length.
        int firstType = NetlinkCodec.HEADER_BYTES + IFINFOMSG_LENGTH + Short.BYTES;
        IntStream types = IntStream.range(0, 4)
                .map(depth ->
                        Short.toUnsignedInt(request.getShort(firstType + depth * NetlinkCodec.ATTRIBUTE_HEADER_BYTES)));
        // IFLA_AF_SPEC, AF_INET and IFLA_INET_CONF have the flag, and the setting itself does not.
        assertThat(types).containsExactly(0x8000 | 26, 0x8000 | 2, 0x8000 | 1, 20);
    }
}
