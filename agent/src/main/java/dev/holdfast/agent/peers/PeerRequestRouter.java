package dev.holdfast.agent.peers;

import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Answers the requests of other agents: for this agent's report, and whether it reaches a manager. Passes the other
 * requests to the part that they are for.
 *
 * @param own this agent's report
 * @param managers the known managers; only these are probed, so that nobody can scan ports through this agent
 * @param probe checks whether a manager answers
 * @param healing answers requests about promises, healing and services
 * @param others answers requests about the managers of the Swarm, for the status and for test packets
 */
public record PeerRequestRouter(
        Supplier<AgentReport> own,
        Supplier<Set<Endpoint>> managers,
        ManagerProbe probe,
        PeerRequestHandler healing,
        PeerRequestHandler others)
        implements PeerRequestHandler {
    /** The refusal reason for an address that is not a known manager. */
    static final String NOT_A_MANAGER = "not-a-manager";

    @Override
    public PeerReply answer(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Report _ -> new PeerReply.Report(own.get());
            case PeerRequest.Reach(Endpoint manager) ->
                managers.get().contains(manager)
                        ? new PeerReply.Reached(probe.answers(manager))
                        : new PeerReply.Refused(NOT_A_MANAGER, manager + " is not a known manager");
            case PeerRequest.Promise _,
                    PeerRequest.Release _,
                    PeerRequest.CheckServices _,
                    PeerRequest.Dismiss _,
                    PeerRequest.TasksEnd _,
                    PeerRequest.WhatIf _,
                    PeerRequest.Heal _ -> healing.answer(from, request);
            case PeerRequest.Status _,
                    PeerRequest.Probe _,
                    PeerRequest.Standing _,
                    PeerRequest.Word _,
                    PeerRequest.Tokens _,
                    PeerRequest.Inventory _ -> others.answer(from, request);
            // PeerMessenger answers these itself.
            case PeerRequest.Leaving _,
                    PeerRequest.Members _,
                    PeerRequest.Settings _,
                    PeerRequest.Join _,
                    PeerRequest.Vote _,
                    PeerRequest.HandedOver _ ->
                new PeerReply.Refused(PeerRefusal.UNKNOWN_REQUEST.label(), PeerRefusal.UNKNOWN_REQUEST.text());
        };
    }
}
