package dev.holdfast.swarm.core.peer;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/**
 * One entry of the {@link MemberList}.
 *
 * @param name its agent's name
 * @param generation grows when the host joins or is forgotten; odd while it is a member
 * @param revision grows when the host changes its details or its maintenance
 */
public record Member(String name, long generation, long revision, Details details, boolean maintenance) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,253}");

    /** The last step only breaks a tie, in the same way on every host. */
    private static final Comparator<Member> AGE = Comparator.comparingLong(Member::generation)
            .thenComparingLong(Member::revision)
            .thenComparing(member -> member.details().toString())
            .thenComparing(Member::maintenance);

    public Member {
        if (!NAME.matcher(name).matches() || generation < 1 || revision < 0) {
            throw new IllegalArgumentException("a member's name or generation is invalid");
        }
    }

    /**
     * What a host says about itself.
     *
     * @param addresses its own literal addresses; the first is the one to show
     * @param port of its channel
     * @param unicastIds the virtual router ids for which it needs adverts by unicast
     * @param priority its lowest configured priority
     * @param signs whether it signs its adverts
     */
    public record Details(List<String> addresses, int port, List<Integer> unicastIds, int priority, boolean signs) {
        /** The limit for one host. */
        public static final int MAX_ADDRESSES = 8;

        public Details {
            addresses = addresses.stream().map(Details::canonical).distinct().toList();
            unicastIds = List.copyOf(unicastIds);
            if (addresses.size() > MAX_ADDRESSES || port < 1 || port > 65_535 || unicastIds.size() > 255) {
                throw new IllegalArgumentException("a member's details are out of range");
            }
        }

        private static String canonical(String address) {
            return InetAddress.ofLiteral(address.split("%", 2)[0]).getHostAddress();
        }

        /** {@return whether this is one of its addresses} */
        public boolean has(InetAddress address) {
            return addresses.contains(canonical(address.getHostAddress()));
        }

        /** {@return where to reach its channel} An IPv6 link-local address is useless without an interface. */
        public List<InetSocketAddress> endpoints() {
            return addresses.stream()
                    .map(InetAddress::ofLiteral)
                    .filter(address -> !(address instanceof Inet6Address && address.isLinkLocalAddress()))
                    .map(address -> new InetSocketAddress(address, port))
                    .toList();
        }

        /** {@return whether both describe an agent at the same address and port} */
        public boolean samePlaceAs(Details other) {
            return port == other.port && !addresses.isEmpty() && other.addresses.contains(addresses.getFirst());
        }
    }

    /** {@return false if it was forgotten} The entry stays, or an old list would bring the host back. */
    public boolean present() {
        return generation % 2 == 1;
    }

    Member merge(Member other) {
        return AGE.compare(this, other) >= 0 ? this : other;
    }
}
