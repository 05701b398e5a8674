package dev.holdfast.swarm.core.recovery;

import java.time.Duration;

/**
 * The timeouts and polling intervals of this package. A whole recovery is also limited by
 * {@link dev.holdfast.swarm.core.world.actions.Outcomes#MAX_AGE}.
 */
final class Timing {
    /** Swarm replaces the tasks that a forced recovery has stopped within this time. */
    static final Duration RESCHEDULE = Duration.ofMinutes(1);

    /** If a task or container stops or starts within this time after a step, the change is attributed to that step. */
    static final Duration SIDE_EFFECTS = Duration.ofMinutes(3);

    /**
     * For this long after a forced recovery, lost nodes are drained. This is also how long a manager waits before it
     * removes another host's pins.
     */
    static final Duration AFTERMATH = Duration.ofMinutes(5);

    /** The timeout of one step. After it, the later steps proceed anyway, so that no node stays drained forever. */
    static final Duration STEP = Duration.ofSeconds(90);

    /** Swarm marks a node {@code Down} after three missed heartbeats, which are up to 5.5 s apart. */
    static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(18);

    /** Most nodes register with a new leader within this time. Swarm marks the others {@code Down} after 30 s. */
    static final Duration REGISTRATION = Duration.ofSeconds(15);

    /** Time for a node that has restarted to report its lost tasks, and for Swarm to replace them. */
    static final Duration NODE_RETURN = Duration.ofSeconds(30);

    /** How long Swarm waits by default before it starts the replacement of a task. */
    static final Duration RESTART_DELAY = Duration.ofSeconds(5);

    /** How long a follower gives the leader's agent to add a pin. It must be well below {@link #RESTART_DELAY}. */
    static final Duration LEADER_PIN = Duration.ofSeconds(2);

    /** How long an urgent pin may wait for the list of services. It must be well below {@link #RESTART_DELAY}. */
    static final Duration FIRST_LISTING = Duration.ofSeconds(2);

    /** Time for Swarm to place a pending task on a node that has become available. */
    static final Duration SCHEDULING = Duration.ofSeconds(10);

    /**
     * How long to wait for tasks to stop. The wait is limited because Docker may never report that they have stopped.
     * If Docker is then restarted, it kills them after another 10 s.
     */
    static final Duration TASK_STOP = Duration.ofSeconds(30);

    /**
     * How long to wait for the old tasks of services with local data ({@link Writers}) to stop, before new tasks may
     * start on their node.
     */
    static final Duration WRITER_STOP = Duration.ofMinutes(5);

    /** Time for a change to show in the leader's task list. */
    static final Duration TASK_LIST_LAG = Duration.ofSeconds(15);

    /** How long a pin is kept for a pending action that may need it. */
    static final Duration PENDING_ACTION = Duration.ofMinutes(10);

    /**
     * Time for a worker to rejoin the gossip of the manager that has forced a new cluster, without a restart. Docker
     * retries once a minute ({@code rejoinClusterInterval} in Moby).
     */
    static final Duration WORKER_GOSSIP = Duration.ofSeconds(65);

    /** Like {@link #WORKER_GOSSIP}, but for a manager, which was measured to need up to 77 s. */
    static final Duration MANAGER_GOSSIP = Duration.ofSeconds(90);

    /**
     * Like {@link #WORKER_GOSSIP}, but for a paused or drained node without tasks. It is short because services are
     * waiting for the node, and a restart would not stop any task.
     */
    static final Duration IDLE_NODE_GOSSIP = Duration.ofSeconds(10);
    /** Time for Docker to open its gossip port after its node has become ready. */
    static final Duration GOSSIP_START = Duration.ofSeconds(5);
    /** Agents report every second, so an agent has missed a report after this time. */
    static final Duration REPORT_OVERDUE = Duration.ofSeconds(2);

    /** How long a journal entry is accepted as the explanation for a stopped task. */
    static final Duration RETENTION = Duration.ofDays(30);

    /** Time for {@code holdfast heal now} to learn the result of its forced recovery, print it and exit. */
    static final Duration COMMAND_EXIT = Duration.ofSeconds(5);

    static final Duration POLL_URGENT = Duration.ofMillis(500);
    static final Duration POLL_FAST = Duration.ofSeconds(1);
    static final Duration POLL_NORMAL = Duration.ofSeconds(3);
    static final Duration POLL_SLOW = Duration.ofSeconds(15);
    static final Duration POLL_IDLE = Duration.ofMinutes(1);

    private Timing() {}
}
