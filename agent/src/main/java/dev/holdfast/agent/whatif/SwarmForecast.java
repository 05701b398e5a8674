package dev.holdfast.agent.whatif;

import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.SwarmReport;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.List;

/**
 * Whether the Swarm keeps its quorum after a loss.
 *
 * @param managers how many there are now
 * @param left how many of them still reach each other
 * @param text the same as a sentence
 */
public record SwarmForecast(boolean keepsQuorum, int managers, int left, String text) {

    static SwarmForecast of(List<Manager> managers, LostNames loss) {
        List<Manager> left =
                managers.stream().filter(manager -> isReached(manager, loss)).toList();
        boolean anyRuns = managers.stream().anyMatch(manager -> manager.isReached() && !loss.has(manager.id()));
        // A manager without a network still reaches itself.
        int count = Math.max(left.size(), anyRuns ? 1 : 0);
        Quorum quorum = new Quorum(managers.size(), count);
        String numbers = "Reachable managers: %d of %d; needed: %d.".formatted(count, managers.size(), quorum.needed());
        if (!quorum.holds()) {
            return new SwarmForecast(false, managers.size(), count, "The Swarm loses its quorum. " + numbers);
        }
        boolean elects = managers.size() > 1 && left.stream().noneMatch(Manager::leader);
        return new SwarmForecast(
                true,
                managers.size(),
                count,
                "The Swarm keeps its quorum" + (elects ? " and elects a new leader within about 20 s. " : ". ")
                        + numbers);
    }

    /** {@return the managers as the first agent with a leader lists them; empty if no agent sees a leader} */
    static List<Manager> managers(ClusterReport cluster) {
        return cluster.agents().stream()
                .flatMap(agent -> agent.swarm().stream())
                .filter(swarm -> swarm.state() == SwarmState.HAS_LEADER)
                .limit(1)
                .flatMap(swarm -> swarm.managers().stream())
                .map(SwarmReport.Voter::toManager)
                .toList();
    }

    /** {@return whether other hosts still reach that manager} */
    static boolean isReached(Manager manager, LostNames loss) {
        return manager.isReached() && !loss.has(manager.id()) && !loss.hasNetworkOf(address(manager));
    }

    static String address(Manager manager) {
        Endpoint endpoint = manager.endpoint();
        return endpoint == null ? "" : endpoint.host();
    }
}
