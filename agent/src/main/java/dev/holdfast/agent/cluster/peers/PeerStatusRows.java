package dev.holdfast.agent.cluster.peers;

import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.peer.net.SocketAddresses;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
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

/**
 * Builds the table of other agents for {@code holdfast status}. It has one row per agent, even if the agent has
 * several addresses.
 */
final class PeerStatusRows {
    private PeerStatusRows() {}

    /**
     * Combines connection states, reports and the member list into rows, sorted by name.
     *
     * @param nowNanos the current {@link System#nanoTime}, for the age of the reports
     */
    static List<PeersStatus.Peer> of(
            List<PeerState> states, PeerAddresses addresses, List<KnownPeers.Peer> hosts, long nowNanos) {
        Set<InetSocketAddress> memberAddresses = addresses.memberAddresses();
        Map<String, KnownPeers.Peer> hostsByName =
                hosts.stream().collect(Collectors.toMap(KnownPeers.Peer::name, Function.identity()));
        // The first row for a name wins, so prefer a connected address, and then a member's.
        Comparator<PeerState> preferredFirst = Comparator.comparing((PeerState state) -> !state.connected())
                .thenComparing(state -> !memberAddresses.contains(state.address()));

        Map<String, PeersStatus.Peer> rows = new TreeMap<>();
        for (PeerState state : states.stream().sorted(preferredFirst).toList()) {
            Optional<String> name = state.name().or(() -> addresses.findMemberName(state.address()));
            // The leading space sorts addresses without a name first.
            String key = name.orElse(" " + SocketAddresses.format(state.address()));
            boolean isMember = memberAddresses.contains(state.address())
                    || addresses.otherMembers().stream().map(Member::name).anyMatch(key::equals);
            rows.putIfAbsent(key, row(name, isMember, Optional.of(state), name.map(hostsByName::get), nowNanos));
        }
        // Add the agents for which no address is known.
        for (KnownPeers.Peer host : hosts) {
            rows.putIfAbsent(
                    host.name(),
                    row(
                            Optional.of(host.name()),
                            /* isMember= */ false,
                            Optional.empty(),
                            Optional.of(host),
                            nowNanos));
        }
        for (Member member : addresses.otherMembers()) {
            rows.putIfAbsent(
                    member.name(),
                    row(
                            Optional.of(member.name()),
                            /* isMember= */ true,
                            Optional.empty(),
                            Optional.empty(),
                            nowNanos));
        }
        return List.copyOf(rows.values());
    }

    private static PeersStatus.Peer row(
            Optional<String> name,
            boolean isMember,
            Optional<PeerState> state,
            Optional<KnownPeers.Peer> host,
            long nowNanos) {
        Optional<Heartbeat> report = host.map(KnownPeers.Peer::report);
        Optional<Long> reportAgeSeconds = host.map(KnownPeers.Peer::reportedAt)
                .map(time -> TimeUnit.NANOSECONDS.toSeconds(nowNanos - time.nanos()));
        boolean connected = state.map(PeerState::connected).orElse(false);
        String failure = state.map(PeerStatusRows::describeFailure).orElse("its address is unknown");
        return new PeersStatus.Peer(
                name,
                state.map(PeerState::address).map(SocketAddresses::format),
                isMember,
                connected,
                reportAgeSeconds,
                report.map(Heartbeat::master).orElse(false),
                report.flatMap(latest -> latest.swarm().state()),
                connected ? Optional.empty() : Optional.of(failure));
    }

    /** Only rejections are prefixed with a label, because the text usually follows the words "is unreachable". */
    static String describeFailure(PeerState state) {
        if (state.refusal().isEmpty()) {
            return "not connected yet";
        }
        PeerRefusal refusal = state.refusal().get();
        String detail = state.detail().orElse(refusal.text());
        return switch (refusal) {
            case UNREACHABLE -> detail;
            case CONNECTION_CLOSED -> refusal.text();
            default -> refusal.label() + ": " + detail;
        };
    }
}
