package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A member of the Swarm's Raft group. The leader reports all components; a Docker daemon without a leader knows
 * only the id and the endpoint.
 *
 * @param id the Swarm node id
 * @param hostname the host name, if known
 * @param endpoint the manager's Raft address, if Docker reports one
 * @param reachability whether the leader can reach this manager
 * @param leader whether this manager is the leader
 */
public record Manager(String id, String hostname, @Nullable Endpoint endpoint, String reachability, boolean leader) {

    /** Returns the display names of the managers, separated by commas. */
    public static String displayNames(List<Manager> managers) {
        return String.join(", ", managers.stream().map(Manager::displayName).toList());
    }

    /** Returns the known endpoints of the managers. */
    public static Stream<Endpoint> endpoints(List<Manager> managers) {
        return managers.stream().flatMap(manager -> Stream.ofNullable(manager.endpoint()));
    }

    public static List<Manager> without(List<Manager> managers, String id) {
        return managers.stream().filter(manager -> !manager.id().equals(id)).toList();
    }

    /** Returns whether the leader can reach this manager. */
    public boolean isReachable() {
        return reachability.equals("reachable");
    }

    /** Returns the host name (or else the id), followed by the endpoint if it is known. */
    public String displayName() {
        String name = hostname.isEmpty() ? id : hostname;
        return endpoint == null ? name : name + " (" + endpoint + ")";
    }
}
