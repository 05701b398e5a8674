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
 * The only code that changes Docker. It has one slot, and one way: a line in the journal, a last look, rule and gate again, one call, and a
 * line with the result. Only the pins of a force may be finished for it, by the {@link PinWatchdog}.
 */
final class Executor {

    private static final Logger LOG = LoggerFactory.getLogger(Executor.class);

    /** If so many looks are all too slow or too early, the call is cancelled. */
    private static final int MAX_LOOKS = 5;

    /** How long a force may take to show this node as leader. */
    private static final Duration VERIFY_WITHIN = Duration.ofSeconds(60);

    private final Ports ports;
    private final Gate gate;
    private final CurrentWorld world;
    private final Senses senses;
    private final Journal journal;

    Executor(Ports ports, Gate gate, CurrentWorld world, Senses senses, Journal journal) {
        this.ports = ports;
        this.gate = gate;
        this.world = world;
        this.senses = senses;
        this.journal = journal;
    }

    /** Carries out what the gate has admitted. Blocks, for some minutes at most. {@return how it ended} */
    History.Entry run(Rule rule, Plan.Act admitted) {
        HostGateway.Watchdog started = _ -> {};
        try {
            // It loads its code during the last look.
            started = pins(admitted).isEmpty() ? started : ports.host().startPinWatchdog();
        } catch (IOException | RuntimeException e) {
            if (admitted.reason() != Reason.ORDERED) {

                History.Entry entry = History.Entry.begin(
                        ports.random().nextLong(), admitted, ports.clock().moment());
                return journal.end(entry, Result.CANCELLED, withoutWatchdog(e).withLabel());
            }
        }
        try (HostGateway.Watchdog watchdog = started) {
            return run(rule, admitted, watchdog);
        }
    }

    private History.Entry run(Rule rule, Plan.Act admitted, HostGateway.Watchdog watchdog) {
        long id = ports.random().nextLong();
        Plan plan = prepare(rule, id, admitted, watchdog);
        History.Entry entry = world.get()
                .history()
                .running()
                .orElseGet(() -> History.Entry.begin(id, admitted, ports.clock().moment()));
        if (!(plan instanceof Plan.Act act) || Thread.currentThread().isInterrupted()) {
            return journal.end(
                    entry, Result.CANCELLED, plan instanceof Plan.Act ? "the agent stops" : plan.withLabel());
        }
        LOG.warn(
                "Swarm: {}: {} [{}]", (act.kind() + " " + act.subject()).strip(), act.explanation(), act.reasonLabel());
        ApiReply<String> reply;
        try {
            reply = act.action() == Action.FORCE ? verifyLeads(tryCall(act.call())) : tryCall(act.call());
        } catch (RuntimeException e) {
            reply = failure(e);
        }
        // The engine goes on with a call that nobody waits for.
        Result failed = Thread.currentThread().isInterrupted() ? Result.UNKNOWN : Result.FAILURE;
        return journal.end(entry, reply instanceof ApiReply.Ok<String> ? Result.SUCCESS : failed, reply.text());
    }

    private static Plan withoutWatchdog(Exception cause) {
        return new Plan.Refuse(Reason.NO_PIN_WATCHDOG, cause.getMessage() + "; holdfast heal now does without it");
    }

    private static List<Call.Tie> pins(Plan plan) {
        return plan instanceof Plan.Act act && act.call() instanceof Call.Force force ? force.pins() : List.of();
    }

    private Plan prepare(Rule rule, long id, Plan.Act admitted, HostGateway.Watchdog watchdog) {
        try {
            History.Entry begun = journal.begin(id, admitted);
            if (admitted.call() instanceof Call.Force) {
                keepUnnamedVolumes();
            }
            lookAtAll(rule, admitted);
            try {
                watchdog.awaitReady();
            } catch (IOException e) {
                return admitted.reason() == Reason.ORDERED ? lastLook(rule, begun) : withoutWatchdog(e);
            }
            Plan plan = lastLook(rule, begun);
            if (pins(plan).isEmpty() || Thread.currentThread().isInterrupted()) {
                return plan;
            }
            if (pins(admitted).isEmpty()) {
                return new Plan.Refuse(Reason.STALE_EVIDENCE, "a service needs a pin now");
            }
            watchdog.arm(pins(plan));
            return plan;
        } catch (IOException e) {
            return new Plan.Refuse(Reason.STATE_NOT_SAVED, e.toString());
        } catch (RuntimeException e) {
            return new Plan.Refuse(Reason.CALL_FAILED, e.toString());
        }
    }

    /** A force deletes the unnamed volumes of this host's tasks. Keeping them takes time, so it comes before the last look. */
    private void keepUnnamedVolumes() {
        List<TaskContainer> tasks = world.get().containers().stream()
                .filter(TaskContainer::unnamedVolume)
                .toList();
        ports.threads().map(tasks, this::keepVolumes).forEach(text -> journal.note("unnamed-volumes", text));
    }

    private String keepVolumes(TaskContainer task) {
        ApiReply<String> reply = ports.services().keepVolumes(task);
        return reply instanceof ApiReply.Ok<String>(String removal)
                ? "the unnamed volumes of %s are kept in a stopped container. To delete them: %s"
                        .formatted(task.service(), removal)
                : "the unnamed volumes of " + task.service() + " could not be kept: " + reply.text();
    }

