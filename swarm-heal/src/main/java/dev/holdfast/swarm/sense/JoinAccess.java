package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.probe.SwarmCa;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Whether this host can join its Swarm now. Other agents may lie, so their answers are checked against the saved join tokens and the Swarm's CA. */
public sealed interface JoinAccess {
    /** The most managers to try. */
    int MAX_MANAGERS = 9;

    /** The saved token is still valid, and these managers have proven who they are. */
    record Open(Secret token, List<Endpoint> managers) implements JoinAccess {}

    /** It can't. */
    record Closed(Plan plan) implements JoinAccess {}

    /** {@return what bars the way back} The token stays here. */
    static Optional<Plan> obstacle(Ports ports, Question.WayBack way) {
        if (!way.reachFirst().isEmpty()
                && filter(ports, way.reachFirst(), ports.managers()::answers).isEmpty()) {
            return Optional.of(new Plan.Refuse(
                    Reason.MANAGERS_OUT_OF_REACH,
                    "is the interface of " + way.former().address() + " down?"));
        }
        return switch (find(ports, way.former(), way.agents())) {
            case Closed(Plan plan) -> Optional.of(plan);
            case Open _ -> Optional.empty();
        };
    }

    /** Asks one agent after the other. The first one's refusal is the one to tell. */
    static JoinAccess find(Ports ports, OwnNode former, List<String> agents) {
        JoinAccess first = null;
        for (String agent : agents) {
            JoinAccess access = ask(ports, former, agent);
            if (access instanceof Open) {
                return access;
            }
            first = first == null ? access : first;
        }
        return first == null ? closed(Reason.NOT_READMITTED, "no other agent sees a leader of this cluster") : first;
    }

    private static JoinAccess ask(Ports ports, OwnNode former, String agent) {
        String trustRoot = former.cluster() == null ? null : former.cluster().trustRoot();
        if (trustRoot == null) {
            return closed(Reason.AUTHORITY_UNKNOWN, "");
        }
        JoinTokens tokens = SavedJoinTokens.load(ports);
        if (tokens == null) {
            return closed(Reason.JOIN_TOKEN_MISSING, "");
        }
        PeerReply reply = ports.peers().ask(agent, tokens.request(former.id()), Sensors.PEER_TIMEOUT);
        if (reply instanceof PeerReply.Refused refused && refused.reason().equals(Reason.JOIN_TOKEN_ROTATED.label())) {
            return closed(Reason.JOIN_TOKEN_ROTATED, "as " + agent + " says");
        }
        if (reply instanceof PeerReply.Refused(String reason, String detail)
                && reason.equals(Reason.CHANGE_UNDER_WAY.label())) {
            return new Closed(new Plan.Wait(
                    Reason.CHANGE_UNDER_WAY,
                    agent + ": " + detail,
                    ports.clock().moment()));
        }
        if (!(reply instanceof PeerReply.Admitted admitted)) {
            return closed(Reason.NOT_READMITTED, agent + ": " + reply.objection());
        }
        if (!tokens.verifies(former.id(), admitted)) {
            return closed(Reason.JOIN_TOKEN_ROTATED, "as " + agent + " says");
        }
        Secret token = tokens.forRole(admitted.asManager() && former.manager());
        List<Endpoint> managers = admitted.managers();
        SwarmCa authority = new SwarmCa(former.clusterId(), trustRoot);
        List<Endpoint> answering = filter(ports, managers, ports.managers()::answers);
        List<Endpoint> proven =
                filter(ports, answering, one -> ports.managers().isManagerOf(authority, one, former.id()));
        if (proven.isEmpty() && !answering.isEmpty()) {
            return closed(Reason.ANOTHER_SWARM, "as " + agent + " says");
        }
        return proven.isEmpty() ? closed(Reason.MANAGERS_OUT_OF_REACH, managers.toString()) : new Open(token, proven);
    }

    private static List<Endpoint> filter(Ports ports, List<Endpoint> managers, Predicate<Endpoint> wanted) {
        return ports.threads().filter(managers.stream().limit(MAX_MANAGERS).toList(), wanted);
    }

    private static JoinAccess closed(Reason reason, String detail) {
        return new Closed(new Plan.Refuse(reason, detail));
    }
}
