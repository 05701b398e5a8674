package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the local problems that prevent this host from recovering a lost quorum no matter how long it waits, such as
 * autolock or a read-only state directory. The blockers are shown to the operator and reported to the other agents, and
 * {@link HealerSelection} uses them to choose another host.
 */
public final class HealBlockers {
    /** Time after which an election, the start of a node or a disk write counts as stuck. */
    private static final Duration STUCK_TIMEOUT = Duration.ofMinutes(2);

    private static final List<ForceCondition> LOCAL_CONDITIONS =
            List.of(new NotAutolocked(), new AdvertiseAddressUsable(), new CanQuarantine(), new WitnessesAnswer());

    private HealBlockers() {}

    /**
     * Returns the refusals that would prevent this running manager from recovering the Swarm, apart from a
     * {@link ManualRepair}. They can be detected in advance, while the Swarm still has a leader.
     */
    public static List<Plan> findForRunningManager(World world) {
        List<Plan> blockers = new ArrayList<>();
        checkStateDirectory(world).ifPresent(blockers::add);
        for (ForceCondition condition : LOCAL_CONDITIONS) {
            // Under the manual policy, every forced recovery starts with "holdfast heal now", so the conditions that
            // this command overrides are not blockers.
            if (world.policy() != RecoveryPolicy.MANUAL || !(condition instanceof OverridableCondition)) {
                condition
                        .findObjection(world)
                        .filter(Plan.Refuse.class::isInstance)
                        .ifPresent(blockers::add);
            }
        }
        return blockers;
    }

    /** Returns why another host must recover the Swarm instead of this one, or empty if there is no such reason. */
    public static Optional<Reason> findReasonToDelegate(World world) {
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        if (poll.isEmpty()) {
            return Optional.empty();
        }
        Optional<ManualRepair> repair = ManualRepair.find(world);
        if (repair.isPresent()) {
            return repair.map(ManualRepair::reason);
        }
        // LeaderLost refuses in every state of Docker that rules out a forced recovery, such as stopped, locked or
        // worker.
        if (new LeaderLost().findObjection(world).orElse(null) instanceof Plan.Refuse refusal) {
            boolean isTransient =
                    world.docker().is(SwarmState.ELECTING) || world.docker().is(SwarmState.STARTING);
            boolean mayStillEnd = isTransient && !poll.get().wasUnchangedFor(STUCK_TIMEOUT);
            return mayStillEnd ? Optional.empty() : Optional.of(refusal.reason());
        }
        for (Plan blocker : findForRunningManager(world)) {
            // An unreachable witness (by default the gateway) is no reason to delegate, because no other host on this
            // side of the network may recover the Swarm either.
            if (blocker.reason() != Reason.WITNESS_UNREACHABLE) {
                return Optional.of(blocker.reason());
            }
        }
        // Only a leader lists tasks. Without a saved list, this host cannot check that a forced recovery is safe for
        // data.
        boolean knowsTaskPlacement = world.persistentState().taskMap().nodeId().equals(world.nodeId());
        if (world.docker().is(SwarmState.NO_LEADER) && !knowsTaskPlacement) {
            return Optional.of(Reason.DATA_UNKNOWN);
        }
        return Optional.empty();
    }

    /** Returns a refusal if the agent cannot write its journal, which must precede every action. */
    private static Optional<Plan> checkStateDirectory(World world) {
        Timed<StorageStatus> disk =
                world.queryResults().get(new Query.CheckStorage()).orElse(null);
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        Timestamp lastChecked = disk == null ? world.transientState().startedAt() : disk.receivedAt();
        // If the disk hangs, the storage check never returns, while the polls of Docker continue.
        if (poll.isPresent()
                && !lastChecked.isYoungerThan(STUCK_TIMEOUT, poll.get().receivedAt())) {
            return Optional.of(new Plan.Refuse(Reason.STATE_NOT_SAVED, "the disk is not responding"));
        }
        if (disk != null && disk.value().state() == StorageStatus.State.UNUSABLE) {
            return Optional.of(
                    new Plan.Refuse(Reason.STATE_NOT_SAVED, disk.value().detail()));
        }
        return Optional.empty();
    }
}
