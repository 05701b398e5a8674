package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.Evidence;
import dev.holdfast.swarm.core.services.CheckSchedule;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lists the queries that the agent polls regardless of any {@link Rule}, to keep its persistent state, its
 * report to the other agents and its status current. The intervals are long in a healthy cluster and shrink at
 * signs of trouble.
 */
public final class Watch {

    private static final Duration URGENT_INTERVAL = Duration.ofSeconds(1);
    private static final Duration FAST_INTERVAL = Duration.ofSeconds(2);
    private static final Duration NORMAL_INTERVAL = Duration.ofSeconds(6);

    /**
     * Interval for the services and the disk. A task that moves between two other hosts causes no Docker event here.
     */
    private static final Duration SLOW_INTERVAL = Duration.ofSeconds(15);

    /** Interval for data that rarely changes, or whose changes Docker announces with events. */
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(1);

    /** How long polling stays fast after a sign of trouble. Docker detects the loss of a host within this time. */
    private static final Duration TROUBLE_WINDOW = Duration.ofMinutes(1);

    private Watch() {}

    /** Returns the queries to poll now, each with its interval. */
    public static List<Need> needs(World world) {
        boolean canWrite = world.answer(new Question.Disk()).equals(Optional.of(Storage.WELL));
        List<Need> requests = new ArrayList<>();
        requests.add(new Need(new Question.Poll(), swarmStateInterval(world)));
        requests.add(new Need(new Question.Disk(), canWrite ? SLOW_INTERVAL : NORMAL_INTERVAL));
        if (!world.nodeId().isEmpty()) {
            requests.add(new Need(new Question.Containers(), containersInterval(world)));
        }
        if (world.hasLeader()) {
            requests.add(new Need(new Question.Services(), mayMoveTasks(world) ? FAST_INTERVAL : SLOW_INTERVAL));
        }
        if (world.hasLeader() || (canWrite && isCertainlyNotManager(world))) {
            // A manager saves the join tokens for a later rejoin, and any other node deletes them.
            Question<Boolean> tokensSynced = new Question.JoinTokensSynced(world.hasLeader());
            requests.add(
                    new Need(tokensSynced, world.answer(tokensSynced).orElse(false) ? IDLE_INTERVAL : NORMAL_INTERVAL));
        }
        requests.addAll(CheckSchedule.needs(world));
        requests.addAll(Evidence.watched(world));
        requests.addAll(world.memory().absence().needs(world));
        requests.addAll(world.timers().partition().needs(world));
        return requests;
    }

    /**
     * Returns whether this node is certainly not a manager. Docker also reports a manager that has dropped out or is
     * rejoining as a worker or inactive, so the saved role and the journal must agree.
     */
    private static boolean isCertainlyNotManager(World world) {
        boolean worker = world.engine().is(SwarmState.WORKER)
                && !world.memory().roles().own().manager();
        return (worker || world.engine().is(SwarmState.INACTIVE))
                && world.history().running().isEmpty()
                && Rejoining.of(world).isEmpty();
    }

    /** Polls fast after a container event, because Docker still lists a container for some seconds after its exit. */
    private static Duration containersInterval(World world) {
        if (world.answers()
                .hasChangedSince(new Question.Containers(), world.now().minus(NORMAL_INTERVAL))) {
            return FAST_INTERVAL;
        }
        return world.value(new Question.Containers()).isPresent() ? IDLE_INTERVAL : NORMAL_INTERVAL;
    }

    private static boolean mayMoveTasks(World world) {
        return Stream.of(Question.Change.NODE, Question.Change.SERVICE)
                .map(world.answers().changes()::get)
                .anyMatch(changed -> changed != null && changed.isWithin(SLOW_INTERVAL, world.now()));
    }

    /**
     * Returns the interval for Docker's Swarm state. Docker emits no event when the leader is lost, so the other
     * agents' reports, or their absence, serve as the early warning.
     */
    private static Duration swarmStateInterval(World world) {
        return switch (world.engine().state()) {
            case null -> URGENT_INTERVAL;
            case NO_LEADER -> world.role().isMaster() ? URGENT_INTERVAL : FAST_INTERVAL;
            case ELECTING, STARTING -> FAST_INTERVAL;
            default -> hasRecentTrouble(world) ? FAST_INTERVAL : NORMAL_INTERVAL;
        };
    }

    private static boolean hasRecentTrouble(World world) {
        Moment now = world.now();
        Timed<Engine.Reading> poll = world.engine().poll();
        Moment masterSince = world.role().masterSince();
        boolean dockerStateChanged = poll != null && poll.since().isWithin(TROUBLE_WINDOW, now);
        boolean becameMaster = masterSince != null && masterSince.isWithin(TROUBLE_WINDOW, now);
        boolean acted = world.history().hasChangedSince(now.minus(TROUBLE_WINDOW));
        return dockerStateChanged
                || becameMaster
                || acted
                || world.hosts().all().stream()
                        .anyMatch(host -> host.heard().isWithin(TROUBLE_WINDOW, now) && isInTrouble(host, now));
    }

    private static boolean isInTrouble(Hosts.Host host, Moment now) {
        return !host.heard().isWithin(Hosts.PRESENT, now)
                || host.report().runsWithoutLeader()
                || (host.engineDown() != null && host.engineDown().isWithin(TROUBLE_WINDOW, now));
    }
}
