package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.swarm.core.address.ServiceAddress;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Meters for service VIPs: virtual IPs that follow the containers of a Swarm service with the label
 * {@code holdfast.address}.
 */
final class AddressMeters extends SnapshotMeters<AgentSnapshot> {
    AddressMeters() {
        gauge(
                "holdfast.service.vip.assigned",
                "Whether the service VIP is assigned to this host (1) or not (0)",
                status -> rows(status, address -> address.holders().contains(status.node()) ? 1 : 0));
        gauge(
                "holdfast.service.vip.ready",
                "Whether this host runs a ready container for the service VIP (1) or not (0)",
                status -> rows(status, address -> address.ready().contains(status.node()) ? 1 : 0));
        gauge(
                "holdfast.service.vip.ready.hosts",
                "Number of hosts that run a ready container for the service VIP",
                status -> rows(status, address -> address.ready().size()));
    }

    private static Stream<Row> rows(AgentSnapshot status, ToLongFunction<ServiceAddress> value) {
        return status.serviceAddresses().stream()
                .map(address -> row(
                        value.applyAsLong(address),
                        "vip",
                        address.address(),
                        "service",
                        address.service().orElse("")));
    }
}
