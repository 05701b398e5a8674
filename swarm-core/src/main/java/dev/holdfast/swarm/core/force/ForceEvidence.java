package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.OperatorRequest;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.ProbeHistory;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.SuspectedQuorumLoss;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lists the queries that must be polled before {@code docker swarm init --force-new-cluster} (a force), and
 * derives from their results whether each other manager is alive. The {@link ForceCondition}s base their decisions on
 * these results.
 *
 * <p>A probe is a TCP connection to a manager's Raft port. A witness is an outside host, by default the
 * gateway, whose reply shows that this host is not the one that is cut off.
 */
public final class ForceEvidence {
    /** Interval between probes while the Swarm has no leader. */
    public static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

    private static final Duration FAST_POLL_INTERVAL = Duration.ofSeconds(2);
    private static final Duration ADDRESS_POLL_INTERVAL = Duration.ofSeconds(6);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(30);

    /** How long a sign of a blocked connection stays valid. Over a bad link only one reply in a hundred may arrive. */
    private static final Duration HIDDEN_TTL = Duration.ofSeconds(30);

    /** Whether another manager is alive, as far as this host can determine. */
    public enum Liveness implements LabelledEnum {
        /** The manager's Raft port accepted the latest probe, or any probe within the configured hold time. */
        ANSWERS,
        /** The manager was probed and is unreachable. */
        SILENT,
        /** The manager's address is unknown, or there is no probe result yet. */
        NOT_ASKED
    }

    private ForceEvidence() {}

    /**
     * Returns the queries that every host polls to know whether it could heal. They are not limited to the VRRP
     * MASTER, because a host whose link is down is not MASTER and must still notice that it is cut off.
     */
    public static List<PollRequest> backgroundPollRequests(World world) {
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        if (poll.isEmpty()) {
            return List.of();
        }
        boolean hasLeader = world.hasLeader();
        // A host that has nothing to heal polls slowly.
        boolean idle = hasLeader
                || world.docker().is(SwarmState.WORKER)
                || !world.persistentState().everInSwarm();
        Duration interval = idle && areLocalFactsCurrent(poll.get(), world) ? IDLE_POLL_INTERVAL : FAST_POLL_INTERVAL;
        List<PollRequest> requests = new ArrayList<>(List.of(
                new PollRequest(new Query.GetLocalFacts(), interval),
                new PollRequest(new Query.ListLocalAddresses(), idle ? ADDRESS_POLL_INTERVAL : FAST_POLL_INTERVAL)));
        if (hasLeader || world.docker().is(SwarmState.NO_LEADER)) {
            witnessQueries(world).forEach(witness -> requests.add(new PollRequest(witness, interval)));
        }
        if (hasLeader) {
            requests.addAll(probesOfUnprovenDetours(world));
        }
        return List.copyOf(requests);
    }

    /**
     * Returns probes for the detours, the routes to managers that bypass the Swarm's interface. After a loss, a failed
     * probe over a detour counts only if the detour is known to have worked, so each is tested in advance.
     */
    private static List<PollRequest> probesOfUnprovenDetours(World world) {
        Set<ProbeHistory.Route> provenRoutes =
                world.transientState().probeHistory().provenDetours();
        return LocalFacts.of(world).detours().stream()
                .filter(route -> !provenRoutes.contains(route))
                .map(route -> new PollRequest(new Query.ProbeManager(route.manager()), IDLE_POLL_INTERVAL))
                .toList();
    }

    /** Returns whether the local facts were read after the last change of Docker's state and the host's addresses. */
    private static boolean areLocalFactsCurrent(Timed<DockerState.PollResult> poll, World world) {
        Timestamp addressesChanged = world.queryResults()
                .get(new Query.ListLocalAddresses())
                .map(Timed::unchangedSince)
                .orElse(poll.unchangedSince());
        Timestamp lastChange = Timestamp.later(poll.unchangedSince(), addressesChanged);
        return world.queryResults()
                .get(new Query.GetLocalFacts())
                .filter(result -> !result.requestedAt().isBefore(lastChange))
                .isPresent();
    }

    /**
     * Returns the queries that a host polls while it may have to force. The probes must cover the whole hold time,
     * so they begin as soon as a loss of the quorum is suspected. They also detect managers that reappear because
     * this host was the one cut off.
     */
    public static List<PollRequest> healerPollRequests(World world) {
        boolean leaderless =
                world.docker().is(SwarmState.NO_LEADER) || world.docker().is(SwarmState.ELECTING);
        boolean operatorRequested = world.transientState().operatorRequest() != OperatorRequest.IDLE;
        boolean mayForce = leaderless
                && (operatorRequested || HealerSelection.responsibleSince(world).isPresent());
        if (!mayForce && SuspectedQuorumLoss.detect(world).isEmpty()) {
            return List.of();
        }
        List<Query<?>> queries = new ArrayList<>(
                List.of(new Query.FindUnreachableRouters(), new Query.GetLocalFacts(), new Query.ListLocalAddresses()));

        for (Endpoint manager :
                Manager.endpoints(world.membership().others()).distinct().toList()) {
            queries.add(new Query.ProbeManager(manager));
            if (operatorRequested) {
                queries.add(new Query.VerifyManagerCertificate(manager));
            }
        }
        queries.addAll(witnessQueries(world));
        if (world.docker().is(SwarmState.NO_LEADER)) {
            queries.add(new Query.InspectDaemon());
        }
        return Stream.concat(
                        queries.stream().map(query -> new PollRequest(query, PROBE_INTERVAL)),
                        Outage.POLL_REQUESTS.stream())
                .toList();
    }

    private static List<Query.ProbeWitness> witnessQueries(World world) {
        return world.config().heal().effectiveWitnesses().stream()
                .map(Query.ProbeWitness::new)
                .toList();
    }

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
        boolean isFormerEntryOfThisHost =
                !manager.id().equals(world.nodeId()) && isSameHost(manager, world.nodeId(), world);
        if (isFormerEntryOfThisHost) {
            // A probe would reach this host's own daemon, whose vote would then count twice.
            return Liveness.SILENT;
        }
        if (world.transientState().operatorRequest() == OperatorRequest.HEAL && isUnverifiedListener(manager, world)) {
            return Liveness.SILENT;
        }
        ProbeHistory.ManagerHistory probes = findProbeHistory(manager, world).orElse(null);
        if (probes == null) {
            return Liveness.NOT_ASKED;
        }
        boolean alive = probes.wasReachedWithin(world.config().heal().hold(), world.now())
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
        boolean failedVerification =
                world.result(new Query.VerifyManagerCertificate(endpoint)).equals(Optional.of(false));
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
                        .map(agent -> " as " + agent + " says")
                        .orElse("");
    }

    static Optional<ProbeHistory.ManagerHistory> findProbeHistory(Manager manager, World world) {
        return manager.endpoint().map(world.transientState().probeHistory().managers()::get);
    }
}
