package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.engine.netlink.Link;

/** The state of a network interface. */
public enum LinkState {
    /** The interface is up and has a carrier. */
    UP("up"),
    /** The interface is up, but its up delay has not ended yet. */
    COMING_UP("waiting for its up delay"),
    /** The interface is administratively up, but has no carrier. */
    NO_CARRIER("no carrier"),
    /** The interface is administratively down. */
    DOWN("down"),
    /** There is no interface of that name. */
    ABSENT("no such interface");

    private final String text;

    LinkState(String text) {
        this.text = text;
    }

    /** Returns the state of an existing link. */
    public static LinkState of(Link link) {
        return link.isUp() ? link.hasCarrier() ? UP : NO_CARRIER : DOWN;
    }

    /** Returns a description for the log and the status. */
    public String text() {
        return text;
    }
}
