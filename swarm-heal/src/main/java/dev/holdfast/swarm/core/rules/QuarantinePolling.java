package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.quarantine.OldManager;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.quarantine.Quarantine.Phase;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Lists the queries whose results {@link QuarantineRound} needs. */
final class QuarantinePolling {

    /** A booting host refuses connections only for a moment, so a silent port is probed almost continuously. */
    private static final Duration SILENT_PORT_INTERVAL = Duration.ofMillis(200);

    private static final Duration ACTIVE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration COMPARE_INTERVAL = Duration.ofSeconds(2);
    private static final Duration ADDRESS_INTERVAL = Duration.ofMinutes(1);

    /** Docker announces most changes of the contents with an event. */
    private static final Duration BASELINE_INTERVAL = Duration.ofMinutes(5);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(6);

    private QuarantinePolling() {}

    static List<PollRequest> pollRequests(World world) {
        Quarantine quarantine = world.quarantine();
        List<PollRequest> requests = new ArrayList<>();
        for (OldManager manager : quarantine.blockedManagers()) {
            Query.ProbeSwarmPort probe = new Query.ProbeSwarmPort(manager.endpoint());
            boolean isSilent = world.queryResults().is(probe, PortOutcome.SILENT);
            requests.add(new PollRequest(probe, isSilent ? SILENT_PORT_INTERVAL : ACTIVE_INTERVAL));
        }
        if (quarantine.phase() == Phase.ACTIVE) {
            requests.add(new PollRequest(new Query.ReadLogEnd(), COMPARE_INTERVAL));
        }
        boolean isComparing = quarantine.decision().isPresent();
        for (Heartbeat peer : world.peerReports(KnownPeers.PRESENCE_TIMEOUT)) {
            reportInterval(peer, world)
                    .ifPresent(interval ->
                            requests.add(new PollRequest(new Query.GetManagerReport(peer.agent()), interval)));
            isComparing |= hasOtherLeader(peer, world) && (quarantine.phase() != Phase.NONE || hasQuarantine(peer));
        }
        if (world.hasLeader() && isComparing) {
            requests.add(new PollRequest(new Query.ReadContents(), COMPARE_INTERVAL));
            requests.add(new PollRequest(new Query.ListServices(), COMPARE_INTERVAL));
        } else if (world.hasLeader() && world.managers().size() > 1) {
            boolean isRead = world.successfulResult(new Query.ReadContents()).isPresent();
            requests.add(new PollRequest(new Query.ReadContents(), isRead ? BASELINE_INTERVAL : RETRY_INTERVAL));
        }
        return requests;
    }

    /** Returns how often to fetch the peer's signed report, or empty if it is not needed. */
    private static Optional<Duration> reportInterval(Heartbeat peer, World world) {
        Quarantine quarantine = world.quarantine();
        if (peer.healing().forces().quarantine().isEmpty()
                || !world.persistentState().nodeRoles().wasManager()) {
            return Optional.empty();
        }
        boolean isPlainWorker = peer.isIn(SwarmState.WORKER)
                && quarantine.forks().stream()
                        .flatMap(fork -> fork.outstanding().stream())
                        .noneMatch(manager -> peer.isFromNode(manager.id()));
        boolean isNeeded = peer.healing().forces().isQuarantine(Phase.ACTIVE)
                || (quarantine.phase() == Phase.ACTIVE && !isPlainWorker)
                || (quarantine.phase() == Phase.WATCHING && hasOtherLeader(peer, world));
        if (isNeeded) {
            return Optional.of(ACTIVE_INTERVAL);
        }
        boolean isFellowManager =
                world.hasLeader() && world.otherManagers().stream().anyMatch(manager -> peer.isFromNode(manager.id()));
        if (!isFellowManager) {
            return Optional.empty();
        }
        boolean isKnown = world.result(new Query.GetManagerReport(peer.agent()))
                .flatMap(report -> report)
                .isPresent();
        return Optional.of(isKnown ? ADDRESS_INTERVAL : RETRY_INTERVAL);
    }

    private static boolean hasQuarantine(Heartbeat peer) {
        return peer.healing()
                .forces()
                .quarantine()
                .filter(phase -> phase != Phase.NONE)
                .isPresent();
    }

    private static boolean hasOtherLeader(Heartbeat peer, World world) {
        return peer.seesLeader()
                && peer.swarm().leaderId().filter(world.docker()::wasLastLeader).isEmpty();
    }
}
