package dev.holdfast.swarm.promise;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.promise.PromiseState;
import dev.holdfast.swarm.core.promise.PromiseState.LocalSwarmView;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Votes;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores this agent's {@link PromiseState}. Every promise is saved before it is announced. If the file is damaged,
 * earlier promises are unknown, so the agent neither promises nor forces with promises. Thread-safe.
 */
public final class PromiseStore {

    /** The file in the state folder. */
    public static final String FILE = "promises";

    private static final int VERSION = 1;
    private static final Logger LOG = LoggerFactory.getLogger(PromiseStore.class);

    /**
     * This agent's next request, or why there is none.
     *
     * @param request what to ask the others, null if this agent refuses it itself
     * @param refusal null if there is a request
     */
    record Proposal(
            PeerRequest.@Nullable Promise request, @Nullable Reason refusal, String detail) {}

    /**
     * The last force call of this agent.
     *
     * @param epoch 0 if there never was one
     * @param nodeId the node that was or may have been forced
     */
    public record Called(long epoch, String nodeId) {}

    private final StateFolder folder;
    private final HealClock clock;
    private volatile @Nullable PromiseState state;
    private String loadError = "";
    /** The agent that sent the highest known epoch; empty if it was this agent, or if the epoch was loaded from disk. */
    private String highestEpochFrom = "";

    private Moment lastGrant;

    /** Loads the promises. Their age is unknown, so they count as given now. */
    public PromiseStore(StateFolder folder, HealClock clock) {
        this.folder = folder;
        this.clock = clock;
        this.lastGrant = clock.moment();
        try {
            Line line = folder.load(FILE, Line.class);
            if (line != null && line.version() != VERSION) {
                throw new IOException("it is of version " + line.version() + ", not " + VERSION);
            }
            state = line == null ? PromiseState.fresh(UUID.randomUUID().toString()) : line.state();
        } catch (IOException e) {
            loadError = e.getMessage() == null ? e.toString() : e.getMessage();
            LOG.error("Swarm: cannot read the promises, so nothing will be promised: {}", loadError);
        }
    }

    /** {@return the last call of this agent, also before a restart} */
    public synchronized Called called() {
        return state == null ? new Called(0, "") : new Called(state.lastCalled(), state.calledNode());
    }

    /**
     * Answers another agent.
     *
     * @param from its name
     * @param own what this agent sees of the Swarm now
     * @param agents how many agents are configured here
     */
    public synchronized PeerReply answer(String from, PeerRequest.Promise request, LocalSwarmView own, int agents) {
        if (state == null) {
            return refused(Reason.PROMISES_UNREADABLE, loadError);
        }
        if (state.belongsToOtherAgent(request.identity(), from)) {
            return refused(
                    Reason.PEERS_DIFFER, "its state directory is a copy of another agent's, or it had another name");
        }
        if (request.agents() != agents) {
            return refused(
                    Reason.PEERS_DIFFER,
                    "%d agents are configured there and %d here".formatted(request.agents(), agents));
        }
        PromiseState.Answer answer = state.answer(from, request, own);
        if (!save(answer.state(), from)) {
            return refused(Reason.STATE_NOT_SAVED, FILE);
        }
        if (answer.refusal() != null) {
            boolean namedByOther = answer.refusal() == Reason.EPOCH_PASSED
                    && !highestEpochFrom.isEmpty()
                    && !highestEpochFrom.equals(from);
            return refused(
                    answer.refusal(),
                    answer.detail() + (namedByOther ? ", which " + highestEpochFrom + " has named" : ""));
        }
        lastGrant = clock.moment();
        LOG.warn("Swarm: promised {} not to force, epoch {}", from, request.epoch());
        return new PeerReply.Promised(request.epoch(), own.nodeId(), own.state() == SwarmState.WORKER);
    }

    private PeerReply refused(Reason refusal, String detail) {
        return new PeerReply.NotPromised(refusal.label(), detail, state == null ? 0 : state.highest());
    }

    /** Handles another agent's release of unused epochs. */
    public synchronized PeerReply release(String from, PeerRequest.Release request) {
        if (state == null) {
            return PeerReply.refused(Reason.PROMISES_UNREADABLE, loadError);
        }
        if (state.belongsToOtherAgent(request.identity(), from)) {
            return PeerReply.refused(Reason.PEERS_DIFFER, "the state directory is a copy");
        }
        return save(state.released(request.identity(), request.after(), request.through()), from)
                ? new PeerReply.Done("")
                : PeerReply.refused(Reason.STATE_NOT_SAVED, FILE);
    }

