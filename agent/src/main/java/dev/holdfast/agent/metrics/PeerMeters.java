package dev.holdfast.agent.metrics;

import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.peer.PeerRefusal;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.stream.Stream;

/** The channel between agents. */
final class PeerMeters extends SnapshotMeters<PeersStatus> {
    @Override
    public void bindTo(MeterRegistry registry) {
        gauge(
                registry,
                "holdfast.peers.configured",
                "Members of the cluster, this one included",
                peers -> one(peers.configured()));
        gauge(
                registry,
                "holdfast.peers.connected",
                "Other agents that can be asked now",
                peers -> one(peers.connected()));
        counter(registry, "holdfast.peers.requests", "Requests to other agents", PeerMeters::requests);
        counter(
                registry,
                "holdfast.peers.refused",
                "Connections and messages of other agents that were refused",
                peers -> peers.on()
                        ? each(
                                "reason",
                                Stream.of(PeerRefusal.values())
                                        .map(PeerRefusal::label)
                                        .toList(),
                                label -> label,
                                peers.refused())
                        : Stream.empty());
    }

    private static Stream<Row> requests(PeersStatus peers) {
        Stream.Builder<Row> rows = Stream.builder();
        peers.requests()
                .forEach((type, results) ->
                        results.forEach((result, count) -> rows.add(row(count, "type", type, "result", result))));
        return rows.build();
    }
}
