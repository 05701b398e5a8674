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

/** What the agent finds out although no rule asks for it: for its memory, its report and its findings. */
public final class Watch {

    private static final Duration URGENT = Duration.ofSeconds(1);
    private static final Duration ALERT = Duration.ofSeconds(2);
    private static final Duration QUIET = Duration.ofSeconds(6);

    /** A task that moves between two other hosts causes no event here. */
    private static final Duration SERVICES = Duration.ofSeconds(15);

    /** For what events tell, and for what seldom changes. */
    private static final Duration SELDOM = Duration.ofMinutes(1);

    /** The loss of a host shows in the engine within this time. */
    private static final Duration UNREST = Duration.ofMinutes(1);

    private Watch() {}

    public static List<Need> needs(World world) {
        boolean canWrite = world.answer(new Question.Disk()).equals(Optional.of(Storage.WELL));
        List<Need> needs = new ArrayList<>();
        needs.add(new Need(new Question.Poll(), pollInterval(world)));
        needs.add(new Need(new Question.Disk(), canWrite ? SERVICES : QUIET));
        if (!world.nodeId().isEmpty()) {
            needs.add(new Need(new Question.Containers(), containersInterval(world)));
        }
        if (world.hasLeader()) {
            needs.add(new Need(new Question.Services(), mayMoveTasks(world) ? ALERT : SERVICES));
        }
        if (world.hasLeader() || (canWrite && isNoManager(world))) {
            Question<Boolean> tokens = new Question.JoinTokensSynced(world.hasLeader());
            needs.add(new Need(tokens, world.answer(tokens).orElse(false) ? SELDOM : QUIET));
        }
        needs.addAll(CheckSchedule.needs(world));
        needs.addAll(Evidence.watched(world));
        needs.addAll(world.memory().absence().needs(world));
        needs.addAll(world.timers().partition().needs(world));
        return needs;
    }

    /** A manager that has dropped out or is rejoining looks the same to Docker, so this needs the memory and the journal. */
    private static boolean isNoManager(World world) {
        boolean worker = world.engine().is(SwarmState.WORKER)
                && !world.memory().roles().own().manager();
        return (worker || world.engine().is(SwarmState.INACTIVE))
                && world.history().running().isEmpty()
                && Rejoining.of(world) == null;
    }

    /** The engine lists a container for some seconds after it has told of its end. */
    private static Duration containersInterval(World world) {
        if (world.answers()
                .hasChangedSince(new Question.Containers(), world.now().minus(QUIET))) {
            return ALERT;
        }
        return world.value(new Question.Containers()).isPresent() ? SELDOM : QUIET;
    }

    private static boolean mayMoveTasks(World world) {
        return Stream.of(Question.Change.NODE, Question.Change.SERVICE)
                .map(world.answers().changes()::get)
                .anyMatch(changed -> changed != null && changed.isWithin(SERVICES, world.now()));
    }

    /** No event tells that the leader is lost. But the other agents do, by their reports or by their silence. */
    private static Duration pollInterval(World world) {
        return switch (world.engine().state()) {
            case null -> URGENT;
            case NO_LEADER -> world.role().isMaster() ? URGENT : ALERT;
            case ELECTING, STARTING -> ALERT;
            default -> isRestless(world) ? ALERT : QUIET;
        };
    }

    private static boolean isRestless(World world) {
        Moment now = world.now();
        Timed<Engine.Reading> poll = world.engine().poll();
        Moment master = world.role().masterSince();
        return (poll != null && poll.since().isWithin(UNREST, now))
                || (master != null && master.isWithin(UNREST, now))
                || world.history().hasChangedSince(now.minus(UNREST))
                || world.hosts().all().stream()
                        .anyMatch(host -> host.heard().isWithin(UNREST, now) && isInTrouble(host, now));
    }

    private static boolean isInTrouble(Hosts.Host host, Moment now) {
        return !host.heard().isWithin(Hosts.PRESENT, now)
                || host.report().runsWithoutLeader()
                || (host.engineDown() != null && host.engineDown().isWithin(UNREST, now));
    }
}
