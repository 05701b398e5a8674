package dev.holdfast.vrrp.engine.neighbours;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.AddressClaim;
import java.util.Collection;
import java.util.function.Consumer;

/**
 * Hears on one interface who else claims one of some addresses of one family; the kernel drops everything else, so that a
 * busy link costs nothing. It does not hear this host's own frames. Belongs to the thread that opened it.
 */
public sealed interface AddressClaimSocket extends AutoCloseable permits ArpListener, NeighborListener {
    /** Listens only for claims to these addresses, which must be of its family. */
    void listenFor(Collection<IpAddress> addresses);

    /** The descriptor to watch for input. */
    int fd();

    /** Delivers the claims that are waiting, up to a batch. */
    void drain(Consumer<AddressClaim> out);

    @Override
    void close();
}
