package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Moment;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * When each node last answered, and each service was last reported running, since the leader was lost. One lost packet must not start
 * a force.
 *
 * @param last by the id of the node or service
 */
public record SignsOfLife(Map<String, Moment> last) {

    static final SignsOfLife NONE = new SignsOfLife(Map.of());

    /** {@return whether there was one within {@code hold}} */
    public boolean has(String id, World world) {
        Moment seen = last.get(id);
        return seen != null && seen.isWithin(world.settings().heal().hold(), world.now());
    }

    SignsOfLife after(Observation seen, World world) {
        if (SuspectedLoss.hasUndoubtedLeader(world)) {
            return NONE;
        }
        return seen.answerTo(new Question.LivingNodes())
                .map(answer -> with(answer.value(), world))
                .orElse(this);
    }

    private SignsOfLife with(Set<String> nodes, World world) {
        Map<String, Moment> next = new HashMap<>(last);
        next.keySet().removeIf(id -> !has(id, world));
        nodes.forEach(id -> next.put(id, world.now()));
        for (AgentReport report : world.heard(Hosts.PRESENT)) {
            if (report.runningServices() != null) {
                report.runningServices().forEach(id -> next.put(id, world.now()));
            }
        }
        return new SignsOfLife(next);
    }
}
