package dev.holdfast.swarm.peer;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.time.Duration;
import java.util.List;

/** There is no channel: nobody can be asked. */
public class NoPeers implements Peers {
    public static final Peers NONE = new NoPeers();

    protected NoPeers() {}

    @Override
    public int configured() {
        return 0;
    }

    @Override
    public List<Heard> heard() {
        return List.of();
    }

    @Override
    public String agentAt(Endpoint manager) {
        return "";
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration within) {
        return new PeerReply.NoAnswer("the channel between the agents is not open");
    }
}
