package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rule;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.JoinAccess;
import dev.holdfast.swarm.sense.Ports;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the operations that the {@link Gate} has admitted, one at a time. Apart from the {@link PinWatchdog},
 * this is the only code that changes Docker.
 *
 * <p>Every operation takes the same steps. It is written to the journal; the queries behind it are run again;
 * the rule and the gate decide again on the fresh results (the <em>final check</em>); the operation is sent; and
 * its result is journaled.
 *
 * <p>A <em>force</em> ({@code docker swarm init --force-new-cluster}) may have to be followed within seconds by
 * <em>pins</em>, placement constraints that keep services with their data. The executor then starts the watchdog
 * process first, in case the agent crashes in between.
 */
final class Executor {

    private static final Logger LOG = LoggerFactory.getLogger(Executor.class);

    /** The operation is cancelled if the final check is still inconclusive after this many attempts. */
    private static final int MAX_FINAL_CHECK_ATTEMPTS = 5;

    /** How long a force may take to show this node as leader. */
    private static final Duration LEADERSHIP_TIMEOUT = Duration.ofSeconds(60);

    private static final HostGateway.Watchdog NO_WATCHDOG = _ -> {};
    private final Ports environment;
    private final Gate gate;
    private final CurrentWorld world;
    private final Senses queries;
    private final Journal journal;

    Executor(Ports environment, Gate gate, CurrentWorld world, Senses queries, Journal journal) {
        this.environment = environment;
        this.gate = gate;
        this.world = world;
        this.queries = queries;
        this.journal = journal;
    }

    /** Executes an admitted action and returns its final journal entry. May block for several minutes. */
    History.Entry run(Rule rule, Plan.Act admitted) {
        HostGateway.Watchdog started = NO_WATCHDOG;
        try {
            if (!requiredPins(admitted).isEmpty()) {
                // The watchdog starts early, so that its JVM can warm up during the final check.
                started = environment.host().startPinWatchdog();
            }
        } catch (IOException | RuntimeException e) {
            // Only an operator's "heal now" proceeds without the watchdog.
            if (admitted.reason() != Reason.ORDERED) {
                History.Entry entry = History.Entry.begin(
                        environment.random().nextLong(),
                        admitted,
                        environment.clock().moment());
                return journal.end(
                        entry, Result.CANCELLED, watchdogUnavailable(e).withLabel());
            }
        }
        try (HostGateway.Watchdog watchdog = started) {
            return run(rule, admitted, watchdog);
        }
    }

    private History.Entry run(Rule rule, Plan.Act admitted, HostGateway.Watchdog watchdog) {
        long id = environment.random().nextLong();
        Plan plan = prepare(rule, id, admitted, watchdog);
        History.Entry entry = world.get()
                .history()
                .running()
                .orElseGet(() ->
                        History.Entry.begin(id, admitted, environment.clock().moment()));
        if (!(plan instanceof Plan.Act act) || Thread.currentThread().isInterrupted()) {
            return journal.end(
                    entry, Result.CANCELLED, plan instanceof Plan.Act ? "the agent stops" : plan.withLabel());
        }
        LOG.warn(
                "Swarm: {}: {} [{}]", (act.kind() + " " + act.subject()).strip(), act.explanation(), act.reasonLabel());
        ApiReply<String> reply;
        try {
            reply = act.action() == Action.FORCE ? verifyLeadership(tryExecute(act.call())) : tryExecute(act.call());
        } catch (RuntimeException e) {
            reply = failure(e);
        }
        // Docker continues a request even after the agent stops waiting for it, so an interrupt is not a failure.
        Result failureResult = Thread.currentThread().isInterrupted() ? Result.UNKNOWN : Result.FAILURE;
        return journal.end(entry, reply instanceof ApiReply.Ok<String> ? Result.SUCCESS : failureResult, reply.text());
    }

    private static Plan watchdogUnavailable(Exception cause) {
        return new Plan.Refuse(Reason.NO_PIN_WATCHDOG, cause.getMessage() + "; holdfast heal now does without it");
    }