    /** {@return the act that is in the journal, if it may be done this instant; otherwise why not} */
    private Plan lastLook(Rule rule, History.Entry begun) throws IOException {
        History.Entry entry = begun;
        Plan obstacle = new Plan.Refuse(Reason.STALE_EVIDENCE, "things change faster than this host can act");
        for (int look = 0; look < MAX_LOOKS; look++) {
            World now = world.get();
            Plan plan = gate.decide(rule, now);
            if (plan instanceof Plan.Act act && act.sameAs(entry.act())) {
                if (act.call().equals(entry.call())) {
                    return act;
                }
                entry = journal.amend(entry, act);
            } else if (plan.reason() == Reason.STALE_EVIDENCE) {
                senses.askAll(Gate.stale(entry.act(), rule, now));
            } else if (plan instanceof Plan.Wait wait
                    && wait.reason() == Reason.OTHER_HOST_ACTS
                    && !now.now().isBefore(wait.until())
                    && ports.clock().pause()) {
                obstacle = plan;
                lookAtAll(rule, entry.act());
            } else {
                return plan instanceof Plan.Act ? obstacle : plan;
            }
        }
        return obstacle;
    }

    /** The engine comes last, because a leader may be elected while the others are asked. */
    private void lookAtAll(Rule rule, Plan.Act act) {
        Set<Question<?>> questions = new LinkedHashSet<>();
        Gate.needs(act, rule, world.get()).forEach(need -> questions.add(need.question()));
        boolean polls = questions.remove(new Question.Poll());
        senses.askAll(List.copyOf(questions));
        if (polls) {
            senses.ask(new Question.Poll());
        }
    }

    private ApiReply<String> tryCall(Call call) {
        try {
            return call(call, world.get());
        } catch (RuntimeException e) {
            return failure(e);
        }
    }

    private static ApiReply<String> failure(RuntimeException e) {
        return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, e.toString());
    }

    private ApiReply<String> call(Call call, World now) {
        return switch (call) {
            case Call.Force force -> ports.swarm().forceNewCluster(force.request());

            // After a force.
            case Call.Drain drain -> drain(drain.nodeIds());
            case Call.Snapshot _ -> ports.administration().snapshot();
            case Call.Activate node -> ports.administration().setDrained(node.subject(), false);
            case Call.StopContainer container -> ports.services().stop(container.subject());
            case Call.StartContainer container -> ports.services().start(container.subject());
            case Call.StartService service -> ports.services().refresh(service.subject());
            case Call.RestartEngine _ ->
                ports.host().restartEngine(now.settings().heal().restartEngine());

            // The kernel.
            case Call.Reconnect stalled -> ports.host().reset(stalled.manager());
            case Call.RemoveLink link -> ports.host().removeLink(link.index());

            // This node.
            case Call.Leave _, Call.AbortJoin _ -> ports.administration().leave();
            case Call.Join join -> join(join);
            case Call.Label label -> ports.administration().inherit(label.formerId(), label.subject());
            case Call.Attach attach -> ports.administration().attach(attach.attachment());
            case Call.EndRejoin _ -> new ApiReply.Ok<>("done");

            // Other nodes.
            case Call.Demote node -> ports.administration().demote(node.subject());
            case Call.Remove node -> ports.administration().removeNode(node.subject());

            // Data.

            case Call.Pin pin -> forEach(pin.ties(), tie -> ports.services().pin(tie.serviceId(), tie.host()));
            case Call.Unpin unpin ->
                forEach(unpin.ties(), tie -> ports.services().unpin(tie.serviceId()));
        };
    }

    /** The answer proves nothing: a force that succeeded can report an error. Only the state does. */
    private ApiReply<String> verifyLeads(ApiReply<String> answer) {
        boolean leads = ports.clock()
                .await(() -> senses.ask(new Question.Poll()).snapshot().selfIsLeader(), VERIFY_WITHIN);
        SwarmSnapshot seen = Objects.requireNonNull(world.get().engine().snapshot());
        String text = answer.text() + "; afterwards: " + seen.state() + ", " + seen.detail();
        return leads ? new ApiReply.Ok<>(text) : new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, text);
    }

    /** All at once, because Swarm does not wait. A failure stops none of the others. */
    private ApiReply<String> forEach(List<Call.Tie> ties, Function<Call.Tie, ApiReply<String>> change) {
        return ports.threads().map(ties, change).stream()
                .reduce(new ApiReply.Ok<>("done"), (first, next) -> first.then(_ -> next));
    }

    private ApiReply<String> join(Call.Join join) {
        OwnNode former = join.former();
        return switch (JoinAccess.find(ports, former, join.agents())) {
            case JoinAccess.Closed(Plan plan) -> new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, plan.explanation());
            case JoinAccess.Open open ->
                ports.administration()
                        .join(new SwarmAdministration.JoinRequest(
                                open.token(),
                                open.managers(),
                                join.advertise(),
                                former.port(),
                                former.availability(),
                                join.addresses()));
        };
    }

    private ApiReply<String> drain(List<String> nodeIds) {
        ApiReply<String> reply = new ApiReply.Ok<>("done");
        for (String id : nodeIds) {
            reply = reply.then(_ -> ports.administration().setDrained(id, true));
        }
        return reply;
    }
}
