package dev.holdfast.agent.peers;

import dev.holdfast.swarm.Endpoint;
import dev.holdfast.swarm.ManagerProbe;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.PeerRequestHandler;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Answers report requests and manager reachability requests, and delegates all others.
 *
 * @param own this agent's report
 * @param managers the known managers; only these are probed, so that nobody can scan ports through this agent
 * @param probe checks whether a manager answers
 * @param others answers the other requests
 */
public record ReportRequestHandler(
        Supplier<AgentReport> own, Supplier<Set<Endpoint>> managers, ManagerProbe probe, PeerRequestHandler others)
        implements PeerRequestHandler {
    /** The refusal reason for an address that is not a known manager. */
    public static final String NOT_A_MANAGER = "not-a-manager";

    @Override
    public PeerReply answer(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Report _ -> new PeerReply.Report(own.get());
            case PeerRequest.Reach(Endpoint manager) ->
                managers.get().contains(manager)
                        ? new PeerReply.Reached(probe.answers(manager))
                        : new PeerReply.Refused(NOT_A_MANAGER, manager + " is not a known manager");
            default -> others.answer(from, request);
        };
    }
}
