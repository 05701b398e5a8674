package dev.holdfast.vrrp.engine.advert;

import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.neighbours.AddressClaimSocket;
import dev.holdfast.vrrp.engine.neighbours.AddressClaimSocket.AddressClaimSocketFactory;
import dev.holdfast.vrrp.engine.neighbours.ArpListener;
import dev.holdfast.vrrp.engine.neighbours.NeighborListener;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.Collection;

/** Opens the sockets that listen on a link. */
public interface Sockets extends AddressClaimSocketFactory {
    /**
     * For advertisements.
     *
     * @throws SystemCallException if the kernel refuses; nothing stays open then
     */
    RawSocket raw(IpFamily family, int ifindex);

    /**
     * For advertisements over IPv4 from addresses that this host holds itself, which no other socket hears.
     *
     * @throws SystemCallException if the kernel refuses; nothing stays open then
     */
    RawSocket held(int ifindex, Collection<IpAddress> sources);

    /** Returns the implementation with real sockets. */
    static Sockets of(Libc libc) {
        return new Sockets() {
            @Override
            public RawSocket raw(IpFamily family, int ifindex) {
                return RawSocket.open(libc, family, ifindex);
            }

            @Override
            public RawSocket held(int ifindex, Collection<IpAddress> sources) {
                return RawSocket.openToHearFrom(libc, ifindex, sources);
            }

            @Override
            public AddressClaimSocket claims(IpFamily family, int ifindex) {
                return switch (family) {
                    case IPV4 -> new ArpListener(libc, ifindex);
                    case IPV6 -> new NeighborListener(libc, ifindex);
                };
            }
        };
    }
}
