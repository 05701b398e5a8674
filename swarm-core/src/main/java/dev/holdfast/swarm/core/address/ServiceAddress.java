package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.Serving.Claim;
import dev.holdfast.swarm.core.peer.Serving.Kind;
import dev.holdfast.swarm.core.peer.Serving.Part;
import dev.holdfast.swarm.core.peer.Serving.Router;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An allowed address, for people.
 *
 * @param service empty if no container claims it
 * @param holders the names of the hosts that have it
 * @param ready those with a ready container
 */
public record ServiceAddress(String address, String service, List<String> holders, List<String> ready) {
    /** {@return the allowed addresses, as this host and the agents that it hears see them} */
    public static List<ServiceAddress> all(World world) {
        Map<String, Serving> hosts = hosts(world);
        return world.following().routers().stream()
                .filter(router -> router.kind() != Kind.CONFIGURED)
                .map(Router::address)
                .map(address -> new ServiceAddress(
                        address,
                        claims(world, address)
                                .filter(Claim::owns)
                                .map(Claim::service)
                                .findFirst()
                                .orElse(""),
                        names(hosts, host -> host.part(address) == Part.HOLDS),
                        names(hosts, host -> host.state(address) == Claimant.State.READY)))
                .toList();
    }

    /** {@return the claims of all hosts to an address} */
    public static Stream<Claim> claims(World world, String address) {
        return hosts(world).values().stream()
                .flatMap(host -> host.claims().stream())
                .filter(claim -> claim.address().equals(address));
    }

    private static Map<String, Serving> hosts(World world) {
        Map<String, Serving> hosts = AddressPolicy.others(world);
        hosts.put(world.following().self(), world.following().report());
        return hosts;
    }

    private static List<String> names(Map<String, Serving> hosts, Predicate<Serving> wanted) {
        return hosts.entrySet().stream()
                .filter(host -> wanted.test(host.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }
}
