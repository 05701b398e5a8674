package dev.holdfast.vrrp.engine.spec;

/**
 * Optional checks of received advertisements.
 *
 * @param strict refuse adverts with a different address list or a destination other than the group; otherwise a
 *     different list is only reported
 * @param skipKnownSender the addresses are not compared again in an advert of the router that sent the last one
 */
public record ReceiveChecks(boolean strict, boolean skipKnownSender) {
    /** Compares the addresses of every advert and only reports differences. */
    public static final ReceiveChecks USUAL = new ReceiveChecks(false, false);
}
