package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The table of all that Holdfast does to Docker. The gate enforces each row. */
public enum Action implements LabelledEnum {
    /** {@code max-attempts} and {@code backoff} limit it further. */
    FORCE(
            Call.Force.class,
            Scope.CLUSTER,
            new Limit(30, Duration.ZERO),
            Step.BEGINS,
            Risk.STOPS_TASKS,
            Risk.EVICTS_MANAGERS),

    // After a force.
    RESTART_ENGINE(
            Call.RestartEngine.class,
            Scope.CLUSTER,
            Limit.perHour(4),
            Step.BEGINS,
            Risk.STOPS_TASKS,
            Risk.COSTS_A_VOTE),
    REVIVE_NETWORK(
            Call.ReviveNetwork.class,
            Scope.CLUSTER,
            Limit.perHour(6),
            Step.BEGINS,
            Risk.STOPS_TASKS,
            Risk.EVICTS_MANAGERS),
    START_NODE(
            Call.StartNode.class,
            Scope.CLUSTER,
            new Limit(30, Duration.ofSeconds(2)),
            Step.FINISHES,
            Risk.EVICTS_MANAGERS),
    START_CONTAINER(Call.StartContainer.class, Scope.ENGINE, Limit.perHour(4), Step.FINISHES),
    START_SERVICE(
            Call.StartService.class,
            Scope.ENGINE,
            new Limit(6, Duration.ofSeconds(10)),
            Step.BEGINS,
            Risk.STARTS_TASKS),

    // The kernel.
    RECONNECT(Call.Reconnect.class, Scope.KERNEL, Limit.perHour(20), Step.BEGINS),
    REMOVE_LINK(Call.RemoveLink.class, Scope.KERNEL, Limit.perHour(3), Step.BEGINS),

    // This node.
    LEAVE(Call.Leave.class, Scope.CLUSTER, Limit.perHour(3), Step.BEGINS, Risk.STOPS_TASKS, Risk.COSTS_A_VOTE),
    JOIN(Call.Join.class, Scope.ENGINE, Limit.perHour(12), Step.FINISHES),
    ABORT_JOIN(Call.AbortJoin.class, Scope.ENGINE, Limit.perHour(12), Step.FINISHES),
    LABEL(Call.Label.class, Scope.ENGINE, new Limit(6, Duration.ofSeconds(2)), Step.FINISHES),
    ATTACH(Call.Attach.class, Scope.ENGINE, Limit.perHour(6), Step.FINISHES),
    END_REJOIN(Call.EndRejoin.class, Scope.ENGINE, Limit.perHour(6), Step.FINISHES),

    // Other nodes.
    PROMOTE(Call.Promote.class, Scope.CLUSTER, Limit.perHour(3), Step.BEGINS, Risk.CHANGES_MANAGERS),
    DEMOTE(Call.Demote.class, Scope.CLUSTER, Limit.perHour(3), Step.BEGINS, Risk.CHANGES_MANAGERS),
    REMOVE(Call.Remove.class, Scope.ENGINE, Limit.perHour(3), Step.BEGINS),
    /** Only by order. */
    PUT_BACK(Call.PutBack.class, Scope.ENGINE, Limit.perHour(3), Step.BEGINS),

    // Data.
    PIN(Call.Pin.class, Scope.ENGINE, new Limit(60, Duration.ofMillis(250)), Step.FINISHES),
    /** It takes its turn, because another host may be relying on the pin. */
    UNPIN(Call.Unpin.class, Scope.CLUSTER, Limit.perHour(20), Step.FINISHES),
    PAUSE(Call.Pause.class, Scope.ENGINE, new Limit(20, Duration.ofSeconds(1)), Step.FINISHES),
    RESUME(Call.Resume.class, Scope.ENGINE, new Limit(20, Duration.ofSeconds(1)), Step.FINISHES),
    ;

    /** Whom an action concerns. */
    public enum Scope implements LabelledEnum {
        /** This host's network. It is done also while the engine hangs. */
        KERNEL,
        /** It does no harm if other hosts act at the same time. */
        ENGINE,
        /** One host at a time. */
        CLUSTER
    }

    /** The place of an action in its procedure. */
    public enum Step {
        BEGINS,
        /** It ends what Holdfast has begun. So it is done also after a switch to {@code observe}. */
        FINISHES
    }

    /** What can go wrong. The gate has a check for each. */
    public enum Risk implements LabelledEnum {
        /** Swarm may start them elsewhere, without their data. */
        STOPS_TASKS,
        /** The service that is its subject gets new tasks, on any host. */
        STARTS_TASKS,
        /** This manager is away for a while. */
        COSTS_A_VOTE,
        /** The quorum changes. */
        CHANGES_MANAGERS,
        /** All other managers are thrown out. */
        EVICTS_MANAGERS
    }

    /**
     * How often one host may do it to one subject.
     *
     * @param backoff the pause after a failure; it doubles with each further one
     */
    public record Limit(int perHour, Duration backoff) {
        static Limit perHour(int times) {
            return new Limit(times, Duration.ofSeconds(30));
        }
    }

    private static final Map<Class<?>, Action> BY_CALL =
            Stream.of(values()).collect(Collectors.toMap(Action::callType, action -> action));

    private final Class<? extends Call> callType;
    private final Scope scope;
    private final Step step;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Limit limit;

    @SuppressWarnings("ImmutableEnumChecker")
    private final List<Risk> risks;

    Action(Class<? extends Call> callType, Scope scope, Limit limit, Step step, Risk... risks) {
        this.callType = callType;
        this.scope = scope;
        this.limit = limit;
        this.step = step;
        this.risks = List.of(risks);
    }

    static Action of(Call call) {
        return Objects.requireNonNull(BY_CALL.get(call.getClass()));
    }

    public Class<? extends Call> callType() {
        return callType;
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
