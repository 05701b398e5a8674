package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The steps after a leave: join, take over the labels, connect the containers, and write down the end. All of it is read from the
 * journal, so a crash changes nothing.
 *
 * @param steps the calls since the leave
 */
record Rejoining(World world, History.Entry left, Call.Leave leave, History steps) {
    /** Time for the engine to leave or join, also after the call has timed out. */
    private static final Duration ENGINE_TIME = Duration.ofMinutes(2);
    /** For this long a node joins only the copy that it left for. Not for ever: that copy may be gone, or a lie. */
    private static final Duration NEWEST_COPY_ONLY = Duration.ofMinutes(10);
    /** With their pauses they outlast an election. */
    private static final int LABEL_TRIES = 5;

    /** {@return the rejoin that is under way; null if there is none} */
    static @Nullable Rejoining of(World world) {
        return world.history()
                .last(Action.LEAVE)
                .map(left -> new Rejoining(
                        world, left, (Call.Leave) left.call(), world.history().after(left)))
                .filter(begun -> begun.steps.last(Action.END_REJOIN).isEmpty())
                .orElse(null);
    }

    Plan next(SwarmSnapshot seen) {
        SwarmState state = seen.state();
        if (state == SwarmState.INACTIVE) {
            return join();
        }
        boolean surelyLeft =
                left.result() == Result.SUCCESS || steps.last(Action.JOIN).isPresent();
        if (seen.nodeId().equals(leave.former().id()) || (state == SwarmState.BROKEN && !surelyLeft)) {
            return step(new Call.EndRejoin(), "it never left");
        }
        if (surelyLeft && (state == SwarmState.BROKEN || state == SwarmState.STARTING)) {
            // The engine keeps trying after it has answered, and then gives up for good.
            return step(new Call.AbortJoin(), "the engine has not joined");
        }
        if (state == SwarmState.HAS_LEADER && !isLabelled()) {
            return step(new Call.Label(seen.nodeId(), leave.former().id()), "");
        }
        // One try each: the container may be gone by now. The log has the command.
        Attachment next = leave.setup().attachments().stream()
                .filter(attachment ->
                        answered(Action.ATTACH).noneMatch(entry -> entry.call().sameAs(new Call.Attach(attachment))))
                .findFirst()
                .orElse(null);
        if (next != null && (state == SwarmState.HAS_LEADER || state == SwarmState.WORKER)) {
            return step(new Call.Attach(next), "docker network connect " + next.network() + " " + next.container());
        }
        return next == null && !seen.nodeId().isEmpty()
                ? step(new Call.EndRejoin(), "it has joined again")
                : new Plan.Wait(Reason.REJOINING, "until the engine has left or joined", world.now());
    }

    /** The labels need a leader, which a new manager may not see at once. */
    Duration grace(Call call) {
        return call instanceof Call.AbortJoin || (call instanceof Call.EndRejoin && !isLabelled())
                ? ENGINE_TIME
                : Duration.ZERO;
    }

    private boolean isLabelled() {
        return answered(Action.LABEL).anyMatch(entry -> entry.result() == Result.SUCCESS)
                || answered(Action.LABEL).count() >= LABEL_TRIES;
    }

    private Stream<History.Entry> answered(Action action) {
        return steps.of(action).stream().filter(entry -> entry.result() != Result.UNKNOWN);
    }

    private Plan join() {
        if (world.hosts().configured() == 0) {
            return new Plan.Refuse(
                    Reason.PEER_CHANNEL_MISSING, "this node has left its swarm and can't ask where to join");
        }
        // Its successor would start beside it, on the same volume.
        Optional<TaskContainer> old = world.containers().stream()
                .filter(task -> task.nodeId().equals(leave.former().id()) || writes(task))
                .findFirst();
        if (old.isPresent()) {
            return new Plan.Refuse(
                    Reason.OLD_TASK_RUNS,
                    "if it does not end: docker rm --force " + old.get().container());
        }
        return switch (Rejoin.advertise(world, leave.former())) {
            case AdvertiseAddress.Unusable address -> Rejoin.without(address);
            case AdvertiseAddress.Usable(InetAddress address) ->
                step(new Call.Join(leave.former(), leave.setup().addresses(), address, agents()), "");
        };
    }

    /** It may be left from an even earlier node on this host. */
    private boolean writes(TaskContainer task) {
        return world.memory().tasks().services().stream()
                .anyMatch(one -> one.spec().localData() && one.spec().id().equals(task.serviceId()));
    }

    private List<String> agents() {
        Leaders leaders = Leaders.of(world, leave.former());
        boolean late = !left.ended().isWithin(NEWEST_COPY_ONLY, world.now());
        // An old copy with one manager will be discarded, unless a second one joins it.
        List<String> agents = leaders.all().stream()
                .filter(copy -> copy.lineage().epoch() >= leave.epoch()
                        || (late && copy.lineage().epoch() >= leave.former().epoch() && leaders.isShared(copy)))
                .map(AgentReport::agent)
                .collect(Collectors.toCollection(ArrayList::new));
        if (late) {
            // Each agent gets its turn, so that one with wrong answers can't keep this node out.
            steps.last(Action.JOIN)
                    .flatMap(last -> ((Call.Join) last.call()).agents().stream().findFirst())
                    .ifPresent(tried -> Collections.rotate(agents, -agents.indexOf(tried) - 1));
        }
        return List.copyOf(agents);
    }

    private static Plan step(Call call, String detail) {
        return new Plan.Act(call, Reason.REJOINING, detail);
    }
}
