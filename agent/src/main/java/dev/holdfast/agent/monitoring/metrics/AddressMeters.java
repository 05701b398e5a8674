package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.monitoring.status.AgentStatus;
import dev.holdfast.swarm.core.address.ServiceAddress;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Meters for service addresses: virtual IPs that follow the containers of a Swarm service with the label
 * {@code holdfast.address}.
 */
final class AddressMeters extends SnapshotMeters<AgentStatus> {
    AddressMeters() {
        gauge(
                "holdfast.address.held",
                "1 if this host has the address",
                status -> rows(status, address -> address.holders().contains(status.node()) ? 1 : 0));
        gauge(
                "holdfast.address.ready",
                "1 if a container for the address is ready on this host",
                status -> rows(status, address -> address.ready().contains(status.node()) ? 1 : 0));
        gauge(
                "holdfast.address.ready.hosts",
                "Hosts with a ready container for the address",
                status -> rows(status, address -> address.ready().size()));
    }

    private static Stream<Row> rows(AgentStatus status, ToLongFunction<ServiceAddress> value) {
        return status.serviceAddresses().stream()
                .map(address -> row(
                        value.applyAsLong(address),
                        "address",
                        address.address(),
                        "service",
                        address.service().orElse("")));
    }
}
