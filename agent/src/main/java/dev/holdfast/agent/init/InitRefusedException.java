package dev.holdfast.agent.init;

/** No configuration is written: {@link InitRefusal} says why. */
public final class InitRefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final InitRefusal refusal;

    /** @param text for people: what was found, and what to do */
    public InitRefusedException(InitRefusal refusal, String text) {
        super(refusal.label() + ": " + text);
        this.refusal = refusal;
    }

    /** The reason. */
    public InitRefusal refusal() {
        return refusal;
    }
}
