package dev.holdfast.vrrp.fsm;

/** What a virtual router wants done on its host. Actions of one event are carried out in their order. */
public sealed interface VrrpAction {
    /**
     * Send one advertisement now.
     *
     * @param priority the priority in it; 0 resigns
     */
    record SendAdvertisement(int priority) implements VrrpAction {}

    /**
     * The addresses belong on this host, from now until {@link ReleaseAddresses}. They may be here already if this
     * router keeps the role, or takes it back, during a handover.
     */
    record AcquireAddresses() implements VrrpAction {}

    /** Remove the addresses from this host. After a handover it comes later than the change of state. */
    record ReleaseAddresses() implements VrrpAction {}

    /**
     * Tell the neighbors who holds the addresses now (gratuitous ARP, unsolicited neighbor advertisement). Also
     * follows each advertisement of a rival, so a rival that can't hear us triggers it once per interval.
     */
    record Announce() implements VrrpAction {}

    /**
     * The state changed; comes before the actions that the new state asks for.
     *
     * @param from the state left
     * @param to the state entered
     * @param reason why
     */
    record StateChanged(VrrpState from, VrrpState to, TransitionReason reason) implements VrrpAction {}
}
