package dev.holdfast.swarm.core.cluster;

/**
 * A confidential string, such as a join token. {@link #toString} hides the value, so that it cannot leak into a
 * log by accident.
 *
 * @param reveal the plain text, which must never be logged
 */
public record Secret(String reveal) {

    public Secret {
        if (reveal.isBlank()) {
            throw new IllegalArgumentException("the secret is empty");
        }
    }

    /** Returns the text with every occurrence of this secret masked. */
    public String redact(String text) {
        return text.replace(reveal, "(hidden)");
    }

    @Override
    public String toString() {
        return "(hidden)";
    }
}
