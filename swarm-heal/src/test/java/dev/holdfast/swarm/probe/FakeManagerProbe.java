package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Derives every probe from {@link #isPortOpen}, so that a test can supply a lambda. */
@FunctionalInterface
public interface FakeManagerProbe extends ManagerProbe {
    @Override
    default boolean isServed(Endpoint endpoint) {
        return isPortOpen(endpoint);
    }

    @Override
    default PortOutcome probePort(Endpoint endpoint, Duration timeout) {
        return isPortOpen(endpoint) ? PortOutcome.OPEN : PortOutcome.SILENT;
    }

    @Override
    default List<InetAddress> competingRouters() {
        return List.of();
    }

    @Override
    default boolean isHostReachable(InetAddress host) {
        return false;
    }

    @Override
    default ProbeOutcome probe(Endpoint manager) {
        return isPortOpen(manager) ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT;
    }

    @Override
    default PortOutcome probeSwarmPort(Endpoint manager) {
        return probePort(manager, Duration.ofSeconds(1));
    }

    @Override
    default boolean isManagerOf(SwarmCa swarm, Endpoint manager, Optional<String> ownNodeId) {
        return isPortOpen(manager);
    }

    @Override
    default boolean isListeningLocally(Endpoint local) {
        return isPortOpen(local);
    }
}
