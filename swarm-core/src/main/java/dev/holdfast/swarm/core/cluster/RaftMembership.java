package dev.holdfast.swarm.core.cluster;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The managers according to two sources that can disagree: the last leader, and the engine's own list. Which of them is
 * right cannot be known without a leader, so every decision must hold for both.
 *
 * @param views one list per source, without this node; no list is empty or has an id twice
 */
public record RaftMembership(List<List<Manager>> views) {

    public static final RaftMembership UNKNOWN = new RaftMembership(List.of());

    /**
     * Combines the sources. Drops a list that names only this node: a single manager elects itself, so without a leader that list is out of date. The
     * engine reports such a list for a while after a force.
     *
     * @param selfId this node's id
     * @param byLeader the last leader's list, empty if there never was one
     * @param byEngine the engine's own list
     */
    public static RaftMembership of(String selfId, List<Manager> byLeader, List<Manager> byEngine) {
        Map<String, Endpoint> endpoints = new LinkedHashMap<>();
        Stream.concat(byLeader.stream(), byEngine.stream()).forEach(m -> {
            Endpoint endpoint = m.endpoint();
            if (endpoint != null) {
                endpoints.putIfAbsent(m.id(), endpoint);
            }
        });
        return new RaftMembership(Stream.of(byLeader, byEngine)
                .map(view -> othersOf(view, selfId, endpoints))
                .filter(view -> !view.isEmpty())
                .toList());
    }

    /** {@return every other manager that any source names, each once} */
    public List<Manager> others() {
        Map<String, Manager> all = new LinkedHashMap<>();
        views.forEach(view -> view.forEach(m -> all.putIfAbsent(m.id(), m)));
        return List.copyOf(all.values());
    }

    private static List<Manager> othersOf(List<Manager> view, String selfId, Map<String, Endpoint> endpoints) {
        Map<String, Manager> others = new LinkedHashMap<>();
        for (Manager m : view) {
            if (!m.id().equals(selfId)) {
                @Nullable Endpoint endpoint = m.endpoint() != null ? m.endpoint() : endpoints.get(m.id());
                others.put(m.id(), new Manager(m.id(), m.hostname(), endpoint, m.reachability(), m.leader()));
            }
        }
        return List.copyOf(others.values());
    }
}
