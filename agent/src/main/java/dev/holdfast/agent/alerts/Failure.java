package dev.holdfast.agent.alerts;

import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.util.List;

/**
 * Why one attempt has failed.
 *
 * @param text without any part of the URL
 * @param output what a command complained of; only root may see it, because it may quote a secret
 */
record Failure(Reason reason, String text, List<String> output) {
    enum Reason implements LabelledEnum {
        UNKNOWN_HOST,
        UNREACHABLE,
        TLS,
        TIMEOUT,
        HTTP_STATUS,
        COMMAND_FAILED
    }

    Failure(Reason reason, String text) {
        this(reason, text, List.of());
    }

    @Override
    public String toString() {
        return text + " [" + reason.label() + "]";
    }
}
