package dev.holdfast.vrrp.wire;

/** How a router handles trailers. To enable signing without an outage, set all routers to each mode in this order. */
public enum HmacMode {
    /** Verifies trailers that come, sends none, accepts adverts without one. */
    RECEIVE_ONLY,
    /** Sends trailers, verifies those that come, accepts adverts without one. */
    PERMISSIVE,
    /** Sends trailers and accepts no advert without one. */
    ENFORCE
}
