package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.Endpoint;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What one agent asks of another. */
public sealed interface PeerRequest {

    /** Exchanges reports: answered with {@link PeerReply.Report}. */
    record Report(AgentReport mine) implements PeerRequest {}

    /** This agent is being stopped on purpose, perhaps with its host: answered with {@link PeerReply.Done}. */
    record Leaving() implements PeerRequest {}

    /** An operator handed over this host's address, perhaps for maintenance: answered with {@link PeerReply.Done}. */
    record HandedOver() implements PeerRequest {}

    /** An operator has ended this host's maintenance: answered with {@link PeerReply.Done}. */
    record BackInService() implements PeerRequest {}

    /**
     * Asks for the status that people read: answered with {@link PeerReply.Status}.
     *
     * @param brief only what a view of many hosts needs
     */
    record Status(boolean brief) implements PeerRequest {}

    /**
     * One round of {@code doctor}'s test packets: answered with {@link PeerReply.Probed}.
     *
     * @param from an address of the asking host
     * @param to an address of the asked host
     * @param token the same in all rounds of one measurement
     * @param round from 0 on
     * @param wanted the ids of the packets to send
     */
    record Probe(String from, String to, int token, int round, List<String> wanted) implements PeerRequest {}

    /** Probes a manager indirectly, as in SWIM: answered with {@link PeerReply.Reached}. */
    record Reach(Endpoint manager) implements PeerRequest {}

    /** Asks for a node's status in the leader's list: answered with {@link PeerReply.Standing}. */
    record Standing(String nodeId) implements PeerRequest {}

    /**
     * Asks a manager to prepare for the return of this host: answered with {@link PeerReply.Admitted}.
     *
     * @param formerNodeId its former node id as a manager
     * @param proof shows that the caller has the join token for managers, without revealing it
     */
    record Readmit(String formerNodeId, String proof) implements PeerRequest {}

    /** Asks for the Swarm's objects: answered with {@link PeerReply.Inventory}. */
    record Inventory() implements PeerRequest {}

    /** An operator gives up what a force has dropped: answered with {@link PeerReply.Done}. */
    record Dismiss() implements PeerRequest {}

    /**
     * Asks the agent with the newer copy to heal as if it were MASTER, for 15 s. Answered with {@link PeerReply.Done}.
     */
    record Heal() implements PeerRequest {}

    /** Asks the healer to drain the caller's node for a restart of Docker: answered with {@link PeerReply.Done} once it is empty. */
    record Drain() implements PeerRequest {}

    /** The leader has decided to stop these tasks on the asked host: answered with {@link PeerReply.Done}. */
    record TasksEnd(List<String> tasks) implements PeerRequest {}

    /** Exchanges notes for the history: answered with {@link PeerReply.Notes}. */
    record Notes(PeerReply.Document letter) implements PeerRequest {}

    /**
     * Exchanges the member lists: answered with {@link PeerReply.Members}.
     *
     * @param tokenIds identify the tokens whose holders could have written to the list
     */
    record Members(MemberList mine, Set<String> tokenIds) implements PeerRequest {}

    /** Asks what a new host needs to know: answered with {@link PeerReply.Settings}. */
    record Settings() implements PeerRequest {}

    /** Adds a new or reinstalled host to the members: answered with {@link PeerReply.Done}. */
    record Join(String name, Member.Details details) implements PeerRequest {}

    /**
     * Asks what healing would do there: answered with {@link PeerReply.Forecast}. Changes nothing.
     *
     * @param master whether that host would hold a virtual address
     * @param askedBy the MASTER that would ask it to heal; null if none would
     */
    record WhatIf(Loss loss, boolean master, @Nullable String askedBy) implements PeerRequest {}
}
