package dev.holdfast.agent.init;

/** No configuration is written: {@link Refusal} says why. */
public final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final Refusal refusal;

    /** @param text for people: what was found, and what to do */
    public RefusedException(Refusal refusal, String text) {
        super(refusal.label() + ": " + text);
        this.refusal = refusal;
    }

    /** The reason. */
    public Refusal refusal() {
        return refusal;
    }
}
