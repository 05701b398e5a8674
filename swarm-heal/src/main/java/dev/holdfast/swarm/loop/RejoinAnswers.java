package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.gate.Admission;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the agent of a manager that may have dropped out. */
record RejoinAnswers(CurrentWorld current, SwarmAdministration engine) {
    private static final Logger LOG = LoggerFactory.getLogger(RejoinAnswers.class);

    PeerReply standing(String nodeId) {
        World world = current.get();
        return Admission.speaksForLeader(world)
                ? new PeerReply.Standing(world.clusterId(), Readmission.standing(world, nodeId))
                : PeerReply.refused(Reason.NO_LEADER, "");
    }

    PeerReply inventory() {
        World world = current.get();
        return Admission.speaksForLeader(world)
                        && engine.inventory() instanceof ApiReply.Ok<SwarmObjects>(SwarmObjects objects)
                ? new PeerReply.Inventory(world.clusterId(), objects)
                : PeerReply.refused(Reason.INVENTORY_UNKNOWN, "");
    }

    /** The rules learn of a request only if it comes from a former manager, because it can lead to pins and to a demotion. */
    PeerReply readmit(String agent, PeerRequest.Readmit request) {
        if (!Admission.speaksForLeader(current.get())
                || !(engine.tokens() instanceof ApiReply.Ok<JoinTokens>(JoinTokens tokens))) {
            return PeerReply.refused(Reason.NO_LEADER, "");
        }
        if (!tokens.verifies(request)) {
            return PeerReply.refused(Reason.JOIN_TOKEN_ROTATED, "");
        }
        current.tell(new Observation.Requested(agent, request));
        String nodeId = request.formerNodeId();
        return switch (Admission.of(current.get(), nodeId)) {
            case Admission.Refused(Reason reason, String detail) -> PeerReply.refused(reason, detail);
            case Admission.Granted(boolean asManager, List<Endpoint> managers) -> {
                LOG.info(
                        "Swarm: {} may rejoin as a {}, in the place of node {}",
                        agent,
                        asManager ? "manager" : "worker",
                        nodeId);
                yield tokens.admit(nodeId, asManager, managers);
            }
        };
    }
}
