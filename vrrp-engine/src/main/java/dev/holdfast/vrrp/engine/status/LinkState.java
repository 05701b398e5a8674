package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.engine.netlink.Link;

/** The state of a network interface. */
public enum LinkState {
    /** Up, and what is below it (cable, peer, lower device) is up too. */
    UP("up"),
    /** Up, but not yet for as long as its up delay. */
    COMING_UP("waiting for its up delay"),
    /** The administrator wants it up, but it can't carry frames. */
    NO_CARRIER("no carrier"),
    /** The administrator has it down. */
    DOWN("down"),
    /** There is no interface of that name. */
    ABSENT("no such interface");

    private final String text;

    LinkState(String text) {
        this.text = text;
    }

    /** The state of an existing link. */
    public static LinkState of(Link link) {
        return link.isUp() ? link.hasCarrier() ? UP : NO_CARRIER : DOWN;
    }

    /** In words, for logs and status. */
    public String text() {
        return text;
    }
}
