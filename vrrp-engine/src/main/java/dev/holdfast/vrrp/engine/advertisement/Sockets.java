package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimSocket;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimSocket.AddressClaimSocketFactory;
import dev.holdfast.vrrp.engine.neighbors.ArpListener;
import dev.holdfast.vrrp.engine.neighbors.NeighborAdvertisementListener;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.Collection;

/** Opens the sockets that listen on a link. */
public interface Sockets extends AddressClaimSocketFactory {
    /**
     * Opens a socket for advertisements.
     *
     * @throws SystemCallException if the kernel refuses; nothing stays open then
     */
    RawSocket raw(IpFamily family, int ifindex);

    /**
     * Opens a socket for IPv4 advertisements whose source is an address of this host. No other socket receives them.
     *
     * @throws SystemCallException if the kernel refuses; nothing stays open then
     */
    RawSocket ownerAdvertisements(int ifindex, Collection<IpAddress> sources);

    /** Returns the implementation with real sockets. */
    static Sockets of(Libc libc) {
        return new Sockets() {
            @Override
            public RawSocket raw(IpFamily family, int ifindex) {
                return RawSocket.open(libc, family, ifindex);
            }

            @Override
            public RawSocket ownerAdvertisements(int ifindex, Collection<IpAddress> sources) {
                return RawSocket.openForLocalSources(libc, ifindex, sources);
            }

            @Override
            public AddressClaimSocket claims(IpFamily family, int ifindex) {
                return switch (family) {
                    case IPV4 -> new ArpListener(libc, ifindex);
                    case IPV6 -> new NeighborAdvertisementListener(libc, ifindex);
                };
            }
        };
    }
}
