package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The reply to a {@link PeerRequest}. */
public sealed interface PeerReply {

    /** {@return a refusal; an empty detail defaults to the reason's text} */
    static PeerReply refused(Reason reason, String detail) {
        return new Refused(reason.label(), detail.isEmpty() ? reason.text() : detail);
    }

    /** {@return why the request failed, as text} */
    default String objection() {
        return switch (this) {
            case Refused(String reason, String detail) -> reason + (detail.isEmpty() ? "" : ", " + detail);
            case NoAnswer(String detail) -> "no answer, " + detail;
            default -> "unexpected answer";
        };
    }

    record Report(AgentReport theirs) implements PeerReply {}

    /** The peer's status, and the time on its clock. */
    record Status(Document status, long epochSecond) implements PeerReply {}

    /** The notes that the caller lacks. */
    record Notes(Document letter) implements PeerReply {}

    /** JSON that may be longer than a message. It travels compressed. */
    record Document(String json) {}

    /** The test packets that the peer listens for. */
    record Probed(List<Packet> packets) implements PeerReply {

        /**
         * One kind of test packet.
         *
         * @param arrived whether the other host's packet has arrived
         * @param error the errno of sending this host's; 0 if it went out
         */
        public record Packet(String id, boolean arrived, int error) {}
    }

    /** Whether the peer reached the manager. */
    record Reached(boolean answers) implements PeerReply {}

    /** What the leader says of a node. */
    record Standing(String clusterId, NodeStatus standing) implements PeerReply {}

    /**
     * The caller may join again, with the join token that it has saved.
     *
     * @param asManager false if its node was demoted while it was away
     * @param proof shows that a manager chose this role, and that the saved token is still valid
     */
    record Admitted(boolean asManager, List<Endpoint> managers, String proof) implements PeerReply {

        public Admitted {
            managers = List.copyOf(managers);
        }
    }

    record Inventory(String clusterId, SwarmObjects inventory) implements PeerReply {}

    /** It was done as asked. */
    record Done(String detail) implements PeerReply {}

    /** The peer refuses, for a named reason. */
    record Refused(String reason, String detail) implements PeerReply {}

    /** There was no answer, or none that could be understood. Never sent. */
    record NoAnswer(String detail) implements PeerReply {}

    /**
     * A node's status according to a leader, for an agent whose own engine has none.
     *
     * @param kind what the leader's list says
     * @param demoted whether the node was last seen there as a worker by role, which only a person or an agent can cause
     */
    record NodeStatus(Kind kind, boolean demoted) {

        /** {@return whether the leader lists this node as a reachable manager or a worker, so that it must not leave} */
        public boolean belongs() {
            return kind == Kind.REACHABLE || kind == Kind.WORKER;
        }

        public enum Kind {
            /** A manager that takes part in raft, and is reached. */
            REACHABLE,
            /** A member of raft that is not reached. */
            UNREACHABLE,
            /** A manager by role that is not a member of raft. */
            LIMBO,
            /** A worker by role. */
            WORKER,
            /** The leader has no such node. */
            ABSENT
        }
    }

    /** The peer's member list, after it has merged the caller's. */
    record Members(MemberList theirs, Set<String> tokenIds) implements PeerReply {}

    /**
     * What a new host needs to know.
     *
     * @param lines the settings that the hosts share, in HOCON
     * @param running the members that answer now, with the peer itself
     */
    record Settings(List<String> lines, MemberList members, List<String> running) implements PeerReply {
        public Settings {
            lines = List.copyOf(lines);
            running = List.copyOf(running);
        }
    }

    /**
     * What healing would do on the peer's host.
     *
     * @param afterSeconds from the loss to the force
     * @param delay what it waits for besides the hold; null if nothing
     * @param asks the agent that it would leave it to; null if none
     */
    record Forecast(
            Verdict kind,
            Reason reason,
            String explanation,
            long afterSeconds,
            @Nullable Reason delay,
            @Nullable String asks)
            implements PeerReply {
        /** As {@code heal status} names plans. */
        public enum Verdict implements LabelledEnum {
            FORCE,
            WOULD_FORCE,
            REFUSE,
            NOTHING_TO_DO,
            UNKNOWN
        }
    }
}
