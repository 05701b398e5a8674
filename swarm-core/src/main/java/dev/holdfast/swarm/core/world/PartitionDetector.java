package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Detects that this manager may be on the wrong side of a network partition.
 *
 * <p>A <em>witness</em> is a third party, such as the default gateway, that a manager must reach before it forces a
 * new cluster under the {@code guarded} policy. A manager that reaches the witnesses but no other manager does force,
 * and then each side of the partition has a leader. So a manager that has lost both the witnesses and another manager
 * must not trust its own leader. That other manager is called a <em>rival</em>.
 *
 * <ol>
 *   <li>Normally only the witnesses are probed, at a slow rate.
 *   <li>When none responds, {@code witnessDeadline} is set, and the other managers are probed too.
 *   <li>After the deadline, each unreachable manager becomes a rival.
 *   <li>A rival is dropped when it follows this node's leader again or is no longer a manager. It is also dropped if
 *       it stays unreachable after a witness is back, because it is then presumed powered off.
 * </ol>
 *
 * @param clusterId the cluster in which this node is a manager, if any
 * @param provenWitnesses the configured witnesses, once one of them has responded. Witnesses that never respond allow
 *     no force
 * @param rivals the rivals, each with the time at which it is presumed powered off if it stays unreachable
 * @param witnessDeadline the time from which the witnesses count as lost; absent while one of them responds
 */
