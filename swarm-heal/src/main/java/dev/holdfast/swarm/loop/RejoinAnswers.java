package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.gate.TokenGrant;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the agent of a manager that may have dropped out. */
record RejoinAnswers(World world, SwarmAdministration engine) {
    private static final Logger LOG = LoggerFactory.getLogger(RejoinAnswers.class);

    PeerReply standing(String nodeId) {
        return TokenGrant.speaksForLeader(world)
                ? new PeerReply.Standing(world.clusterId(), Readmission.standing(world, nodeId))
                : PeerReply.refused(Reason.NO_LEADER, "");
    }

    PeerReply inventory() {
        return TokenGrant.speaksForLeader(world)
                        && engine.inventory() instanceof ApiReply.Ok<SwarmObjects>(SwarmObjects objects)
                ? new PeerReply.Inventory(world.clusterId(), objects)
                : PeerReply.refused(Reason.INVENTORY_UNKNOWN, "");
    }

    PeerReply token(String agent, PeerRequest.Tokens request) {
        return switch (TokenGrant.of(world, agent, request)) {
            case TokenGrant.Refused(Reason reason, String detail) -> PeerReply.refused(reason, detail);
            case TokenGrant.Granted(boolean asManager, List<Endpoint> managers) -> {
                LOG.warn(
                        "Swarm: {} asks for the {} token, to rejoin in the place of node {}",
                        agent,
                        asManager ? "manager" : "worker",
                        request.formerNodeId());
                yield engine.tokens() instanceof ApiReply.Ok<SwarmAdministration.JoinTokens>(var tokens)
                        ? new PeerReply.Tokens(asManager ? tokens.manager() : tokens.worker(), managers)
                        : PeerReply.refused(Reason.NO_TOKEN, "the engine did not return it");
            }
        };
    }
}
