package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.probe.SwarmCa;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The result of asking other agents to readmit this host, after its node has dropped out of the Swarm. Join
 * tokens are never sent: both sides sign their messages with the tokens that they hold, and this host joins with
 * a token that it saved earlier. Peers are not trusted, so the managers that they name are also verified against
 * the Swarm's CA.
 */
public sealed interface JoinAccess {
    /** The maximum number of managers to probe. */
    int MAX_MANAGERS = 9;

    /** The host may join: the saved token is still valid, and the managers have presented valid certificates. */
    record Granted(boolean asManager, Secret token, List<Endpoint> managers) implements JoinAccess {}

    /** The host cannot join now, for the reason given by the plan. */
    record Denied(Plan plan) implements JoinAccess {}

    /**
     * Requests readmission, and returns what prevents the join, if anything. Unlike {@link #request}, this does not
     * expose the join token. If the query names managers and none is reachable, no agent is asked.
     */
    static Optional<Plan> findBlocker(HealEnvironment environment, Query.RequestReadmission query) {
        if (!query.managersToProbe().isEmpty()
                && filterInParallel(environment, query.managersToProbe(), environment.managerProbe()::isPortOpen)
                        .isEmpty()) {
            return Optional.of(new Plan.Refuse(
                    Reason.MANAGERS_UNREACHABLE,
                    "check whether the network interface of "
                            + query.formerNode().address().orElse("this node") + " is down"));
        }
        return switch (request(environment, query.formerNode(), query.agents())) {
            case Denied(Plan plan) -> Optional.of(plan);
            case Granted _ -> Optional.empty();
        };
    }

    /** Asks the agents in turn until one grants access. If none does, returns the first denial. */
    static JoinAccess request(HealEnvironment environment, OwnNode formerNode, List<String> agents) {
        List<JoinAccess> denials = new ArrayList<>();
        for (String agent : agents) {
            JoinAccess access = requestFrom(environment, formerNode, agent);
            if (access instanceof Granted granted) {
                boolean isDemoted = formerNode.manager() && !granted.asManager();
                return isDemoted
                        ? requestAsManager(environment, formerNode, agents).orElse(access)
                        : access;
            }
            denials.add(access);
        }
        if (denials.isEmpty()) {
            return denied(Reason.REJOIN_REJECTED, "no other agent sees a leader of this cluster");
        }
        return denials.getFirst();
    }

    /**
     * Asks an agent that knows that the node was demoted only for its rejoin, if there is one. An agent that was not
     * running at the time takes the demotion for an operator's, and admits the host as a worker.
     */
    private static Optional<JoinAccess> requestAsManager(
            HealEnvironment environment, OwnNode formerNode, List<String> agents) {
        PeerRequest question = new PeerRequest.Standing(formerNode.id());
        return agents.stream()
                .filter(agent -> environment.peers().ask(agent, question, Sensors.PEER_TIMEOUT)
                                instanceof PeerReply.Standing(Optional<String> _, PeerReply.NodeStatus status)
                        && status.kind() == PeerReply.NodeStatus.Kind.MANAGER_NOT_IN_RAFT)
                .findFirst()
                .map(agent -> requestFrom(environment, formerNode, agent));
    }

    private static JoinAccess requestFrom(HealEnvironment environment, OwnNode formerNode, String agent) {
        Optional<SwarmCa> ca = formerNode.cluster().flatMap(SwarmCa::of);
        if (ca.isEmpty()) {
            return denied(Reason.CA_UNKNOWN);
        }
        Optional<JoinTokens> savedTokens = SavedJoinTokens.load(environment.stateDirectory());
        if (savedTokens.isEmpty()) {
            return denied(Reason.JOIN_TOKEN_MISSING);
        }
        JoinTokens tokens = savedTokens.get();
        PeerReply reply = environment.peers().ask(agent, tokens.createRequest(formerNode.id()), Sensors.PEER_TIMEOUT);
        if (!(reply instanceof PeerReply.Admitted admitted)) {
            return toDenial(environment, agent, reply);
        }
        if (!tokens.isAuthentic(formerNode.id(), admitted)) {
            // The other agent signed with tokens that differ from the saved ones.
            return denied(Reason.JOIN_TOKEN_ROTATED, "reported by " + agent);
        }
        // Use the manager token only if this node was a manager before, so that a peer cannot promote it.
        boolean asManager = admitted.asManager() && formerNode.manager();
        Granted offer = new Granted(asManager, tokens.forRole(asManager), admitted.managers());
        return verifyManagers(environment, formerNode, ca.get(), agent, offer);
    }

    private static JoinAccess toDenial(HealEnvironment environment, String agent, PeerReply reply) {
        if (reply instanceof PeerReply.Refused(String reason, Optional<String> detail)) {
            if (reason.equals(Reason.JOIN_TOKEN_ROTATED.label())) {
                return denied(Reason.JOIN_TOKEN_ROTATED, "reported by " + agent);
            }
            if (reason.equals(Reason.CHANGE_IN_PROGRESS.label())) {
                // This refusal is temporary, so the request may be repeated without a backoff.
                Timestamp retryFrom = environment.clock().timestamp();
                return new Denied(
                        new Plan.Wait(Reason.CHANGE_IN_PROGRESS, detail.map(text -> agent + ": " + text), retryFrom));
            }
        }
        return denied(Reason.REJOIN_REJECTED, agent + ": " + reply.describeFailure());
    }

    /** Narrows the agent's offer to the managers that are reachable and have a certificate from the Swarm's CA. */
    private static JoinAccess verifyManagers(
            HealEnvironment environment, OwnNode formerNode, SwarmCa authority, String agent, Granted offer) {
        List<Endpoint> managers = offer.managers();
        List<Endpoint> reachable = filterInParallel(environment, managers, environment.managerProbe()::isPortOpen);
        List<Endpoint> verified = filterInParallel(
                environment,
                reachable,
                manager -> environment.managerProbe().isManagerOf(authority, manager, Optional.of(formerNode.id())));
        if (reachable.isEmpty()) {
            return denied(Reason.MANAGERS_UNREACHABLE, managers.toString());
        }
        if (verified.isEmpty()) {
            return denied(Reason.CA_MISMATCH, "reported by " + agent);
        }
        return new Granted(offer.asManager(), offer.token(), verified);
    }

    private static List<Endpoint> filterInParallel(
            HealEnvironment environment, List<Endpoint> managers, Predicate<Endpoint> probe) {
        return environment
                .threads()
                .filter(managers.stream().limit(MAX_MANAGERS).toList(), probe);
    }

    private static JoinAccess denied(Reason reason) {
        return new Denied(new Plan.Refuse(reason));
    }

    private static JoinAccess denied(Reason reason, String detail) {
        return new Denied(new Plan.Refuse(reason, detail));
    }
}
