package dev.holdfast.vrrp.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Captures.Capture;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

class AdvertisementWriterTest {
    static final List<Capture> CAPTURES = Captures.ALL;

    @ParameterizedTest
    @FieldSource("CAPTURES")
    void writesSameBytesAsKeepalived(Capture capture) {
        ByteBuffer out = ByteBuffer.allocate(256);

        int length = AdvertisementWriter.encode(capture.meaning(), capture.source(), capture.destination(), out);

        assertThat(length).isEqualTo(AdvertisementWriter.length(capture.meaning()));
        assertThat(out.position()).isEqualTo(length);
        assertThat(HexFormat.of().formatHex(out.array(), 0, length))
                .isEqualTo(HexFormat.of().formatHex(bytes(capture.message())));
    }

    @ParameterizedTest
    @FieldSource("CAPTURES")
    void writesAtPositionOfDirectLittleEndianBuffer(Capture capture) {
        ByteBuffer out =
                ByteBuffer.allocateDirect(256).order(ByteOrder.LITTLE_ENDIAN).position(33);

        int length = AdvertisementWriter.encode(capture.meaning(), capture.source(), capture.destination(), out);

        assertThat(out.position()).isEqualTo(33 + length);
        assertThat(out.flip().position(33).slice()).isEqualTo(capture.message());
    }

    @Test
    void keepsPositionOfTooSmallBuffer() {
        Capture capture = Captures.ALL.getFirst();
        ByteBuffer out = ByteBuffer.allocate(AdvertisementWriter.length(capture.meaning()) - 1);

        assertThatThrownBy(() ->
                        AdvertisementWriter.encode(capture.meaning(), capture.source(), capture.destination(), out))
                .isInstanceOf(BufferOverflowException.class);
        assertThat(out.position()).isZero();
    }

    @Test
    void rejectsMixedFamilies() {
        Advertisement ipv4 = Captures.v3(1, 100, 100, "10.0.0.1");
        Advertisement version2 = Captures.v2(1, 100, new Authentication.None());
        ByteBuffer out = ByteBuffer.allocate(256);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> AdvertisementWriter.encode(ipv4, Captures.SENDER_IPV6, Advertisement.GROUP_IPV6, out))
                .withMessageContaining("one family");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> AdvertisementWriter.encode(ipv4, Captures.SENDER, Advertisement.GROUP_IPV6, out));
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        AdvertisementWriter.encode(version2, Captures.SENDER_IPV6, Advertisement.GROUP_IPV6, out));
    }

    @Test
    void version3ChecksumDependsOnDestination() {
        Advertisement advertisement = Captures.v3(1, 100, 100, "10.0.0.1");
        ByteBuffer toGroup = ByteBuffer.allocate(64);
        ByteBuffer toPeer = ByteBuffer.allocate(64);

        AdvertisementWriter.encode(advertisement, Captures.SENDER, Advertisement.GROUP_IPV4, toGroup);
        AdvertisementWriter.encode(advertisement, Captures.SENDER, IpAddress.parse("10.77.0.14"), toPeer);

        assertThat(toPeer.getShort(6)).isNotEqualTo(toGroup.getShort(6));
    }

    static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return bytes;
    }

    /** Some routers expect this form. See RFC 9568 section 5.2.8. */
    @Test
    void checksumWithoutPseudoHeaderIgnoresDestination() {
        Advertisement advertisement = new Advertisement(
                VrrpVersion.V3,
                51,
                100,
                1_000_000_000L,
                List.of(IpAddress.parse("10.77.0.100")),
                new Authentication.None());
        ByteBuffer toGroup = ByteBuffer.allocate(64);
        ByteBuffer toPeer = ByteBuffer.allocate(64);

        AdvertisementWriter.encode(advertisement, Captures.SENDER, Advertisement.GROUP_IPV4, false, toGroup);
        AdvertisementWriter.encode(advertisement, Captures.SENDER, IpAddress.parse("10.77.0.14"), false, toPeer);

        assertThat(toGroup.flip()).isEqualTo(toPeer.flip());
        assertThat(InternetChecksum.fold(InternetChecksum.sum(toGroup, 0, toGroup.limit())))
                .isEqualTo(0xFFFF);
    }
}
