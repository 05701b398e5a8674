package dev.holdfast.swarm.core.recovery;

import java.time.Duration;

/** The durations of a recovery. It ends at the latest after {@link dev.holdfast.swarm.core.world.Outcomes#MAX_AGE}. */
final class Timing {
    /** Swarm replaces the tasks that a force has stopped within this time. */
    static final Duration RESCHEDULE = Duration.ofMinutes(1);

    /** A task or container that stops or starts within this time after a step does so because of that step. */
    static final Duration SIDE_EFFECTS = Duration.ofMinutes(3);

    /**
     * For this long after a force, a lost node is drained, and a service that has started with an empty volume
     * is moved back. Another host's pins are left alone for as long.
     */
    static final Duration AFTERMATH = Duration.ofMinutes(5);

    /** A step that takes longer no longer holds up the later ones, so that no node stays drained forever. */
    static final Duration STEP = Duration.ofSeconds(90);

    /** Swarm gives up a node after three missed heartbeats, which are up to 5.5 s apart. */
    static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(18);

    /** Most nodes find a new leader within this time. It gives up the others after 30 s. */
    static final Duration REGISTRATION = Duration.ofSeconds(15);

    /** Time for Swarm to place a pending task on a node that has become available. */
    static final Duration SCHEDULING = Duration.ofSeconds(10);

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

    /** The same for a manager, which was measured to need up to 77 s. */
    static final Duration MANAGER_GOSSIP = Duration.ofSeconds(90);

    /** The same for a cordoned node without tasks. It is short because services wait, and a restart stops no task. */
    static final Duration IDLE_NODE_GOSSIP = Duration.ofSeconds(10);
    /** Time for Docker to open its gossip port after its node has become ready. */
    static final Duration GOSSIP_START = Duration.ofSeconds(5);
    /** Agents report every second, so an agent has missed a report after this time. */
    static final Duration REPORT_OVERDUE = Duration.ofSeconds(2);

    /** How long the journal explains a stopped task. */
    static final Duration RETENTION = Duration.ofDays(30);

    static final Duration POLL_URGENT = Duration.ofMillis(500);
    static final Duration POLL_FAST = Duration.ofSeconds(1);
    static final Duration POLL_NORMAL = Duration.ofSeconds(3);
    static final Duration POLL_SLOW = Duration.ofSeconds(15);
    static final Duration POLL_IDLE = Duration.ofMinutes(1);

    private Timing() {}
}
