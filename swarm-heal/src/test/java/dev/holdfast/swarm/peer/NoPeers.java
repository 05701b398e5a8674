package dev.holdfast.swarm.peer;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Hosts;
import java.time.Duration;

/** There is no channel: nobody can be asked. */
public class NoPeers implements Peers {
    public static final Peers NONE = new NoPeers();

    protected NoPeers() {}

    @Override
    public Hosts hosts() {
        return Hosts.NONE;
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration within) {
        return new PeerReply.NoAnswer("the channel between the agents is not open");
    }
}
