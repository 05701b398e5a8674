package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Handles two kinds of requests from other agents: for this agent's report, and for a check whether a Swarm
 * manager is reachable from this host. All other requests are delegated.
 *
 * @param localReport supplies this agent's current report
 * @param managers supplies the known managers; only these are probed, so that nobody can scan ports through this
 *     agent
 * @param isReachable checks whether a manager is reachable
 * @param delegate handles all other requests
 */
public record PeerRequestRouter(
        Supplier<Heartbeat> localReport,
        Supplier<Set<Endpoint>> managers,
        Predicate<Endpoint> isReachable,
        PeerRequestHandler delegate)
        implements PeerRequestHandler {
    /** The refusal reason for an address that is not a known manager. */
    static final String NOT_A_MANAGER = "not-a-manager";

    @Override
    public PeerReply handle(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Report _ -> new PeerReply.Report(localReport.get());
            case PeerRequest.Reach(Endpoint manager) ->
                managers.get().contains(manager)
                        ? new PeerReply.Reached(isReachable.test(manager))
                        : new PeerReply.Refused(NOT_A_MANAGER, manager + " is not a known manager");
            default -> delegate.handle(from, request);
        };
    }
}