    private static List<Call.Tie> requiredPins(Plan plan) {
        return plan instanceof Plan.Act act && act.call() instanceof Call.Force force ? force.pins() : List.of();
    }

    /** Journals the action and runs the final check. Returns the action to execute, or the reason to cancel it. */
    private Plan prepare(Rule rule, long id, Plan.Act admitted, HostGateway.Watchdog watchdog) {
        try {
            History.Entry journaled = journal.begin(id, admitted);
            if (admitted.call() instanceof Call.Force) {
                keepUnnamedVolumes();
            }
            refreshQueries(rule, admitted);
            try {
                watchdog.awaitReady();
            } catch (IOException e) {
                return admitted.reason() == Reason.ORDERED ? finalCheck(rule, journaled) : watchdogUnavailable(e);
            }
            Plan plan = finalCheck(rule, journaled);
            if (requiredPins(plan).isEmpty() || Thread.currentThread().isInterrupted()) {
                return plan;
            }
            if (requiredPins(admitted).isEmpty()) {
                return new Plan.Refuse(Reason.STALE_EVIDENCE, "a service needs a pin now");
            }
            watchdog.arm(requiredPins(plan));
            return plan;
        } catch (IOException e) {
            return new Plan.Refuse(Reason.STATE_NOT_SAVED, e.toString());
        } catch (RuntimeException e) {
            return new Plan.Refuse(Reason.CALL_FAILED, e.toString());
        }
    }

    /**
     * Preserves local tasks' anonymous volumes, which a force deletes. This is slow, so it precedes the final check.
     */
    private void keepUnnamedVolumes() {
        List<TaskContainer> tasks = world.get().containers().stream()
                .filter(TaskContainer::unnamedVolume)
                .toList();
        environment.threads().map(tasks, this::keepVolumes).forEach(text -> journal.note("unnamed-volumes", text));
    }

    private String keepVolumes(TaskContainer task) {
        ApiReply<String> reply = environment.services().keepVolumes(task);
        return reply instanceof ApiReply.Ok<String>(String removalCommand)
                ? "the unnamed volumes of %s are kept in a stopped container. To delete them: %s"
                        .formatted(task.service(), removalCommand)
                : "the unnamed volumes of " + task.service() + " could not be kept: " + reply.text();
    }

    /** Returns the journaled action if the rule and the gate still admit it, otherwise the reason to cancel it. */
    private Plan finalCheck(Rule rule, History.Entry journaled) throws IOException {
        History.Entry entry = journaled;
        Plan blocker = new Plan.Refuse(Reason.STALE_EVIDENCE, "things change faster than this host can act");
        for (int attempt = 0; attempt < MAX_FINAL_CHECK_ATTEMPTS; attempt++) {
            World current = world.get();
            Plan plan = gate.decide(rule, current);
            if (plan instanceof Plan.Act act && act.sameAs(entry.act())) {
                if (act.call().equals(entry.call())) {
                    return act;
                }
                // The arguments have changed. Journaling them takes time, so the check is repeated afterwards.
                entry = journal.amend(entry, act);
            } else if (plan.reason() == Reason.STALE_EVIDENCE) {
                queries.askAll(Gate.stale(entry.act(), rule, current));
            } else if (isWaitingForPeerToBackOff(plan, current)
                    && environment.clock().pause()) {
                blocker = plan;
                refreshQueries(rule, entry.act());
            } else {
                return plan instanceof Plan.Act ? blocker : plan;
            }
        }
        return blocker;
    }

    /** Returns whether a peer has announced a conflicting action, but this host has priority. */
    private static boolean isWaitingForPeerToBackOff(Plan plan, World current) {
        return plan instanceof Plan.Wait wait
                && wait.reason() == Reason.OTHER_HOST_ACTS
                && !current.now().isBefore(wait.until());
    }

    /** Reruns the action's queries. Docker is polled last, since a leader may be elected during the other queries. */
    private void refreshQueries(Rule rule, Plan.Act act) {
        Set<Question<?>> required = new LinkedHashSet<>();
        Gate.needs(act, rule, world.get()).forEach(request -> required.add(request.question()));
        boolean needsPoll = required.remove(new Question.Poll());
        queries.askAll(List.copyOf(required));
        if (needsPoll) {
            queries.ask(new Question.Poll());
        }
    }

