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

/** What keeps this host from healing, however long it waits. Findings, the report and the choice of a healer share it. */
public final class Obstacles {
    /** No election, no start of a node and no write takes so long. */
    private static final Duration STUCK_AFTER = Duration.ofMinutes(2);

    private static final List<Condition> OF_THIS_HOST =
            List.of(new NotAutolocked(), new AddressToAdvertise(), new WitnessesAnswer());

    private Obstacles() {}

    /** {@return those of a manager that runs, besides a {@link Diagnosis}} They can be known while there is a leader. */
    public static List<Plan> ofManager(World world) {
        List<Plan> found = new ArrayList<>();
        Optional.ofNullable(ofFolder(world)).ifPresent(found::add);
        for (Condition condition : OF_THIS_HOST) {
            if (condition.objection(world) instanceof Plan.Refuse refusal) {
                found.add(refusal);
            }
        }
        return found;
    }

    /** {@return why another host must heal in its place; null if none must} */
    public static @Nullable Reason first(World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return null;
        }
        Diagnosis diagnosis = Diagnosis.of(world);
        if (diagnosis != null) {
            return diagnosis.reason();
        }
        if (new LeaderLost().objection(world) instanceof Plan.Refuse state) {
            boolean passes =
                    world.engine().is(SwarmState.ELECTING) || world.engine().is(SwarmState.STARTING);
            return passes && !poll.heldFor(STUCK_AFTER) ? null : state.reason();
        }
        // A silent witness says that this side of the network must not heal at all.
        return ofManager(world).stream()
                .map(Plan::reason)
                .filter(reason -> reason != Reason.WITNESS_SILENT)
                .findFirst()
                .orElse(
                        world.engine().is(SwarmState.NO_LEADER)
                                        && !world.memory().tasks().nodeId().equals(world.nodeId())
                                ? Reason.DATA_UNKNOWN
                                : null);
    }

    private static @Nullable Plan ofFolder(World world) {
        Timed<Storage> disk = world.answers().to(new Question.Disk()).orElse(null);
        Timed<Engine.Reading> poll = world.engine().poll();
        Moment checked = disk == null ? world.timers().started() : disk.seen();
        if (poll != null && !checked.isWithin(STUCK_AFTER, poll.seen())) {
            return new Plan.Refuse(Reason.STATE_NOT_SAVED, "its disk hangs");
        }
        return disk != null && disk.value().state() == Storage.State.UNUSABLE
                ? new Plan.Refuse(Reason.STATE_NOT_SAVED, disk.value().detail())
                : null;
    }
}
