package dev.holdfast.swarm.promise;

import dev.holdfast.swarm.HealClock;
import dev.holdfast.swarm.Membership;
import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import dev.holdfast.swarm.SwarmSnapshot;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.Peers;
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

/**
 * The asking side: gets the promises of a majority, and tells the agents when they are no longer needed. Blocks; used by the
 * healer's thread alone.
 */
public final class Proposer {

    /**
     * How long a majority may be used. That no two sides force does not depend on it; that the agents did not see a leader lately
     * does.
     */
    static final Duration VALID = Duration.ofSeconds(10);

    /** How long one agent may take: little of the time for which a majority is good. */
    private static final Duration WITHIN = Duration.ofMillis(2500);

    /** The same agent's retries, and two agents that got in each other's way, keep this far apart, at random. */
    private static final Duration PAUSE_MIN = Duration.ofSeconds(3);

    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    private final Peers peers;
    private final PromiseStore promises;
    private final HealClock clock;
    private final RandomGenerator random;
    private final Executor executor;
    private final Set<String> told = new HashSet<>();
    private PeerRequest.@Nullable Release release;
    /** What a majority has promised lately, and when the first agent was asked. */
    private PeerRequest.@Nullable Promise promised;

    private long askedNanos;
    private Plan.@Nullable Refuse last;
    private long pauseUntil;

    /**
     * Makes one.
     *
     * @param executor runs one task an agent at once; each blocks
     */
    public Proposer(Peers peers, PromiseStore promises, HealClock clock, RandomGenerator random, Executor executor) {
        this.peers = peers;
        this.promises = promises;
        this.clock = clock;
        this.random = random;
        this.executor = executor;
    }

    /**
     * Asks the agents, 5 s at most. Without a majority nothing stays promised, as far as they can be reached. For 3 to 10 s after a
     * refusal nobody is asked, and the refusal is repeated.
     *
     * @param own what this agent itself sees, and the copy that it wants to force: it promises under the same rules as the others
     * @param members the managers that this copy may have, as far as the node knows
     * @return null if a majority has promised, or else why it has not
     */
    public Plan.@Nullable Refuse ask(View own, Membership members) {
        if (last != null && pauseUntil - clock.nanos() > 0) {
            return last;
        }
        last = vote(own, members);
        if (last != null && last.reason() == Reason.EPOCH_PASSED) {
            // Now it is known what the next number is.
            last = vote(own, members);
        }
        if (last != null) {
            long spread = PAUSE_MAX.minus(PAUSE_MIN).toNanos();
            pauseUntil = clock.nanos() + PAUSE_MIN.toNanos() + random.nextLong(spread);
            release();
        }
        return last;
    }

    private Plan.@Nullable Refuse vote(View own, Membership members) {
        promised = null;
        int agents = peers.configured();
        if (agents < 2) {
            return new Plan.Refuse(agents == 0 ? Reason.PEER_CHANNEL_MISSING : Reason.PEERS_TOO_FEW, "");
        }
        askedNanos = clock.nanos();
        PromiseStore.Proposal mine = promises.propose(own, agents);
        PeerRequest.Promise request = mine.request();
        if (request == null) {
            Reason why = mine.refusal() == null ? Reason.EPOCH_PASSED : mine.refusal();
            return new Plan.Refuse(why, "this agent: " + mine.detail());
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
     * Must be called right before the engine is, after every other gate: records that this epoch was called.
     *
     * @return why the engine must not be called, or null if it may, once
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
     * Gives up what was promised and not used, and tells those who have not heard it yet. To be called in every round that does
     * not lead to a force, whether MASTER or not: an agent that was out of reach, or this one's own restart, must not leave a promise
     * behind. Asks nobody where there is nothing to tell. After a call it gives up nothing of that call.
     */
    public void release() {
        PeerRequest.Release undone = promises.abandon();
        if (undone == null) {
            return;
        }
        if (!undone.equals(release)) {
            release = undone;
            told.clear();
        }
        List<String> missing = others().stream().filter(a -> !told.contains(a)).toList();
        send(undone, missing).forEach((agent, reply) -> {
            if (reply instanceof PeerReply.Done) {
                told.add(agent);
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
                    CompletableFuture.supplyAsync(() -> peers.ask(agent, request, WITHIN), executor)
                            .completeOnTimeout(late, 2 * WITHIN.toMillis(), TimeUnit.MILLISECONDS)
                            .exceptionally(e -> new PeerReply.NoAnswer(e.toString())));
        }
        Map<String, PeerReply> replies = new LinkedHashMap<>();
        pending.forEach((agent, reply) -> replies.put(agent, reply.join()));
        return replies;
    }
}
