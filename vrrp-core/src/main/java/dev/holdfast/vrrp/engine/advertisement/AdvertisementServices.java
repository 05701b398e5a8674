package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.host.HostServices;
import dev.holdfast.vrrp.engine.neighbors.NeighborServices;

/** The shared services for sending and receiving advertisements. Use them only on the event loop. */
public interface AdvertisementServices extends HostServices, NeighborServices {}
