package dev.holdfast.vrrp.engine.advertisement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NetworkScanTest {
    @Test
    void limitsNumberOfRecordedRouters() {
        ByteBuffer advertisement = ByteBuffer.wrap(new byte[] {0x31, 51, 100, 1, 0, 100, 0, 0, 10, 0, 0, 70});
        Set<ObservedAdvertisement> heard = new HashSet<>();
        for (int i = 0; i < 10 * NetworkScan.MAX_OBSERVED; i++) {
            NetworkScan.read(new IpAddress(IpFamily.IPV4, 0, i), false, 255, advertisement, heard);
        }
        assertThat(heard).hasSize(NetworkScan.MAX_OBSERVED);
        assertThat(heard.iterator().next().addresses()).containsExactly(IpAddress.parse("10.0.0.70"));
    }
}
