package dev.holdfast.vrrp.engine.advert;

import dev.holdfast.vrrp.engine.host.HostServices;
import dev.holdfast.vrrp.engine.neighbours.NeighbourServices;

/** The shared services for sending and receiving adverts. Use them only on the event loop. */
public interface AdvertServices extends HostServices, NeighbourServices {
    /** Opens listening sockets, also for adverts. */
    @Override
    Sockets sockets();
}
