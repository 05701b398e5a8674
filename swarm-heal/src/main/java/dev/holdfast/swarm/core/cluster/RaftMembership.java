package dev.holdfast.swarm.core.cluster;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The other managers of the Swarm according to two sources that can disagree: the last leader's node list, and
 * the local Docker daemon's {@code RemoteManagers}. Without a leader there is no way to tell which is current,
 * so a decision about the quorum must be safe for both.
 *
 * @param views one list of managers for each source, excluding this node; no list is empty or contains an ID twice
 */
public record RaftMembership(List<List<Manager>> views) {

    public static final RaftMembership UNKNOWN = new RaftMembership(List.of());

    /**
     * Combines the two sources, filling in missing endpoints from each other.
     *
     * <p>A list that contains only this node is dropped as stale, because a single manager would have elected itself.
     * Docker reports such a list for a while after a forced recovery.
     *
     * @param selfId this node's ID
     * @param fromLeader the last leader's list; empty if this node never saw a leader
     * @param fromDocker the local Docker daemon's list
     */
    public static RaftMembership of(String selfId, List<Manager> fromLeader, List<Manager> fromDocker) {
        Map<String, Endpoint> endpoints = new LinkedHashMap<>();
        Stream.concat(fromLeader.stream(), fromDocker.stream())
                .forEach(manager ->
                        manager.endpoint().ifPresent(endpoint -> endpoints.putIfAbsent(manager.id(), endpoint)));
        return new RaftMembership(Stream.of(fromLeader, fromDocker)
                .map(view -> withoutSelf(view, selfId, endpoints))
                .filter(view -> !view.isEmpty())
                .toList());
    }

    /** Returns the managers of all views, without duplicates. */
    public List<Manager> others() {
        Map<String, Manager> byId = new LinkedHashMap<>();
        views.forEach(view -> view.forEach(manager -> byId.putIfAbsent(manager.id(), manager)));
        return List.copyOf(byId.values());
    }

    private static List<Manager> withoutSelf(List<Manager> view, String selfId, Map<String, Endpoint> endpoints) {
        Map<String, Manager> others = new LinkedHashMap<>();
        for (Manager manager : view) {
            if (!manager.id().equals(selfId)) {
                Optional<Endpoint> endpoint =
                        manager.endpoint().or(() -> Optional.ofNullable(endpoints.get(manager.id())));
                others.put(
                        manager.id(),
                        new Manager(
                                manager.id(), manager.hostname(), endpoint, manager.reachability(), manager.leader()));
            }
        }
        return List.copyOf(others.values());
    }
}
