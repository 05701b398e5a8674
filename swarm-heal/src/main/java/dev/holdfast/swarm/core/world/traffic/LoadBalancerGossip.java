package dev.holdfast.swarm.core.world.traffic;

import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks which of this node's overlay load balancers are no longer known to the other nodes.
 *
 * <p>Docker announces a load balancer over gossip only when it creates the load balancer, and a forced recovery
 * restarts gossip under a new node name. Tasks on other nodes then cannot reply to the load balancer, so connections
 * through it hang. Only a restart of Docker recreates the ingress load balancer ({@code addDriverInfoToCluster} in
 * Moby, versions 20.10 to 29.7).
 *
 * <p>A load balancer becomes stale when the gossip name differs from the one recorded for it, or when it predates this
 * agent's own forced recovery. It stays stale until Docker recreates it under a new endpoint id.
 *
 * @param gossipNames by endpoint id, this node's gossip name at the time when the load balancer was first observed
 * @param staleEndpointIds the endpoint ids of the load balancers that were announced before gossip restarted
 */
public record LoadBalancerGossip(Map<String, String> gossipNames, Set<String> staleEndpointIds) {

    public static final LoadBalancerGossip EMPTY = new LoadBalancerGossip(Map.of(), Set.of());

    /** Returns the stale load balancers that at least one service uses. */
    public List<LoadBalancer> findStale(Overlay overlay) {
        return overlay.balancers().stream()
                .filter(balancer -> staleEndpointIds.contains(balancer.endpointId())
                        && !balancer.serviceIds().isEmpty())
                .toList();
    }

    public LoadBalancerGossip update(Observation observation, World world) {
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
            Optional<ActionHistory.Entry> force = findForceAfter(balancer, world);
            boolean forced = force.filter(ActionHistory.Entry::succeeded).isPresent();
            if (hasNewName(balancer).orElse(false) || staleEndpointIds.contains(id) || forced) {
                staleIds.add(id);
            } else if (knownName != null) {
                names.put(id, knownName);
            } else if (balancer.gossipNames().size() == 1 && force.isEmpty()) {
                // This is the first sighting. The current name is recorded only if it is unambiguous, and no forced
                // recovery may have changed it since the load balancer was created.
                names.put(id, balancer.gossipNames().iterator().next());
            }
        }
        return new LoadBalancerGossip(names, staleIds);
    }

    /**
     * Returns whether the gossip has restarted since the given operation. Returns empty if no load balancer is old
     * enough to tell. {@code Outcomes} uses this to infer whether a forced recovery with an unknown result took effect.
     */
    public Optional<Boolean> hasRestarted(Overlay overlay, ActionHistory.Entry since) {
        return overlay.balancers().stream()
                .filter(balancer ->
                        balancer.created().isBefore(since.startedAt().wall()))
                .flatMap(balancer -> hasNewName(balancer).stream())
                .findFirst();
    }

    /**
     * Returns whether this node's gossip name has changed since it was recorded for the load balancer. Returns empty if
     * the recorded or the current name is unknown.
     */
    private Optional<Boolean> hasNewName(LoadBalancer balancer) {
        return Optional.ofNullable(gossipNames.get(balancer.endpointId()))
                .filter(_ -> !balancer.gossipNames().isEmpty())
                .map(known -> !balancer.gossipNames().contains(known));
    }

    /**
     * Returns this agent's forced recovery if it came after the load balancer's creation, and no restart has followed.
     */
    private static Optional<ActionHistory.Entry> findForceAfter(LoadBalancer balancer, World world) {
        ActionHistory history = world.history();
        return history.lastExecuted(Action.FORCE)
                .filter(force -> force.mayHaveSucceeded() && force.endedAt().isFresh(Outcomes.MAX_AGE, world.now()))
                .filter(force -> balancer.created().isBefore(force.startedAt().wall()))
                // After a boot without a real-time clock, a new load balancer has an old creation time.
                .filter(force -> !world.now().wall().isBefore(force.startedAt().wall()))
                .filter(force ->
                        history.after(force).executed(Action.RESTART_DOCKER).isEmpty());
    }
}
