package dev.holdfast.swarm.core.recovery;

import java.time.Duration;

/** The durations of a recovery. It ends at the latest after {@link dev.holdfast.swarm.core.world.Outcomes#MAX_AGE}. */
final class Timing {
    /** Swarm replaces the tasks that a force has stopped within this time. */
    static final Duration RESCHEDULE = Duration.ofMinutes(1);

    /** A task or container that stops or starts within this time after a step does so because of that step. */
    static final Duration SIDE_EFFECTS = Duration.ofMinutes(3);

    /**
     * For this long after a force, a node that goes down is drained, and a service that has started with an empty volume
     * is moved back. Another host's pins are left alone for as long.
     */
    static final Duration AFTERMATH = Duration.ofMinutes(5);

    /** A step that takes longer no longer holds up the later ones, so that no node stays drained forever. */
    static final Duration STEP = Duration.ofSeconds(90);

    /** The wait for stopping tasks, whose end Docker may never report. A restart kills them 10 s later. */
    static final Duration TASK_STOP = Duration.ofSeconds(30);

    /** The wait for stopping tasks with local data, before new ones may start on their node. */
    static final Duration WRITER_STOP = Duration.ofMinutes(5);

    /** Time for a change to show in the leader's task list. */
    static final Duration TASK_LIST_LAG = Duration.ofSeconds(15);

    /** How long a pin is kept for a pending action that may need it. */
    static final Duration PENDING_ACTION = Duration.ofMinutes(10);

    /** Time for a worker to find the healer's gossip unaided. It retries every minute. */
    static final Duration WORKER_GOSSIP = Duration.ofSeconds(65);

    /** The same for a returning manager, which was measured to need up to 77 s. */
    static final Duration MANAGER_GOSSIP = Duration.ofSeconds(90);

    /** How long the journal explains a stopped task. */
    static final Duration RETENTION = Duration.ofDays(30);

    static final Duration POLL_URGENT = Duration.ofMillis(500);
    static final Duration POLL_FAST = Duration.ofSeconds(1);
    static final Duration POLL_NORMAL = Duration.ofSeconds(3);
    static final Duration POLL_SLOW = Duration.ofSeconds(15);
    static final Duration POLL_IDLE = Duration.ofMinutes(1);

    private Timing() {}
}
