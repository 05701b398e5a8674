package dev.holdfast.swarm.promise;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Collects the promises of a majority and releases unused ones. Blocks; healer thread only. */
public final class Proposer {

    /**
     * How long a majority may be used. This keeps the "no leader" reports fresh; mutual exclusion does not depend on
     * it.
     */
    static final Duration VALID = Duration.ofSeconds(10);

    /** Time-out for one agent, well below {@link #VALID}. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(2500);

    /** Retries wait a random time in this range, so that two agents do not keep colliding. */
    private static final Duration PAUSE_MIN = Duration.ofSeconds(3);

    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    private final Peers peers;
    private final PromiseStore promises;
    private final HealClock clock;
    private final RandomGenerator random;
    private final Executor executor;
    private final Set<String> notified = new HashSet<>();
    private PeerRequest.@Nullable Release release;
    /** The request that a majority promised in the last vote, or null. */
    private PeerRequest.@Nullable Promise promised;

    private long askedNanos;
    private Plan.@Nullable Refuse lastRefusal;
    private long pauseUntil;

    /**
     * Creates a proposer.
     *
     * @param executor runs one blocking task for each agent, in parallel
     */
    public Proposer(Peers peers, PromiseStore promises, HealClock clock, RandomGenerator random, Executor executor) {
        this.peers = peers;
        this.promises = promises;
        this.clock = clock;
        this.random = random;
        this.executor = executor;
    }

    /**
     * Asks the agents, 5 s at most. Without a majority it releases the promises of all reachable agents. For 3 to 10 s
     * after a refusal nobody is asked, and the refusal is repeated.
     *
     * @param own what this agent itself sees, and the copy that it wants to force: it promises under the same rules as
     *     the others
     * @param members the managers that this copy may have, as far as the node knows
     * @return null if a majority has promised, or else why it has not
     */
    public Plan.@Nullable Refuse ask(PromiseState.LocalSwarmView own, RaftMembership members) {
        if (lastRefusal != null && pauseUntil - clock.nanos() > 0) {
            return lastRefusal;
        }
        lastRefusal = vote(own, members);
        if (lastRefusal != null && lastRefusal.reason() == Reason.EPOCH_PASSED) {
            // Retry with the epoch learned from the refusals.
            lastRefusal = vote(own, members);
        }
        if (lastRefusal != null) {
            long spread = PAUSE_MAX.minus(PAUSE_MIN).toNanos();
            pauseUntil = clock.nanos() + PAUSE_MIN.toNanos() + random.nextLong(spread);
            release();
        }
        return lastRefusal;
    }

    private Plan.@Nullable Refuse vote(PromiseState.LocalSwarmView own, RaftMembership members) {
        promised = null;
        int agents = peers.configured();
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
        Plan.Refuse refusal = new Ballot(request, members).count(replies, peers::counts);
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
     * Releases unused promises, and notifies agents that have not confirmed that yet. Call it in every round, MASTER or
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
        return peers.heardWithin(SwarmSnapshot.MAX_AGE, clock.nanos()).stream()
                .map(AgentReport::agent)
                .toList();
    }

    private Map<String, PeerReply> send(PeerRequest request, List<String> agents) {
        Map<String, CompletableFuture<PeerReply>> pending = new LinkedHashMap<>();
        for (String agent : agents) {
            PeerReply late = new PeerReply.NoAnswer("it took too long");
            pending.put(
                    agent,
                    CompletableFuture.supplyAsync(() -> peers.ask(agent, request, REQUEST_TIMEOUT), executor)
                            .completeOnTimeout(late, 2 * REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                            .exceptionally(e -> new PeerReply.NoAnswer(e.toString())));
        }
        Map<String, PeerReply> replies = new LinkedHashMap<>();
        pending.forEach((agent, reply) -> replies.put(agent, reply.join()));
        return replies;
    }
}
