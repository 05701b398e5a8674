package dev.holdfast.agent.whatif;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import java.util.List;

/**
 * Whether the Swarm keeps its quorum after a loss.
 *
 * @param managers how many there are now
 * @param left how many of them still reach each other
 * @param text the same as a sentence
 */
record SwarmForecast(boolean keepsQuorum, int managers, int left, String text) {

    static SwarmForecast of(List<Manager> managers, Loss loss) {
        List<Manager> left =
                managers.stream().filter(manager -> isReached(manager, loss)).toList();
        boolean anyRuns = managers.stream().anyMatch(manager -> manager.isReached() && !loss.has(manager.id()));
        // A manager without a network still reaches itself.
        int count = Math.max(left.size(), anyRuns ? 1 : 0);
        int quorum = managers.size() / 2 + 1;
        String numbers = "Reachable managers: %d of %d; needed: %d.".formatted(count, managers.size(), quorum);
        if (count < quorum) {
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
    static List<Manager> managers(JsonNode cluster) {
        return cluster.path("agents")
                .valueStream()
                .map(agent -> agent.at("/status/swarm"))
                .filter(swarm -> swarm.path("state").asText().equals("HAS_LEADER"))
                .limit(1)
                .flatMap(swarm -> swarm.path("managers").valueStream())
                .map(manager -> new Manager(
                        manager.path("id").asText(),
                        manager.path("hostname").asText(),
                        Endpoint.parse(manager.path("endpoint").textValue(), Endpoint.SWARM_PORT),
                        manager.path("reachability").asText(),
                        manager.path("leader").asBoolean()))
                .toList();
    }

    /** {@return whether other hosts still reach that manager} */
    static boolean isReached(Manager manager, Loss loss) {
        return manager.isReached() && !loss.has(manager.id()) && !loss.hasNetworkOf(address(manager));
    }

    static String address(Manager manager) {
        Endpoint endpoint = manager.endpoint();
        return endpoint == null ? "" : endpoint.host();
    }
}
