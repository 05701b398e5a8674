package dev.holdfast.vrrp.net;

/** An IP address family. */
public enum IpFamily {
    IPV4(4),
    IPV6(16);

    private final int addressBytes;

    IpFamily(int addressBytes) {
        this.addressBytes = addressBytes;
    }

    /** Returns the length of an address, in bytes. */
    public int addressBytes() {
        return addressBytes;
    }
}
