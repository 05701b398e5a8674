package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the Host header check against DNS rebinding, for a host named "pi1" with an alias and two search
 * domains.
 */
class AllowedHostsTest {
    private final AllowedHosts hosts = AllowedHosts.of(
            List.of("Swarm.example.com"),
            "Pi1\n",
            "127.0.1.1\tpi1.example.org pi1\n0.0.0.0 ads.example # not pi1\n",
            "nameserver 10.0.0.1\nsearch example.net fritz.box.\n");

    @ParameterizedTest
    @CsvSource({
        "10.0.0.70:9651, true",
        "[fd00::1]:9651, true",
        "[::ffff:10.0.0.1], true",
        "localhost:8080, true",
        "pi2, true",
        "swarm.lan, true",
        "pi1.local.:9651, true",
        "PI1.example.org, true",
        "pi1.fritz.box, true",
        "swarm.example.com:443, true",
        "evil.example, false",
        "evil.example.:9651, false",
        "pi1.evil.example, false",
        "localhost.evil.example, false",
        "10.0.0.70.evil.example, false",
        "x.swarm.example.com, false",
        "other.example.net, false",
        "ads.example, false",
        "evil.milan, false"
    })
    void permitsOnlyIpAddressesAndPrivateOrOwnNames(String host, boolean served) {
        assertThat(hosts.permits("/", new DefaultHttpHeaders().set("Host", host)))
                .isEqualTo(served);
    }

    @ParameterizedTest
    @CsvSource({
        "/metrics, User-Agent, Prometheus/3.5.0, true",
        "/metrics, User-Agent, curl/8.0, true",
        "/metrics, User-Agent, Mozilla/5.0, false",
        "/metrics, Accept-Language, '', false",
        "/healthz, User-Agent, Mozilla/5.0, true",
        "/readyz, User-Agent, Mozilla/5.0, true",
        "/api/v1/status, User-Agent, Prometheus/3.5.0, false"
    })
    void permitsAnyHostNameForMonitoring(String path, String header, String value, boolean served) {
        assertThat(hosts.permits(
                        path,
                        new DefaultHttpHeaders().set("Host", "any.example").set(header, value)))
                .isEqualTo(served);
    }
}
