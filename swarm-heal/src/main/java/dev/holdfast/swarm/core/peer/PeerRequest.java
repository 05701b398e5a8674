package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.Endpoint;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A request that one agent (the caller) sends to another (the peer) over the authenticated peer channel. Unless a
 * request documents another {@link PeerReply}, success is acknowledged with {@link PeerReply.Done}.
 *
 * <p>The names of the records and their components are part of the wire format.
 */
public sealed interface PeerRequest {

    /** Sends the caller's report. The reply is the peer's {@link PeerReply.Report}. */
    record Report(Heartbeat report) implements PeerRequest {}

    /** Announces that the caller is shutting down on purpose, possibly together with its host. */
    record Leaving() implements PeerRequest {}

    /** Announces that an operator has handed over the caller's VIP, for example for maintenance. */
    record HandedOver() implements PeerRequest {}

    /** Announces that an operator has ended the caller's maintenance. */
    record BackInService() implements PeerRequest {}

    /**
     * Requests the peer's status for display. The reply is {@link PeerReply.Status}.
     *
     * @param brief whether to return only the fields that the cluster overview needs
     * @param services whether to include the list of the Swarm's services
     */
    record Status(boolean brief, boolean services) implements PeerRequest {}

    /**
     * Runs one round of {@code holdfast doctor}'s network test. The reply is {@link PeerReply.Probed}.
     *
     * @param from an address of the caller
     * @param to an address of the peer
     * @param token an ID that all rounds of one test share
     * @param round the number of the round, starting at 0
     * @param wanted the IDs of the test packets that the peer should send
     */
    record Probe(String from, String to, int token, int round, List<String> wanted) implements PeerRequest {}

    /**
     * Asks the peer to probe a manager on the caller's behalf, as in the SWIM protocol. The reply is
     * {@link PeerReply.Reached}.
     */
    record Reach(Endpoint manager) implements PeerRequest {}

    /**
     * Asks how the Swarm's leader lists a node, so that a manager that has no leader, or a different one, can tell
     * whether it must rejoin. The reply is {@link PeerReply.Standing}.
     */
    record Standing(String nodeId) implements PeerRequest {}

    /**
     * Asks a manager to prepare the Swarm for the caller's rejoin. The reply is {@link PeerReply.Admitted}.
     *
     * @param formerNodeId the node ID that the caller had as a manager
     * @param proof an HMAC that proves that the caller has the manager join token, without revealing it
     */
    record Readmit(String formerNodeId, String proof) implements PeerRequest {}

    /**
     * Requests the peer's report on its Raft state and its quarantine. The reply is {@link PeerReply.Attested}.
     *
     * @param nonce a random value that the reply's signature covers, so that an old reply cannot be replayed
     * @param proof an HMAC that proves that the caller has the manager join token
     */
    record Attest(long nonce, String proof) implements PeerRequest {}

    /** Requests the user-created objects of the peer's Swarm. The reply is {@link PeerReply.Inventory}. */
    record Inventory() implements PeerRequest {}

    /**
     * Authorizes the peer, which has newer Raft state, to recover the Swarm for the next 15 seconds as if it were the
     * VRRP MASTER.
     */
    record Heal() implements PeerRequest {}

    /**
     * Warns that the leader is about to stop these tasks on the peer's host, so that the peer can hand over their VIPs
     * first.
     */
    record TasksEnd(List<String> tasks) implements PeerRequest {}

    /** Exchanges entries of the replicated event log. The reply is {@link PeerReply.Notes}. */
    record Notes(PeerReply.Document events) implements PeerRequest {}

    /**
     * Exchanges member lists. The reply is {@link PeerReply.Members}.
     *
     * @param tokenIds the IDs of the cluster tokens (the shared secrets of the agents) that were valid while this list
     *     was written. The receiver does not merge a list from a token that it has retired, since that token may have
     *     leaked
     */
    record Members(MemberList members, Set<String> tokenIds) implements PeerRequest {}

    /** Asks the peer to win the next election of these VRRP instances, because an operator is handing them over to it. */
    record StepForward(List<String> instances) implements PeerRequest {}

    /** Asks the peer to hand over a VRRP instance of which it is MASTER. */
    record HandOver(String instance) implements PeerRequest {}

    /**
     * A manager's order to turn the peer's maintenance mode on or off. The reply is {@link PeerReply.Maintained}.
     *
     * @param host the peer's name
     * @param nonce a random value that identifies the order
     * @param proof an HMAC of the other components, keyed with the manager join token
     */
    record Maintain(String host, boolean on, boolean force, long nonce, String proof) implements PeerRequest {}

    /** Asks the peer whether it has just sent this order, so that nobody can replay one, or send one in its name. */
    record Confirm(Maintain order) implements PeerRequest {}

    /** Asks which of these images the peer's Docker daemon has. The reply is {@link PeerReply.Images}. */
    record Images(Set<String> names) implements PeerRequest {}

    /** Requests the configuration for a new host. The reply is {@link PeerReply.Settings}. */
    record Settings() implements PeerRequest {}

    /** Adds a new or reinstalled host to the member list. */
    record Join(String name, Member.Details details) implements PeerRequest {}

    /**
     * Asks what the peer would do after a hypothetical failure, without side effects. The reply is
     * {@link PeerReply.Forecast}.
     *
     * @param master whether the peer would own a VIP
     * @param askedBy the VRRP MASTER, if any, that would ask the peer to recover the Swarm
     */
    record WhatIf(HypotheticalLoss loss, boolean master, Optional<String> askedBy) implements PeerRequest {}
}
