package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this manager may be on the wrong side of a network partition.
 *
 * <p>A <em>witness</em> is a third party, such as the default gateway, that a manager must reach before it
 * forces a new cluster under the {@code guarded} policy. A manager that reaches the witnesses but no other
 * manager does force, and then each side of the partition has a leader. So a manager that has lost both the
 * witnesses and another manager must not trust its own leader. That other manager is called a <em>rival</em>.
 *
 * @param clusterId the cluster in which this node is a manager, if any
 * @param proven the configured witnesses, once one of them has responded. Witnesses that never respond allow no
 *     force
 * @param rivals the rivals, each with the time at which it is presumed powered off if it stays unreachable
 * @param witnessLost the time from which the witnesses count as lost; absent while one of them responds
 */
public record Partition(
        String clusterId,
        List<String> proven,
        Map<Endpoint, Moment> rivals,
        @Nullable Moment witnessLost) {
    private static final Partition INITIAL = new Partition("", List.of(), Map.of(), null);

    private static final Duration IDLE_PROBE_INTERVAL = Duration.ofSeconds(6);
    private static final Duration ALERT_PROBE_INTERVAL = Duration.ofSeconds(1);
    /** Long enough to ignore a few lost packets. A force and the start of its tasks take over a minute. */
    private static final Duration WITNESS_TIMEOUT = Duration.ofSeconds(8);
    /** Longer than a force keeps a manager's port closed, and long enough for one reply over a lossy link. */
    private static final Duration RIVAL_TIMEOUT = Duration.ofSeconds(30);
    /** Applies to a rival that has responded since the witness returned: a lossy link is likelier than a dead host. */
    private static final Duration RESPONSIVE_RIVAL_TIMEOUT = Duration.ofMinutes(2);

    /** The part of the detector that survives a restart of the agent. */
    public record Saved(String clusterId, List<String> proven, Set<Endpoint> rivals) {
        static final Saved INITIAL = new Saved("", List.of(), Set.of());
    }

    /** Restores the detector at startup. The witnesses get no grace period, because a partition may be old. */
    static Partition start(Saved saved, Moment now) {
        return new Partition(
                saved.clusterId(),
                saved.proven(),
                saved.rivals().stream().collect(Collectors.toMap(rival -> rival, _ -> now.plus(RIVAL_TIMEOUT))),
                saved.proven().isEmpty() ? null : now);
    }

    /** Returns the state to persist, reusing {@code previous} if nothing has changed. */
    Saved saved(Saved previous) {
        boolean unchanged = previous.clusterId.equals(clusterId)
                && previous.proven.equals(proven)
                && previous.rivals.equals(rivals.keySet());
        return unchanged ? previous : new Saved(clusterId, proven, Set.copyOf(rivals.keySet()));
    }

    /** Returns whether another manager may have forced a new cluster behind a partition. */
    public static boolean hasRival(World world) {
        return !world.timers().partition().rivals.isEmpty();
    }

    /**
     * Requests probes of the witnesses and, during a suspected partition, of the other managers. The probes run even
     * if no local service depends on them, because a manager cannot see the container labels on other hosts.
     */
    public List<Need> needs(World world) {
        if (clusterId.isEmpty() || !isActive(world)) {
            return List.of();
        }
        boolean idle = witnessLost == null && rivals.isEmpty();
        Duration interval = idle ? IDLE_PROBE_INTERVAL : ALERT_PROBE_INTERVAL;
        List<Need> requests = new ArrayList<>();
        witnessQueries(world).forEach(witness -> requests.add(new Need(witness, interval)));
        for (Endpoint manager : idle ? List.<Endpoint>of() : otherManagers(world)) {
            if (witnessLost != null || rivals.containsKey(manager)) {
                requests.add(new Need(new Question.Port(manager), interval));
            }
        }
        return List.copyOf(requests);
    }

    Partition after(Observation observation, World world) {
        if (observation instanceof Observation.Answered<?> completed) {
            Question<?> query = completed.question();
            if (query instanceof Question.Poll) {
                if (world.engine().is(SwarmState.WORKER)) {
                    return INITIAL;
                }
                return world.engine()
                        .withLeader()
                        .map(this::retainCurrentManagers)
                        .orElse(this);
            }
            boolean isProbe = query instanceof Question.AskWitness || query instanceof Question.Port;
            if (isProbe && !clusterId.isEmpty() && isActive(world)) {
                return evaluateProbes(world);
            }
        }
        return witnessLost == null || isActive(world) ? this : new Partition(clusterId, proven, rivals, null);
    }

    /** Drops rivals that are no longer managers: an operator has resolved the conflict by a force or a demotion. */
    private Partition retainCurrentManagers(SwarmSnapshot snapshot) {
        if (snapshot.cluster() != null && !snapshot.cluster().id().equals(clusterId)) {
            return new Partition(snapshot.cluster().id(), List.of(), Map.of(), null);
        }
        Map<Endpoint, Moment> next = new HashMap<>(rivals);
        next.keySet()
                .removeIf(rival -> snapshot.managers().stream().noneMatch(manager -> rival.equals(manager.endpoint())));
        return new Partition(clusterId, proven, Map.copyOf(next), witnessLost);
    }

    private Partition evaluateProbes(World world) {
        List<String> configured = world.settings().heal().effectiveWitnesses().stream()
                .map(Witness::toString)
                .toList();
        List<Optional<Witness.Outcome>> outcomes = witnessQueries(world).stream()
                .map(query -> world.answer(query).map(Witness.Answer::outcome))
                .toList();
        // A force needs all witnesses, so reaching one of them rules out a force on the other side.
        if (outcomes.contains(Optional.of(Witness.Outcome.ANSWERED))) {
            return new Partition(clusterId, rivals.isEmpty() ? configured : proven, withoutHarmlessRivals(world), null);
        }
        boolean probesPending = outcomes.stream().anyMatch(Optional::isEmpty);
        if (probesPending) {
            return this;
        }
        if (rivals.isEmpty() && !proven.equals(configured)) {
            return new Partition(clusterId, proven, rivals, null);
        }
        Moment deadline = Objects.requireNonNullElse(witnessLost, world.now().plus(WITNESS_TIMEOUT));
        return new Partition(clusterId, proven, findRivals(deadline, world), deadline);
    }

    /** Returns the rivals while no witness responds. */
    private Map<Endpoint, Moment> findRivals(Moment deadline, World world) {
        boolean witnessesLost = !world.now().isBefore(deadline);
        Map<Endpoint, Moment> next = new HashMap<>(rivals);
        for (Endpoint manager : otherManagers(world)) {
            Reach port = world.answer(new Question.Port(manager)).orElse(null);
            // The port is checked too, because right after a partition the leader still lists a manager as reachable.
            if (port == Reach.ANSWERS && followsOwnLeader(world, manager)) {
                next.remove(manager);
            } else if (rivals.containsKey(manager) || (witnessesLost && port != null && port != Reach.ANSWERS)) {
                next.merge(manager, world.now().plus(RIVAL_TIMEOUT), Moment::later);
            }
        }
        return Map.copyOf(next);
    }

    /** Drops each rival that follows this node's leader, or that stays unreachable although a witness is back. */
    private Map<Endpoint, Moment> withoutHarmlessRivals(World world) {
        Map<Endpoint, Moment> next = new HashMap<>(rivals);
        rivals.forEach((rival, deadline) -> {
            Timed<Reach> port = world.answers().to(new Question.Port(rival)).orElse(null);
            boolean presumedOff =
                    port != null && port.value() == Reach.SILENT && !port.seen().isBefore(deadline);
            if (presumedOff || followsOwnLeader(world, rival)) {
                next.remove(rival);
            } else if (port != null && port.value() != Reach.SILENT) {
                next.put(rival, port.seen().plus(RESPONSIVE_RIVAL_TIMEOUT));
            }
        });
        return Map.copyOf(next);
    }

    /** The detector stays active while there is a rival, because changing the policy does not undo its force. */
    private boolean isActive(World world) {
        return world.settings().heal().mode() == HealMode.GUARDED || !rivals.isEmpty();
    }

    private List<Question.AskWitness> witnessQueries(World world) {
        return world.settings().heal().effectiveWitnesses().stream()
                .filter(witness -> rivals.isEmpty() || proven.contains(witness.toString()))
                .map(Question.AskWitness::new)
                .toList();
    }

    /** Uses the last leader's list of managers, because Docker may be down or starting during a partition. */
    private static List<Endpoint> otherManagers(World world) {
        KnownManagers known = world.memory().known();
        return Manager.endpoints(Manager.without(known.managers(), known.nodeId()))
                .toList();
    }

    private static boolean followsOwnLeader(World world, Endpoint manager) {
        return world.engine().isFresh(world.now())
                && world.managers().stream()
                        .anyMatch(listed -> listed.isReached() && manager.equals(listed.endpoint()));
    }
}
