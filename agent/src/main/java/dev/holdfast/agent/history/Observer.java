package dev.holdfast.agent.history;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Compares each snapshot with the event log and returns the new events, so a restart repeats nothing. Pure. */
final class Observer {
    /** Grace period after a restart, before open problems count as resolved. */
    private static final Duration RESTART_GRACE = Duration.ofSeconds(90);

    /** The notes of older calls may have been dropped. */
    private static final Duration CALL_IS_NEWS = Duration.ofHours(1);

    private final Moment started;
    private final Set<String> begunInThisRun = new HashSet<>();
    private Map<Pending, Moment> pending = Map.of();
    private Set<String> calls = Set.of();

    private record Pending(Fact.Step step, String key, boolean silent) {}

    Observer(Moment started) {
        this.started = started;
    }

    /** {@return what is new} */
    List<Fact> look(HostSnapshot snapshot, Timeline timeline) {
        List<Fact> facts = new ArrayList<>();
        Map<Pending, Moment> waiting = new HashMap<>();
        Map<String, Note> open = timeline.openOn(snapshot.self());
        begunInThisRun.retainAll(open.keySet());
        for (ProblemDetector.Change change : ProblemDetector.changes(snapshot.withoutNewcomers(timeline), open)) {
            Fact fact = change.fact();
            Pending id = new Pending(fact.step(), fact.key(), fact.text().isEmpty());
            Moment since = pending.getOrDefault(id, snapshot.now());
            if (since.isWithin(change.hold(), snapshot.now()) || mayBeFoundAgain(change, snapshot.now())) {
                waiting.put(id, since);
            } else {
                facts.add(fact.age().isZero() ? fact.olderBy(snapshot.now().since(since)) : fact);
                begunInThisRun.add(fact.key());
            }
        }
        pending = waiting;
        snapshot.world().ifPresent(world -> facts.addAll(newCalls(snapshot, world, timeline)));
        return facts;
    }

    private boolean mayBeFoundAgain(ProblemDetector.Change change, Moment now) {
        return change.fact().step() == Fact.Step.ENDS
                && !change.hold().isZero()
                && !begunInThisRun.contains(change.fact().key())
                && started.isWithin(RESTART_GRACE, now);
    }

    /** They come from the journal, which also has the call during which the last run died. */
    private List<Fact> newCalls(HostSnapshot snapshot, World world, Timeline timeline) {
        List<Fact> facts = new ArrayList<>();
        Set<String> recent = new HashSet<>();
        for (History.Entry entry : world.history().entries()) {
            if (!entry.wasMade() || !entry.ended().isWithin(CALL_IS_NEWS, snapshot.now())) {
                continue;
            }
            String key = entry.action().label() + "/" + Long.toHexString(entry.id());
            recent.add(key);
            if (isNew(key, timeline)) {
                facts.add(new Fact(
                        Fact.Step.HAPPENS,
                        entry.action() == Action.FORCE ? Event.Kind.FORCED : Event.Kind.ACTED,
                        key,
                        sentence(snapshot.self(), entry, world),
                        snapshot.now().since(entry.begun())));
                if (entry.call() instanceof Call.Force force && force.hasUnnamedVolumes()) {
                    facts.add(new Fact(
                            Fact.Step.HAPPENS,
                            Event.Kind.ACTED,
                            key + "/volumes",
                            snapshot.self()
                                    + " keeps its tasks' old unnamed volumes in stopped containers. List them with docker ps -a -f label="
                                    + ServiceGateway.KEPT_LABEL + "; that label has the command that deletes them",
                            snapshot.now().since(entry.begun())));
                }
            }
            for (Call.Tie tie : pinnedByWatchdog(entry, world)) {
                String pinKey = key + "/" + tie.serviceId();
                recent.add(pinKey);
                if (isNew(pinKey, timeline)) {
                    facts.add(new Fact(
                            Fact.Step.HAPPENS,
                            Event.Kind.ACTED,
                            pinKey,
                            snapshot.self() + " pins " + Call.Tie.text(List.of(tie)) + ": "
                                    + Reason.KEEP_WITH_DATA.text(),
                            snapshot.now().since(entry.ended())));
                }
            }
        }
        calls = recent;
        return facts;
    }

