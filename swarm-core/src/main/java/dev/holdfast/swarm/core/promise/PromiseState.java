package dev.holdfast.swarm.core.promise;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An agent's promises and its own forces. Immutable. Each new state must be saved before it is announced.
 *
 * <p>Safety rule: a grant stays until its holder says that it never forced, or until the requester has a copy that
 * comes from that force. It never expires. So each force starts from the result of the force before it.
 *
 * @param identity a unique id; changes if the state is lost
 * @param highest the greatest epoch ever granted or heard of, 0 at first
 * @param lastOwn the epoch this agent last wanted to force in, 0 if it never did
 * @param lastCalled the epoch it last prepared to call the engine for, 0 if it never did; not greater than
 *     {@code lastOwn}
 * @param calledNode the node of that call, empty if it never did
 * @param grants the open promises, in the order they were given
 * @param forces the greatest epoch of a force that is known to have happened, by cluster: a request with an older copy is refused
 */
public record PromiseState(
        String identity,
        long highest,
        long lastOwn,
        long lastCalled,
        String calledNode,
        List<Grant> grants,
        SortedMap<String, Long> forces) {

    /**
     * The largest accepted jump of the epoch, so that a faulty or malicious agent can't use up the numbers. An agent that is further
     * behind catches up in steps. A year without a leader uses about five million epochs.
     */
    public static final long MAX_EPOCH_JUMP = 1 << 20;

    /** The limit of open grants. Normally there are a few for each agent. */
    private static final int MAX_GRANTS = 1_000;

    public PromiseState {
        grants = List.copyOf(grants);
        forces = Collections.unmodifiableSortedMap(new TreeMap<>(forces));
        if (identity.isEmpty()) {
            throw new IllegalArgumentException("the identity is empty");
        }
        if (lastCalled < 0 || lastOwn < lastCalled || highest < lastOwn || highest > PeerRequest.Promise.MAX_EPOCH) {
            throw new IllegalArgumentException(
                    "epochs out of order: highest %d, own %d, called %d".formatted(highest, lastOwn, lastCalled));
        }
        grants.forEach(grant -> requireKnown(grant.epoch(), highest));
        forces.values().forEach(epoch -> requireKnown(epoch, highest));
    }

    private static void requireKnown(long epoch, long highest) {
        if (epoch < 1 || epoch > highest) {
            throw new IllegalArgumentException("epoch %d is not in 1 to %d".formatted(epoch, highest));
        }
    }

    /** {@return the state of an agent that never promised anything} */
    public static PromiseState fresh(String identity) {
        return new PromiseState(identity, 0, 0, 0, "", List.of(), new TreeMap<>());
    }

    /**
     * The result of a request.
     *
     * @param state to be on disk before the answer is given
     * @param refusal null if it is promised
     */
    public record Answer(PromiseState state, @Nullable Reason refusal, String detail) {}

    /**
     * Promises or refuses. The same request again gets the same promise, since the first answer may have been lost.
     *
     * @param holder the name of the agent that asks
     */
    public Answer answer(String holder, PeerRequest.Promise request, LocalSwarmView own) {
        if (request.epoch() - highest > MAX_EPOCH_JUMP) {
            return new Answer(
                    heardOf(highest + MAX_EPOCH_JUMP),
                    Reason.EPOCH_PASSED,
                    "epoch " + request.epoch() + " is too far ahead of epoch " + highest);
        }
        // The release applies even if the request is refused. The claimed epoch of the copy is not recorded: it may be
        // false.
        PromiseState known = released(request.identity(), request.called(), request.epoch() - 1);
        Answer localRefusal =
                mayBeSameCluster(own.clusterId(), request.clusterId()) ? known.checkLocalView(request, own) : null;
        if (localRefusal != null) {
            return localRefusal;
        }
        long forced = known.lastForceEpoch(request.clusterId());
        if (request.lineage().epoch() < forced) {
            return known.stale(request, "there was a force in epoch " + forced);
        }
        for (Grant grant : known.grants) {
            if (blocks(grant, request)) {
                return new Answer(
                        known,
                        Reason.PROMISE_OUTSTANDING,
                        "epoch " + grant.epoch() + " is promised to " + grant.holder());
            }
        }
        Grant wanted = new Grant(request.epoch(), request.identity(), holder, request.nodeId(), request.clusterId());
        if (known.grants.contains(wanted)) {
            return new Answer(known, null, "");
        }
        if (request.epoch() <= known.highest) {
            return new Answer(known, Reason.EPOCH_PASSED, "epoch " + request.epoch() + " after epoch " + known.highest);
        }
        if (known.grants.size() >= MAX_GRANTS) {
            return new Answer(
                    known,
                    Reason.PROMISE_OUTSTANDING,
                    known.grants.size() + " promises, the last to "
                            + known.grants.getLast().holder());
        }
        return new Answer(known.with(wanted, request.called()), null, "");
    }

    /** Checks the request against this agent's own engine state. */
    private @Nullable Answer checkLocalView(PeerRequest.Promise request, LocalSwarmView own) {
        SwarmState state = own.state();
        Reason refusal = switch (state) {
            case HAS_LEADER -> Reason.PEER_SEES_LEADER;
            case ELECTING, STARTING -> Reason.PEER_NOT_SURE;
            case NO_LEADER, WORKER, INACTIVE, DOCKER_DOWN, LOCKED, BROKEN -> null;
            case null -> Reason.PEER_NOT_SURE;
        };
        if (refusal != null) {
            return new Answer(this, refusal, state == null ? "not polled recently" : state.name());
        }
        // The index counts only if the engine runs and has a copy. The epoch always counts.
        boolean newer = state == SwarmState.NO_LEADER
                ? own.stateVersion().compareTo(request.lineage()) > 0
                : own.stateVersion().epoch() > request.lineage().epoch();
        return newer ? stale(request, "here is " + text(own.stateVersion())) : null;
    }

    private Answer stale(PeerRequest.Promise request, String newerState) {
        return new Answer(this, Reason.STALE_COPY, "its copy is of " + text(request.lineage()) + ", " + newerState);
    }

    private static String text(StateVersion version) {
        return "epoch " + version.epoch() + " index " + version.index();
    }

    /** A grant blocks all copies except those that come from its force, and the node it was given for. */
    private static boolean blocks(Grant grant, PeerRequest.Promise request) {
        return mayBeSameCluster(grant.cluster(), request.clusterId())
                && !grant.node().equals(request.nodeId())
                && request.lineage().epoch() < grant.epoch();
    }

    /** An unknown cluster may be the same one. */
    private static boolean mayBeSameCluster(String cluster, String other) {
        return cluster.isEmpty() || other.isEmpty() || cluster.equals(other);
    }

    private long lastForceEpoch(String cluster) {
        return forces.entrySet().stream()
                .filter(e -> mayBeSameCluster(e.getKey(), cluster))
                .mapToLong(Map.Entry::getValue)
                .max()
                .orElse(0);
    }

    /** Adds a grant. Of the holder's used grants for the same node, only the latest is kept. */
    private PromiseState with(Grant wanted, long called) {
        Predicate<Grant> done = g -> g.identity().equals(wanted.identity())
                && g.node().equals(wanted.node())
                && g.cluster().equals(wanted.cluster())
                && g.epoch() <= called;
        long last = grants.stream().filter(done).mapToLong(Grant::epoch).max().orElse(0);
        List<Grant> all = new ArrayList<>(grants);
        all.removeIf(done.and(g -> g.epoch() < last));
        all.add(wanted);
        boolean mine = wanted.identity().equals(identity);
        return new PromiseState(
                identity, wanted.epoch(), mine ? wanted.epoch() : lastOwn, lastCalled, calledNode, all, forces);
    }

    /** {@return the state after the holder released its epochs in {@code (after, through]}} */
    public PromiseState released(String holderIdentity, long after, long through) {
        List<Grant> kept = grants.stream()
                .filter(g -> !(g.identity().equals(holderIdentity) && g.epoch() > after && g.epoch() <= through))
                .toList();
        // Its requests for those epochs may still be in transit.
        long heard = Math.max(highest, Math.min(through, highest + MAX_EPOCH_JUMP));
        return new PromiseState(identity, heard, lastOwn, lastCalled, calledNode, kept, forces);
    }

    /** {@return the state after this agent released its unused epochs} */
    public PromiseState abandoned() {
        return released(identity, lastCalled, lastOwn);
    }

    /**
     * {@return the state of an agent that is about to call the engine, with {@code epoch} greater than any it called
     * before}
     */
    public PromiseState called(long epoch, String nodeId) {
        if (epoch <= lastCalled) {
            throw new IllegalArgumentException("epoch " + epoch + " does not follow " + lastCalled);
        }
        return new PromiseState(
                identity, Math.max(highest, epoch), Math.max(lastOwn, epoch), epoch, nodeId, grants, forces);
    }

    /** {@return the state after a cancelled call, with the previous call restored} */
    public PromiseState takenBack(long epoch, String nodeId) {
        return new PromiseState(identity, highest, lastOwn, epoch, nodeId, grants, forces);
    }

    /** {@return the state after learning of a force; drops that cluster's grants up to its epoch} */
    public PromiseState learned(String cluster, long epoch) {
        if (epoch == 0 || cluster.isEmpty() || epoch <= forces.getOrDefault(cluster, 0L)) {
            return this;
        }
        SortedMap<String, Long> all = new TreeMap<>(forces);
        all.put(cluster, epoch);
        List<Grant> kept = grants.stream()
                .filter(g -> !(g.cluster().equals(cluster) && g.epoch() <= epoch))
                .toList();
        return new PromiseState(identity, Math.max(highest, epoch), lastOwn, lastCalled, calledNode, kept, all);
    }

    /** {@return the state after hearing of an epoch} */
    public PromiseState heardOf(long epoch) {
        return epoch <= highest
                ? this
                : new PromiseState(identity, epoch, lastOwn, lastCalled, calledNode, grants, forces);
    }

    /** {@return whether the identity belongs to another agent; only the holder may release a promise} */
    public boolean belongsToOtherAgent(String holderIdentity, String agent) {
        return holderIdentity.equals(identity)
                || grants.stream()
                        .anyMatch(g -> g.identity().equals(holderIdentity)
                                && !g.holder().equals(agent));
    }

    /** {@return the grant to another agent that was given last, or null} */
    public @Nullable Grant lastGrantToOtherAgent() {
        return grants.reversed().stream()
                .filter(g -> !g.identity().equals(identity))
                .findFirst()
                .orElse(null);
    }

    /** {@return whether this agent may still force in that epoch: it has its own grant, and has neither used nor released it} */
    public boolean holds(long epoch, String nodeId) {
        return epoch > lastCalled
                && grants.stream()
                        .anyMatch(g -> g.identity().equals(identity)
                                && g.epoch() == epoch
                                && g.node().equals(nodeId));
    }

    /**
     * A promise not to force, or support another force, because the holder may be forcing.
     *
     * @param epoch the number of the force it is for, 1 or more; an agent grants each number once
     * @param identity the holder's unique id
     * @param holder the holder's name, for display
     * @param node the Swarm node whose copy the holder wants to force
     * @param cluster of that copy, empty if not known
     */
    public record Grant(long epoch, String identity, String holder, String node, String cluster) {}

    /**
     * The promising agent's own view of the Swarm.
     *
     * @param state null if its engine was not polled recently
     * @param nodeId the node it is or was last on, empty if none
     * @param clusterId of its own copy, empty if not known
     * @param stateVersion how new its own copy is
     */
    public record LocalSwarmView(
            @Nullable SwarmState state, String nodeId, String clusterId, StateVersion stateVersion) {}
}
