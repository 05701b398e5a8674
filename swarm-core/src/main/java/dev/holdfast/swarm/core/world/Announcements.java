package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * In which gossip each of this engine's load balancers was announced.
 *
 * <p>The engine announces one only when it creates it, and a force restarts the gossip. From then on tasks on other
 * nodes can't answer it, and those connections hang. Only a restart of the engine creates the ingress load balancer
 * again (moby 20.10 to 29.7, {@code addDriverInfoToCluster}).
 *
 * @param gossipNames the engine's gossip name when each was first seen, by endpoint id
 * @param stale the endpoint ids of those that have outlived their gossip
 */
public record Announcements(Map<String, String> gossipNames, Set<String> stale) {

    static final Announcements NONE = new Announcements(Map.of(), Set.of());

    /** {@return the stale load balancers that a service uses} */
    public List<LoadBalancer> staleIn(Overlay overlay) {
        return overlay.balancers().stream()
                .filter(each ->
                        stale.contains(each.endpointId()) && !each.serviceIds().isEmpty())
                .toList();
    }

    Announcements after(Observation seen, World world) {
        Overlay overlay = seen.answerTo(new Question.Networks())
                .flatMap(answer -> world.value(answer.question()))
                .orElse(null);
        if (overlay == null) {
            return this;
        }
        Map<String, String> names = new HashMap<>();
        Set<String> outlived = new HashSet<>();
        for (LoadBalancer each : overlay.balancers()) {
            String id = each.endpointId();
            String known = gossipNames.get(id);
            boolean renamed = known != null
                    && !each.gossipNames().isEmpty()
                    && !each.gossipNames().contains(known);
            if (renamed || stale.contains(id) || isOlderThanOwnForce(each, world)) {
                outlived.add(id);
            } else if (known != null) {
                names.put(id, known);
            } else if (each.gossipNames().size() == 1) {
                names.put(id, each.gossipNames().iterator().next());
            }
        }
        return new Announcements(names, outlived);
    }

    /** After a call that failed, this node may have won an ordinary election. Then it does not lead alone. */
    private boolean isOlderThanOwnForce(LoadBalancer balancer, World world) {
        History.Entry force = world.history().last(Action.FORCE).orElse(null);
        return force != null
                && force.ended().isFresh(Duration.ofHours(1), world.now())
                // After a boot without a clock, a new one looks old.
                && !world.now().wall().isBefore(force.begun().wall())
                && balancer.created().isBefore(force.begun().wall())
                && world.history().after(force).last(Action.RESTART_ENGINE).isEmpty()
                && (world.engine().leadsAlone()
                        || (force.result() == Result.SUCCESS && !gossipNames.containsKey(balancer.endpointId())));
    }
}
