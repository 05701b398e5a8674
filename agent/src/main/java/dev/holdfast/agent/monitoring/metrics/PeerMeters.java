package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.peer.PeerRefusal;
import java.util.List;
import java.util.stream.Stream;

/** Meters for the TLS channel between the agents: members, connections, requests and rejections. */
final class PeerMeters extends SnapshotMeters<PeersStatus> {
    PeerMeters() {
        gauge(
                "holdfast.cluster.members",
                "Number of hosts in the Holdfast cluster, including this one",
                peers -> singleRow(peers.configured()));
        gauge(
                "holdfast.peers.connected",
                "Number of other agents that this agent is connected to",
                peers -> singleRow(peers.connected()));
        counter(
                "holdfast.peers.requests",
                "Total number of requests sent to other agents, by type and result",
                PeerMeters::requestRows);
        counter(
                "holdfast.peers.rejected",
                "Total number of failed or rejected connections and messages between this agent and others, by reason",
                PeerMeters::refusalRows);
    }

    private static Stream<Row> refusalRows(PeersStatus peers) {
        if (!peers.enabled()) {
            return Stream.empty();
        }
        List<String> reasons =
                Stream.of(PeerRefusal.values()).map(PeerRefusal::label).toList();
        return rowPerKey("reason", reasons, label -> label, peers.refused());
    }

    private static Stream<Row> requestRows(PeersStatus peers) {
        Stream.Builder<Row> rows = Stream.builder();
        peers.requests()
                .forEach((type, results) ->
                        results.forEach((result, count) -> rows.add(row(count, "type", type, "result", result))));
        return rows.build();
    }
}
