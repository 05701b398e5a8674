package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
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
 * <p>A <em>witness</em> is a third party, such as the default gateway, that a manager must reach before it forces a new
 * cluster under the {@code guarded} policy. A manager that reaches the witnesses but no other manager forces a new
 * cluster, and then each side of the partition has a leader. So a manager that has lost both the witnesses and another
 * manager must not trust its own leader. That other manager is called a <em>rival</em>.
 *
 * <p>The detector has these states:
 *
 * <ol>
 *   <li><b>Idle:</b> only the witnesses are probed, at a slow rate.
 *   <li><b>Witnesses failing:</b> no witness responds, so the other managers are probed too. After
 *       {@code witnessDeadline}, each manager whose probe fails becomes a rival, unless its policy rules out a forced
 *       recovery.
 *   <li><b>Witness back, rivals left:</b> a rival whose port stays silent is presumed powered off, and is dropped.
 * </ol>
 *
 * <p>A rival is also dropped when this node's Swarm lists it as a working manager again, or no longer as a manager.
 *
 * @param clusterId the cluster in which this node is a manager, if any
 * @param provenWitnesses the configured witnesses, once one of them has responded. Witnesses that never respond cannot
 *     have allowed a forced recovery
 * @param rivals the rivals, each with the time at which it is presumed powered off if its port stays silent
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
    /** Long enough to ignore a few lost packets. A rival needs over a minute to force a new cluster and start tasks. */
    private static final Duration WITNESS_TIMEOUT = Duration.ofSeconds(8);
    /** Longer than a forced recovery keeps a manager's port closed, and long enough for one reply over a lossy link. */
    private static final Duration RIVAL_TIMEOUT = Duration.ofSeconds(30);
    /** Applies to a rival that has responded since the witness returned: a lossy link is likelier than a dead host. */
    private static final Duration RESPONSIVE_RIVAL_TIMEOUT = Duration.ofMinutes(2);

    /** The part of the detector that survives a restart of the agent. */
    public record Saved(Optional<String> clusterId, List<String> provenWitnesses, Set<Endpoint> rivals) {
        static final Saved INITIAL = new Saved(Optional.empty(), List.of(), Set.of());
    }

    /**
     * Restores the detector at startup. {@link #WITNESS_TIMEOUT} does not apply to the first probes, because a
     * partition may have begun long before the agent started.
     */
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
        return world.transientState().partition().hasRival();
    }

    private boolean hasRival() {
        return !rivals.isEmpty();
    }

    private boolean areWitnessesFailing() {
        return witnessDeadline.isPresent();
    }

    private boolean isIdle() {
        return !areWitnessesFailing() && !hasRival();
    }

    private boolean isManager() {
        return clusterId.isPresent();
    }

    /**
     * Requests probes of the witnesses and, during a suspected partition, of the other managers. The probes run even
     * if no local service depends on them, because a manager cannot see the container labels on other hosts.
     */
    public List<PollRequest> pollRequests(World world) {
        if (!isManager() || !isEnabled(world)) {
            return List.of();
        }
        Duration interval = isIdle() ? IDLE_PROBE_INTERVAL : ALERT_PROBE_INTERVAL;
        List<PollRequest> requests = new ArrayList<>();
        witnessQueries(world).forEach(witness -> requests.add(new PollRequest(witness, interval)));
        if (isIdle()) {
            return List.copyOf(requests);
        }
        for (Endpoint manager : otherManagers(world)) {
            if (areWitnessesFailing() || rivals.containsKey(manager)) {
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
            if (isProbe && isManager() && isEnabled(world)) {
                return evaluateProbes(world);
            }
        }
        // After a change of the policy no more probes run, so nothing else would clear the deadline.
        boolean deadlineObsolete = areWitnessesFailing() && !isEnabled(world);
        return deadlineObsolete ? withoutWitnessDeadline() : this;
    }

    private PartitionDetector withPoll(DockerState docker) {
        if (docker.is(SwarmState.WORKER)) {
            return INITIAL;
        }
        return docker.snapshotWithLeader().map(this::withClusterAndManagers).orElse(this);
    }

    private PartitionDetector withoutWitnessDeadline() {
        return new PartitionDetector(clusterId, provenWitnesses, rivals, Optional.empty());
    }

    /**
     * Follows the cluster and the managers in a snapshot with a leader. If the cluster ID is new, the detector adopts
     * it and is reset, which forgets the rivals, the proven witnesses and the deadline. Otherwise it drops the rivals
     * that are no longer managers: an operator has resolved the conflict by a forced recovery or a demotion.
     */
    private PartitionDetector withClusterAndManagers(SwarmSnapshot snapshot) {
        Optional<String> currentClusterId = snapshot.cluster().map(ClusterFacts::id);
        boolean joinedOtherCluster = currentClusterId.isPresent() && !currentClusterId.equals(clusterId);
        if (joinedOtherCluster) {
            return new PartitionDetector(currentClusterId, List.of(), Map.of(), Optional.empty());
        }
        Map<Endpoint, Timestamp> next = new HashMap<>(rivals);
        next.keySet().removeIf(rival -> snapshot.managers().stream().noneMatch(manager -> manager.hasEndpoint(rival)));
        return new PartitionDetector(clusterId, provenWitnesses, Map.copyOf(next), witnessDeadline);
    }

    /** Returns the next state, once one witness has responded or all of them have failed. */
    private PartitionDetector evaluateProbes(World world) {
        boolean probesPending = false;
        for (Query.ProbeWitness query : witnessQueries(world)) {
            Optional<Witness.ProbeResult> probe = world.result(query);
            if (probe.isEmpty()) {
                probesPending = true;
            } else if (probe.get().outcome() == Witness.Outcome.ANSWERED) {
                // A forced recovery requires all witnesses. If this side of a partition reaches one of them, the other
                // side cannot reach it, and so cannot force a new cluster.
                return withWitnessResponding(world);
            }
        }
        return probesPending ? this : withWitnessesFailing(world);
    }

    private PartitionDetector withWitnessResponding(World world) {
        List<String> proven = hasRival() ? provenWitnesses : configuredWitnesses(world);
        return new PartitionDetector(
                clusterId, proven, rivalsWhileWitnessResponds(world), /* witnessDeadline= */ Optional.empty());
    }

    private PartitionDetector withWitnessesFailing(World world) {
        if (!hasRival() && !provenWitnesses.equals(configuredWitnesses(world))) {
            // These witnesses have never responded, so their failure is no sign of a partition.
            return withoutWitnessDeadline();
        }
        Timestamp deadline = witnessDeadline.orElse(world.now().plus(WITNESS_TIMEOUT));
        return new PartitionDetector(
                clusterId, provenWitnesses, rivalsWhileWitnessesFail(deadline, world), Optional.of(deadline));
    }

    /** Returns the rivals while no witness responds. After the deadline, unreachable managers are added. */
    private Map<Endpoint, Timestamp> rivalsWhileWitnessesFail(Timestamp deadline, World world) {
        boolean deadlinePassed = !world.now().isBefore(deadline);
        Timestamp presumedOffAt = world.now().plus(RIVAL_TIMEOUT);
        Map<Endpoint, Timestamp> next = new HashMap<>(rivals);
        for (Endpoint manager : otherManagers(world)) {
            Optional<ProbeOutcome> probe = world.result(new Query.ProbeManagerDirectly(manager));
            boolean probeSucceeded = probe.equals(Optional.of(ProbeOutcome.ANSWERS));
            boolean probeFailed = probe.isPresent() && !probeSucceeded;
            // The probe is needed too, because right after a partition Swarm still lists the manager as working.
            if (probeSucceeded && isListedAsWorking(manager, world)) {
                next.remove(manager);
            } else if (rivals.containsKey(manager)) {
                // While this host is isolated, a rival's silence proves nothing, so its timeout keeps moving ahead.
                next.merge(manager, presumedOffAt, Timestamp::later);
            } else if (deadlinePassed && probeFailed && mayForce(manager, world)) {
                next.put(manager, presumedOffAt);
            }
        }
        return Map.copyOf(next);
    }

    /**
     * Returns the rivals while a witness responds. No rival is added, and a rival is dropped once it is a working
     * manager again or has been unreachable until its timeout.
     */
    private Map<Endpoint, Timestamp> rivalsWhileWitnessResponds(World world) {
        Map<Endpoint, Timestamp> next = new HashMap<>(rivals);
        for (Map.Entry<Endpoint, Timestamp> entry : rivals.entrySet()) {
            Endpoint rival = entry.getKey();
            Timestamp presumedOffAt = entry.getValue();
            Optional<Timed<ProbeOutcome>> probe = world.queryResults().get(new Query.ProbeManagerDirectly(rival));
            if (isListedAsWorking(rival, world)) {
                next.remove(rival);
            } else if (probe.isPresent()) {
                Timestamp probedAt = probe.get().receivedAt();
                boolean timedOut = !probedAt.isBefore(presumedOffAt);
                if (mayBeRunning(probe.get().value())) {
                    next.put(rival, probedAt.plus(RESPONSIVE_RIVAL_TIMEOUT));
                } else if (timedOut) {
                    next.remove(rival);
                }
            }
        }
        return Map.copyOf(next);
    }

    /** Returns whether the manager accepted the connection, or a firewall or a route seems to hide it. */
    private static boolean mayBeRunning(ProbeOutcome outcome) {
        return outcome == ProbeOutcome.ANSWERS || outcome == ProbeOutcome.HIDDEN;
    }

    private static List<String> configuredWitnesses(World world) {
        return world.config().heal().effectiveWitnesses().stream()
                .map(Witness::toString)
                .toList();
    }

    /**
     * The detector stays enabled while there is a rival, because changing the policy does not undo its forced recovery.
     */
    private boolean isEnabled(World world) {
        return hasRival()
                || world.policy().forcesAutomatically()
                || otherManagers(world).stream().anyMatch(manager -> mayForce(manager, world));
    }

    /**
     * Returns whether the manager's policy allows an automatic forced recovery, according to its agent's last report.
     * Without a report, the manager is assumed to have the same policy as this host.
     */
    private static boolean mayForce(Endpoint manager, World world) {
        return world.peers()
                .agentAt(manager)
                .flatMap(world.peers()::findByName)
                .map(peer -> peer.report().healing().policy())
                .orElse(world.policy())
                .forcesAutomatically();
    }

    /**
     * Returns the witness probes. While there is a rival, newly configured witnesses are left out: such a witness may
     * be on this side of the partition, and its response would suggest that the partition has ended.
     */
    private List<Query.ProbeWitness> witnessQueries(World world) {
        return world.config().heal().effectiveWitnesses().stream()
                .filter(witness -> !hasRival() || provenWitnesses.contains(witness.toString()))
                .map(Query.ProbeWitness::new)
                .toList();
    }

    /** Uses the last leader's list of managers, because Docker may be down or starting during a partition. */
    private static List<Endpoint> otherManagers(World world) {
        return Manager.endpoints(world.persistentState().knownManagers().others())
                .toList();
    }

    /**
     * Returns whether this node's list of managers shows the manager as a reachable Raft member. The list does not
     * count if the last poll of Docker is stale.
     */
    private static boolean isListedAsWorking(Endpoint manager, World world) {
        return world.docker().isFresh(world.now())
                && world.managers().stream().anyMatch(listed -> listed.isReachable() && listed.hasEndpoint(manager));
    }
}
