package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local problems that keep this host from healing a lost quorum however long it waits, such as
 * autolock or a read-only state directory. The blockers are shown to the operator and reported to the other
 * agents, and {@link Healers} uses them to choose another host.
 */
public final class Obstacles {
    /** Time after which an election, the start of a node or a disk write counts as stuck. */
    private static final Duration STUCK_TIMEOUT = Duration.ofMinutes(2);

    private static final List<Condition> LOCAL_CONDITIONS =
            List.of(new NotAutolocked(), new AddressToAdvertise(), new WitnessesAnswer());

    private Obstacles() {}

    /**
     * Returns the refusals that would prevent this running manager from healing, apart from a {@link Diagnosis}.
     * They can be detected in advance, while the Swarm still has a leader.
     */
    public static List<Plan> ofManager(World world) {
        List<Plan> blockers = new ArrayList<>();
        checkStateDirectory(world).ifPresent(blockers::add);
        for (Condition condition : LOCAL_CONDITIONS) {
            condition.objection(world).filter(Plan.Refuse.class::isInstance).ifPresent(blockers::add);
        }
        return blockers;
    }

    public static @Nullable Reason first(World world) {
        return findFirstBlocker(world).orElse(null);
    }

    /** Returns why another host must heal instead of this one, or empty if there is no such reason. */
    public static Optional<Reason> findFirstBlocker(World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return Optional.empty();
        }
        Optional<Diagnosis> diagnosis = Diagnosis.find(world);
        if (diagnosis.isPresent()) {
            return diagnosis.map(Diagnosis::reason);
        }
        if (new LeaderLost().objection(world).orElse(null) instanceof Plan.Refuse refusal) {
            boolean isTransient =
                    world.engine().is(SwarmState.ELECTING) || world.engine().is(SwarmState.STARTING);
            return isTransient && !poll.heldFor(STUCK_TIMEOUT) ? Optional.empty() : Optional.of(refusal.reason());
        }
        for (Plan blocker : ofManager(world)) {
            // An unreachable witness (by default the gateway) means that no host on this side of the network may heal.
            if (blocker.reason() != Reason.WITNESS_SILENT) {
                return Optional.of(blocker.reason());
            }
        }
        boolean knowsTaskPlacement = world.memory().tasks().nodeId().equals(world.nodeId());
        if (world.engine().is(SwarmState.NO_LEADER) && !knowsTaskPlacement) {
            return Optional.of(Reason.DATA_UNKNOWN);
        }
        return Optional.empty();
    }

    /** Returns a refusal if the agent cannot write its journal, which must precede every action. */
    private static Optional<Plan> checkStateDirectory(World world) {
        Timed<Storage> disk = world.answers().to(new Question.Disk()).orElse(null);
        Timed<Engine.Reading> poll = world.engine().poll();
        Moment lastChecked = disk == null ? world.timers().started() : disk.seen();
        if (poll != null && !lastChecked.isWithin(STUCK_TIMEOUT, poll.seen())) {
            return Optional.of(new Plan.Refuse(Reason.STATE_NOT_SAVED, "its disk hangs"));
        }
        if (disk != null && disk.value().state() == Storage.State.UNUSABLE) {
            return Optional.of(
                    new Plan.Refuse(Reason.STATE_NOT_SAVED, disk.value().detail()));
        }
        return Optional.empty();
    }
}
