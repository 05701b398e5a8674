package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.LabelledEnum;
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
 *   <li>A heal forces a new cluster. That breaks the overlay networks, so the agent then drains nodes, restarts
 *       Docker, reactivates the nodes, and restores the containers and services that these steps disturbed.
 *   <li>A rejoin brings back a manager that has dropped out. Its host leaves the Swarm, joins as a new node, and
 *       restores its labels and network attachments. The old node is demoted and removed.
 * </ul>
 */
public enum Action implements LabelledEnum {
    /** Makes this node the only manager, after the quorum is lost. */
    FORCE(Operation.Force.class, Scope.CLUSTER, new Limit(30, Duration.ZERO), Step.BEGINS, Risk.STOPS_TASKS),

    // After a force, and when a node returns.
    /** Drains the lost nodes, and a node whose Docker is about to restart. */
    DRAIN(Operation.Drain.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES, Risk.STOPS_TASKS),
    /** Pauses a node with local data while it is away, or during a heal. Its tasks keep running. */
    PAUSE(Operation.Pause.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /** Sets the Swarm's snapshot interval to 1 and back. The snapshot saves an election after the restart. */
    SNAPSHOT(Operation.Snapshot.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /** Restarts Docker on the host that has forced, and on a node that is cut off from the overlay networks. */
    RESTART_DOCKER(
            Operation.RestartDocker.class,
            Scope.CLUSTER,
            new Limit(30, Duration.ofSeconds(2)),
            Step.CONTINUES,
            Risk.STOPS_TASKS,
            Risk.COSTS_A_VOTE),
    /** Makes a drained or paused node active again, once its old tasks have ended. */
    ACTIVATE(Operation.Activate.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /** Starts a container that the restart has left stopped, or that Docker tried before there was a leader. */
    START_CONTAINER(Operation.StartContainer.class, Scope.DOCKER, new Limit(20, Duration.ofSeconds(2)), Step.CONTINUES),
    /** Stops a stopped container that the restart has started, or a task that has outlived a leave. */
    STOP_CONTAINER(Operation.StopContainer.class, Scope.DOCKER, new Limit(20, Duration.ofSeconds(2)), Step.CONTINUES),
    /** Starts a service that healing has stopped, if Swarm does not, or whose name a restart of Docker has lost. */
    START_SERVICE(
            Operation.StartService.class,
            Scope.DOCKER,
            new Limit(6, Duration.ofSeconds(10)),
            Step.CONTINUES,
            Risk.STARTS_TASKS),
    /** Adds a constraint that every node meets, and removes it. Swarm then places the tasks that it left pending. */
    REQUEUE(
            Operation.Requeue.class,
            Scope.DOCKER,
            new Limit(60, Duration.ofSeconds(2)),
            Step.CONTINUES,
            Risk.STARTS_TASKS),

    // The kernel.
    /** Resets stalled connections to a manager that is back. */
    RECONNECT(Operation.Reconnect.class, Scope.KERNEL, Limit.perHour(20), Step.BEGINS),
    /** Deletes a VXLAN link that Docker has left behind. */
    REMOVE_LINK(Operation.RemoveLink.class, Scope.KERNEL, Limit.perHour(3), Step.BEGINS),

    // This node.
    /** Takes a manager that has dropped out off the Swarm, to join again. */
    LEAVE(Operation.Leave.class, Scope.CLUSTER, Limit.perHour(3), Step.BEGINS, Risk.STOPS_TASKS, Risk.COSTS_A_VOTE),
    /** Joins again. */
    JOIN(Operation.Join.class, Scope.DOCKER, Limit.perHour(12), Step.CONTINUES),
    /** Ends a join that hangs. */
    ABORT_JOIN(Operation.AbortJoin.class, Scope.DOCKER, Limit.perHour(12), Step.CONTINUES),
    /** Gives the new node the labels of the old one. */
    LABEL(Operation.Label.class, Scope.DOCKER, new Limit(10, Duration.ofSeconds(2)), Step.CONTINUES),
    /** Connects a container to its overlay network again. */
    ATTACH(Operation.Attach.class, Scope.DOCKER, new Limit(10, Duration.ofSeconds(2)), Step.CONTINUES),
    /** Only notes that the node is back. */
    END_REJOIN(Operation.EndRejoin.class, Scope.DOCKER, Limit.perHour(6), Step.CONTINUES),

    // Other nodes.
    /** Makes a worker of a manager that is gone. */
    DEMOTE(Operation.Demote.class, Scope.CLUSTER, Limit.perHour(3), Step.BEGINS, Risk.CHANGES_MANAGERS),
    /** Removes the old entry of a node that has joined again. */
    REMOVE(Operation.Remove.class, Scope.DOCKER, Limit.perHour(3), Step.BEGINS),

    // Data.
    /** Ties services to the hosts with their data. */
    PIN(Operation.Pin.class, Scope.DOCKER, Limit.URGENT, Step.CONTINUES),
    /** Removes these pins. It takes its turn, because another host may be relying on them. */
    UNPIN(Operation.Unpin.class, Scope.CLUSTER, Limit.perHour(20), Step.CONTINUES),
    ;

    /** How far the effect of an action reaches, which determines the coordination that it needs. */
    public enum Scope implements LabelledEnum {
        /** The action changes only this host's networking, so it may run even while Docker hangs. */
        KERNEL,
        /** The action calls the Docker daemon, and is safe while other hosts act at the same time. */
        DOCKER,
        /** The action affects the whole cluster, so only one host may act at a time. */
        CLUSTER
    }

    /** The position of an action in a multi-step procedure. */
    public enum Step {
        /** The action starts a procedure. The {@code observe} policy suppresses it. */
        BEGINS,
        /** The action continues a started procedure, so it runs even after a switch to {@code observe}. */
        CONTINUES
    }

    /** A possible harmful side effect of an action. The gate has a check for each risk. */
    public enum Risk implements LabelledEnum {
        /** The action stops tasks, which Swarm may restart on another node without their data. */
        STOPS_TASKS,
        /** The action creates new tasks for a service, which Swarm may place on any node. */
        STARTS_TASKS,
        /** The action temporarily takes this manager's vote out of the Raft quorum. */
        COSTS_A_VOTE,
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
        /** For steps that race Swarm's scheduler. The limit lets retries go on for as long as Docker rejects them. */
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
