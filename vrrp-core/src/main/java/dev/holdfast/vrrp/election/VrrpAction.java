package dev.holdfast.vrrp.election;

/**
 * An action that a {@link VirtualRouter} requests from its host. The actions of an event must be performed in order.
 */
public sealed interface VrrpAction {
    /**
     * Sends an advertisement.
     *
     * @param priority the priority to advertise, or 0 to resign
     */
    record SendAdvertisement(int priority) implements VrrpAction {}

    /**
     * Adds the VIPs to this host, and keeps them there until {@link ReleaseAddresses}. They are already present if the
     * router remains or becomes MASTER again during a handover.
     */
    record AcquireAddresses() implements VrrpAction {}

    /** Removes the VIPs from this host. In a handover, this happens some time after the state change. */
    record ReleaseAddresses() implements VrrpAction {}

    /**
     * Announces the VIPs by gratuitous ARP or unsolicited neighbor advertisements. A MASTER also requests this after
     * each advertisement from a competing MASTER, so it can recur once per interval.
     */
    record Announce() implements VrrpAction {}

    /** Reports a state change. It precedes the actions of the new state. */
    record StateChanged(VrrpState from, VrrpState to, TransitionReason reason) implements VrrpAction {}
}
