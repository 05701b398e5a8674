package dev.holdfast.vrrp.net;

/**
 * An IP network, given as an address and a prefix length.
 *
 * @param address the network address, whose host bits must be 0
 * @param length 0..32, or 0..128 for IPv6
 */
public record IpPrefix(IpAddress address, int length) {
    public IpPrefix {
        int max = address.family().addressBytes() * 8;
        if (length < 0 || length > max) {
            throw new IllegalArgumentException("prefix length " + length + " is not in 0.." + max);
        }
        int hostBitsInLow = Math.min(max - length, Long.SIZE);
        int hostBitsInHigh = Math.max(0, max - length - Long.SIZE);
        if (lowBits(address.low(), hostBitsInLow) != 0 || lowBits(address.high(), hostBitsInHigh) != 0) {
            throw new IllegalArgumentException(address + "/" + length + " has bits set after its prefix");
        }
    }

    private static long lowBits(long value, int bits) {
        return bits == 0 ? 0 : value & -1L >>> (Long.SIZE - bits);
    }

    /** {@return the network of that prefix length that contains the address} */
    public static IpPrefix containing(IpAddress address, int length) {
        int hostBits = address.family().addressBytes() * 8 - length;
        long high = address.high() ^ lowBits(address.high(), Math.max(0, hostBits - Long.SIZE));
        long low = address.low() ^ lowBits(address.low(), Math.min(hostBits, Long.SIZE));
        return new IpPrefix(new IpAddress(address.family(), high, low), length);
    }

    /** {@return whether the address is in this network} */
    public boolean contains(IpAddress other) {
        return other.family() == family() && containing(other, length).equals(this);
    }

    public IpFamily family() {
        return address.family();
    }

    @Override
    public String toString() {
        return length == address.family().addressBytes() * 8 ? address.toString() : address + "/" + length;
    }
}
