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
 * Which side of a split network this manager is on. Under policy {@code guarded}, a manager that reaches the witness and nobody else
 * forces, and then each side has a leader. So one that has lost both the witness and another manager must not trust its own.
 *
 * @param clusterId empty unless this node is a manager
 * @param proven the configured witnesses, if one of them has ever answered. Nobody can force with other ones
 * @param rivals the managers that were silent while the witnesses were, and when each counts as off if it stays silent
 * @param witnessLost when the witnesses count as lost; null while one answers
 */
public record Partition(
        String clusterId,
        List<String> proven,
        Map<Endpoint, Moment> rivals,
        @Nullable Moment witnessLost) {
    private static final Partition NONE = new Partition("", List.of(), Map.of(), null);

    private static final Duration IDLE = Duration.ofSeconds(6);
    private static final Duration ALERT = Duration.ofSeconds(1);
    /** Longer than a few lost packets. A force and the start of its tasks take over a minute. */
    private static final Duration WITNESS_LOST_AFTER = Duration.ofSeconds(8);
    /** Longer than a force keeps a manager's port closed, and long enough for one answer over a bad link. */
    private static final Duration OFF_AFTER = Duration.ofSeconds(30);
    /** The same for a manager that has answered since the witness is back. A bad link is then more likely than a dead host. */
    private static final Duration LIVE_OFF_AFTER = Duration.ofMinutes(2);

    /** What outlives the agent. */
    public record Saved(String clusterId, List<String> proven, Set<Endpoint> rivals) {
        static final Saved NONE = new Saved("", List.of(), Set.of());
    }

    /** The witness gets no grace after a start: the network may have split long ago. */
    static Partition start(Saved saved, Moment now) {
        return new Partition(
                saved.clusterId(),
                saved.proven(),
                saved.rivals().stream().collect(Collectors.toMap(rival -> rival, _ -> now.plus(OFF_AFTER))),
                saved.proven().isEmpty() ? null : now);
    }

    Saved saved(Saved before) {
        return before.clusterId.equals(clusterId)
                        && before.proven.equals(proven)
                        && before.rivals.equals(rivals.keySet())
                ? before
                : new Saved(clusterId, proven, Set.copyOf(rivals.keySet()));
    }

    /** {@return whether a manager may have forced out of this host's sight} */
    public static boolean hasRival(World world) {
        return !world.timers().partition().rivals.isEmpty();
    }

    /** {@return what to ask} Also without a once service: a manager does not know the labels of other hosts' containers. */
    public List<Need> needs(World world) {
        if (clusterId.isEmpty() || !watches(world)) {
            return List.of();
        }
        boolean calm = witnessLost == null && rivals.isEmpty();
        Duration every = calm ? IDLE : ALERT;
        List<Need> needs = new ArrayList<>();
        witnesses(world).forEach(witness -> needs.add(new Need(witness, every)));
        for (Endpoint other : calm ? List.<Endpoint>of() : others(world)) {
            if (witnessLost != null || rivals.containsKey(other)) {
                needs.add(new Need(new Question.Port(other), every));
            }
        }
        return List.copyOf(needs);
    }

    Partition after(Observation seen, World world) {
        return switch (seen instanceof Observation.Answered<?> answer ? answer.question() : null) {
            case Question.Poll _ ->
                world.engine().is(SwarmState.WORKER)
                        ? NONE
                        : world.engine().withLeader().map(this::among).orElse(this);
            case Question.AskWitness _, Question.Port _ when !clusterId.isEmpty() && watches(world) -> probed(world);
            case null, default ->
                witnessLost == null || watches(world) ? this : new Partition(clusterId, proven, rivals, null);
        };
    }

    /** If a rival is no manager any more, an operator has decided: by a force here, or by demoting it. */
    private Partition among(SwarmSnapshot seen) {
        if (seen.cluster() != null && !seen.cluster().id().equals(clusterId)) {
            return new Partition(seen.cluster().id(), List.of(), Map.of(), null);
        }
        Map<Endpoint, Moment> next = new HashMap<>(rivals);
        next.keySet()
                .removeIf(rival -> seen.managers().stream().noneMatch(manager -> rival.equals(manager.endpoint())));
        return new Partition(clusterId, proven, Map.copyOf(next), witnessLost);
    }

    private Partition probed(World world) {
        List<String> configured = world.settings().heal().effectiveWitnesses().stream()
                .map(Witness::toString)
                .toList();
        List<Optional<Witness.Outcome>> outcomes = witnesses(world).stream()
                .map(question -> world.answer(question).map(Witness.Answer::outcome))
                .toList();
        // A force needs all witnesses, so one on this side is enough.
        if (outcomes.contains(Optional.of(Witness.Outcome.ANSWERED))) {
            return new Partition(clusterId, rivals.isEmpty() ? configured : proven, withoutHarmless(world), null);
        }
        if (outcomes.contains(Optional.<Witness.Outcome>empty())) {
            return this;
        }
        if (rivals.isEmpty() && !proven.equals(configured)) {
            return new Partition(clusterId, proven, rivals, null);
        }
        Moment lost = Objects.requireNonNullElse(witnessLost, world.now().plus(WITNESS_LOST_AFTER));
        Map<Endpoint, Moment> next = new HashMap<>(rivals);
        for (Endpoint other : others(world)) {
            Reach port = world.answer(new Question.Port(other)).orElse(null);
            // Just after a cut, the leader still lists a manager as reachable.
            if (port == Reach.ANSWERS && follows(world, other)) {
                next.remove(other);
            } else if (rivals.containsKey(other)
                    || (port != null && port != Reach.ANSWERS && !world.now().isBefore(lost))) {
                next.merge(other, world.now().plus(OFF_AFTER), Moment::later);
            }
        }
        return new Partition(clusterId, proven, Map.copyOf(next), lost);
    }

    /** A rival is harmless if it follows this leader, or if it stays silent although the witness is back. */
    private Map<Endpoint, Moment> withoutHarmless(World world) {
        Map<Endpoint, Moment> next = new HashMap<>(rivals);
        rivals.forEach((rival, until) -> {
            Timed<Reach> port = world.answers().to(new Question.Port(rival)).orElse(null);
            if (follows(world, rival)
                    || (port != null
                            && port.value() == Reach.SILENT
                            && !port.seen().isBefore(until))) {
                next.remove(rival);
            } else if (port != null && port.value() != Reach.SILENT) {
                next.put(rival, port.seen().plus(LIVE_OFF_AFTER));
            }
        });
        return Map.copyOf(next);
    }

    /** A rival may have forced already. No later change of the policy or the witnesses undoes that. */
    private boolean watches(World world) {
        return world.settings().heal().mode() == HealMode.GUARDED || !rivals.isEmpty();
    }

    private List<Question.AskWitness> witnesses(World world) {
        return world.settings().heal().effectiveWitnesses().stream()
                .filter(witness -> rivals.isEmpty() || proven.contains(witness.toString()))
                .map(Question.AskWitness::new)
                .toList();
    }

    /** By the last leader's list, because the engine may be down or starting during a split. */
    private static List<Endpoint> others(World world) {
        KnownManagers known = world.memory().known();
        return Manager.endpoints(Manager.without(known.managers(), known.nodeId()))
                .toList();
    }

    private static boolean follows(World world, Endpoint manager) {
        return world.engine().isFresh(world.now())
                && world.managers().stream().anyMatch(one -> one.isReached() && manager.equals(one.endpoint()));
    }
}
