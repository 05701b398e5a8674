package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.gate.RejoinAdmission;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.Readmission;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the peer requests of an agent whose manager may have dropped out of the Swarm and wants to rejoin. All
 * requests are refused unless this node currently has a leader.
 */
record RejoinRequestHandler(CurrentWorld currentWorld, SwarmAdministration docker) {
    private static final Logger LOG = LoggerFactory.getLogger(RejoinRequestHandler.class);

    /** Returns how the leader lists the given node. */
    PeerReply nodeStatus(String nodeId) {
        World world = currentWorld.get();
        return RejoinAdmission.hasFreshLeaderView(world)
                ? new PeerReply.Standing(world.clusterId(), Readmission.nodeStatus(world, nodeId))
                : PeerReply.refused(Reason.NO_LEADER);
    }

    /** Returns this Swarm's objects, from which the requester works out what it would lose by rejoining. */
    PeerReply inventory() {
        World world = currentWorld.get();
        if (RejoinAdmission.hasFreshLeaderView(world)
                && docker.readInventory() instanceof ApiReply.Ok<SwarmInventory>(SwarmInventory objects)) {
            return new PeerReply.Inventory(world.clusterId(), objects);
        }
        return PeerReply.refused(Reason.INVENTORY_UNKNOWN);
    }

    /**
     * Decides whether the agent may join again. The request can lead to a demotion and to service updates, so the
     * rules see it only if the agent proves that it holds the manager join token.
     */
    PeerReply readmit(String agent, PeerRequest.Readmit request) {
        if (!RejoinAdmission.hasFreshLeaderView(currentWorld.get())
                || !(docker.readJoinTokens() instanceof ApiReply.Ok<JoinTokens>(JoinTokens tokens))) {
            return PeerReply.refused(Reason.NO_LEADER);
        }
        if (!tokens.isAuthentic(request)) {
            return PeerReply.refused(Reason.JOIN_TOKEN_ROTATED);
        }
        currentWorld.submit(new Observation.PeerRequested(agent, request));
        String nodeId = request.formerNodeId();
        return switch (RejoinAdmission.decide(currentWorld.get(), nodeId)) {
            case RejoinAdmission.Refused(Reason reason, Optional<String> detail) -> PeerReply.refused(reason, detail);
            case RejoinAdmission.Granted(boolean asManager, List<Endpoint> managers) -> {
                LOG.info(
                        "Swarm: {} may rejoin as a {}, replacing node {}",
                        agent,
                        asManager ? "manager" : "worker",
                        nodeId);
                yield tokens.createAdmission(nodeId, asManager, managers);
            }
        };
    }
}
