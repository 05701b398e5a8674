package dev.holdfast.swarm.core.cluster;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Optional;

/** An IP network, given by any of its addresses and the length of its prefix in bits. */
public record Subnet(InetAddress address, int prefixLength) {

    /** Parses CIDR notation, such as {@code 10.0.0.0/24}. Returns empty for any other text. */
    public static Optional<Subnet> parse(String cidr) {
        String[] parts = cidr.split("/", -1);
        return parts.length == 2 && parts[1].matches("\\d{1,3}")
                ? AdvertiseAddress.parseLiteral(parts[0])
                        .map(ip -> new Subnet(ip, Integer.parseInt(parts[1])))
                        .filter(subnet -> subnet.prefixLength <= Byte.SIZE * subnet.address.getAddress().length)
                : Optional.empty();
    }

    public boolean contains(InetAddress other) {
        return sharesPrefix(other, prefixLength);
    }

    public boolean overlaps(Subnet other) {
        return sharesPrefix(other.address, Math.min(prefixLength, other.prefixLength));
    }

    private boolean sharesPrefix(InetAddress other, int bits) {
        byte[] own = address.getAddress();
        BigInteger difference = new BigInteger(1, own).xor(new BigInteger(1, other.getAddress()));
        return own.length == other.getAddress().length && difference.bitLength() <= Byte.SIZE * own.length - bits;
    }

    @Override
    public String toString() {
        return address.getHostAddress() + "/" + prefixLength;
    }
}