    private boolean isNew(String key, Timeline timeline) {
        return !calls.contains(key)
                && timeline.notes().stream().noneMatch(note -> note.fact().key().equals(key));
    }

    /** The watchdog writes no journal. Its pins are those of a force that exist without a call of the agent. */
    private static List<Call.Tie> pinnedByWatchdog(History.Entry entry, World world) {
        if (!(entry.call() instanceof Call.Force force)
                || !entry.ended().isWithin(AlertHistory.AFTER_FORCE, world.now())) {
            return List.of();
        }
        return force.pins().stream()
                .filter(tie -> world.memory().tasks().services().stream()
                        .map(TaskMap.Service::spec)
                        .anyMatch(spec -> spec.id().equals(tie.serviceId()) && spec.isPinned()))
                .filter(tie -> world.history().after(entry).entries().stream()
                        .noneMatch(later -> later.result() != Result.FAILURE
                                && later.call() instanceof Call.Pin pin
                                && pin.ties().contains(tie)))
                .toList();
    }

    private static String containerName(String id, World world) {
        return world.history().of(Action.RESTART_ENGINE).reversed().stream()
                .flatMap(entry -> ((Call.RestartEngine) entry.call()).containers().stream())
                .filter(container -> container.id().equals(id))
                .map(StandaloneContainer::name)
                .findFirst()
                .orElse("%.12s".formatted(id));
    }

    private static String sentence(String self, History.Entry entry, World world) {
        String deed = deed(entry.call(), world);
        // The last steps of a procedure are tried again at once. One that keeps failing ends in a refusal.
        if (deed.isEmpty()
                || (entry.result() == Result.FAILURE && entry.action().step() == Action.Step.FINISHES)) {
            return "";
        }
        return self + " " + deed
                + switch (entry.result()) {
                    case FAILURE -> ", but the call fails: " + entry.answer();
                    case UNKNOWN -> "; the agent ends before it learns the result";
                    default -> ": " + entry.act().reason().text();
                };
    }

    private static String deed(Call call, World world) {
        String subject = call.subject();
        String node = world.memory().tasks().host(subject);
        return switch (call) {
            case Call.Force force ->
                "forces a new cluster, which restarts its tasks"
                        + (force.pins().isEmpty() ? "" : " and needs pins for " + Call.Tie.text(force.pins()));
            case Call.RestartEngine _ -> "restarts Docker";
            case Call.StopContainer _ -> "stops the container " + containerName(subject, world);
            case Call.StartContainer _ -> "starts the container " + containerName(subject, world);
            case Call.StartService _ ->
                "starts the service "
                        + world.memory().tasks().services().stream()
                                .map(TaskMap.Service::spec)
                                .filter(spec -> spec.id().equals(subject))
                                .map(SwarmService::name)
                                .findFirst()
                                .orElse(subject);
            case Call.RemoveLink _ -> "removes the link " + subject;
            case Call.Reconnect _ -> "resets its connection to " + subject;
            case Call.Leave _ -> "leaves the Swarm";
            case Call.Join _ -> "joins the Swarm";
            case Call.Demote _ -> "demotes " + node;
            case Call.Remove _ -> "removes the node " + node;
            case Call.Pin pin -> "pins " + Call.Tie.text(pin.ties());
            case Call.Unpin unpin -> "unpins " + Call.Tie.text(unpin.ties());
            case Call.Drain drain ->
                "drains "
                        + String.join(
                                ", ",
                                drain.nodeIds().stream()
                                        .map(world.memory().tasks()::host)
                                        .toList());
            case Call.Activate _ -> "makes the node " + node + " active again";
            case Call.Snapshot _, Call.AbortJoin _, Call.Label _, Call.Attach _, Call.EndRejoin _ -> "";
        };
    }
}
