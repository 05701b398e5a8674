package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.probe.SwarmCa;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/** What this host needs to join a Swarm. */
sealed interface JoinAccess {

    /** The most managers to try. */
    int MAX_MANAGERS = 9;

    /** An agent has given the token, and managers answer. */
    record Open(JoinRequest request) implements JoinAccess {}

    /** Joining is not possible now. */
    record Closed(Plan plan) implements JoinAccess {}

    /**
     * Asks one agent after the other.
     *
     * @param members agents whose engine has a leader of that Swarm
     * @param formerNodeId this host's former node id in that Swarm
     * @param advertise a local address that is not a VIP
     * @param port the raft port
     * @param expectedCa the CA that the Swarm must have; null if any will do
     */
    static JoinAccess find(
            KeeperDependencies ports,
            List<AgentReport> members,
            String formerNodeId,
            InetAddress advertise,
            int port,
            @Nullable SwarmCa expectedCa) {
        Plan refusal = new Plan.Refuse(Reason.NO_TOKEN, "no other agent sees a leader of this cluster");
        for (AgentReport member : members) {
            PeerRequest request = new PeerRequest.Tokens(member.clusterId(), formerNodeId);
            PeerReply reply = ports.peers().ask(member.agent(), request, LeaderSearch.REQUEST_TIMEOUT);
            if (reply instanceof PeerReply.Tokens(Secret token, List<Endpoint> managers)) {
                List<Endpoint> answering = filterInParallel(managers, ports.managers()::answers);
                List<Endpoint> verified = expectedCa == null
                        ? answering
                        : filterInParallel(
                                answering, one -> ports.managers().isManagerOf(expectedCa, one, formerNodeId));
                if (expectedCa != null
                        && (!expectedCa.matchesToken(token) || (verified.isEmpty() && !answering.isEmpty()))) {
                    refusal = new Plan.Refuse(Reason.ANOTHER_SWARM, "as " + member.agent() + " says");
                    continue;
                }
                return verified.isEmpty()
                        ? new Closed(new Plan.Refuse(Reason.MANAGERS_OUT_OF_REACH, managers.toString()))
                        : new Open(new JoinRequest(token, verified, advertise, port, null));
            }
            boolean demoting = reply instanceof PeerReply.Refused refused
                    && refused.reason().equals(Reason.CHANGE_UNDER_WAY.label());
            refusal = new Plan.Refuse(
                    demoting ? Reason.CHANGE_UNDER_WAY : Reason.NO_TOKEN, member.agent() + ": " + reply.objection());
        }
        return new Closed(refusal);
    }

    static List<Endpoint> filterInParallel(List<Endpoint> managers, Predicate<Endpoint> wanted) {
        return managers.stream()
                .limit(MAX_MANAGERS)
                .gather(Gatherers.mapConcurrent(
                        MAX_MANAGERS, one -> Optional.of(one).filter(wanted)))
                .flatMap(Optional::stream)
                .toList();
    }
}