    private ApiReply<String> tryExecute(Call operation) {
        try {
            return execute(operation, world.get());
        } catch (RuntimeException e) {
            return failure(e);
        }
    }

    private static ApiReply<String> failure(RuntimeException e) {
        return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, e.toString());
    }

    private ApiReply<String> execute(Call operation, World current) {
        return switch (operation) {
            case Call.Force force -> environment.swarm().forceNewCluster(force.request());

            // After a force.
            case Call.Drain drain -> drain(drain.nodeIds());
            case Call.Snapshot _ -> environment.administration().snapshot();
            case Call.Activate node -> environment.administration().setDrained(node.subject(), false);
            case Call.StopContainer container -> environment.services().stop(container.subject());
            case Call.StartContainer container -> environment.services().start(container.subject());
            case Call.StartService service -> environment.services().refresh(service.subject());
            case Call.RestartEngine _ ->
                environment.host().restartEngine(current.settings().heal().restartEngine());

            // The kernel.
            case Call.Reconnect stalled -> environment.host().reset(stalled.manager());
            case Call.RemoveLink link -> environment.host().removeLink(link.index());

            // This node.
            case Call.Leave _, Call.AbortJoin _ -> environment.administration().leave();
            case Call.Join join -> join(join);
            case Call.Label label -> environment.administration().inherit(label.formerId(), label.subject());
            case Call.Attach attach -> environment.administration().attach(attach.attachment());
            case Call.EndRejoin _ -> new ApiReply.Ok<>("done");

            // Other nodes.
            case Call.Demote node -> environment.administration().demote(node.subject());
            case Call.Remove node -> environment.administration().removeNode(node.subject());

            // Data.

            case Call.Pin pin ->
                applyToAll(
                        pin.ties(),
                        servicePin -> environment.services().pin(servicePin.serviceId(), servicePin.host()));
            case Call.Unpin unpin ->
                applyToAll(unpin.ties(), servicePin -> environment.services().unpin(servicePin.serviceId()));
        };
    }

    /** Judges a force by whether this node becomes the leader, because a successful force can return an error. */
    private ApiReply<String> verifyLeadership(ApiReply<String> reply) {
        boolean isLeader = environment
                .clock()
                .await(() -> queries.ask(new Question.Poll()).snapshot().selfIsLeader(), LEADERSHIP_TIMEOUT);
        SwarmSnapshot snapshot = Objects.requireNonNull(world.get().engine().snapshot());
        String text = reply.text() + "; afterwards: " + snapshot.state() + ", " + snapshot.detail();
        return isLeader ? new ApiReply.Ok<>(text) : new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, text);
    }

    /**
     * Applies the change to all pins in parallel, as Swarm is about to reschedule. Returns the first failure, if
     * any.
     */
    private ApiReply<String> applyToAll(List<Call.Tie> pins, Function<Call.Tie, ApiReply<String>> change) {
        return environment.threads().map(pins, change).stream()
                .reduce(new ApiReply.Ok<>("done"), (first, next) -> first.then(_ -> next));
    }

    private ApiReply<String> join(Call.Join join) {
        OwnNode former = join.former();
        return switch (JoinAccess.find(environment, former, join.agents())) {
            case JoinAccess.Closed(Plan plan) -> new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, plan.explanation());
            case JoinAccess.Open access ->
                environment
                        .administration()
                        .join(new SwarmAdministration.JoinRequest(
                                access.token(),
                                access.managers(),
                                join.advertise(),
                                former.port(),
                                former.availability(),
                                join.addresses()));
        };
    }

    private ApiReply<String> drain(List<String> nodeIds) {
        ApiReply<String> reply = new ApiReply.Ok<>("done");
        for (String id : nodeIds) {
            reply = reply.then(_ -> environment.administration().setDrained(id, true));
        }
        return reply;
    }
}
