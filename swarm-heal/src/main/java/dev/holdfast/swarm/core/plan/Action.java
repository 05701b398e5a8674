package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The kinds of change that Holdfast makes to Docker and the kernel, each with the scope, rate limit and risks that the
 * gate (the safety checks before every action) enforces for it. An {@link Operation} is an action with its arguments.
 *
 * <p>The comments on the constants also appear in the user reference. There, a "pin" is a placement constraint that
 * keeps a service on the node with its data.
 *
 * <p>Most actions are steps of one of two procedures:
 *
 * <ul>
 *   <li>A quorum recovery forces a new cluster. That breaks the overlay networks, so the agent then drains nodes,
 *       restarts Docker, reactivates the nodes, and restores the containers and services that these steps disturbed.
 *   <li>A rejoin brings back a manager that has dropped out. Its host leaves the Swarm, joins as a new node, and
 *       restores its labels and network attachments. The old node is demoted and removed.
 * </ul>
 */
public enum Action implements LabeledEnum {
    /** Forces a new cluster after the quorum is lost, which makes this node the only manager. */
    FORCE(Operation.Force.class, Scope.CLUSTER, new Limit(30, Duration.ZERO), Step.BEGINS, Risk.STOPS_TASKS),

    // After a forced recovery, and when a node returns.
    /** Drains the lost nodes, or a node whose Docker daemon is about to be restarted. */
    DRAIN(Operation.Drain.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES, Risk.STOPS_TASKS),
    /**
     * Pauses a node that has local data while it is unreachable or during a recovery, so that Swarm assigns it no new
     * tasks. Its running tasks are not affected.
     */
    PAUSE(Operation.Pause.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /**
     * Triggers a Raft snapshot by briefly setting the Swarm's snapshot interval to 1. The snapshot avoids an additional
     * leader election after Docker restarts.
     */
    SNAPSHOT(Operation.Snapshot.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /**
     * Restarts Docker on the host that forced a new cluster, on a node that has lost its overlay networks, or on a
     * manager that hangs during shutdown.
     */
    RESTART_DOCKER(
            Operation.RestartDocker.class,
            Scope.CLUSTER,
            new Limit(30, Duration.ofSeconds(2)),
            Step.CONTINUES,
            Risk.STOPS_TASKS,
            Risk.SUSPENDS_VOTE),
    /** Reactivates a node that Holdfast drained or paused, once the node's old tasks have stopped. */
    ACTIVATE(Operation.Activate.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /**
     * Makes Docker forget a standalone container's timed-out attempt to attach to an overlay network. Docker would
     * otherwise start the container with an IP address that may belong to a task.
     */
    CLEAR_ATTACHMENT(
            Operation.ClearAttachment.class, Scope.DOCKER, new Limit(20, Duration.ofSeconds(2)), Step.CONTINUES),
    /**
     * Starts a standalone container that was left stopped by a restart of Docker, or that Docker failed to start
     * because the Swarm had no leader yet or the node was paused or drained.
     */
    START_CONTAINER(Operation.StartContainer.class, Scope.DOCKER, new Limit(20, Duration.ofSeconds(2)), Step.CONTINUES),
    /**
     * Stops a previously stopped container that a Docker restart has started, or a task that is still running after
     * its node left the Swarm.
     */
    STOP_CONTAINER(Operation.StopContainer.class, Scope.DOCKER, new Limit(20, Duration.ofSeconds(2)), Step.CONTINUES),
    /**
     * Restarts a service that a recovery stopped and that Swarm does not start again, a service whose name no longer
     * resolves after a restart of Docker, or one whose overlay IP address is also used on the other side of a
     * split-brain.
     */
    START_SERVICE(
            Operation.StartService.class,
            Scope.DOCKER,
            new Limit(6, Duration.ofSeconds(10)),
            Step.CONTINUES,
            Risk.STARTS_TASKS),
    /**
     * Makes Swarm schedule tasks that are stuck in the pending state, by adding and then removing a constraint that
     * every node satisfies.
     */
    REQUEUE(
            Operation.Requeue.class,
            Scope.DOCKER,
            new Limit(60, Duration.ofSeconds(2)),
            Step.CONTINUES,
            Risk.STARTS_TASKS),

    // The kernel.
    /** Resets Docker's stalled TCP connections to a manager that is reachable again. */
    RECONNECT(Operation.Reconnect.class, Scope.KERNEL, Limit.perHour(20), Step.BEGINS),
    /** Deletes a VXLAN interface that Docker has leaked, which would keep tasks on its network from starting. */
    REMOVE_LINK(Operation.RemoveLink.class, Scope.KERNEL, Limit.perHour(3), Step.BEGINS),

    // This node.
    /** Makes a manager that has dropped out of the cluster leave the Swarm, so that it can rejoin. */
    LEAVE(Operation.Leave.class, Scope.CLUSTER, Limit.perHour(3), Step.BEGINS, Risk.STOPS_TASKS, Risk.SUSPENDS_VOTE),
    /** Joins the Swarm again after leaving it. */
    JOIN(Operation.Join.class, Scope.DOCKER, Limit.perHour(12), Step.CONTINUES),
    /** Aborts an attempt to join the Swarm that is stuck. */
    ABORT_JOIN(Operation.AbortJoin.class, Scope.DOCKER, Limit.perHour(12), Step.CONTINUES),
    /** Copies the labels and availability of a rejoined host's old node to its new node. */
    LABEL(Operation.Label.class, Scope.DOCKER, new Limit(10, Duration.ofSeconds(2)), Step.CONTINUES),
    /** Reconnects a container to its overlay network after its host has rejoined. */
    ATTACH(Operation.Attach.class, Scope.DOCKER, new Limit(10, Duration.ofSeconds(2)), Step.CONTINUES),
    /** Records in the journal that a rejoin is complete. It changes nothing in Docker. */
    END_REJOIN(Operation.EndRejoin.class, Scope.DOCKER, Limit.perHour(6), Step.CONTINUES),

    // Other nodes.
    /** Demotes a lost manager to a worker, so that it no longer counts toward the quorum. */
    DEMOTE(Operation.Demote.class, Scope.CLUSTER, Limit.perHour(3), Step.BEGINS, Risk.CHANGES_MANAGERS),
    /** Removes the old node entry of a host that has rejoined the Swarm. */
    REMOVE(Operation.Remove.class, Scope.DOCKER, Limit.perHour(3), Step.BEGINS),

    // Data.
    /** Temporarily pins stateful services to the hosts that have their data, in a recovery or when a host is lost. */
    PIN(Operation.Pin.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /** Removes the temporary pins. This is coordinated across the cluster, because another host may rely on them. */
    UNPIN(Operation.Unpin.class, Scope.CLUSTER, Limit.perHour(20), Step.CONTINUES),
    ;

    /** How far the effect of an action reaches, which determines the coordination that it needs. */
    public enum Scope implements LabeledEnum {
        /** The action changes only this host's networking, so it may run even while Docker hangs. */
        KERNEL,
        /** The action calls the Docker daemon, and is safe while other hosts act at the same time. */
        DOCKER,
        /** The action affects the whole cluster, so only one host may act at a time. */
        CLUSTER
    }

    /** The position of an action in a multi-step procedure. */
    public enum Step {
        /** The action starts a procedure. */
        BEGINS,
        /** The action usually continues a started procedure, so it is retried sooner, and a failure is reported. */
        CONTINUES
    }

    /** A possible harmful side effect of an action. The gate has a check for each risk. */
    public enum Risk implements LabeledEnum {
        /** The action stops tasks, which Swarm may restart on another node without their data. */
        STOPS_TASKS,
        /** The action creates new tasks for a service, which Swarm may place on any node. */
        STARTS_TASKS,
        /** The action temporarily takes this manager's vote out of the Raft quorum. */
        SUSPENDS_VOTE,
        /** The action changes the set of managers, and with it the size of the quorum. */
        CHANGES_MANAGERS
    }

    /**
     * The rate limit of an action, which applies per host and per {@linkplain Operation#subject subject}.
     *
     * @param perHour the maximum number of executions within an hour
     * @param backoff the delay after a failure, which doubles with each consecutive failure, four times at most
     */
    public record Limit(int perHour, Duration backoff) {
        /**
         * The limit for steps that must finish before Swarm's scheduler acts. It is high enough that retries can
         * continue for as long as Docker rejects the call.
         */
        private static final Limit URGENT = new Limit(480, Duration.ofMillis(500));

        private static final Duration DEFAULT_BACKOFF = Duration.ofSeconds(30);

        static Limit perHour(int times) {
            return new Limit(times, DEFAULT_BACKOFF);
        }
    }

    private static final Map<Class<?>, Action> BY_OPERATION_TYPE =
            Stream.of(values()).collect(Collectors.toMap(Action::operationType, action -> action));

    private final Class<? extends Operation> operationType;
    private final Scope scope;
    private final Step step;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Limit limit;

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<Risk> risks;

    Action(Class<? extends Operation> operationType, Scope scope, Limit limit, Step step, Risk... risks) {
        this.operationType = operationType;
        this.scope = scope;
        this.limit = limit;
        this.step = step;
        this.risks = List.of(risks);
    }

    static Action of(Operation operation) {
        return Objects.requireNonNull(BY_OPERATION_TYPE.get(operation.getClass()));
    }

    /**
     * Returns whether this action may begin while the other one is running. A call for a single container can take
     * half a minute, whereas a pin or a pause must be in place before Swarm's scheduler acts.
     */
    public boolean mayOvertake(Action running) {
        return switch (running) {
            case CLEAR_ATTACHMENT, START_CONTAINER, STOP_CONTAINER, ATTACH -> this == PIN || this == PAUSE;
            default -> false;
        };
    }

    public Class<? extends Operation> operationType() {
        return operationType;
    }

    public Scope scope() {
        return scope;
    }

    public Limit limit() {
        return limit;
    }

    public Step step() {
        return step;
    }

    public List<Risk> risks() {
        return risks;
    }
}
