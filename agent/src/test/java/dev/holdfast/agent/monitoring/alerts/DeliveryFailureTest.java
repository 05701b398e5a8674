package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DeliveryFailureTest {
    @Test
    void namesMissingCertificateMountInContainer() {
        assertThat(DeliveryFailure.ofTls(/* lacksHostCertificates= */ true))
                .hasToString(
                        "the container does not trust the receiver's certificate, or the receiver does not use TLS."
                                + " If it uses a private CA that the host trusts, recreate the container with"
                                + " -v /etc/ssl/certs:/etc/ssl/certs:ro [tls]");
        assertThat(DeliveryFailure.ofTls(/* lacksHostCertificates= */ false))
                .hasToString(
                        "this host does not trust the receiver's certificate, or the receiver does not use TLS [tls]");
    }
}
