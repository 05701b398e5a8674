package dev.holdfast.swarm.peer;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Duration;
import java.util.Optional;

/** The {@link Peers} of an agent without a peer channel: no peers are known, and every request fails. */
public final class NoPeers implements Peers {
    public static final Peers INSTANCE = new NoPeers();

    private NoPeers() {}

    @Override
    public KnownPeers hosts() {
        return KnownPeers.DISABLED;
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration timeout) {
        return new PeerReply.NoAnswer("the peer channel is not open");
    }

    @Override
    public Optional<Heartbeat> report(String agent, Duration timeout) {
        return Optional.empty();
    }
}
