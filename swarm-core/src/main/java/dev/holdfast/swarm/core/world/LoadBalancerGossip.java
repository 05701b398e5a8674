package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks which of this node's overlay load balancers are no longer known to the other nodes.
 *
 * <p>Docker announces a load balancer over gossip only when it creates the load balancer, and {@code docker swarm init
 * --force-new-cluster} (a "force") restarts gossip under a new node name. Tasks on other nodes then cannot reply to
 * the load balancer, so connections through it hang. Only a restart of Docker recreates the ingress load balancer
 * (moby 20.10 to 29.7, {@code addDriverInfoToCluster}).
 *
 * <p>A load balancer becomes stale when the gossip name differs from the one recorded for it, or when it predates this
 * agent's own force. It stays stale until Docker recreates it under a new endpoint id.
 *
 * @param gossipNames by endpoint id, this node's gossip name at the time when the load balancer was first observed
 * @param staleEndpointIds the endpoint ids of the load balancers that were announced before gossip restarted
 */
public record LoadBalancerGossip(Map<String, String> gossipNames, Set<String> staleEndpointIds) {

    static final LoadBalancerGossip EMPTY = new LoadBalancerGossip(Map.of(), Set.of());

    private static final Duration MAX_FORCE_AGE = Duration.ofHours(1);

    /** Returns the stale load balancers that at least one service uses. */
    public List<LoadBalancer> findStale(Overlay overlay) {
        return overlay.balancers().stream()
                .filter(balancer -> staleEndpointIds.contains(balancer.endpointId())
                        && !balancer.serviceIds().isEmpty())
                .toList();
    }

    LoadBalancerGossip update(Observation observation, World world) {
        return observation
                .asResultOf(new Query.InspectOverlay())
                .flatMap(completed -> world.successfulResult(completed.query()))
                .map(overlay -> withOverlay(overlay, world))
                .orElse(this);
    }

    private LoadBalancerGossip withOverlay(Overlay overlay, World world) {
        Map<String, String> names = new HashMap<>();
        Set<String> staleIds = new HashSet<>();
        for (LoadBalancer balancer : overlay.balancers()) {
            String id = balancer.endpointId();
            String knownName = gossipNames.get(id);
            boolean gossipRestarted = knownName != null
                    && !balancer.gossipNames().isEmpty()
                    && !balancer.gossipNames().contains(knownName);
            if (gossipRestarted || staleEndpointIds.contains(id) || isOlderThanOwnForce(balancer, world)) {
                staleIds.add(id);
            } else if (knownName != null) {
                names.put(id, knownName);
            } else if (balancer.gossipNames().size() == 1) {
                names.put(id, balancer.gossipNames().iterator().next());
            }
        }
        return new LoadBalancerGossip(names, staleIds);
    }

    /** Returns whether this agent forced after the load balancer was created, and has not restarted Docker since. */
    private boolean isOlderThanOwnForce(LoadBalancer balancer, World world) {
        Optional<ActionHistory.Entry> force = world.history().lastExecuted(Action.FORCE);
        if (force.isEmpty() || !force.get().endedAt().isFresh(MAX_FORCE_AGE, world.now())) {
            return false;
        }
        Instant forcedAt = force.get().startedAt().wall();
        // After a boot without a real-time clock, a new load balancer has an old creation time.
        boolean clockWasSetBack = world.now().wall().isBefore(forcedAt);
        boolean dockerRestarted = world.history()
                .after(force.get())
                .lastExecuted(Action.RESTART_DOCKER)
                .isPresent();
        if (clockWasSetBack || dockerRestarted || !balancer.created().isBefore(forcedAt)) {
            return false;
        }
        // The force must really have taken effect. Being the only manager proves that, even if the call failed.
        // Otherwise the call's result decides, but only if there is no recorded gossip name to compare.
        boolean notTrackedByName = !gossipNames.containsKey(balancer.endpointId());
        return world.docker().isSoleManager() || (force.get().result() == Result.SUCCESS && notTrackedByName);
    }
}
