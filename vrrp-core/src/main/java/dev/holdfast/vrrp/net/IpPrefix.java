package dev.holdfast.vrrp.net;

/**
 * A network: an address with a prefix length and no bit set behind it.
 *
 * @param address its first address
 * @param length 0..32, or 0..128 for IPv6
 */
public record IpPrefix(IpAddress address, int length) {
    public IpPrefix {
        int max = address.family().addressBytes() * 8;
        if (length < 0 || length > max) {
            throw new IllegalArgumentException("prefix length " + length + " is not in 0.." + max);
        }
        int beyondLow = Math.min(max - length, Long.SIZE);
        int beyondHigh = Math.max(0, max - length - Long.SIZE);
        if (lowest(address.low(), beyondLow) != 0 || lowest(address.high(), beyondHigh) != 0) {
            throw new IllegalArgumentException(address + "/" + length + " has bits set after its prefix");
        }
    }

    private static long lowest(long of, int bits) {
        return bits == 0 ? 0 : of & -1L >>> (Long.SIZE - bits);
    }

    /** {@return the network of that prefix length that has the address} */
    public static IpPrefix around(IpAddress address, int length) {
        int hostBits = address.family().addressBytes() * 8 - length;
        long high = address.high() ^ lowest(address.high(), Math.max(0, hostBits - Long.SIZE));
        long low = address.low() ^ lowest(address.low(), Math.min(hostBits, Long.SIZE));
        return new IpPrefix(new IpAddress(address.family(), high, low), length);
    }

    /** {@return whether the address is in this network} */
    public boolean contains(IpAddress other) {
        return other.family() == family() && around(other, length).equals(this);
    }

    /** All addresses of a family. */
    public static IpPrefix all(IpFamily family) {
        return new IpPrefix(new IpAddress(family, 0, 0), 0);
    }

    public IpFamily family() {
        return address.family();
    }

    public boolean isAll() {
        return length == 0;
    }

    @Override
    public String toString() {
        return length == address.family().addressBytes() * 8 ? address.toString() : address + "/" + length;
    }
}
