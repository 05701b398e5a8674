package dev.holdfast.agent.peers;

import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.world.Hosts;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds the peer table for the status: one row per agent, even if it has several addresses. */
final class PeerStatusRows {
    private PeerStatusRows() {}

    static List<PeersStatus.Peer> of(
            List<PeerState> states, ConfiguredPeers known, List<Hosts.Host> heard, long nowNanos) {
        Set<InetSocketAddress> counting = known.counting();
        Map<String, Hosts.Host> reports =
                heard.stream().collect(Collectors.toMap(one -> one.report().agent(), Function.identity()));
        Map<String, PeersStatus.Peer> rows = new TreeMap<>();
        states.stream()

                // Prefer a member's address, then one that is connected.
                .sorted(Comparator.comparing((PeerState state) -> !counting.contains(state.address()))
                        .thenComparing(state -> !state.connected()))
                .forEach(state -> {
                    String name = state.name() == null ? known.nameAt(state.address()) : state.name();
                    rows.putIfAbsent(
                            name.isEmpty() ? " " + text(state.address()) : name,
                            row(
                                    name,
                                    text(state.address()),
                                    counting.contains(state.address()),
                                    state,
                                    Optional.ofNullable(reports.get(name)),
                                    nowNanos));
                });
        reports.forEach(
                (name, report) -> rows.putIfAbsent(name, row(name, "", false, null, Optional.of(report), nowNanos)));
        known.members()
                .forEach(member -> rows.putIfAbsent(
                        member.name(), row(member.name(), "", true, null, Optional.empty(), nowNanos)));
        return List.copyOf(rows.values());
    }

    private static PeersStatus.Peer row(
            String name,
            String address,
            boolean counts,
            @Nullable PeerState state,
            Optional<Hosts.Host> heard,
            long nowNanos) {
        return new PeersStatus.Peer(
                name,
                address,
                counts,
                state != null && state.connected(),
                heard.map(one -> TimeUnit.NANOSECONDS.toSeconds(
                                nowNanos - one.heard().nanos()))
                        .orElse(null),
                heard.map(Hosts.Host::report).map(AgentReport::master).orElse(false),
                heard.map(Hosts.Host::report)
                        .map(AgentReport::state)
                        .map(Enum::name)
                        .orElse(""),
                state == null ? "its address is unknown" : reason(state));
    }

    private static String reason(PeerState state) {
        if (state.connected()) {
            return "";
        }
        PeerRefusal refusal = state.refusal();
        return refusal == null
                ? "not connected yet"
                : refusal.label() + ": " + (state.detail().isEmpty() ? refusal.text() : state.detail());
    }

    static String text(InetSocketAddress address) {
        String host = address.getAddress().getHostAddress();
        return host.indexOf(':') < 0 ? host + ":" + address.getPort() : "[" + host + "]:" + address.getPort();
    }
}
