package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.Claimant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an agent tells the others, so that addresses can follow services.
 *
 * @param ports the TCP ports that should answer on every node; null unless it sees a leader
 */
public record Serving(
        List<Router> routers, List<Claim> claims, @Nullable List<Integer> ports, List<Sighting> sightings) {
    /** Of an agent that does not watch Docker. */
    public static final Serving NONE = new Serving(List.of(), List.of(), null, List.of());
    /** The limit for routers, and for claims. */
    public static final int MAX_ADDRESSES = 64;
    /** The limit for the ports that count for one address. */
    public static final int MAX_PORTS = 16;

    /** The limit for the addresses that one host probes. */
    public static final int MAX_SIGHTINGS = 8;

    public Serving {
        routers = routers.stream().limit(MAX_ADDRESSES).toList();
        claims = claims.stream().limit(MAX_ADDRESSES).toList();
        ports = ports == null ? null : limited(ports.stream());
    }

    /** {@return the lowest valid ports, each once} */
    public static List<Integer> limited(Stream<Integer> ports) {
        return ports.filter(port -> port > 0 && port <= 65_535)
                .distinct()
                .sorted()
                .limit(MAX_PORTS)
                .toList();
    }

    /** {@return this host's part in the election for an address} */
    public Part part(String address) {
        return routers.stream()
                .filter(router -> router.address().equals(address))
                .map(Router::part)
                .findFirst()
                .orElse(Part.OUT);
    }

    /** {@return the state of this host's best container for an address} */
    public Claimant.State state(String address) {
        return bestState(claims.stream().filter(claim -> claim.address().equals(address)));
    }

    /** {@return the best state among the claims of the service that owns the address} */
    public static Claimant.State bestState(Stream<Claim> claims) {
        return claims.filter(Claim::owns)
                .map(Claim::state)
                .min(Comparator.naturalOrder())
                .orElse(Claimant.State.DOWN);
    }

    /** {@return where this host is probed for a virtual address} */
    public Optional<String> hostAddress(String address) {
        return routers.stream()
                .filter(router -> router.address().equals(address))
                .findFirst()
                .map(Router::hostAddress);
    }

    /**
     * A virtual address on one host.
     *
     * @param hostAddress the host's own address in that network; null if it has none
     */
    public record Router(
            String address, Kind kind, Part part, @Nullable String hostAddress) {}

    /** Where an address comes from. */
    public enum Kind {
        /** An instance with {@code track.swarm}. It always has a holder. */
        CONFIGURED,
        /** The same, and labels may name it. */
        SHARED,
        /** It is only there for labels. */
        SERVICE,
        /** It is allowed, but this host can't make an instance for it. */
        UNUSABLE
    }

    /** A host's part in the election for an address. */
    public enum Part {
        HOLDS,
        STANDS_BY,
        /** It takes the address only if no other host does. */
        LAST_RESORT,
        OUT;

        /** {@return whether another host may leave the address to this one} */
        public boolean counts() {
            return this == HOLDS || this == STANDS_BY;
        }
    }

    /**
     * A container's wish for an allowed address.
     *
     * @param owns whether its host takes its service for the address's owner
     * @param created in seconds since 1970
     */
    public record Claim(
            String address,
            String service,
            boolean inSwarm,
            boolean owns,
            Claimant.State state,
            long created,
            List<Integer> ports) {
        public Claim {
            ports = limited(ports.stream());
        }

        /** {@return who competes for the address} Outside a Swarm, the copies of one service may have any names. */
        public String party() {
            return inSwarm ? service : "";
        }
    }

    /** The result of probing one address of another host. */
    public record Sighting(String hostAddress, List<Integer> answering, List<Integer> silent) {}
}
