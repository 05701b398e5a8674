package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.quarantine.Fork;
import dev.holdfast.swarm.core.quarantine.OldManager;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the {@linkplain LocalEvent#outcome outcomes} that the operations alone do not show: that a forced recovery was
 * canceled, and which side of a partition has kept its state. Not thread-safe.
 */
final class OutcomeEvents {

    /** The quarantine of the previous call. Its forks and its decision disappear once the sides have merged. */
    private Quarantine previous = Quarantine.NONE;

    /** The hosts that the latest decision keeps. */
    private List<String> keptHosts = List.of();

    /** Returns the current outcomes, which may have been returned before. */
    List<LocalEvent> collect(String self, World world) {
        List<LocalEvent> events = new ArrayList<>();
        Quarantine quarantine = world.quarantine();
        if (quarantine.decision().isPresent()) {
            Decision decision = quarantine.decision().get();
            // A node forgets the names of the other managers when it leaves.
            if (!quarantine.decision().equals(previous.decision())) {
                keptHosts = findHosts(decision.winners(), world);
            }
            if (decision.isByOperator() && quarantine.nodeId().stream().anyMatch(decision.decidedBy()::equals)) {
                events.add(choiceOf(decision, self));
            }
        } else if (previous.decision().isEmpty()) {
            previous.forks().stream()
                    .filter(fork -> hasPrevailed(fork, world))
                    .forEach(fork -> events.add(releaseOf(fork, self)));
        }
        previous = quarantine;

        for (ActionHistory.Entry entry : world.history().entries()) {
            Duration age = world.now().since(entry.endedAt());
            if (age.compareTo(OperationEvents.MAX_OPERATION_AGE) >= 0) {
                continue;
            }
            String id = Long.toHexString(entry.id());
            // Without a leader, another attempt may follow the canceled one.
            if (entry.action() == Action.FORCE && entry.result() == Result.CANCELED && world.hasLeader()) {
                String title = self + " canceled its recovery, and did not force a new cluster";
                events.add(LocalEvent.outcome("canceled/" + id, Description.of(self, title), age));
            }
            // An automatic decision can be withdrawn, so it only counts once the node has left.
            if (entry.action() == Action.LEAVE
                    && entry.succeeded()
                    && entry.act().reason() == Reason.YIELDING) {
                Description text = Description.of(self, self + " gave up its copy of the Swarm for that of " + kept())
                        .and("Nothing was lost, because the copy that was kept has all of its changes.");
                events.add(LocalEvent.outcome("yielded/" + id, text, age));
            }
        }
        return events;
    }

    private LocalEvent choiceOf(Decision decision, String self) {
        Description text = Description.of(self, "An operator chose to keep the copy of the Swarm on " + kept())
                .and("Changes that only the other side had are discarded.");
        String name = decision.decidedBy() + "/" + decision.sequence() + "/" + new TreeSet<>(decision.releasedForks())
                + new TreeSet<>(decision.leavers());
        return LocalEvent.outcome("chosen/" + Integer.toHexString(name.hashCode()), text, Duration.ZERO);
    }

    private static LocalEvent releaseOf(Fork fork, String self) {
        Description text = Description.of(self, self + " ended its quarantine, and its copy of the Swarm was kept")
                .and("The other managers had kept running, but had no changes to lose.");
        return LocalEvent.outcome("kept/" + Long.toHexString(fork.id()), text, Duration.ZERO);
    }

    /** Returns whether this node has just stopped blocking old managers that had kept running, and has stayed. */
    private static boolean hasPrevailed(Fork before, World world) {
        return before.contested()
                && !before.released()
                && world.isOwnNode(before.forcerId())
                && world.quarantine().forks().stream().noneMatch(fork -> fork.id() == before.id() && !fork.released());
    }

    private String kept() {
        return keptHosts.isEmpty() ? "the other side" : TextFormat.joinWithAnd(keptHosts);
    }

    private static List<String> findHosts(Set<String> nodeIds, World world) {
        Map<String, String> hosts = new HashMap<>();
        world.persistentState().taskMap().nodes().forEach((id, node) -> hosts.put(id, node.host()));
        for (Fork fork : world.quarantine().forks()) {
            for (OldManager manager : fork.managers()) {
                hosts.put(manager.id(), manager.host());
            }
        }
        hosts.keySet().retainAll(nodeIds);
        return List.copyOf(new TreeSet<>(hosts.values()));
    }
}