    /** Takes the next epoch for this agent itself, under the same rules as for others. */
    synchronized Proposal propose(LocalSwarmView own, int agents) {
        if (state == null) {
            return new Proposal(null, Reason.PROMISES_UNREADABLE, loadError);
        }
        if (state.highest() == PeerRequest.Promise.MAX_EPOCH || own.nodeId().isEmpty()) {
            return new Proposal(null, Reason.EPOCH_PASSED, "there is no next one");
        }
        PeerRequest.Promise request = new PeerRequest.Promise(
                state.identity(),
                state.highest() + 1,
                state.lastCalled(),
                own.nodeId(),
                own.clusterId(),
                own.stateVersion(),
                agents);
        PromiseState.Answer answer = state.answer("this agent", request, own);
        if (!save(answer.state(), "")) {
            return new Proposal(null, Reason.STATE_NOT_SAVED, FILE);
        }
        return new Proposal(answer.refusal() == null ? request : null, answer.refusal(), answer.detail());
    }

    /** Releases this agent's unused epochs; {@return what to tell the others, null if there is nothing} */
    synchronized PeerRequest.@Nullable Release abandon() {
        return state != null && unused() != null && save(state.abandoned(), "") ? unused() : null;
    }

    /** {@return this agent's unused epochs; null if there are none} Never waits for the disk. */
    PeerRequest.@Nullable Release unused() {
        PromiseState now = state;
        return now == null || now.lastOwn() <= now.lastCalled()
                ? null
                : new PeerRequest.Release(now.identity(), now.lastCalled(), now.lastOwn());
    }

    /** {@return whether {@link #learned} would change something} Never waits for the disk. */
    public boolean isNews(String clusterId, long epoch) {
        PromiseState now = state;
        return now != null && !now.learned(clusterId, epoch).equals(now);
    }

    /** Records that the engine is about to be called; {@return why it must not be, or null if it may} */
    synchronized @Nullable Reason begin(long epoch, String nodeId) {
        if (state == null) {
            return Reason.PROMISES_UNREADABLE;
        }
        if (!state.holds(epoch, nodeId)) {
            return Reason.EPOCH_PASSED;
        }
        return save(state.called(epoch, nodeId), "") ? null : Reason.STATE_NOT_SAVED;
    }

    /** Like {@link #begin}, for a force that needs no promises; {@return as {@link #begin} does} */
    public synchronized @Nullable Reason beginUnpromised(String nodeId) {
        // An unreadable file does not block this force: here the epoch is only a label.
        if (state == null || state.highest() == PeerRequest.Promise.MAX_EPOCH) {
            return null;
        }
        return save(state.called(state.highest() + 1, nodeId), "") ? null : Reason.STATE_NOT_SAVED;
    }

    /** Restores the previous call after a cancelled force. The cancelled epoch is never used again. */
    public synchronized void takeBack(Called before) {
        if (state != null) {
            save(state.takenBack(before.epoch(), before.nodeId()), "");
        }
    }

    /** Records that a force has happened. */
    public synchronized void learned(String clusterId, long epoch) {
        if (state != null) {
            save(state.learned(clusterId, epoch), "");
        }
    }

    /** Records an epoch, so that the next proposal is greater. */
    synchronized void heardOf(long epoch) {
        if (state != null && epoch <= PeerRequest.Promise.MAX_EPOCH) {
            // Not saved: no promise depends on it. The cap keeps the next proposal within the jump that the others
            // accept.
            state = state.heardOf(Math.min(epoch, state.highest() + PromiseState.MAX_EPOCH_JUMP / 2));
        }
    }

    /** Tells what the rules must know. The lock keeps an older state from overtaking a newer one. */
    public synchronized void publish(Consumer<Votes.Promises> reader) {
        PromiseState.Grant last = state == null ? null : state.lastGrantToOtherAgent();
        reader.accept(new Votes.Promises(
                state != null,
                called().epoch(),
                called().nodeId(),
                last == null ? null : Timed.at(lastGrant, last.holder())));
    }

    /** @param from the agent that caused the change, empty if that is this one */
    private boolean save(PromiseState changed, String from) {
        PromiseState before = state;
        if (changed.equals(before)) {
            return true;
        }
        try {
            folder.withReserve(0, () -> folder.save(FILE, new Line(VERSION, changed)));
            state = changed;
            highestEpochFrom = before != null && before.highest() < changed.highest() ? from : highestEpochFrom;
            return true;
        } catch (IOException e) {
            LOG.warn("Swarm: cannot save the promises: {}", e.toString());
            return false;
        }
    }

    /** What is on disk. */
    record Line(int version, @JsonUnwrapped PromiseState state) {}
}
