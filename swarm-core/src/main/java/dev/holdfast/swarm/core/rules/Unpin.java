package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Removes the pins of services that run again. Any manager does, because the host that made them may be gone. */
final class Unpin implements Rule {

    /** For so long after an action, the leader may still list a stopped task as running. */
    private static final Duration SETTLE = Duration.ofSeconds(45);

    /** For so long a pin waits for the action that it was made for. */
    private static final Duration KEPT_FOR_ACTION = Duration.ofMinutes(10);

    private static final Duration OWN_PIN = Duration.ofSeconds(15);

    /** The host that made a pin knows best what is still to come. */
    private static final Duration FOREIGN_PIN = Duration.ofMinutes(5);

    @Override
    public Plan decide(World world) {
        SwarmSnapshot seen = world.engine().withLeader().orElse(null);
        if (seen == null || world.value(new Question.Services()).isEmpty()) {
            return Plan.allWell();
        }
        TaskMap map = world.memory().tasks();
        List<Call.Tie> ties = new ArrayList<>();
        for (TaskMap.Service service : map.services()) {
            SwarmService spec = service.spec();
            String host = spec.labels().get(SwarmService.PIN);
            if (host != null
                    && map.runs(service)
                    && !spec.changing()
                    && service.nodes().stream()
                            .allMatch(node ->
                                    (spec.isReleased() || map.host(node).equals(host)) && stays(node, seen, world))) {
                ties.add(new Call.Tie(spec.id(), spec.name(), host));
            }
        }
        if (ties.isEmpty() || Recovery.isUnderWay(world) || mayStopTasks(world)) {
            return Plan.allWell();
        }
        Set<String> made = Pin.made(world.history());
        List<Call.Tie> own =
                ties.stream().filter(tie -> made.contains(tie.serviceId())).toList();
        return own.isEmpty()
                ? new Plan.Act(new Call.Unpin(ties), Reason.PIN_LEFT_OVER, Call.Tie.text(ties))
                : new Plan.Act(new Call.Unpin(own), Reason.BACK_AT_HOME, Call.Tie.text(own));
    }

    /** A manager that raft does not reach may have to leave and join again. If it does so much later, it gets new pins. */
    private static boolean stays(String id, SwarmSnapshot seen, World world) {
        return !Readmission.leaving(world).contains(id)
                && seen.node(id)
                        .filter(node -> !node.isManagerByRole()
                                || !Moment.later(
                                                world.timers().nodes().membershipSince(node),
                                                world.timers().calm().nodes().since())
                                        .isWithin(KEPT_FOR_ACTION, world.now())
                                || (node.manager() != null && node.manager().isReached()))
                        .isPresent();
    }

    private static boolean mayStopTasks(World world) {
        boolean wanted = world.timers().wishes().stream()
                .anyMatch(wish -> DataCheck.movesTasks(wish.value().action()));
        return world.history().entries().stream()
                .anyMatch(entry -> entry.wasMade()
                        && (entry.action() == Action.PIN
                                || entry.action() == Action.UNPIN
                                || DataCheck.movesTasks(entry.action()))
                        && entry.ended().isWithin(wanted ? KEPT_FOR_ACTION : SETTLE, world.now()));
    }

    @Override
    public List<Need> needs(World world) {
        return world.hasLeader() ? List.of(new Need(new Question.Services(), OWN_PIN)) : List.of();
    }

    @Override
    public Duration grace(Plan.Act wish, World world) {
        return wish.reason() == Reason.BACK_AT_HOME ? OWN_PIN : FOREIGN_PIN;
    }
}
