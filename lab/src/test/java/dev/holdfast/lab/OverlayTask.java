package dev.holdfast.lab;

import static dev.holdfast.lab.LosslessCluster.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Optional;

/**
 * The only task of a service of the {@link LosslessCluster}, on one side of a split-brain.
 *
 * @param home the host on which the task runs
 * @param side the managers of that side
 */
record OverlayTask(String service, Dockerd home, List<Dockerd> side) {
    private static final int MAX_RESTARTS = 30;

    /** Takes the names of the hosts, with those of a side separated by spaces. */
    static OverlayTask of(LosslessCluster cluster, String service, String home, String side) {
        return new OverlayTask(service, cluster.engine(home), cluster.engines(side));
    }

    /**
     * Restarts the task with the lower address until both have the same one, and returns its last number. That works
     * because each leader hands out addresses in ascending order.
     */
    int collideWith(OverlayTask other) {
        for (int restarts = 0; restarts < MAX_RESTARTS; restarts++) {
            int own = awaitAddress();
            int others = other.awaitAddress();
            if (own == others) {
                return own;
            }
            (own < others ? this : other).restart();
        }
        throw new AssertionError(service + " and " + other.service + " never got the same address");
    }

    /** Returns whether both tasks run, with different addresses. */
    boolean differsFrom(OverlayTask other) {
        Optional<Integer> own = findAddress();
        Optional<Integer> others = other.findAddress();
        return own.isPresent() && others.isPresent() && !own.equals(others);
    }

    /** Returns the last number of the task's address, once it runs. */
    int awaitAddress() {
        return waitFor(service + " to run", LIMIT)
                .until(this::findAddress, Optional::isPresent)
                .orElseThrow();
    }

    /** Pauses the other nodes meanwhile, because the service has no constraint. */
    private void restart() {
        int before = awaitAddress();
        List<String> others = side.stream()
                .filter(engine -> !engine.equals(home))
                .map(engine -> engine.host().name())
                .toList();
        others.forEach(node -> Swarm.setAvailability(home, node, "pause"));
        waitFor(home.host() + " to accept a restart of " + service, LIMIT)
                .until(() -> home.dockerSucceeds(
                        "service", "update", "--force", "--detach", "--no-resolve-image", service + "_" + service));
        waitFor(service + " to get a new address", LIMIT)
                .until(() -> findAddress().filter(address -> address != before).isPresent());
        others.forEach(node -> Swarm.setAvailability(home, node, "active"));
    }

    /** Searches the whole side, because Holdfast may have restarted a stateless service on another host. */
    private Optional<Integer> findAddress() {
        return side.stream()
                .flatMap(engine -> engine.get("/containers/json").valueStream())
                .filter(container -> container.at("/Names/0").asText().startsWith("/" + service + "_"))
                .map(container -> container.at("/NetworkSettings/Networks/backend/IPAddress"))
                .map(JsonNode::asText)
                .filter(address -> !address.isEmpty())
                .map(address -> Integer.parseInt(address.substring(address.lastIndexOf('.') + 1)))
                .findFirst();
    }
}
