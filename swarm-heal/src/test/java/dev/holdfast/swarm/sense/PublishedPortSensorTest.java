package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.peer.AddressReport.PortProbeResult;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.Query.ProbePublishedPorts.Target;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import dev.holdfast.swarm.probe.FakeManagerProbe;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@link PublishedPortSensor}. A {@link ManagerProbe} lambda stands in for the network, and decides whether each
 * connection is accepted.
 */
class PublishedPortSensorTest {
    private static final Target OWN = new Target("10.0.0.1", List.of(80, 443));
    private static final Target PEER = new Target("10.0.0.2", List.of(80));

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory());

    private PublishedPortSensor sensor(FakeManagerProbe network) {
        return new PublishedPortSensor(network, fixture.fake(HostGateway.class), fixture, new Random(1));
    }

    @ParameterizedTest
    @CsvSource({"0, OPEN, 1", "1, LOSSY, 2", "2, LOSSY, 3", "3, SILENT, 3"})
    void triesThreeTimesAndReportsEarlierFailures(int failures, PortOutcome expected, int expectedConnections) {
        AtomicInteger connections = new AtomicInteger();

        var results = sensor(_ -> connections.incrementAndGet() > failures)
                .probeForVipRanking(new Query.ProbePublishedPorts(List.of(PEER), List.of(), List.of()));

        assertThat(results).containsExactly(new PortProbeResult(PEER.address(), Map.of(80, expected)));
        assertThat(connections).hasValue(expectedConnections);
    }

    @Test
    void reportsOnlyPlaceholdersOfOwnHost() {
        fixture.stubs.put("endsAtPlaceholder", arguments -> arguments[1]);

        var results = sensor(_ -> true)
                .probeForVipRanking(
                        new Query.ProbePublishedPorts(List.of(), List.of(OWN), /* meshPorts= */ List.of(443)));

        assertThat(results).containsExactly(new PortProbeResult(OWN.address(), Map.of(443, PortOutcome.PLACEHOLDER)));
    }
}
