package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.time.Duration;
import java.util.List;

/**
 * Describes why an attempt to deliver a notification has failed.
 *
 * @param text the explanation for operators; never contains any part of the webhook URL, which is a secret
 * @param output the error output of a command; only root may see it, because it may quote a secret
 * @param rejected whether the receiver has rejected the request itself, so that repeating it soon is pointless
 * @param retryAfter how long the receiver has asked to wait
 */
record DeliveryFailure(Reason reason, String text, List<String> output, boolean rejected, Duration retryAfter) {
    /** The category of a failure, whose label is shown after the text. */
    enum Reason implements LabeledEnum {
        UNKNOWN_HOST,
        RESTRICTED,
        UNREACHABLE,
        TLS,
        TIMEOUT,
        HTTP_STATUS,
        COMMAND_FAILED
    }

    DeliveryFailure(Reason reason, String text) {
        this(reason, text, List.of());
    }

    DeliveryFailure(Reason reason, String text, List<String> output) {
        this(reason, text, output, /* rejected= */ false, Duration.ZERO);
    }

    /** Describes an HTTP error. A server error is no rejection, because it ends when the receiver is back. */
    static DeliveryFailure ofStatus(int status, Duration retryAfter) {
        String text = "the receiver responded with status " + status;
        return new DeliveryFailure(Reason.HTTP_STATUS, text, List.of(), /* rejected= */ status < 500, retryAfter);
    }

    /**
     * Describes a failed TLS handshake.
     *
     * @param lacksHostCertificates whether this is a container in which the host's CA certificates are not mounted
     */
    static DeliveryFailure ofTls(boolean lacksHostCertificates) {
        String problem = " does not trust the receiver's certificate, or the receiver does not use TLS";
        return new DeliveryFailure(
                Reason.TLS,
                lacksHostCertificates
                        ? "the container" + problem + ". If it uses a private CA that the host trusts, recreate the"
                                + " container with -v /etc/ssl/certs:/etc/ssl/certs:ro"
                        : "this host" + problem);
    }

    @Override
    public String toString() {
        return text + " [" + reason.label() + "]";
    }
}
