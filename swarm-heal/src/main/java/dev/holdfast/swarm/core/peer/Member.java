package dev.holdfast.swarm.core.peer;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * One host in the replicated {@link MemberList}. A host that was removed with {@code holdfast forget} remains as
 * a tombstone, so that merging a stale list cannot add it again.
 *
 * @param name the name of the host's agent
 * @param generation a counter of joins and removals, which is odd while the host is a member and even once it is
 *     forgotten
 * @param revision a counter of changes to the other components within one generation
 * @param maintenance whether an operator has put the host into maintenance
 * @param absence present while the host's agent is known not to be running, because the host has just joined or the
 *     agent has announced its shutdown
 */
public record Member(
        String name, long generation, long revision, Details details, boolean maintenance, Optional<Absence> absence) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,253}");

    /**
     * Orders the versions of an entry. The last three keys only break ties, so that all hosts choose the same version.
     */
    private static final Comparator<Member> OLDEST_FIRST = Comparator.comparingLong(Member::generation)
            .thenComparingLong(Member::revision)
            .thenComparing(member -> member.details().toString())
            .thenComparing(Member::maintenance)
            .thenComparing(member -> member.absence().toString());

    public Member {
        if (!NAME.matcher(name).matches() || generation < 1 || revision < 0) {
            throw new IllegalArgumentException("a member's name or generation is invalid");
        }
    }

    public Member(String name, long generation, long revision, Details details, boolean maintenance) {
        this(name, generation, revision, details, maintenance, Optional.empty());
    }

    /**
     * A period during which a host's agent is expected not to be running. The host that learns of the absence records
     * it, and the absent agent clears it when it starts.
     *
     * @param justJoined whether the agent has yet to start for the first time
     * @param sinceEpochMillis when the absence began, by the clock of the host that recorded it
     */
    public record Absence(boolean justJoined, long sinceEpochMillis) {}

    /**
     * The settings that a host publishes about itself.
     *
     * @param addresses the host's own IP addresses; the first is used for display
     * @param port the port of the host's peer channel
     * @param unicastIds the virtual router IDs for which the host needs VRRP advertisements by unicast
     * @param priority the host's lowest configured VRRP priority
     * @param signs whether the host signs its VRRP advertisements
     */
    public record Details(List<String> addresses, int port, List<Integer> unicastIds, int priority, boolean signs) {
        /** The maximum number of addresses of one host. */
        public static final int MAX_ADDRESSES = 8;

        public Details {
            addresses = addresses.stream().map(Details::canonical).distinct().toList();
            unicastIds = List.copyOf(unicastIds);
            if (addresses.size() > MAX_ADDRESSES || port < 1 || port > 65_535 || unicastIds.size() > 255) {
                throw new IllegalArgumentException("a member's details are out of range");
            }
        }

        /** Removes an IPv6 scope and normalizes the notation. */
        private static String canonical(String address) {
            return InetAddress.ofLiteral(address.split("%", 2)[0]).getHostAddress();
        }

        public boolean hasAddress(InetAddress address) {
            return addresses.contains(canonical(address.getHostAddress()));
        }

        /**
         * Returns the socket addresses of the peer channel. IPv6 link-local addresses are omitted, because they need an
         * interface.
         */
        public List<InetSocketAddress> endpoints() {
            return addresses.stream()
                    .map(InetAddress::ofLiteral)
                    .filter(address -> !(address instanceof Inet6Address && address.isLinkLocalAddress()))
                    .map(address -> new InetSocketAddress(address, port))
                    .toList();
        }

        /** Returns whether the other agent listens on this agent's first address and port. */
        public boolean hasSameEndpointAs(Details other) {
            return port == other.port && !addresses.isEmpty() && other.addresses.contains(addresses.getFirst());
        }
    }

    /** Returns whether the host is a member, as opposed to a tombstone. */
    public boolean isMember() {
        return generation % 2 == 1;
    }

    /** Returns whether the host has joined, and its agent has yet to start for the first time. */
    public boolean hasNeverStarted() {
        return absence.filter(Absence::justJoined).isPresent();
    }

    /** Returns the newer of two entries for the same host. */
    Member merge(Member other) {
        return OLDEST_FIRST.compare(this, other) >= 0 ? this : other;
    }
}
