package dev.holdfast.agent.cluster.survey;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/**
 * Thrown when {@code holdfast init} or {@code holdfast join} refuses to write a configuration, usually because
 * two hosts could end up holding the same address.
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
    public enum InitRefusal implements LabelledEnum {
        /** A cluster has the address, and a host needs its token to take part. */
        CLUSTER_RUNS,
        /** The token is not the cluster's. */
        WRONG_TOKEN,
        /** No agent answers. */
        UNREACHABLE,
        /** The agent answers, but does not let this host join. */
        NOT_ADMITTED,
        /** Another host has this one's name. */
        NAME_TAKEN,
        /** This host's configuration is for other virtual routers than the cluster's. */
        OTHER_CLUSTER,
        /** This host has the address. */
        ADDRESS_IS_HERE,
        /** Somebody has the address, and no advertisement of it arrives. */
        ADDRESS_TAKEN,
        /** Virtual routers with different ids or settings advertise the address. */
        SEVERAL_ROUTERS,
        /** The advertisements are signed, or their password can't be read. */
        ADVERTS_SIGNED,
        /** The advertisements also name this host's own address or its gateway. */
        ADVERTS_SUSPECT,
        /** The requested virtual router id differs from the one that advertises the address. */
        OTHER_ID,
        /** Another virtual router has the id that a container would use. */
        ID_TAKEN,
        /** Unicast was requested, and the address is advertised by multicast. */
        OTHER_TRANSPORT,
        /** The address is advertised by unicast, and the peers are unknown. */
        PEERS_UNKNOWN,
        /** The interface has no link, so no other host can be heard. */
        NO_LINK,
        /** This process may not listen to advertisements. */
        CAN_NOT_LISTEN
    }
}
