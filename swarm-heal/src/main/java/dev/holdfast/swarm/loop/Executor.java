package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.PlanLog;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.HealEnvironment;
import dev.holdfast.swarm.sense.JoinAccess;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Executes the operations that the rules propose and the {@link Gate}, the safety checks common to all
 * rules, has admitted. Apart from the {@link DataWatchdog}, this is the only code that makes repairs. The
 * executor has no state of its own. The {@link Reconciler} calls it on a background thread for each
 * operation. An interrupt means that the agent is stopping.
 *
 * <p>Every operation takes the same steps. It is written to the journal; the queries behind it are run again;
 * the rule and the gate decide again on the fresh results (the <em>final check</em>); the operation is sent; and
 * its result is journaled.
 *
 * <p>After a forced recovery, stateful services must be pinned and absent nodes paused within seconds. In case the
 * agent fails in between, a watchdog process does both too. It is {@linkplain #startWatchdogIfNeeded started} first, so
 * that its JVM warms up while the queries run, and {@linkplain #armWatchdog armed} after the final check. Closing a
 * watchdog that was never armed stops it.
 */
final class Executor {

    private static final Logger LOG = LoggerFactory.getLogger(Executor.class);

    /** The operation is canceled if the final check is still inconclusive after this many attempts. */
    private static final int MAX_FINAL_CHECK_ATTEMPTS = 5;

    /** How long to wait for this node to become the leader after it has forced a new cluster. */
    private static final Duration LEADERSHIP_TIMEOUT = Duration.ofSeconds(60);

    /** Stands in for the watchdog when no process was started. All its methods do nothing. */
    private static final HostGateway.Watchdog NO_WATCHDOG = new HostGateway.Watchdog() {
        @Override
        public void awaitReady() {}

        @Override
        public void arm(List<Operation.ServicePin> pins) {}

        @Override
        public void close() {}
    };

    private final HealEnvironment environment;
    private final Gate gate;
    private final CurrentWorld world;
    private final QueryScheduler queries;
    private final Journal journal;
    private final QuarantineKeeper quarantine;

    Executor(
            HealEnvironment environment,
            Gate gate,
            CurrentWorld world,
            QueryScheduler queries,
            Journal journal,
            QuarantineKeeper quarantine) {
        this.quarantine = quarantine;
        this.environment = environment;
        this.gate = gate;
        this.world = world;
        this.queries = queries;
        this.journal = journal;
    }

    /** Executes an admitted action and returns its final journal entry. May block for several minutes. */
    ActionHistory.Entry run(Rule rule, Plan.Act admitted) {
        HostGateway.Watchdog watchdog;
        try {
            watchdog = startWatchdogIfNeeded(admitted);
        } catch (IOException | RuntimeException e) {
            ActionHistory.Entry entry = newEntry(environment.random().nextLong(), admitted);
            return end(entry, Result.CANCELED, watchdogUnavailable(e).labeledExplanation());
        }
        try (watchdog) {
            long id = environment.random().nextLong();
            Plan plan = journalAndRecheck(rule, id, admitted, watchdog);
            // There is no running entry if the journal could not be written.
            ActionHistory.Entry entry =
                    world.get().history().running(admitted.action()).orElseGet(() -> newEntry(id, admitted));
            if (!(plan instanceof Plan.Act confirmed)) {
                return end(entry, Result.CANCELED, plan.labeledExplanation());
            }
            if (isAgentStopping()) {
                return end(entry, Result.CANCELED, "the agent is stopping");
            }
            return executeAndJournal(confirmed, entry);
        }
    }

    private ActionHistory.Entry end(ActionHistory.Entry entry, Result result, String message) {
        if (result == Result.CANCELED && entry.action() == Action.FORCE) {
            quarantine.cancel(entry.id());
        }
        Level level = switch (result) {
            case SUCCESS -> Level.WARN;
            case FAILURE -> Level.ERROR;
            default -> Level.INFO;
        };
        LOG.atLevel(level).log("{}", PlanLog.lineForResult(entry.operation(), result, message, world.get()));
        return journal.end(entry, result, message);
    }

    private ActionHistory.Entry newEntry(long id, Plan.Act act) {
        return ActionHistory.Entry.begin(id, act, environment.clock().timestamp());
    }

    private static boolean isAgentStopping() {
        return Thread.currentThread().isInterrupted();
    }

    /** Journals the action and runs the final check. Returns the action to execute, or the reason to cancel it. */
    private Plan journalAndRecheck(Rule rule, long id, Plan.Act admitted, HostGateway.Watchdog watchdog) {
        try {
            ActionHistory.Entry journaled = journal.begin(id, admitted);
            keepAnonymousVolumes(admitted.operation());
            if (admitted.operation() instanceof Operation.Force force) {
                // This precedes the final check, which must be the last step before the call.
                Optional<String> failure = quarantine.begin(id, force);
                if (failure.isPresent() && admitted.reason() != Reason.OPERATOR_REQUEST) {
                    return new Plan.Refuse(Reason.CANNOT_QUARANTINE, failure);
                }
            }
            refreshQueries(rule, admitted);
            try {
                // Only the pins are so urgent that the forced recovery must wait for the watchdog.
                if (!requiredPins(admitted).isEmpty()) {
                    watchdog.awaitReady();
                }
            } catch (IOException e) {
                return mayRunWithoutWatchdog(admitted) ? finalCheck(rule, journaled) : watchdogUnavailable(e);
            }
            Plan finalPlan = finalCheck(rule, journaled);
            return armWatchdog(watchdog, admitted, finalPlan);
        } catch (IOException e) {
            return new Plan.Refuse(Reason.STATE_NOT_SAVED, e.toString());
        } catch (RuntimeException e) {
            return new Plan.Refuse(Reason.CALL_FAILED, e.toString());
        }
    }

    private ActionHistory.Entry executeAndJournal(Plan.Act act, ActionHistory.Entry entry) {
        LOG.warn("{}", PlanLog.lineFor(act, world.get()));
        List<Manager> managersBefore = world.get().managers();
        ApiReply<String> reply = tryExecute(act.operation());
        Outcome outcome = Outcome.of(reply);
        if (act.action() == Action.FORCE) {
            try {
                outcome = verifyLeadership(reply, managersBefore);
            } catch (RuntimeException e) {
                outcome = Outcome.of(failure(e));
            }
        }
        // Docker continues a request even after the agent stops waiting for it, so an interrupt is not a failure.
        Result failureResult = isAgentStopping() ? Result.UNKNOWN : Result.FAILURE;
        return end(entry, outcome.succeeded() ? Result.SUCCESS : failureResult, outcome.message());
    }

    /** Whether an operation took effect, and the message for its journal entry. */
    private record Outcome(boolean succeeded, String message) {
        static Outcome of(ApiReply<String> reply) {
            return new Outcome(reply instanceof ApiReply.Ok<String>, reply.describe());
        }
    }

    /**
     * Starts a watchdog if the action is a forced recovery that endangers data. Throws if that fails and the action must
     * not run without one.
     */
    private HostGateway.Watchdog startWatchdogIfNeeded(Plan.Act admitted) throws IOException {
        boolean mayNeedPauses = admitted.action() == Action.FORCE
                && world.get().persistentState().taskMap().services().stream()
                        .anyMatch(service -> service.spec().localData());
        if (requiredPins(admitted).isEmpty() && !mayNeedPauses) {
            return NO_WATCHDOG;
        }
        try {
            return environment.host().startDataWatchdog();
        } catch (IOException | RuntimeException e) {
            if (mayRunWithoutWatchdog(admitted)) {
                return NO_WATCHDOG;
            }
            throw e;
        }
    }

    /** Hands the final plan's pins, if any, to the watchdog. Returns that plan, or the reason to cancel it. */
    private static Plan armWatchdog(HostGateway.Watchdog watchdog, Plan.Act admitted, Plan finalPlan) {
        List<Operation.ServicePin> pins = requiredPins(finalPlan);
        if (!(finalPlan instanceof Plan.Act) || isAgentStopping()) {
            return finalPlan;
        }
        if (requiredPins(admitted).isEmpty() && !pins.isEmpty()) {
            // The need for pins arose during the final check, so no watchdog is ready. The next attempt will wait for
            // one.
            return new Plan.Refuse(Reason.STALE_EVIDENCE, "a service now needs to be pinned first");
        }
        try {
            watchdog.arm(pins);
        } catch (RuntimeException e) {
            return mayRunWithoutWatchdog(admitted) ? finalPlan : watchdogUnavailable(e);
        }
        return finalPlan;
    }

    /**
     * A forced recovery that needs pins may proceed without the watchdog only if an operator has requested it with
     * {@code holdfast heal now}.
     */
    private static boolean mayRunWithoutWatchdog(Plan.Act act) {
        return requiredPins(act).isEmpty() || act.reason() == Reason.OPERATOR_REQUEST;
    }

    private static Plan watchdogUnavailable(Exception cause) {
        return new Plan.Refuse(
                Reason.NO_PIN_WATCHDOG,
                cause.getMessage() + "; holdfast heal now forces a new cluster without the watchdog");
    }

    private static List<Operation.ServicePin> requiredPins(Plan plan) {
        return plan instanceof Plan.Act act && act.operation() instanceof Operation.Force force
                ? force.pins()
                : List.of();
    }

    /**
     * Preserves the anonymous volumes that Docker would delete together with their containers. Forcing a new cluster
     * or leaving the Swarm replaces all of this node's tasks, a restart of a service replaces its own, and a restart of
     * Docker removes the containers that were started with {@code --rm}. This step is slow, so it precedes the final
     * check.
     */
    private void keepAnonymousVolumes(Operation operation) {
        List<Optional<String>> outcomes = switch (operation) {
            case Operation.Force _, Operation.Leave _ -> keepVolumesOfTasks(_ -> true);
            case Operation.StartService(String id) ->
                keepVolumesOfTasks(task -> task.serviceId().equals(id));
            case Operation.RestartDocker restart ->
                environment
                        .threads()
                        .map(
                                restart.containers().stream()
                                        .filter(StandaloneContainer::isDeletedByRestart)
                                        .toList(),
                                container -> keepVolumes(container.id(), container.name()));
            default -> List.of();
        };
        outcomes.stream().flatMap(Optional::stream).forEach(outcome -> journal.note("unnamed-volumes", outcome));
    }

    private List<Optional<String>> keepVolumesOfTasks(Predicate<TaskContainer> isReplaced) {
        List<TaskContainer> tasks = world.get().containers().stream()
                .filter(isReplaced.and(TaskContainer::hasAnonymousVolume))
                .toList();
        return environment.threads().map(tasks, task -> keepVolumes(task.containerId(), task.service()));
    }

    private Optional<String> keepVolumes(String containerId, String owner) {
        ApiReply<Optional<String>> reply = environment.services().keepVolumes(containerId, owner);
        if (reply instanceof ApiReply.Ok<Optional<String>>(var removalCommand)) {
            return removalCommand.map(
                    command -> "the anonymous volumes of %s are kept in a stopped container. To delete them: %s"
                            .formatted(owner, command));
        }
        return Optional.of("the anonymous volumes of " + owner + " could not be kept: " + reply.describe());
    }

    /** Returns the journaled action if the rule and the gate still admit it, otherwise the reason to cancel it. */
    private Plan finalCheck(Rule rule, ActionHistory.Entry journaled) throws IOException {
        ActionHistory.Entry entry = journaled;
        Plan cancellation =
                new Plan.Refuse(Reason.STALE_EVIDENCE, "the Swarm's state kept changing during the final safety check");
        for (int attempt = 0; attempt < MAX_FINAL_CHECK_ATTEMPTS; attempt++) {
            checkForMissedUpdate(rule, entry.act());
            World current = world.get();
            Plan plan = gate.decide(rule, current);
            if (plan instanceof Plan.Act act && act.isSameDecision(entry.act())) {
                if (act.operation().equals(entry.operation())) {
                    return act;
                }
                // The arguments have changed. Journaling them takes time, so the check is repeated afterward.
                entry = journal.amend(entry, act);
            } else if (plan.reason() == Reason.STALE_EVIDENCE) {
                // Some results became too old while slower queries were still running.
                queries.runAll(Gate.staleQueries(entry.act(), rule, current));
            } else if (hasPriorityOverConflictingPeer(plan, current)) {
                // The peer's own final check will cancel its action, so wait for that.
                boolean interrupted = !environment.clock().sleepOneSecond();
                if (interrupted) {
                    return plan;
                }
                cancellation = plan;
                refreshQueries(rule, entry.act());
            } else if (plan instanceof Plan.Act) {
                // The rule now proposes a different action, which needs a journal entry of its own.
                return cancellation;
            } else {
                return plan;
            }
        }
        return cancellation;
    }

    /**
     * Rechecks whether the tasks of a node that is about to be activated are up to date, if the rule depends on that.
     * A deploy can update a global service while the other queries run, and Docker cannot make a node update
     * conditional on a service's version. This must therefore be the last query before the activation.
     */
    private void checkForMissedUpdate(Rule rule, Plan.Act act) {
        if (act.operation() instanceof Operation.Activate(String nodeId)) {
            Query<?> query = new Query.ListUpToDateTasks(nodeId);
            if (rule.pollRequests(world.get()).stream()
                    .anyMatch(request -> request.query().equals(query))) {
                queries.run(query);
            }
        }
    }

    /**
     * Returns whether a peer has announced an action at the same time as this host, and is the one that must back
     * off. The gate blocks both hosts. It imposes a backoff only on the host with the higher node ID; the other
     * host's wait ends at once.
     */
    private static boolean hasPriorityOverConflictingPeer(Plan plan, World current) {
        if (plan instanceof Plan.Wait wait && wait.reason() == Reason.OTHER_HOST_ACTING) {
            boolean thisHostMustBackOff = current.now().isBefore(wait.until());
            return !thisHostMustBackOff;
        }
        return false;
    }

    /** Reruns the action's queries. Docker is polled last, since a leader may be elected during the other queries. */
    private void refreshQueries(Rule rule, Plan.Act act) {
        Set<Query<?>> required = new LinkedHashSet<>();
        Gate.pollRequests(act, rule, world.get()).forEach(request -> required.add(request.query()));
        boolean needsPoll = required.remove(new Query.PollDocker());
        queries.runAll(List.copyOf(required));
        if (needsPoll) {
            queries.run(new Query.PollDocker());
        }
    }

    private ApiReply<String> tryExecute(Operation operation) {
        try {
            return execute(operation, world.get());
        } catch (RuntimeException e) {
            return failure(e);
        }
    }

    private static ApiReply<String> failure(RuntimeException e) {
        return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, e.toString());
    }

    private ApiReply<String> execute(Operation operation, World current) {
        return switch (operation) {
            case Operation.Force force -> environment.swarm().forceNewCluster(force.request());

            // Repairs after a forced recovery.
            case Operation.Drain drain ->
                changeNodes(drain.nodeIds(), id -> environment.administration().setDrained(id, true));
            case Operation.Pause pause -> changeNodes(pause.nodeIds(), environment.administration()::pause);
            case Operation.Snapshot _ -> environment.administration().triggerRaftSnapshot();
            case Operation.Activate node -> environment.administration().setDrained(node.subject(), false);
            case Operation.StopContainer container -> environment.services().stop(container.subject());
            case Operation.ClearAttachment container -> environment.services().clearAttachment(container.subject());
            case Operation.StartContainer container -> environment.services().start(container.subject());
            case Operation.StartService service -> environment.services().forceUpdate(service.subject());
            case Operation.Requeue(String id, boolean add) ->
                environment.services().setRequeueConstraint(id, add);
            case Operation.RestartDocker _ ->
                environment.host().restartDocker(current.config().heal().restartCommand());

            // Kernel networking.
            case Operation.Reconnect stalled -> environment.host().resetStalledConnections(stalled.manager());
            case Operation.RemoveLink link -> environment.host().removeLink(link.index());

            // Rejoining this node.
            case Operation.Leave _, Operation.AbortJoin _ ->
                environment.administration().leave();
            case Operation.Join join -> join(join);
            case Operation.Label label ->
                environment.administration().copyNodeSettings(label.formerId(), label.subject());
            case Operation.Attach attach -> environment.administration().attach(attach.attachment());
            // This operation exists only for its journal entry, which marks the rejoin as finished.
            case Operation.EndRejoin _ -> new ApiReply.Ok<>("done");

            // Other nodes.
            case Operation.Demote node -> environment.administration().demote(node.subject());
            case Operation.Remove node -> environment.administration().removeNode(node.subject());

            // Pinning stateful services.
            case Operation.Pin pin ->
                applyToAll(
                        pin.pins(),
                        servicePin -> environment.services().pin(servicePin.serviceId(), servicePin.host()));
            case Operation.Unpin unpin ->
                applyToAll(unpin.pins(), servicePin -> environment.services().unpin(servicePin.serviceId()));
        };
    }

    /**
     * Determines the outcome of a forced recovery from whether this node becomes the leader, because Docker can return
     * an error although it has formed the new cluster.
     */
    private Outcome verifyLeadership(ApiReply<String> reply, List<Manager> managersBefore) {
        // After a 4xx status, nothing continues in the background, so there is no leader to wait for. One poll is still
        // needed, because Docker applies the cluster's settings only after it has formed the new cluster
        // (initClusterSpec in Moby), and may reject them then.
        boolean rejected = reply instanceof ApiReply.Refused<String> refused && refused.status() / 100 == 4;
        Duration timeout = rejected ? Duration.ZERO : LEADERSHIP_TIMEOUT;
        boolean isLeader = environment
                .clock()
                .await(() -> queries.run(new Query.PollDocker()).snapshot().selfIsLeader(), timeout);
        SwarmSnapshot snapshot = world.get().docker().snapshot().orElseThrow();
        String text = reply.describe() + "; state afterward: " + snapshot.state() + ", " + snapshot.detail();
        // After an error, this node may simply have won an ordinary election. Only a forced recovery removes members
        // from Raft, so check for that. A member count of one is not required, because another manager may already have
        // joined.
        List<String> members = snapshot.managers().stream().map(Manager::id).toList();
        boolean removedMembers =
                members.size() == 1 || managersBefore.stream().anyMatch(old -> !members.contains(old.id()));
        boolean forced = isLeader && (reply instanceof ApiReply.Ok<String> || removedMembers);
        return rejected && !forced ? Outcome.of(reply) : new Outcome(forced, text);
    }

    /**
     * Applies the change to all pins in parallel, as Swarm is about to reschedule. Returns the first failure, if
     * any.
     */
    private ApiReply<String> applyToAll(
            List<Operation.ServicePin> pins, Function<Operation.ServicePin, ApiReply<String>> change) {
        List<ApiReply<String>> replies = environment.threads().map(pins, change);
        for (ApiReply<String> reply : replies) {
            if (!(reply instanceof ApiReply.Ok<String>)) {
                return reply;
            }
        }
        return replies.isEmpty() ? new ApiReply.Ok<>("done") : replies.getLast();
    }

    private ApiReply<String> join(Operation.Join join) {
        OwnNode former = join.formerNode();
        return switch (JoinAccess.request(environment, former, join.agents())) {
            case JoinAccess.Denied(Plan plan) -> new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, plan.explanation());
            case JoinAccess.Granted access ->
                environment
                        .administration()
                        .join(new SwarmAdministration.JoinRequest(
                                access.token(),
                                access.managers(),
                                join.advertiseAddress(),
                                former.port(),
                                former.availability() == Availability.UNKNOWN
                                        ? Optional.empty()
                                        : Optional.of(former.availability()),
                                join.addresses()));
        };
    }

    /** Changes the nodes in turn, and stops at the first failure. */
    private ApiReply<String> changeNodes(List<String> nodeIds, Function<String, ApiReply<String>> change) {
        ApiReply<String> reply = new ApiReply.Ok<>("done");
        for (String id : nodeIds) {
            reply = change.apply(id);
            if (!(reply instanceof ApiReply.Ok<String>)) {
                break;
            }
        }
        return reply;
    }
}
