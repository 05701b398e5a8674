package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Calm;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The health of the services, as seen from this host.
 *
 * @param services how many should have tasks
 * @param notChecked what had to be left out, and why
 * @param checkedAt the time of the last round of checks; null if there was none since the nodes changed
 */
public record ServiceHealth(
        int services,
        List<CheckResult> faults,
        List<String> notChecked,
        @Nullable Instant checkedAt) {

    /** An engine's own port is open within 12 s of its start, or stays closed. */
    private static final Duration PORT_OPENS = Duration.ofSeconds(30);

    private static final Duration LISTED_WITHIN = Duration.ofMinutes(1);

    /** {@return empty without a leader} A worker knows no services, and tells only of a dead network. */
    public static Optional<ServiceHealth> of(World world) {
        SwarmSnapshot seen = world.engine().snapshot();
        if (seen != null && seen.state() == SwarmState.WORKER) {
            return world.answers()
                    .to(new Question.Listens())
                    .filter(open -> !open.value() && open.heldFor(PORT_OPENS))
                    .map(_ -> only(NetworkCheck.ownPort(seen, false)));
        }
        if (seen == null || seen.state() != SwarmState.HAS_LEADER) {
            return Optional.empty();
        }
        Workload all = world.value(new Question.Services()).orElse(null);
        if (all == null) {
            Calm calm = world.timers().calm();
            String text = "the engine does not list the services or their tasks, so nothing is checked";
            return Moment.later(calm.specs().seen(), calm.nodes().since()).isWithin(LISTED_WITHIN, world.now())
                    ? Optional.empty()
                    : Optional.of(only(CheckResult.ofNode(Kind.LIST, seen.nodeId(), false, text)));
        }
        List<CheckResult> checks = checks(world, seen, all);
        return Optional.of(new ServiceHealth(
                (int) all.services().stream().filter(SwarmService::wantsTasks).count(),
                checks.stream().filter(check -> !check.good()).toList(),
                checks.stream()
                        .filter(check -> check.state() == State.NOT_CHECKED)
                        .map(CheckResult::text)
                        .distinct()
                        .toList(),
                lastRound(world).orElse(null)));
    }

    private static ServiceHealth only(CheckResult fault) {
        return new ServiceHealth(0, List.of(fault), List.of(), null);
    }

    /** {@return when the oldest answer of the last round was asked for} So it changes only when all are new. */
    public static Optional<Instant> lastRound(World world) {
        List<Instant> asked = new ArrayList<>();
        for (Question<?> question : CheckSchedule.QUESTIONS) {
            world.answers()
                    .to(question)
                    .ifPresent(answer -> asked.add(answer.asked().wall()));
        }
        return asked.size() < CheckSchedule.QUESTIONS.size() ? Optional.empty() : Optional.of(Collections.min(asked));
    }

    /** {@return every check, also those that pass} */
    private static List<CheckResult> checks(World world, SwarmSnapshot seen, Workload all) {
        List<CheckResult> checks = new ArrayList<>(TaskCheck.of(world, seen, all));
        seen.nodes().stream()
                .filter(node -> !node.isReady())
                .map(node -> unready(node, node.id().equals(seen.nodeId())))
                .forEach(checks::add);
        checks.addAll(NetworkCheck.of(world, seen));
        Set<String> wanted = all.services().stream()
                .filter(SwarmService::wantsTasks)
                .map(SwarmService::name)
                .collect(Collectors.toSet());
        // The list of services is newer than the last round of checks.
        world.value(new Question.Clients()).orElse(List.of()).stream()
                .filter(check -> check.kind() != Kind.PORT || check.good() || wanted.contains(check.service()))
                .forEach(checks::add);
        if (lastRound(world).isEmpty() || world.value(new Question.Clients()).isEmpty()) {
            String text = "not checked yet: ports and networks, since the last change";
            checks.add(new CheckResult(Kind.PORT, "", "", State.NOT_CHECKED, text));
        }
        if (!all.withEndedTasks()) {
            checks.add(
                    CheckResult.notChecked(
                            Kind.TASKS,
                            "tasks that have ended or fail again and again, because the Swarm keeps too many."
                                    + " So a service that a force stops is not started again; lower --task-history-limit, and restart the agent"));
        }
        // The kernel still accepts connections and answers pings for a paused container.
        for (TaskContainer task : world.containers()) {
            if (task.paused()) {
                String text = "a task of %s is paused; docker unpause %.12s resumes it"
                        .formatted(task.service(), task.container());
                checks.add(CheckResult.ofService(Kind.CONTAINER, task.service(), false, text));
            }
        }
        return checks;
    }

    private static CheckResult unready(SwarmNode node, boolean self) {
        String name = "node " + node.hostname();
        return node.isUnknown()
                ? new CheckResult(
                        Kind.NODE,
                        "",
                        node.id(),
                        State.NOT_KNOWN_YET,
                        name + ", not known yet: the leader has not heard it")
                : CheckResult.ofNode(
                        Kind.NODE,
                        node.id(),
                        false,
                        self ? "the leader does not hear " + name : name + " is " + node.state());
    }

    /** {@return whether anything was checked} */
    public boolean isKnown() {
        return faults.stream().noneMatch(fault -> fault.kind() == Kind.LIST);
    }

    /** {@return the services with fewer running tasks than wanted, by name, with both numbers} */
    public List<String> missing() {
        return faults.stream()
                .filter(CheckResult::countsTasks)
                .map(CheckResult::text)
                .toList();
    }

    /** {@return whether this node's part of the overlay networks is alive} */
    public boolean networkUp() {
        return faults.stream().noneMatch(fault -> fault.kind() == Kind.NETWORK);
    }

    /** {@return the number of faults on the way to the tasks} */
    public long unreached() {
        return faults.stream().filter(CheckResult::concernsReach).count();
    }

    /** {@return a summary for people} */
    public String text() {
        String whole = services == 0 ? "there are none" : "all run as wanted: " + services;
        String found = faults.isEmpty()
                ? whole
                : Excerpt.join(
                        "; ", faults.stream().map(CheckResult::text).distinct().toList());
        return notChecked.isEmpty() ? found : found + "; " + Excerpt.join("; ", notChecked);
    }
}
