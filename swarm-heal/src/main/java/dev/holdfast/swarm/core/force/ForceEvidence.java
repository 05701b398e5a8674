package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.leader.SuspectedQuorumLoss;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lists the queries that must be polled before a forced recovery. The {@link ForceCondition}s base their decisions on
 * the results.
 *
 * <p>A probe is a TCP connection to a manager's Raft port. A witness is a device outside the Swarm, by default the
 * gateway, whose reply shows that this host is not the one that is isolated.
 */
public final class ForceEvidence {
    /** Interval between probes while the Swarm has no leader. */
    public static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

    private static final Duration FAST_POLL_INTERVAL = Duration.ofSeconds(2);
    private static final Duration ADDRESS_POLL_INTERVAL = Duration.ofSeconds(6);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(30);

    private ForceEvidence() {}

    /**
     * Returns the queries that every host polls to know whether it could recover the Swarm. They are not limited to the
     * VRRP MASTER, because a host whose link is down is not MASTER and must still notice that it is isolated.
     */
    public static List<PollRequest> backgroundPollRequests(World world) {
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        if (poll.isEmpty()) {
            return List.of();
        }
        boolean hasLeader = world.hasLeader();
        // Poll slowly unless this host may have to recover the Swarm.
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
        if (!world.docker().is(SwarmState.WORKER)) {
            CanQuarantine.pollRequest(world).ifPresent(requests::add);
        }
        if (hasLeader) {
            requests.addAll(probesOfUnprovenDetours(world));
        }
        return List.copyOf(requests);
    }

    /**
     * Returns probes for the detours that have not been seen to work yet. A detour is a route to a manager that
     * bypasses the Swarm's interface. After a loss of the quorum, a failed probe over a detour only proves something if
     * that route has worked before, so each detour is tested while the Swarm is healthy.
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
     * Returns the queries that a host polls while it may have to force a new cluster. The host that does so is called
     * the healer; see {@link HealerSelection}. The probes must cover the whole recovery delay (how long the loss must
     * last before a forced recovery), so they begin as soon as a loss of the quorum is suspected. They also detect
     * managers that become reachable again because it was this host that was isolated.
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
            // Something that listens on the Raft port without being a manager must not block "holdfast heal now".
            if (operatorRequested) {
                queries.add(new Query.VerifyManagerCertificate(manager));
            }
        }
        queries.addAll(witnessQueries(world));
        if (world.docker().is(SwarmState.NO_LEADER)) {
            // The forced recovery records the daemon's current run, so that a later restart of Docker can be detected.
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
}
