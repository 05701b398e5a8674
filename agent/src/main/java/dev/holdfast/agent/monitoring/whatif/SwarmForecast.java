package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.List;
import java.util.Optional;

/**
 * Predicts whether the Swarm would keep its Raft quorum after a simulated loss. Part of {@link WhatIf}.
 *
 * @param managers the current number of managers
 * @param left the number of managers that could still reach each other
 * @param text the forecast as a sentence for operators
 */
public record SwarmForecast(boolean keepsQuorum, int managers, int left, String text) {

    static SwarmForecast of(List<Manager> managers, SimulatedLoss loss) {
        List<Manager> reachable = managers.stream()
                .filter(manager -> isReachableAfter(manager, loss))
                .toList();
        boolean anySurvives =
                managers.stream().anyMatch(manager -> manager.isReachable() && !loss.isLost(manager.id()));
        // A manager without a network still reaches itself.
        int count = Math.max(reachable.size(), anySurvives ? 1 : 0);
        Quorum quorum = new Quorum(managers.size(), count);
        String numbers =
                "Reachable managers: %d of %d (quorum: %d).".formatted(count, managers.size(), quorum.requiredVotes());
        if (!quorum.hasMajority()) {
            return new SwarmForecast(false, managers.size(), count, "The Swarm loses its quorum. " + numbers);
        }
        boolean needsElection = managers.size() > 1 && reachable.stream().noneMatch(Manager::leader);
        return new SwarmForecast(
                true,
                managers.size(),
                count,
                "The Swarm keeps its quorum" + (needsElection ? " and elects a new leader within about 20 s. " : ". ")
                        + numbers);
    }

    /**
     * Returns the managers as listed by the first agent whose Swarm has a leader, or an empty list if there is none.
     */
    static List<Manager> findManagers(ClusterReport cluster) {
        return cluster.presence()
                .views()
                .filter(swarm -> swarm.is(SwarmState.HAS_LEADER))
                .limit(1)
                .flatMap(swarm -> swarm.membership().managers().stream())
                .toList();
    }

    /** Returns whether other hosts could still reach the manager after the loss. */
    static boolean isReachableAfter(Manager manager, SimulatedLoss loss) {
        boolean networkLost = address(manager).filter(loss::isOnLostNetwork).isPresent();
        return manager.isReachable() && !loss.isLost(manager.id()) && !networkLost;
    }

    static Optional<String> address(Manager manager) {
        return manager.endpoint().map(Endpoint::host);
    }
}
