package dev.holdfast.agent.peers;

import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.PeerRequestHandler;
import java.util.Map;

/**
 * Routes each request to the handler for its type, and refuses other types.
 *
 * @param parts the handlers by request type
 */
public record PeerRequestRouter(Map<Class<? extends PeerRequest>, PeerRequestHandler> parts)
        implements PeerRequestHandler {
    private static final PeerRequestHandler NOBODY =
            (_, _) -> new PeerReply.Refused(PeerRefusal.UNKNOWN_REQUEST.label(), PeerRefusal.UNKNOWN_REQUEST.text());

    public PeerRequestRouter {
        parts = Map.copyOf(parts);
    }

    @Override
    public PeerReply answer(String from, PeerRequest request) {
        return parts.getOrDefault(request.getClass(), NOBODY).answer(from, request);
    }
}
