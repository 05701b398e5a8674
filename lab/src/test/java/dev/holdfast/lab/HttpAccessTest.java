package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.Router.Mode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which clients the HTTP port serves. The "public" addresses are from the ranges for documentation. */
@EndToEnd
class HttpAccessTest {
    private static final List<String> PATHS =
            List.of("/", "/runbooks", "/metrics", "/healthz", "/api/v1/status", "/api/v1/cluster", "/api/v1/events");

    private static String get(Host client, String source, String server, String path) {
        return client.exec(
                "curl",
                "-sig",
                "-m",
                "10",
                "--noproxy",
                "*",
                "--interface",
                source,
                "http://" + server + ":9651" + path);
    }

    @Test
    void servesPublicAddressesOnlyFromOwnIpv6SubnetOrAllowedNetworks(Lab lab) {
        Host server = lab.host("server");
        Host client = lab.host("client");
        server.exec("sh", "-ec", """
                ip addr add 198.51.100.1/24 dev eth0
                ip addr add 2001:db8:1::1/64 dev eth0 nodad
                ip addr add 2001:db8:2::1/128 dev eth0 nodad
                ip route add 2001:db8:2::/64 dev eth0
                ip addr add 2001:db8:3::1/128 dev eth0 nodad
                ip route add 2001:db8:3::/64 via 2001:db8:1::2
                """);
        client.exec("sh", "-ec", """
                ip addr add 198.51.100.2/24 dev eth0
                for n in 1 2 3; do ip addr add 2001:db8:$n::2/64 dev eth0 nodad; done
                """);
        String config = Router.tolerant(Mode.V3_FAST, 100).holdfast(server);
        AgentProcess agent = AgentProcess.start(server, config);

        assertThat(List.of(
                        get(client, client.address(), server.address(), "/"),
                        get(client, "2001:db8:1::2", "[2001:db8:1::1]", "/"),
                        get(client, "2001:db8:2::2", "[2001:db8:1::1]", "/"),
                        get(server, "198.51.100.1", "198.51.100.1", "/")))
                .allMatch(response -> response.startsWith("HTTP/1.1 200"));
        for (String path : PATHS) {
            assertThat(get(client, "198.51.100.2", "198.51.100.1", path))
                    .startsWith("HTTP/1.1 403")
                    .contains("198.51.100.2", "holdfast.http.allowed-networks");
            assertThat(get(client, "2001:db8:3::2", "[2001:db8:1::1]", path)).startsWith("HTTP/1.1 403");
        }
        assertThat(agent.metric("holdfast_http_rejected_total", "reason", "unknown-network"))
                .isEqualTo(2 * PATHS.size());

        agent.reload(config + "holdfast.http.allowed-networks = [198.51.100.2, \"2001:db8:3::/64\"]\n");
        waitFor("the server to allow the networks")
                .until(() -> client.succeeds("curl", "-sf", "--noproxy", "*", "http://198.51.100.1:9651/metrics"));
        assertThat(get(client, "2001:db8:3::2", "[2001:db8:1::1]", "/")).startsWith("HTTP/1.1 200");
    }
}
