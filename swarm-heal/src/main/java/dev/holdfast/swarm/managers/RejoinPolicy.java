package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.ManagersConfig.RejoinMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.probe.SwarmCa;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node leaves and joins again. Pure. Leaving deletes the node's copy of the cluster. So a leader
 * must first report, over the channel and for a whole grace period (normally {@link #GRACE}), that it does not reach
 * this node as a manager.
 *
 * <p><b>A demoted node stays a worker.</b> Only an API call changes a role, so a person or {@link ManagerCountPolicy}
 * demoted it on purpose. A node that is no longer listed was also removed on purpose, unless the cluster was forced
 * since: the forced copy may never have had it.
 *
 * <p><b>A fork</b> is a copy of the cluster that a force left behind, so its epoch is lower. It is discarded only if it
 * has one manager and the other swarm has all of its objects, unchanged. A fork with several managers is a working quorum, and a
 * copy without a leader can't list its objects: both are kept. Two forces in turn give two forks with the same epoch.
 * Then {@link #yieldsToEqualFork} picks the one to discard, if they do not differ.
 *
 * <p><b>Other agents may lie.</b> So before a node leaves, {@link JoinAccess} verifies that it will join the same
 * cluster.
 */
final class RejoinPolicy {

    /** Managers that come back were measured to need up to 57 s to rejoin by themselves. */
    static final Duration GRACE = Duration.ofMinutes(2);

    /** For faults that never clear by themselves: just long enough to rule out a wrong poll. */
    static final Duration SHORT_GRACE = Duration.ofSeconds(30);

    /** A lost address may return when a cable or switch is fixed. */
    static final Duration ADDRESS_GRACE = Duration.ofMinutes(5);

    /** The limit per hour. */
    static final int MAX_REPAIRS = 3;

    private RejoinPolicy() {}

    /**
     * The policy's input. All times are on the same monotonic clock.
     *
     * @param channel whether other agents can be asked at all
     * @param snapshot the latest poll of this host's engine
     * @param own what is remembered of this node
     * @param stateVersion how new this node's copy is
     * @param survivor the agent to ask, null if none has a leader of this cluster
     * @param caseSinceNanos since when the same reason to rejoin has been seen without a break; null if none was
     * @param moved whether this host has lost the address by which the Swarm knows it
     * @param lost what would be lost with a fork; null if that is not known, or was not asked
     * @param advertise the address to join with
     * @param repairsLately how often the agent made this node leave in the last hour
     */
    record Inputs(
            RejoinMode mode,
            boolean channel,
            SwarmSnapshot snapshot,
            OwnNode own,
            StateVersion stateVersion,
            @Nullable Survivor survivor,
            @Nullable Long caseSinceNanos,
            boolean moved,
            @Nullable List<SwarmObjects.Item> lost,
            AdvertiseAddress advertise,
            int repairsLately,
            long nowNanos) {}

    /**
     * An agent whose engine has a leader of this node's cluster, and what that leader says of this node.
     *
     * @param standing null if it did not answer
     * @param shared whether several agents see that leader, so that its copy has several managers
     */
    record Survivor(AgentReport report, @Nullable NodeStatus standing, boolean shared) {}

    /** {@return why this node should rejoin, or null} */
    static @Nullable Reason rejoinReason(Inputs in) {
        return diagnose(in) instanceof Plan.Act found ? found.reason() : null;
    }

    /** Decides whether to {@link Action#LEAVE} and then join again, or says why not. */
    static Plan decide(Inputs in) {
        Plan found = diagnose(in);
        return found instanceof Plan.Act ? applyLimits(found.reason(), in) : found;
    }

    /** {@return an act if this node should rejoin, before grace periods and limits apply; otherwise why not} */
    private static Plan diagnose(Inputs in) {
        SwarmSnapshot seen = in.snapshot();
        return switch (seen.state()) {
            case DOCKER_DOWN, STARTING, LOCKED ->
                new Plan.Nothing(Reason.ENGINE_NOT_READY, seen.state().name());
            case INACTIVE ->
                in.own().nodeId().isEmpty()
                        ? new Plan.Nothing(Reason.NEVER_A_MANAGER, "")
                        : new Plan.Nothing(Reason.ON_PURPOSE, "in no swarm");
            // An engine in error forgets the node's id, sometimes permanently. The agent has saved it.
            case BROKEN ->
                seen.nodeId().isEmpty() && nodeStatus(in) == null
                        ? new Plan.Refuse(Reason.ZOMBIE, seen.detail())
                        : diagnoseDroppedOut(in, true);
            case WORKER -> diagnoseDroppedOut(in, false);
            case ELECTING, NO_LEADER, HAS_LEADER -> diagnoseCopy(in);
        };
    }

    /** The engine does not take part in the control plane. */
    private static Plan diagnoseDroppedOut(Inputs in, boolean error) {
        if (!in.own().manager()) {
            return new Plan.Nothing(Reason.NEVER_A_MANAGER, "");
        }
        if (!in.channel()) {
            return new Plan.Refuse(Reason.PEER_CHANNEL_MISSING, in.snapshot().detail());
        }
        Survivor survivor = in.survivor();
        NodeStatus nodeStatus = nodeStatus(in);
        if (survivor == null || nodeStatus == null) {
            return new Plan.Refuse(Reason.NO_SURVIVOR, in.snapshot().detail());
        }
        boolean forcedSince = survivor.report().lineage().epoch() > in.own().epoch();
        return switch (nodeStatus.kind()) {
            case REACHABLE -> new Plan.Nothing(Reason.LEADER_REACHES_IT, source(survivor));
            case WORKER -> new Plan.Nothing(Reason.ON_PURPOSE, source(survivor));
            case LIMBO -> leave(error ? Reason.ERROR : Reason.LIMBO);
            case ABSENT ->
                nodeStatus.demoted() || !forcedSince
                        ? new Plan.Nothing(Reason.ON_PURPOSE, "no longer listed, " + source(survivor))
                        : leave(Reason.EVICTED);
            // Raft still counts it. With an error it can't start its raft; otherwise it may be about to.
            case UNREACHABLE ->
                error ? leave(Reason.ERROR) : new Plan.Wait(Reason.GRACE, "raft still counts this node", in.nowNanos());
        };
    }

    /** The engine has a copy of the cluster: is it the right one? */
    private static Plan diagnoseCopy(Inputs in) {
        SwarmSnapshot seen = in.snapshot();
        Survivor survivor = in.survivor();
        NodeStatus nodeStatus = nodeStatus(in);
        boolean leads = seen.state() == SwarmState.HAS_LEADER;
        if (survivor == null || nodeStatus == null) {
            return new Plan.Nothing(
                    leads ? Reason.AS_IT_SHOULD_BE : Reason.ENGINE_NOT_READY,
                    seen.state().name());
        }
        String ownLeader = seen.leader().map(Manager::id).orElse("");
        if (nodeStatus.kind() == NodeStatus.Kind.REACHABLE
                || (leads && ownLeader.equals(survivor.report().leaderId()))) {
            return Plan.allWell();
        }
        long ownEpoch = in.stateVersion().epoch();
        long theirEpoch = survivor.report().lineage().epoch();
        if (theirEpoch > ownEpoch) {
            // Unreachable managers count too: they may return soon.
            int managers = seen.managers().size();
            return leads && managers > 1 && in.mode() != RejoinMode.FORCE
                    ? new Plan.Refuse(
                            Reason.FORK_IS_A_QUORUM, managers + " managers; a newer copy is there, " + source(survivor))
                    : leave(Reason.STALE_FORK);
        }
        if (leads) {
            String agent = survivor.report().agent();
            if (theirEpoch == ownEpoch && yieldsToEqualFork(in, survivor, nodeStatus)) {
                return leave(Reason.SECOND_FORK);
            }
            return theirEpoch < ownEpoch
                    // The other node will rejoin.
                    ? new Plan.Nothing(Reason.AS_IT_SHOULD_BE, agent + " has an older copy")
                    : new Plan.Refuse(Reason.FORKS_OF_EQUAL_AGE, "the other one is that of " + agent);
        }
        // With equal epochs there was no force, and a leader's majority has all that this copy has.
        return in.moved() && theirEpoch == ownEpoch && !nodeStatus.belongs()
                ? leave(Reason.ADDRESS_CHANGED)
                : new Plan.Nothing(Reason.ENGINE_NOT_READY, seen.state().name());
    }

    /**
     * A single manager yields to several, or to a single one with a smaller id. So both never leave. If the other raft
     * still counts this node, the force was only here, and Docker is about to discard the other copy.
     */
    private static boolean yieldsToEqualFork(Inputs in, Survivor other, NodeStatus status) {
        return in.stateVersion().epoch() > 0
                && in.snapshot().selfIsLeader()
                && in.snapshot().managers().size() == 1
                && (status.kind() == NodeStatus.Kind.LIMBO
                        || (status.kind() == NodeStatus.Kind.ABSENT && !status.demoted()))
                && (other.shared()
                        || other.report().leaderId().compareTo(in.snapshot().nodeId()) < 0);
    }

    private static Plan applyLimits(Reason cause, Inputs in) {
        Long since = in.caseSinceNanos();
        BrokenNodeDiagnosis diagnosis = BrokenNodeDiagnosis.of(in.snapshot(), BrokenNodeDiagnosis.NodeFacts.NOTHING);
        if (diagnosis != null && diagnosis.reason() == Reason.CLOCK_WRONG) {
            return new Plan.Refuse(diagnosis.reason(), diagnosis.text());
        }
        boolean permanent = diagnosis != null
                && (diagnosis.reason() == Reason.COPY_DAMAGED || diagnosis.reason() == Reason.CERTIFICATE_EXPIRED);
        Duration grace = cause == Reason.ADDRESS_CHANGED ? ADDRESS_GRACE : permanent ? SHORT_GRACE : GRACE;
        long graceEnd = (since == null ? in.nowNanos() : since) + grace.toNanos();
        if (graceEnd - in.nowNanos() > 0) {
            return new Plan.Wait(Reason.GRACE, cause.text(), graceEnd);
        }
        if (in.mode() == RejoinMode.OFF) {
            return new Plan.Refuse(Reason.REJOIN_OFF, cause.text());
        }
        if (in.repairsLately() >= MAX_REPAIRS) {
            return new Plan.Refuse(Reason.TOO_MANY_REPAIRS, cause.text());
        }
        if (in.advertise() instanceof AdvertiseAddress.Unusable(var reason, String detail)) {
            return new Plan.Refuse(Reason.ADVERTISE_ADDRESS_UNKNOWN, reason.text() + ": " + detail);
        }
        // Mode force discards only a copy that is known to be the older one.
        if (cause != Reason.SECOND_FORK && (cause != Reason.STALE_FORK || in.mode() == RejoinMode.FORCE)) {
            return leave(cause);
        }
        if (in.lost() == null) {
            return new Plan.Refuse(
                    Reason.INVENTORY_UNKNOWN, "a copy has no leader, does not answer, or holds too much to compare");
        }
        if (in.lost().isEmpty()) {
            return leave(cause);
        }
        String names = in.lost().stream()
                .map(SwarmObjects.Item::displayName)
                .distinct()
                .collect(Collectors.joining(", "));
        return cause == Reason.STALE_FORK
                ? new Plan.Refuse(Reason.WOULD_BE_LOST, names)
                : new Plan.Refuse(Reason.FORKS_OF_EQUAL_AGE, "they differ in " + names);
    }

    private static @Nullable NodeStatus nodeStatus(Inputs in) {
        return in.survivor() == null ? null : in.survivor().standing();
    }

    /** Names the source, because the report may be false. */
    private static String source(Survivor survivor) {
        return "as " + survivor.report().agent() + " says";
    }

    private static Plan leave(Reason reason) {
        return new Plan.Act(Action.LEAVE, "", reason, "", false);
    }

    /**
     * What this agent remembers of its own node, in {@code own-node.json}: the engine of a manager that dropped out forgets
     * its role.
     *
     * @param clusterId the cluster it was last seen in with a leader, empty if none
     * @param nodeId its id there, empty if none
     * @param address the address the Swarm knew it by, empty if none
     * @param port its raft port, 1 to 65535
     * @param manager whether it was a manager, as a leader last reported
     * @param epoch the epoch of its copy of the cluster, see {@link dev.holdfast.swarm.core.peer.StateVersion#epoch()}
     * @param trustRoot the certificate of the cluster's CA, PEM; null if it is not known
     * @param availability as a leader last reported; null if it is not known
     */
    record OwnNode(
            String clusterId,
            String nodeId,
            String address,
            int port,
            boolean manager,
            long epoch,
            @Nullable String trustRoot,
            @Nullable String availability) {

        static final String FILE = "own-node.json";

        /** A fresh host. */
        static final OwnNode FRESH = new OwnNode("", "", "", Endpoint.SWARM_PORT, false, 0, null, null);

        /** Rejects a file with missing fields. */
        OwnNode {
            Objects.requireNonNull(clusterId);
            Objects.requireNonNull(nodeId);
            Objects.requireNonNull(address);
        }

        /** {@return the cluster's CA, or null if unknown} */
        @Nullable
        SwarmCa authority() {
            return trustRoot == null ? null : new SwarmCa(clusterId, trustRoot);
        }

        OwnNode asWorker() {
            return new OwnNode(clusterId, nodeId, address, port, false, epoch, trustRoot, availability);
        }
    }
}
