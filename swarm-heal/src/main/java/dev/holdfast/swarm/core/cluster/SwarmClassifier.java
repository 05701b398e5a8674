package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.cluster.DockerReplies.SwarmInfo;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Derives this node's {@link SwarmState} from Docker's responses to {@code GET /info} and {@code GET /nodes}. Because
 * {@link SwarmState#NO_LEADER} can lead to a forced new cluster, only Docker's explicit error yields that state;
 * timeouts and unknown errors yield {@link SwarmState#ELECTING}, which also stands for "uncertain".
 *
 * <p>The matched messages come from Moby's {@code daemon/cluster/errors.go} and from SwarmKit. They are the same from
 * Docker 1.13 to 28.
 */
public final class SwarmClassifier {

    private static final String NO_LEADER = "does not have a leader";
    private static final String NOT_A_MANAGER = "this node is not a swarm manager";
    private static final String NOT_IN_SWARM = "this node is not part of a swarm";
    private static final String WORKER = "worker nodes can't be used";
    private static final String PREPARING = "manager is being prepared";
    private static final String ENCRYPTED = "swarm is encrypted";

    /** The values of {@code LocalNodeState} in {@code GET /info}. */
    private enum LocalNodeState implements LabeledEnum {
        INACTIVE,
        PENDING,
        ACTIVE,
        ERROR,
        LOCKED,
        UNKNOWN;

        static LocalNodeState parse(String text) {
            return text.isEmpty()
                    ? INACTIVE
                    : LabeledEnum.parse(LocalNodeState.class, text.toLowerCase(Locale.ROOT))
                            .orElse(UNKNOWN);
        }
    }

    private final SwarmInfo info;
    private final LocalNodeState reportedState;
    private final long observedNanos;

    private SwarmClassifier(SwarmInfo info, long observedNanos) {
        this.info = info;
        this.reportedState = LocalNodeState.parse(info.localNodeState());
        this.observedNanos = observedNanos;
    }

    /** Classifies the responses of one poll, which completed at {@code observedNanos} on the monotonic clock. */
    public static SwarmSnapshot classify(DockerReplies replies, long observedNanos) {
        return switch (replies.info()) {
            case ApiReply.Ok<SwarmInfo>(SwarmInfo info) ->
                new SwarmClassifier(info, observedNanos).classifyNode(replies.nodes());
            case ApiReply.Failed<SwarmInfo>(ConnectionFault fault, String detail) ->
                dockerDown(fault, "Docker " + fault.label() + ": " + detail, replies.crashFault(), observedNanos);
            case ApiReply.Refused<SwarmInfo>(int status, String message) ->
                dockerDown(
                        ConnectionFault.NOT_UNDERSTOOD,
                        "Docker rejected GET /info with HTTP " + status + ": " + message,
                        observedNanos);
            case ApiReply.NotSent<SwarmInfo> _ ->
                dockerDown(ConnectionFault.NO_ANSWER, "Docker was not queried", observedNanos);
        };
    }

    private SwarmSnapshot classifyNode(ApiReply<List<SwarmNode>> nodes) {
        LocalNodeState state = isErrorStateStale() ? LocalNodeState.ACTIVE : reportedState;
        return switch (state) {
            case INACTIVE -> snapshotWithError(SwarmState.INACTIVE, "this node is not part of a Swarm");
            case LOCKED -> snapshotWithError(SwarmState.LOCKED, "the Swarm is locked and needs its unlock key");
            case ACTIVE, PENDING, ERROR -> classifyMember(state, nodes);
            case UNKNOWN ->
                snapshotWithError(SwarmState.ELECTING, "unknown node state '" + info.localNodeState() + "'");
        };
    }

    private SwarmSnapshot classifyMember(LocalNodeState state, ApiReply<List<SwarmNode>> nodes) {
        if (info.nodeId().isEmpty() && state != LocalNodeState.PENDING) {
            return snapshotWithError(
                    SwarmState.BROKEN, "Docker reports the state '" + state.label() + "' but no node ID");
        }
        if (info.controlAvailable()) {
            return classifyManager(state, nodes);
        }
        return switch (state) {
            case ACTIVE -> snapshotWithError(SwarmState.WORKER, "a worker, or a manager that has left Raft");
            case PENDING -> snapshotWithError(SwarmState.STARTING, "the node is joining");
            default -> snapshotWithError(SwarmState.BROKEN, "the node reports an error");
        };
    }

    private SwarmSnapshot classifyManager(LocalNodeState state, ApiReply<List<SwarmNode>> nodes) {
        return switch (nodes) {
            case ApiReply.Ok<List<SwarmNode>>(List<SwarmNode> listed) -> snapshotWithLeader(listed);
            // A node whose Raft failed to start also reports "no leader", but a forced recovery would not repair it.
            case ApiReply.Refused<List<SwarmNode>>(int _, String message)
            when state == LocalNodeState.ERROR ->
                snapshot(
                        SwarmState.BROKEN,
                        "the node reports an error: " + info.error().orElse("") + "; " + message);
            case ApiReply.Refused<List<SwarmNode>>(int status, String message) ->
                snapshot(classifyError(status, message), message);
            case ApiReply.Failed<List<SwarmNode>>(ConnectionFault fault, String detail) ->
                switch (fault) {
                    case NOT_RUNNING, PERMISSION_DENIED ->
                        dockerDown(fault, "Docker " + fault.label() + ": " + detail, observedNanos);
                    case NO_ANSWER, NOT_UNDERSTOOD, TOO_LARGE, SWARM_TOO_LARGE, COMMAND_FAILED ->
                        snapshot(SwarmState.ELECTING, "no definite response from Swarm's control plane: " + detail);
                };
            case ApiReply.NotSent<List<SwarmNode>> _ ->
                snapshotWithError(SwarmState.ELECTING, "no definite response from Swarm's control plane");
        };
    }

    private static SwarmState classifyError(int status, String message) {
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
        // This test comes last, because the messages for workers and starting managers begin with the same words.
        return text.contains(NOT_A_MANAGER) || text.contains(NOT_IN_SWARM) ? SwarmState.INACTIVE : SwarmState.ELECTING;
    }

    private SwarmSnapshot snapshotWithLeader(List<SwarmNode> nodes) {
        // Only Raft members count, because a node that has the manager role but is not in Raft has no vote.
        List<Manager> managers =
                nodes.stream().map(SwarmNode::manager).flatMap(Optional::stream).toList();
        String leader = managers.stream()
                .filter(Manager::leader)
                .map(Manager::displayName)
                .findFirst()
                .orElse("not reported by Docker");
        String detail = managers.size() + (managers.size() == 1 ? " manager" : " managers") + ", leader " + leader;
        return snapshot(SwarmState.HAS_LEADER, detail, managers, nodes);
    }

    /** Creates a snapshot whose detail ends with Docker's error message, if there is one. */
    private SwarmSnapshot snapshotWithError(SwarmState state, String detail) {
        return snapshot(state, info.error().map(error -> detail + ": " + error).orElse(detail));
    }

    private SwarmSnapshot snapshot(SwarmState state, String detail) {
        return snapshot(state, detail, info.remoteManagers(), List.of());
    }

    private SwarmSnapshot snapshot(SwarmState state, String detail, List<Manager> managers, List<SwarmNode> nodes) {
        return new SwarmSnapshot(
                state,
                detail,
                /* connectionFault= */ Optional.empty(),
                info.nodeId(),
                info.nodeAddress(),
                managers,
                nodes,
                info.cluster(),
                observedNanos,
                findFault(state, detail),
                localState());
    }

    private SwarmSnapshot.LocalState localState() {
        return switch (reportedState) {
            case PENDING -> SwarmSnapshot.LocalState.PENDING;
            case ERROR -> SwarmSnapshot.LocalState.ERROR;
            default -> SwarmSnapshot.LocalState.OTHER;
        };
    }

    private Optional<DockerFault> findFault(SwarmState state, String message) {
        return switch (state) {
            case BROKEN -> findFaultOfBrokenNode(message);
            case ELECTING -> DockerFault.fromMessage(message).filter(DockerFault.MANAGER_STOPPING::equals);
            default -> Optional.empty();
        };
    }

    private Optional<DockerFault> findFaultOfBrokenNode(String message) {
        Optional<DockerFault> namedFault = DockerFault.fromMessage(message);
        if (namedFault.isPresent()) {
            return namedFault;
        }
        boolean nodeLost = info.nodeId().isEmpty() && reportedState == LocalNodeState.ACTIVE;
        return nodeLost ? Optional.of(DockerFault.NODE_LOST) : Optional.empty();
    }

    private static SwarmSnapshot dockerDown(ConnectionFault fault, String detail, long observedNanos) {
        return dockerDown(fault, detail, /* crashFault= */ Optional.empty(), observedNanos);
    }

    private static SwarmSnapshot dockerDown(
            ConnectionFault fault, String detail, Optional<DockerFault> crashFault, long observedNanos) {
        return new SwarmSnapshot(
                SwarmState.DOCKER_DOWN,
                detail,
                Optional.of(fault),
                /* nodeId= */ Optional.empty(),
                /* nodeAddress= */ Optional.empty(),
                /* managers= */ List.of(),
                /* nodes= */ List.of(),
                /* cluster= */ Optional.empty(),
                observedNanos,
                crashFault.or(() -> DockerFault.fromMessage(detail)),
                SwarmSnapshot.LocalState.OTHER);
    }

    /**
     * Returns whether the node works although Docker reports the state {@code error}.
     *
     * <p>Docker restarts a Swarm node that has failed, as often happens to a returning manager.
     * {@code nodeRunner.State} in Moby then reports {@code error} for as long as {@code cancelReconnect} is set, and a
     * successful restart does not clear that field. The state therefore remains until the daemon restarts.
     */
    private boolean isErrorStateStale() {
        // The node works if it has an ID and no error of its own. A manager's failed call to the control plane, for
        // example because the Swarm has no leader, is not such an error.
        boolean onlyControlPlaneCallFailed = info.controlAvailable()
                && info.error().filter(error -> error.startsWith("rpc error")).isPresent();
        return reportedState == LocalNodeState.ERROR
                && info.nodeId().isPresent()
                && (info.error().isEmpty() || onlyControlPlaneCallFailed);
    }
}
