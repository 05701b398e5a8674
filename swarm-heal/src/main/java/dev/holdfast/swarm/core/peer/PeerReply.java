package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.RecoveryLosses;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The reply of another agent (the peer) to a {@link PeerRequest} from this agent (the caller). Each request has one
 * reply type for success, and can also result in {@link Refused} or {@link NoAnswer}. The names of the records and
 * their components are part of the wire format.
 */
public sealed interface PeerReply {

    /** Creates a refusal whose detail is the reason's text. */
    static PeerReply refused(Reason reason) {
        return refused(reason, Optional.empty());
    }

    /** Creates a refusal. An absent detail defaults to the reason's text. */
    static PeerReply refused(Reason reason, Optional<String> detail) {
        return new Refused(reason.label(), detail.orElse(reason.text()));
    }

    /** Describes the failure, for a caller that did not get the reply type that it expected. */
    default String describeFailure() {
        return switch (this) {
            case Refused(String reason, Optional<String> detail) ->
                detail.map(text -> reason + ", " + text).orElse(reason);
            case NoAnswer(String detail) -> "no response, " + detail;
            default -> "unexpected response";
        };
    }

    // General replies.

    /** The peer has accepted or carried out the request. */
    record Done(String detail) implements PeerReply {}

    /** The peer has refused the request. The reason is a machine-readable label, and the detail is for operators. */
    record Refused(String reason, Optional<String> detail) implements PeerReply {
        public Refused(String reason, String detail) {
            this(reason, Optional.of(detail));
        }
    }

    /** No valid reply arrived. The caller creates this value locally; it is never sent. */
    record NoAnswer(String detail) implements PeerReply {}

    /** The peer has changed its maintenance mode. Unless it has {@code saved} the mode, a restart ends it. */
    record Maintained(boolean saved) implements PeerReply {}

    /** Those of the requested images that the peer has. */
    record Images(Set<String> names) implements PeerReply {}

    // Quorum recovery and rejoining the Swarm.

    /** The state that agents exchange every second, on which self-healing decisions are based. */
    record Report(Heartbeat report) implements PeerReply {}

    /** Whether the peer could connect to the Swarm manager that the caller asked it to probe. */
    record Reached(boolean reachable) implements PeerReply {}

    /**
     * How the leader of the peer's Swarm lists a node. A manager that has lost its leader asks this about itself, to
     * find out whether it must rejoin.
     */
    record Standing(Optional<String> clusterId, NodeStatus status) implements PeerReply {}

    /**
     * A node's status in the leader's list, for an agent whose own Docker daemon cannot reach that leader.
     *
     * @param demoted whether the node's last known role was worker, which means that an operator or an agent demoted
     *     it
     */
    record NodeStatus(Kind kind, boolean demoted) {

        /**
         * Returns whether the leader lists the node as a reachable manager or as a worker, in which case it must not
         * leave the Swarm.
         */
        public boolean isWorkingMember() {
            return kind == Kind.REACHABLE || kind == Kind.WORKER;
        }

        /** How the leader lists the node. */
        public enum Kind {
            /** A Raft member that the leader reaches. */
            REACHABLE,
            /** A Raft member that the leader does not reach. */
            UNREACHABLE,
            /**
             * A node that has the manager role but is not a Raft member, or that was demoted only so that it can
             * rejoin.
             */
            MANAGER_NOT_IN_RAFT,
            /** A worker by role. */
            WORKER,
            /** The leader has no such node. */
            ABSENT
        }
    }

    /**
     * Permission for the caller to rejoin the Swarm with its saved join token.
     *
     * @param asManager false if the caller's node was demoted during its absence
     * @param managers the managers through which to join
     * @param proof an HMAC that proves that a manager chose this role and that the saved token is still valid
     */
    record Admitted(boolean asManager, List<Endpoint> managers, String proof) implements PeerReply {

        public Admitted {
            managers = List.copyOf(managers);
        }
    }

    /**
     * The peer's report on its Raft state and its quarantine.
     *
     * @param proof an HMAC of the report and the caller's nonce, made with the manager join token
     */
    record Attested(Document report, String proof) implements PeerReply {}

    /** The user-created objects in the peer's Swarm. */
    record Inventory(Optional<String> clusterId, SwarmInventory inventory) implements PeerReply {}

    // Membership in Holdfast's own cluster.

    /**
     * The peer's member list, after it has merged the caller's.
     *
     * @param tokenIds the IDs of the cluster tokens (the shared secrets of the agents) that were valid while this list
     *     was written. If the caller has since retired one of them, it does not merge the list, because that token may
     *     have leaked, and anyone who has it could have changed the list
     */
    record Members(MemberList members, Set<String> tokenIds) implements PeerReply {}

    /**
     * The configuration that a new host needs for {@code holdfast join}.
     *
     * @param lines the settings that all hosts share, in HOCON
     * @param running the names of the members that currently respond, including the peer
     */
    record Settings(List<String> lines, MemberList members, List<String> running) implements PeerReply {
        public Settings {
            lines = List.copyOf(lines);
            running = List.copyOf(running);
        }
    }

    // Information for operators.

    /**
     * The peer's output for {@code holdfast status}, which is for display only.
     *
     * @param epochSecond the peer's wall-clock time, in seconds since the Unix epoch
     */
    record Status(Document status, long epochSecond) implements PeerReply {}

    /** The entries of the replicated event log ({@code holdfast history}) that the caller lacks. */
    record Notes(Document events) implements PeerReply {}

    /** A JSON document that may exceed the message size limit, and is therefore compressed on the wire. */
    record Document(String json) {}

    /** The peer's results for one round of {@code holdfast doctor}'s network test. */
    record Probed(List<Packet> packets) implements PeerReply {

        /**
         * The result for one kind of test packet.
         *
         * @param arrived whether the caller's packet has reached the peer
         * @param error the errno from sending the peer's own packet, or 0 on success
         */
        public record Packet(String id, boolean arrived, int error) {}
    }

    /**
     * The peer's prediction of whether it would force a new cluster after a hypothetical failure.
     *
     * @param afterSeconds the time from the failure to the forced recovery
     * @param delay the reason, if any, for waiting longer than {@code swarm.heal.hold}
     * @param delegate the agent, if any, that the peer would ask to recover the Swarm instead
     * @param restartObstacle why the peer would leave the restart of Docker after the forced recovery to the operator;
     *     empty if it knows of no obstacle
     * @param losses the containers and services that the recovery would cost their anonymous volumes, if the peer says
     */
    record Forecast(
            Verdict verdict,
            Reason reason,
            String explanation,
            long afterSeconds,
            Optional<Reason> delay,
            Optional<String> delegate,
            Optional<String> restartObstacle,
            Optional<RecoveryLosses> losses)
            implements PeerReply {
        /** The predicted decision. The labels match the plans in {@code holdfast status}. */
        public enum Verdict implements LabeledEnum {
            /** The peer would force a new cluster. */
            FORCE,
            /**
             * A forced recovery would be safe, but the peer's policy is {@code observe}, so it would only report that.
             */
            WOULD_FORCE,
            /** The peer would refuse to force a new cluster, because that would be unsafe or impossible. */
            REFUSE,
            /** The peer would see no need for a forced recovery, or would not be responsible. */
            NOTHING_TO_DO,
            /** The peer was still waiting at the end of its simulation, or gave no forecast. */
            UNKNOWN
        }
    }
}
