package dev.holdfast.swarm.core.cluster;

/**
 * A token or a key, hidden in {@code toString()}.
 *
 * @param reveal the text itself; never to be logged
 */
public record Secret(String reveal) {

    public Secret {
        if (reveal.isBlank()) {
            throw new IllegalArgumentException("the secret is empty");
        }
    }

    /** {@return the text with this secret masked, for messages that may quote it} */
    public String redact(String text) {
        return text.replace(reveal, "(hidden)");
    }

    @Override
    public String toString() {
        return "(hidden)";
    }
}
