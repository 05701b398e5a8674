package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Optional;

/**
 * Determines whether another manager is alive, is down, or may be running behind a network fault ("hidden"). A probe is
 * a TCP connection to a manager's Raft port, made by this agent or by another agent on its behalf. The
 * {@link ForceCondition}s use the results to decide whether the quorum is really lost.
 */
public final class ManagerProbes {
    /**
     * How long a manager counts as hidden after a sign that the connection to it is blocked. Over a bad link only one
     * reply in a hundred may arrive.
     */
    private static final Duration HIDDEN_TTL = Duration.ofSeconds(30);

    /** Whether another manager is alive, as far as this host can determine. */
    public enum Liveness implements LabeledEnum {
        /** The manager's Raft port accepted the latest probe, or any probe within the configured recovery delay. */
        ANSWERS,
        /** The manager was probed and is unreachable. */
        SILENT,
        /** The manager's address is unknown, or there is no probe result yet. */
        NOT_ASKED
    }

    private ManagerProbes() {}

    /**
     * Returns whether the given node is the manager or has the manager's address. After a rejoin, one Docker daemon
     * has two entries in the node list.
     */
    static boolean isSameHost(Manager manager, String nodeId, World world) {
        if (manager.id().equals(nodeId)) {
            return true;
        }
        return manager.endpoint().isPresent()
                && world.managers().stream()
                        .anyMatch(other ->
                                other.id().equals(nodeId) && manager.endpoint().equals(other.endpoint()));
    }

    /** Returns whether another manager counts as alive. */
    public static Liveness livenessOf(Manager manager, World world) {
        boolean isFormerEntryOfThisHost = world.nodeId()
                .filter(id -> !id.equals(manager.id()) && isSameHost(manager, id, world))
                .isPresent();
        if (isFormerEntryOfThisHost) {
            // A probe would reach this host's own daemon, whose vote would then count twice.
            return Liveness.SILENT;
        }
        if (world.transientState().operatorRequest() == OperatorRequest.HEAL
                && (isUnverifiedListener(manager, world) || world.quarantine().overrules(manager.id()))) {
            return Liveness.SILENT;
        }
        ProbeHistory.ManagerHistory probes = findProbeHistory(manager, world).orElse(null);
        if (probes == null) {
            return Liveness.NOT_ASKED;
        }
        boolean alive = probes.wasReachedWithin(world.config().heal().recoveryDelay(), world.now())
                || probes.unreachableSince().isEmpty();
        return alive ? Liveness.ANSWERS : Liveness.SILENT;
    }

    /**
     * Returns whether something listens on the manager's port without proof of being a manager. Such a listener must
     * not block {@code holdfast heal now}. The proof is a manager's certificate or, if this host cannot connect, a
     * successful probe by another manager's agent.
     */
    private static boolean isUnverifiedListener(Manager manager, World world) {
        if (manager.endpoint().isEmpty()) {
            return false;
        }
        Endpoint endpoint = manager.endpoint().get();
        boolean failedVerification = world.queryResults().is(new Query.VerifyManagerCertificate(endpoint), false);
        ProbeHistory.ProbeResult probe =
                world.result(new Query.ProbeManager(endpoint)).orElse(null);
        if (!failedVerification || probe == null || !probe.isReachable()) {
            return false;
        }
        boolean reachedDirectly = probe.direct() == ProbeOutcome.ANSWERS;
        boolean confirmedByManager = probe.reachedBy().stream().anyMatch(world::isManagerAgent);
        return reachedDirectly || !confirmedByManager;
    }

    static boolean isAlive(Manager manager, World world) {
        return livenessOf(manager, world) == Liveness.ANSWERS;
    }

    /** Returns whether an unreachable manager may be running behind a firewall, a wrong route or a one-way link. */
    static boolean isHidden(Manager manager, World world) {
        ProbeHistory.ManagerHistory probes = findProbeHistory(manager, world).orElse(null);
        if (probes == null || probes.unreachableSince().isEmpty()) {
            return false;
        }
        return isRecent(probes.hiddenAt(), world)
                || isRecent(world.transientState().probeHistory().oneWayPartitionAt(), world);
    }

    private static boolean isRecent(Optional<Timestamp> blockedAt, World world) {
        return blockedAt
                .filter(time -> time.isYoungerThan(HIDDEN_TTL, world.now()))
                .isPresent();
    }

    /**
     * Returns the manager's display name, followed by the reporting agent if only another agent reaches the manager.
     */
    static String describeManager(Manager manager, World world) {
        return manager.displayName()
                + findProbeHistory(manager, world)
                        .flatMap(ProbeHistory.ManagerHistory::reachedBy)
                        .map(agent -> " according to " + agent)
                        .orElse("");
    }

    static Optional<ProbeHistory.ManagerHistory> findProbeHistory(Manager manager, World world) {
        return manager.endpoint().map(world.transientState().probeHistory().managers()::get);
    }
}
