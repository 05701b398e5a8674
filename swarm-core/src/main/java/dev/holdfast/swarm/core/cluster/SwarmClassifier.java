package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * Classifies an observation. Pure. An unknown case is never {@link SwarmState#NO_LEADER}.
 *
 * <p>The texts are those of the engine's {@code daemon/cluster/errors.go} and swarmkit; they have been the same from
 * engine 1.13 to 28.
 */
public final class SwarmClassifier {

    private static final String NO_LEADER = "does not have a leader";
    private static final String NOT_A_MANAGER = "this node is not a swarm manager";
    private static final String NOT_IN_SWARM = "this node is not part of a swarm";
    private static final String WORKER = "worker nodes can't be used";
    private static final String PREPARING = "manager is being prepared";
    private static final String ENCRYPTED = "swarm is encrypted";

    private final EngineInfo info;
    private final long now;

    private SwarmClassifier(EngineInfo info, long now) {
        this.info = info;
        this.now = now;
    }

    /** Classifies one observation, completed at {@code observedNanos}. */
    public static SwarmSnapshot classify(EngineReplies observation, long observedNanos) {
        return switch (observation.info()) {
            case ApiReply.Ok<EngineInfo>(EngineInfo info) ->
                new SwarmClassifier(info, observedNanos).byInfo(observation.nodes());
            case ApiReply.Failed<EngineInfo>(ConnectionFault fault, String detail) ->
                down(fault, "engine " + fault.label() + ": " + detail, observedNanos);
            case ApiReply.Refused<EngineInfo>(int status, String message) ->
                down(
                        ConnectionFault.NOT_UNDERSTOOD,
                        "engine refused GET /info with " + status + ": " + message,
                        observedNanos);
            case ApiReply.NotAsked<EngineInfo> _ -> down(ConnectionFault.NO_ANSWER, "engine not asked", observedNanos);
        };
    }

    private SwarmSnapshot byInfo(ApiReply<List<SwarmNode>> nodes) {
        String state = isErrorStateStale() ? "active" : info.localNodeState().toLowerCase(Locale.ROOT);
        String reported = info.error().isEmpty() ? "" : ": " + info.error();
        return switch (state) {
            case "inactive", "" -> of(SwarmState.INACTIVE, "the engine is in no swarm" + reported);
            case "locked" -> of(SwarmState.LOCKED, "the swarm is locked; it needs its unlock key" + reported);
            case "active", "pending", "error" -> {
                if (info.nodeId().isEmpty() && !state.equals("pending")) {
                    yield of(SwarmState.BROKEN, "the engine says '" + state + "' but has no node id" + reported);
                }
                if (!info.controlAvailable()) {
                    yield switch (state) {
                        case "active" -> of(SwarmState.WORKER, "a worker, or a manager that left raft" + reported);
                        case "pending" -> of(SwarmState.STARTING, "the node is joining" + reported);
                        default -> of(SwarmState.BROKEN, "the node reports an error" + reported);
                    };
                }
                yield byNodes(state, nodes);
            }
            default -> of(SwarmState.ELECTING, "unknown node state '" + info.localNodeState() + "'" + reported);
        };
    }

    private SwarmSnapshot byNodes(String state, ApiReply<List<SwarmNode>> nodes) {
        return switch (nodes) {
            case ApiReply.Ok<List<SwarmNode>>(List<SwarmNode> all) -> hasLeader(all);
            case ApiReply.Refused<List<SwarmNode>>(int status, String message) ->
                // A raft node that did not start also lacks a leader, and no force will start it.
                state.equals("error")
                        ? of(SwarmState.BROKEN, "the node reports an error: " + info.error() + "; " + message)
                        : of(byMessage(status, message), message);
            case ApiReply.Failed<List<SwarmNode>>(ConnectionFault fault, String detail) ->
                switch (fault) {
                    case NOT_RUNNING, PERMISSION_DENIED -> down(fault, "engine " + fault.label() + ": " + detail, now);
                    case NO_ANSWER, NOT_UNDERSTOOD, TOO_LARGE ->
                        of(SwarmState.ELECTING, "no certain answer from the control plane: " + detail);
                };
            case ApiReply.NotAsked<List<SwarmNode>> _ ->
                of(SwarmState.ELECTING, "no certain answer from the control plane: " + info.error());
        };
    }

    private static SwarmState byMessage(int status, String message) {
        String text = message.toLowerCase(Locale.ROOT);
        if (status >= 500 && text.contains(NO_LEADER)) {
            return SwarmState.NO_LEADER;
        }
        if (text.contains(WORKER)) {
            return SwarmState.WORKER;
        }
        if (text.contains(PREPARING)) {
            return SwarmState.STARTING;
        }
        if (text.contains(ENCRYPTED)) {
            return SwarmState.LOCKED;
        }
        // Last: the texts for workers and starting managers begin with the same words.
        return text.contains(NOT_A_MANAGER) || text.contains(NOT_IN_SWARM) ? SwarmState.INACTIVE : SwarmState.ELECTING;
    }

    private SwarmSnapshot hasLeader(List<SwarmNode> nodes) {
        // Only raft members count: a node with the manager role that is not in raft has no vote.
        List<Manager> managers =
                nodes.stream().map(SwarmNode::manager).filter(Objects::nonNull).toList();
        String leader = managers.stream()
                .filter(Manager::leader)
                .map(Manager::displayName)
                .findFirst()
                .orElse("not named by the engine");
        String detail = managers.size() + (managers.size() == 1 ? " manager" : " managers") + ", leader " + leader;
        return of(SwarmState.HAS_LEADER, detail, managers, nodes);
    }

    private SwarmSnapshot of(SwarmState state, String detail) {
        return of(state, detail, info.remoteManagers(), List.of());
    }

    private SwarmSnapshot of(SwarmState state, String detail, List<Manager> managers, List<SwarmNode> nodes) {
        return new SwarmSnapshot(
                state,
                detail,
                null,
                info.nodeId(),
                info.nodeAddress(),
                managers,
                nodes,
                info.cluster(),
                now,
                state == SwarmState.BROKEN ? fault(detail) : EngineFault.NONE,
                switch (info.localNodeState().toLowerCase(Locale.ROOT)) {
                    case "pending" -> SwarmSnapshot.LocalState.PENDING;
                    case "error" -> SwarmSnapshot.LocalState.ERROR;
                    default -> SwarmSnapshot.LocalState.OTHER;
                });
    }

    private EngineFault fault(String message) {
        EngineFault fault = EngineFault.of(message);
        return fault == EngineFault.NONE
                        && info.nodeId().isEmpty()
                        && info.localNodeState().equalsIgnoreCase("active")
                ? EngineFault.NODE_LOST
                : fault;
    }

    private static SwarmSnapshot down(ConnectionFault fault, String detail, long now) {
        return new SwarmSnapshot(
                SwarmState.DOCKER_DOWN,
                detail,
                fault,
                "",
                "",
                List.of(),
                List.of(),
                null,
                now,
                EngineFault.of(detail),
                SwarmSnapshot.LocalState.OTHER);
    }

    /**
     * Once the node has restarted itself, as returning managers often do, the engine says {@code error} until Docker is restarted. The node works if
     * it has an id and no error other than a failed call to the control plane.
     */
    private boolean isErrorStateStale() {
        return info.localNodeState().equalsIgnoreCase("error")
                && !info.nodeId().isEmpty()
                && (info.error().isEmpty()
                        || (info.controlAvailable() && info.error().startsWith("rpc error")));
    }
}