public record PartitionDetector(
        Optional<String> clusterId,
        List<String> provenWitnesses,
        Map<Endpoint, Timestamp> rivals,
        Optional<Timestamp> witnessDeadline) {
    private static final PartitionDetector INITIAL =
            new PartitionDetector(Optional.empty(), List.of(), Map.of(), Optional.empty());

    private static final Duration IDLE_PROBE_INTERVAL = Duration.ofSeconds(6);
    private static final Duration ALERT_PROBE_INTERVAL = Duration.ofSeconds(1);
    /** Long enough to ignore a few lost packets. A force and the start of its tasks take over a minute. */
    private static final Duration WITNESS_TIMEOUT = Duration.ofSeconds(8);
    /** Longer than a force keeps a manager's port closed, and long enough for one reply over a lossy link. */
    private static final Duration RIVAL_TIMEOUT = Duration.ofSeconds(30);
    /** Applies to a rival that has responded since the witness returned: a lossy link is likelier than a dead host. */
    private static final Duration RESPONSIVE_RIVAL_TIMEOUT = Duration.ofMinutes(2);

    /** The part of the detector that survives a restart of the agent. */
    public record Saved(Optional<String> clusterId, List<String> provenWitnesses, Set<Endpoint> rivals) {
        static final Saved INITIAL = new Saved(Optional.empty(), List.of(), Set.of());
    }

    /** Restores the detector at startup. The witnesses get no grace period, because a partition may be old. */
    static PartitionDetector restore(Saved saved, Timestamp now) {
        return new PartitionDetector(
                saved.clusterId(),
                saved.provenWitnesses(),
                saved.rivals().stream().collect(Collectors.toMap(rival -> rival, _ -> now.plus(RIVAL_TIMEOUT))),
                saved.provenWitnesses().isEmpty() ? Optional.empty() : Optional.of(now));
    }

    /** Returns the state to persist, reusing {@code previous} if nothing has changed. */
    Saved toSaved(Saved previous) {
        boolean unchanged = previous.clusterId.equals(clusterId)
                && previous.provenWitnesses.equals(provenWitnesses)
                && previous.rivals.equals(rivals.keySet());
        return unchanged ? previous : new Saved(clusterId, provenWitnesses, Set.copyOf(rivals.keySet()));
    }

    /** Returns whether another manager may have forced a new cluster behind a partition. */
    public static boolean hasRival(World world) {
        return !world.transientState().partition().rivals.isEmpty();
    }

    /**
     * Requests probes of the witnesses and, during a suspected partition, of the other managers. The probes run even
     * if no local service depends on them, because a manager cannot see the container labels on other hosts.
     */
    public List<PollRequest> pollRequests(World world) {
        if (clusterId.isEmpty() || !isActive(world)) {
            return List.of();
        }
        boolean idle = witnessDeadline.isEmpty() && rivals.isEmpty();
        Duration interval = idle ? IDLE_PROBE_INTERVAL : ALERT_PROBE_INTERVAL;
        List<PollRequest> requests = new ArrayList<>();
        witnessQueries(world).forEach(witness -> requests.add(new PollRequest(witness, interval)));
        if (idle) {
            return List.copyOf(requests);
        }
        for (Endpoint manager : otherManagers(world)) {
            if (witnessDeadline.isPresent() || rivals.containsKey(manager)) {
                requests.add(new PollRequest(new Query.ProbeManagerDirectly(manager), interval));
            }
        }
        return List.copyOf(requests);
    }

    PartitionDetector update(Observation observation, World world) {
        if (observation instanceof Observation.QueryCompleted<?> completed) {
            Query<?> query = completed.query();
            if (query instanceof Query.PollDocker) {
                return withPoll(world.docker());
            }
            boolean isProbe = query instanceof Query.ProbeWitness || query instanceof Query.ProbeManagerDirectly;
            if (isProbe && clusterId.isPresent() && isActive(world)) {
                return evaluateProbes(world);
            }
        }
        // After a change of the policy no more probes run, so nothing else would clear the deadline.
        boolean deadlineObsolete = witnessDeadline.isPresent() && !isActive(world);
        return deadlineObsolete ? withoutWitnessDeadline() : this;
    }

    private PartitionDetector withPoll(DockerState docker) {
        if (docker.is(SwarmState.WORKER)) {
            return INITIAL;
        }
        return docker.snapshotWithLeader().map(this::retainCurrentManagers).orElse(this);
    }

    private PartitionDetector withoutWitnessDeadline() {
        return new PartitionDetector(clusterId, provenWitnesses, rivals, Optional.empty());
    }

    /** Drops rivals that are no longer managers: an operator has resolved the conflict by a force or a demotion. */
    private PartitionDetector retainCurrentManagers(SwarmSnapshot snapshot) {
        Optional<String> currentClusterId = snapshot.cluster().map(ClusterFacts::id);
        boolean joinedOtherCluster = currentClusterId.isPresent() && !currentClusterId.equals(clusterId);
        if (joinedOtherCluster) {
            return new PartitionDetector(currentClusterId, List.of(), Map.of(), Optional.empty());
        }
        Map<Endpoint, Timestamp> next = new HashMap<>(rivals);
        next.keySet().removeIf(rival -> snapshot.managers().stream().noneMatch(manager -> manager.hasEndpoint(rival)));
        return new PartitionDetector(clusterId, provenWitnesses, Map.copyOf(next), witnessDeadline);
    }

    private PartitionDetector evaluateProbes(World world) {
        List<String> configured = world.config().heal().effectiveWitnesses().stream()
                .map(Witness::toString)
                .toList();
        List<Optional<Witness.Outcome>> outcomes = witnessQueries(world).stream()
                .map(query -> world.result(query).map(Witness.ProbeResult::outcome))
                .toList();
        // A force needs all witnesses, so reaching one of them rules out a force on the other side.
        if (outcomes.contains(Optional.of(Witness.Outcome.ANSWERED))) {
            return new PartitionDetector(
                    clusterId,
                    rivals.isEmpty() ? configured : provenWitnesses,
                    withoutHarmlessRivals(world),
                    Optional.empty());
        }
        boolean probesPending = outcomes.stream().anyMatch(Optional::isEmpty);
        if (probesPending) {
            return this;
        }
        if (rivals.isEmpty() && !provenWitnesses.equals(configured)) {
            // These witnesses have never responded, so their failure is no sign of a partition.
            return withoutWitnessDeadline();
        }
        Timestamp deadline = witnessDeadline.orElse(world.now().plus(WITNESS_TIMEOUT));
        return new PartitionDetector(clusterId, provenWitnesses, findRivals(deadline, world), Optional.of(deadline));
    }

    /** Returns the rivals while no witness responds. */
    private Map<Endpoint, Timestamp> findRivals(Timestamp deadline, World world) {
        boolean witnessesLost = !world.now().isBefore(deadline);
        Map<Endpoint, Timestamp> next = new HashMap<>(rivals);
        for (Endpoint manager : otherManagers(world)) {
            Optional<ProbeOutcome> probe = world.result(new Query.ProbeManagerDirectly(manager));
            boolean reachable = probe.equals(Optional.of(ProbeOutcome.ANSWERS));
            boolean unreachable = probe.isPresent() && !reachable;
            // The port is checked too, because right after a partition the leader still lists a manager as reachable.
            if (reachable && followsOwnLeader(world, manager)) {
                next.remove(manager);
            } else if (rivals.containsKey(manager) || (witnessesLost && unreachable)) {
                // While this host is cut off, a rival's silence proves nothing, so its timeout keeps moving ahead.
                next.merge(manager, world.now().plus(RIVAL_TIMEOUT), Timestamp::later);
            }
        }
        return Map.copyOf(next);
    }

    /** Drops each rival that follows this node's leader, or that stays unreachable although a witness is back. */
    private Map<Endpoint, Timestamp> withoutHarmlessRivals(World world) {
        Map<Endpoint, Timestamp> next = new HashMap<>(rivals);
        rivals.forEach((rival, deadline) -> {
            Optional<Timed<ProbeOutcome>> probe = world.queryResults().get(new Query.ProbeManagerDirectly(rival));
            boolean presumedOff = probe.isPresent()
                    && probe.get().value() == ProbeOutcome.SILENT
                    && !probe.get().receivedAt().isBefore(deadline);
            if (presumedOff || followsOwnLeader(world, rival)) {
                next.remove(rival);
            } else if (probe.isPresent() && probe.get().value() != ProbeOutcome.SILENT) {
                next.put(rival, probe.get().receivedAt().plus(RESPONSIVE_RIVAL_TIMEOUT));
            }
        });
        return Map.copyOf(next);
    }

    /** The detector stays active while there is a rival, because changing the policy does not undo its force. */
    private boolean isActive(World world) {
        return world.config().heal().mode() == HealMode.GUARDED || !rivals.isEmpty();
    }

    /**
     * Returns the witness probes. While there is a rival, newly configured witnesses are left out: such a witness may
     * be on this side of the partition, and its response would suggest that the partition has ended.
     */
    private List<Query.ProbeWitness> witnessQueries(World world) {
        return world.config().heal().effectiveWitnesses().stream()
                .filter(witness -> rivals.isEmpty() || provenWitnesses.contains(witness.toString()))
                .map(Query.ProbeWitness::new)
                .toList();
    }

    /** Uses the last leader's list of managers, because Docker may be down or starting during a partition. */
    private static List<Endpoint> otherManagers(World world) {
        KnownManagers known = world.persistentState().knownManagers();
        return Manager.endpoints(Manager.without(known.managers(), known.nodeId()))
                .toList();
    }

    private static boolean followsOwnLeader(World world, Endpoint manager) {
        return world.docker().isFresh(world.now())
                && world.managers().stream().anyMatch(listed -> listed.isReachable() && listed.hasEndpoint(manager));
    }
}
