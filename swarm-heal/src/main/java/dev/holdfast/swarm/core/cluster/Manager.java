package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A member of the Swarm's Raft group. The leader reports all components; a Docker daemon without a leader knows only
 * the ID and the endpoint.
 *
 * @param id the Swarm node ID
 * @param hostname the host name, if known
 * @param endpoint the manager's Raft address, if Docker reports one
 * @param reachability whether the leader can reach this manager; empty without a leader
 * @param leader whether this manager is the leader
 */
public record Manager(
        String id,
        Optional<String> hostname,
        Optional<Endpoint> endpoint,
        Optional<Reachability> reachability,
        boolean leader) {

    /** Returns the display names of the managers, separated by commas. */
    public static String displayNames(List<Manager> managers) {
        return String.join(", ", managers.stream().map(Manager::displayName).toList());
    }

    /** Returns the known endpoints of the managers. */
    public static Stream<Endpoint> endpoints(List<Manager> managers) {
        return managers.stream().flatMap(manager -> manager.endpoint().stream());
    }

    public static List<Manager> without(List<Manager> managers, String id) {
        return managers.stream().filter(manager -> !manager.id().equals(id)).toList();
    }

    public boolean hasEndpoint(Endpoint candidate) {
        return endpoint.equals(Optional.of(candidate));
    }

    /** Returns whether the leader can reach this manager. */
    public boolean isReachable() {
        return reachability.equals(Optional.of(Reachability.REACHABLE));
    }

    /** Returns the host name, or else the ID. */
    public String name() {
        return hostname.orElse(id);
    }

    /** Returns the {@link #name}, followed by the endpoint if it is known. */
    public String displayName() {

        return endpoint.map(address -> name() + " (" + address + ")").orElse(name());
    }
}
