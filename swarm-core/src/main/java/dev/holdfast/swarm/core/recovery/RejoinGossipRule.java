package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Restarts Docker on a node that was cut off from the overlay networks when another host, the <em>healer</em>,
 * ran {@code docker swarm init --force-new-cluster} (a force).
 *
 * <p>Docker daemons share overlay network state by gossip, and a daemon searches for gossip peers only among the
 * managers that it knew when it started. A worker that joined through a lost manager therefore never finds the
 * healer. The repair has three steps:
 * <ol>
 * <li>Wait for a grace period, in case the daemon finds the healer by itself.
 * <li>Ask the healer's agent to drain this node ({@link #consentQuery}). {@link DrainRequests} is the other
 * side.
 * <li>When the healer confirms that the tasks have ended, restart Docker, once for each force.
 * </ol>
 */
public final class RejoinGossipRule implements Rule {
    /** Grace period for a worker. A daemon that knows the healer finds it unaided, because it retries every minute. */
    private static final Duration WORKER_GRACE = Duration.ofSeconds(65);
    /** Grace period for a manager. A returning manager was measured to need up to 77 s. */
    private static final Duration MANAGER_GRACE = Duration.ofSeconds(90);

    private static final Duration GOSSIP_POLL_INTERVAL = Duration.ofSeconds(3);
    private static final Duration RESTART_POLL_INTERVAL = Duration.ofSeconds(15);
    private static final int MAX_ATTEMPTS = 3;

    @Override
    public Plan decide(World world) {
        if (findHealerMissingFromGossip(world).isEmpty()) {
            return Plan.nothingToDo();
        }
        return DaemonRestart.plan(world, Reason.OVERLAY_SPLIT);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        AgentReport healer = findRecentHealer(world).orElse(null);
        if (healer == null) {
            return List.of();
        }
        List<PollRequest> requests =
                new ArrayList<>(List.of(new PollRequest(new Query.ListGossipPeers(), GOSSIP_POLL_INTERVAL)));
        if (isMissingFromGossip(healer.swarm().nodeAddress(), world)) {
            requests.addAll(DaemonRestart.pollRequests(RESTART_POLL_INTERVAL));
        }
        return List.copyOf(requests);
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        // After an earlier attempt, the grace period has passed once, and the node may still be drained.
        if (findRecentHealer(world)
                .filter(healer -> !restartsSince(forceAge(healer), world).isEmpty())
                .isPresent()) {
            return Duration.ZERO;
        }
        return world.persistentState().nodeRoles().wasManager() ? MANAGER_GRACE : WORKER_GRACE;
    }

    @Override
    public Optional<Query.Consent> consentQuery(Plan.Act action, World world) {
        return findRecentHealer(world).map(healer -> new Query.RequestDrain(healer.agent()));
    }

    /** Returns the agent of the manager that has recently forced, if this node does not gossip with that manager. */
    public static Optional<AgentReport> findHealerMissingFromGossip(World world) {
        return findRecentHealer(world)
                .filter(healer -> isMissingFromGossip(healer.swarm().nodeAddress(), world));
    }

    /**
     * Returns the agent of the manager that has recently forced, unless this host has since gossiped with it,
     * restarted Docker or given up on the restart.
     */
    private static Optional<AgentReport> findRecentHealer(World world) {
        if (!world.hasLeader() && !world.docker().is(SwarmState.WORKER)) {
            return Optional.empty();
        }
        // The latest force may have been interrupted or given up. Its agent then serves no drain requests.
        Comparator<AgentReport> recoveringFirst =
                Comparator.comparing(report -> !report.healing().forces().recovering());
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(report -> report.seesLeader() && hasForcedRecently(report))
                .filter(report -> runsOnKnownManager(report, world))
                .min(recoveringFirst.thenComparing(RejoinGossipRule::forceAge))
                .filter(report -> !wasSeenSinceForce(report, world) && mayRestart(forceAge(report), world));
    }

    /** Once this node has found the healer, a later gap in the gossip has another cause, such as a loose cable. */
    private static boolean wasSeenSinceForce(AgentReport healer, World world) {
        Timestamp seenAt = world.transientState().seenInGossip().get(healer.agent());
        return seenAt != null && seenAt.isYoungerThan(forceAge(healer), world.now());
    }

    /**
     * Returns whether the agent runs at a manager address that Docker knows. Without this check, any agent could
     * trigger a restart by reporting an address that is not a gossip peer.
     */
    private static boolean runsOnKnownManager(AgentReport report, World world) {
        Optional<String> address = report.swarm().nodeAddress();
        return world.peers().isAt(report.agent(), address)
                && Manager.endpoints(world.membership().others())
                        .anyMatch(manager -> address.equals(Optional.of(manager.host())));
    }

    private static boolean hasForcedRecently(AgentReport report) {
        boolean hasForced = report.healing().forces().secondsSinceForce().isPresent();
        return hasForced && forceAge(report).compareTo(Recovery.MAX_DURATION) < 0;
    }

    /** Returns the time since the last force of an agent that has forced. */
    private static Duration forceAge(AgentReport healer) {
        return Duration.ofSeconds(healer.healing().forces().secondsSinceForce().orElseThrow());
    }

    /** Returns whether no restart has succeeded since the force, and attempts are left. */
    private static boolean mayRestart(Duration forceAge, World world) {
        List<ActionHistory.Entry> attempts = restartsSince(forceAge, world);
        return attempts.stream().filter(ActionHistory.Entry::failed).count() < MAX_ATTEMPTS
                && attempts.stream().noneMatch(ActionHistory.Entry::mayHaveSucceeded);
    }

    private static List<ActionHistory.Entry> restartsSince(Duration forceAge, World world) {
        return world.history().executed(Action.RESTART_DOCKER).stream()
                .filter(restart -> restart.endedAt().isYoungerThan(forceAge, world.now()))
                .toList();
    }

    /**
     * Returns whether the address is missing from this daemon's gossip peers. An empty peer list proves nothing: the
     * daemon has no gossip at all, or the Swarm has no ingress network.
     */
    static boolean isMissingFromGossip(Optional<String> address, World world) {
        return world.successfulResult(new Query.ListGossipPeers())
                .filter(peers ->
                        !peers.isEmpty() && address.filter(peers::contains).isEmpty())
                .isPresent();
    }

    /** Interprets the healer's reply on the requesting node. Returns empty if the node may restart Docker. */
    public static Optional<Plan> objectionFromReply(PeerReply reply, Timestamp now) {
        if (reply instanceof PeerReply.Done) {
            return Optional.empty();
        }
        Optional<Reason> reason = Optional.empty();
        if (reply instanceof PeerReply.Refused refused) {
            reason = LabelledEnum.parse(Reason.class, refused.reason());
        }
        if (reason.isEmpty()) {
            return Optional.of(new Plan.Wait(Reason.OVERLAY_SPLIT, reply.describeFailure(), now));
        }
        Plan objection = switch (reason.get()) {
            // The healer finds that no restart is needed.
            case NOTHING_TO_REPAIR -> Plan.nothingToDo();
            // The drain is under way.
            case OLD_TASKS_RUN -> new Plan.Wait(Reason.OLD_TASKS_RUN, now);
            default -> new Plan.Refuse(Reason.CANNOT_RESTART, reply.describeFailure());
        };
        return Optional.of(objection);
    }
}
