package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;

/**
 * Describes why an attempt to deliver a notification has failed.
 *
 * @param text the explanation for operators; never contains any part of the webhook URL, which is a secret
 * @param output the error output of a command; only root may see it, because it may quote a secret
 */
record DeliveryFailure(Reason reason, String text, List<String> output) {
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
