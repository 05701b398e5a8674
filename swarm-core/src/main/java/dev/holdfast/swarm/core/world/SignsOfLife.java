package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Moment;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Records, while the Swarm has no leader, when each node was last reachable and each service was last reported
 * running. This debounces the probes: one lost packet must not make a service appear down and so trigger a heal.
 *
 * @param last the time of the latest sign of life, by node id or service id
 */
public record SignsOfLife(Map<String, Moment> last) {

    static final SignsOfLife NONE = new SignsOfLife(Map.of());

    /** Returns whether the node or service has shown a sign of life within {@code swarm.heal.hold}. */
    public boolean has(String id, World world) {
        Moment seenAt = last.get(id);
        return seenAt != null && seenAt.isWithin(world.settings().heal().hold(), world.now());
    }

    SignsOfLife after(Observation observation, World world) {
        if (SuspectedLoss.hasUndoubtedLeader(world)) {
            return NONE;
        }
        return observation
                .answerTo(new Question.LivingNodes())
                .map(completed -> refresh(completed.value(), world))
                .orElse(this);
    }

    private SignsOfLife refresh(Set<String> reachableNodeIds, World world) {
        Map<String, Moment> next = new HashMap<>(last);
        next.keySet().removeIf(id -> !has(id, world));
        reachableNodeIds.forEach(id -> next.put(id, world.now()));
        for (AgentReport report : world.heard(Hosts.PRESENT)) {
            if (report.runningServices() != null) {
                report.runningServices().forEach(id -> next.put(id, world.now()));
            }
        }
        return new SignsOfLife(next);
    }
}
