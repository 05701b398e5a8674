package dev.holdfast.agent.cluster.survey;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/**
 * Thrown when {@code holdfast init} or {@code holdfast join} refuses to write a configuration, usually because two
 * hosts could end up owning the same VIP.
 */
public final class InitRefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final InitRefusal refusal;

    /**
     * Creates an exception whose message is the reason's label, followed by the explanation and advice in
     * {@code text}.
     */
    public InitRefusedException(InitRefusal refusal, String text) {
        super(refusal.label() + ": " + text);
        this.refusal = refusal;
    }

    /** Returns the reason for the refusal. */
    public InitRefusal refusal() {
        return refusal;
    }

    /** The reasons for a refusal. The Javadoc of each constant is copied into the reference documentation. */
    public enum InitRefusal implements LabeledEnum {
        /** A Holdfast cluster already owns the VIP. Add this host with {@code holdfast join} instead. */
        CLUSTER_RUNS,
        /** The token is unreadable or malformed, or does not match the cluster token. */
        WRONG_TOKEN,
        /** No agent answers at the given address, or the host name cannot be resolved. */
        UNREACHABLE,
        /** The other agent was reached, but rejected the request to join or did not complete it. */
        NOT_ADMITTED,
        /** A running host already has the requested name. Choose another one with {@code --node}. */
        NAME_TAKEN,
        /** This host is configured with another VIP, virtual router ID or transport than the cluster. */
        OTHER_CLUSTER,
        /** The given IP address is already assigned to this host. */
        ADDRESS_IS_HERE,
        /** Another device answers at the VIP, but no VRRP advertisement for it reaches this host. */
        ADDRESS_TAKEN,
        /** Several routers advertise the VIP with different virtual router IDs or settings. */
        SEVERAL_ROUTERS,
        /** The existing advertisements are signed, or use authentication that cannot be copied from them. */
        ADVERTISEMENTS_SIGNED,
        /** The existing advertisements also list this host's own IP address or its gateway as a VIP. */
        ADVERTISEMENTS_SUSPECT,
        /** The VIP is already advertised with a different virtual router ID than the requested one. */
        OTHER_ID,
        /** Another router already uses the virtual router ID that the container would use. */
        ID_TAKEN,
        /** Unicast was requested, but the VIP is already advertised by multicast. */
        OTHER_TRANSPORT,
        /** The VIP is advertised by unicast, so all hosts must be listed with {@code --peers}. */
        PEERS_UNKNOWN,
        /** The network interface has no link or no IP address. */
        NO_LINK,
        /** The process cannot listen for VRRP advertisements, usually because it was run without {@code sudo}. */
        CAN_NOT_LISTEN
    }
}
