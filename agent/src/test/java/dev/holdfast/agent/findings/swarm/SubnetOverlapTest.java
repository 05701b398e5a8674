package dev.holdfast.agent.findings.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when an overlap of an overlay subnet with the hosts' network is an error, and what is recommended. */
class SubnetOverlapTest {

    private static List<Finding> check(
            String lan, String overlay, boolean ingress, boolean meshUsed, boolean portsFail) {
        SwarmService web = new ServiceBuilder("web")
                .ports(List.of(new SwarmService.PublishedPort("tcp", 8080, 80, meshUsed)))
                .build();
        var network = new OverlayNetwork(
                ingress ? "ingress" : "backend",
                ingress,
                List.of(Subnet.parse(overlay).orElseThrow()),
                false,
                /* encrypted= */ false);
        return SubnetOverlap.check(List.of(network), List.of(Subnet.parse(lan).orElseThrow()), List.of(web), portsFail);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # this host,     overlay,     ingress, mesh used, ports fail, severity
            10.0.0.60/24,    10.0.0.0/24, true,    true,      false,      ERROR
            10.0.0.60/32,    10.0.0.0/24, true,    true,      false,      ERROR
            10.0.0.60/24,    10.0.0.0/24, true,    false,     false,      NOTE
            10.0.5.60/16,    10.0.0.0/24, true,    true,      true,       NOTE
            10.0.1.60/24,    10.0.1.0/24, false,   true,      false,      NOTE
            10.0.1.60/24,    10.0.1.0/24, false,   false,     true,       ERROR
            10.0.1.60/24,    10.0.0.0/24, true,    true,      true,
            192.168.1.60/24, 10.0.0.0/24, true,    true,      true,
            ::a00:1/8,       10.0.0.0/24, true,    true,      true,
            """)
    void reportsErrorOnlyForHarmfulOverlap(
            String lan,
            String overlay,
            boolean ingress,
            boolean meshUsed,
            boolean portsFail,
            FindingCode.Severity expected) {
        assertThat(check(lan, overlay, ingress, meshUsed, portsFail))
                .extracting(Finding::severity)
                .isEqualTo(Stream.ofNullable(expected).toList());
    }

    @Test
    void suggestsSubnetOutsideOwnNetwork() {
        assertThat(check("10.0.0.60/8", "10.0.0.0/24", true, true, false)
                        .getFirst()
                        .remedy())
                .containsExactly(
                        "sudo docker service update --publish-rm 80/tcp web",
                        "sudo docker network rm ingress",
                        "sudo docker network create --driver overlay --ingress --subnet 172.31.255.0/24 ingress"
                                + "   # retry if the old network still exists",
                        "sudo docker service update --publish-add 8080:80/tcp web");
    }
}
