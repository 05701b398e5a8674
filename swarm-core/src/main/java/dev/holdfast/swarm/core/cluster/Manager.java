package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A manager of the swarm, as far as it is known.
 *
 * @param id the Swarm's node id
 * @param hostname empty if not known (an engine without a leader knows only ids and addresses)
 * @param endpoint its raft address; null if the engine does not say
 * @param reachability as the leader reports it ({@code reachable}, {@code unreachable}, {@code unknown}), empty without
 *     a leader
 */
public record Manager(String id, String hostname, @Nullable Endpoint endpoint, String reachability, boolean leader) {

    /** {@return their names for display} */
    public static String names(List<Manager> managers) {
        return String.join(", ", managers.stream().map(Manager::displayName).toList());
    }

    /** {@return their addresses, as far as they are known} */
    public static Stream<Endpoint> endpoints(List<Manager> managers) {
        return managers.stream().flatMap(manager -> Stream.ofNullable(manager.endpoint()));
    }

    public static List<Manager> without(List<Manager> managers, String id) {
        return managers.stream().filter(manager -> !manager.id().equals(id)).toList();
    }

    /** {@return whether the leader reaches it} */
    public boolean isReached() {
        return reachability.equals("reachable");
    }

    /** {@return a short name for display: host name and address, as far as they are known} */
    public String displayName() {
        String name = hostname.isEmpty() ? id : hostname;
        return endpoint == null ? name : name + " (" + endpoint + ")";
    }
}
