package dev.holdfast.swarm.promise;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.promise.Ballot;
import dev.holdfast.swarm.core.promise.PromiseState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Collects the promises of a majority and releases unused ones. Blocks; one thread at a time. */
public final class Proposer {

    /**
     * How long a majority may be used. This keeps the "no leader" reports fresh; mutual exclusion does not depend on
     * it.
     */
    static final Duration VALID = Duration.ofSeconds(10);

    /** Time-out for one agent, well below {@link #VALID}. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(2500);

    private final Peers peers;
    private final PromiseStore promises;
    private final HealClock clock;
    private final Threads threads;
    private final Set<String> notified = new HashSet<>();
    private PeerRequest.@Nullable Release release;
    /** The request that a majority promised in the last vote, or null. */
    private PeerRequest.@Nullable Promise promised;

    private long askedNanos;

    public Proposer(Peers peers, PromiseStore promises, HealClock clock, Threads threads) {
        this.peers = peers;
        this.promises = promises;
        this.clock = clock;
        this.threads = threads;
    }

    /**
     * Asks the agents, 5 s at most. Without a majority it releases the promises of all reachable agents.
     *
     * @param own what this agent itself sees, and the copy that it wants to force: it promises under the same rules as
     *     the others
     * @param members the managers that this copy may have, as far as the node knows
     * @return null if a majority has promised, or else why it has not
     */
    public Plan.@Nullable Refuse ask(PromiseState.LocalSwarmView own, RaftMembership members) {
        Plan.Refuse refusal = vote(own, members);
        if (refusal != null && refusal.reason() == Reason.EPOCH_PASSED) {
            // Retry with the epoch learned from the refusals.
            refusal = vote(own, members);
        }
        if (refusal != null) {

            release();
        }
        return refusal;
    }

    private Plan.@Nullable Refuse vote(PromiseState.LocalSwarmView own, RaftMembership members) {
        promised = null;
        int agents = peers.hosts().configured();
        if (agents < 2) {
            return new Plan.Refuse(agents == 0 ? Reason.PEER_CHANNEL_MISSING : Reason.PEERS_TOO_FEW, "");
        }
        askedNanos = clock.nanos();
        PromiseStore.Proposal proposal = promises.propose(own, agents);
        PeerRequest.Promise request = proposal.request();
        if (request == null) {
            Reason why = proposal.refusal() == null ? Reason.EPOCH_PASSED : proposal.refusal();
            return new Plan.Refuse(why, "this agent: " + proposal.detail());
        }
        Map<String, PeerReply> replies = send(request, others());
        replies.values().forEach(reply -> {
            if (reply instanceof PeerReply.NotPromised(String _, String _, long highest)) {
                promises.heardOf(highest);
            }
        });
        Plan.Refuse refusal = new Ballot(request, members).count(replies, peers.hosts()::counts);
        promised = refusal == null ? request : null;
        return refusal;
    }

    /**
     * Marks the epoch as used. Call it after all other checks, right before calling the engine.
     *
     * @return why the engine must not be called, or null if it may be called once
     */
    public @Nullable Reason begin(String nodeId) {
        if (promised == null || !promised.nodeId().equals(nodeId)) {
            return Reason.NO_MAJORITY;
        }
        return clock.nanos() - askedNanos < VALID.toNanos()
                ? promises.begin(promised.epoch(), nodeId)
                : Reason.MAJORITY_EXPIRED;
    }

    /**
     * Releases unused promises, and notifies agents that have not confirmed that yet. Call it when one is owed, MASTER or
     * not, so that an outage or a restart leaves no promise behind. Promises used for a force stay.
     */
    public void release() {
        PeerRequest.Release abandoned = promises.abandon();
        if (abandoned == null) {
            return;
        }
        if (!abandoned.equals(release)) {
            release = abandoned;
            notified.clear();
        }
        List<String> missing =
                others().stream().filter(a -> !notified.contains(a)).toList();
        send(abandoned, missing).forEach((agent, reply) -> {
            if (reply instanceof PeerReply.Done) {
                notified.add(agent);
            }
        });
    }

    private List<String> others() {
        return peers.hosts().heardWithin(SwarmSnapshot.MAX_AGE, clock.moment()).stream()
                .map(AgentReport::agent)
                .toList();
    }

    private Map<String, PeerReply> send(PeerRequest request, List<String> agents) {
        Map<String, PeerReply> replies = new LinkedHashMap<>();
        threads.map(agents, agent -> Map.entry(agent, peers.ask(agent, request, REQUEST_TIMEOUT)))
                .forEach(reply -> replies.put(reply.getKey(), reply.getValue()));
        return replies;
    }

    /** {@return whether {@link #release} has something to do} Never blocks. */
    public boolean owesRelease() {
        PeerRequest.Release unused = promises.unused();
        return unused != null && !(unused.equals(release) && notified.containsAll(others()));
    }
}
