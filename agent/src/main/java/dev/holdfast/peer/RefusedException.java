package dev.holdfast.peer;

import dev.holdfast.peer.net.NetworkLoop;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Signals that a peer connection failed for a {@link PeerRefusal} reason. It has no stack trace, because a
 * connection flood creates many instances.
 */
final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final PeerRefusal refusal;

    RefusedException(PeerRefusal refusal) {
        this(refusal, null);
    }

    RefusedException(PeerRefusal refusal, @Nullable String detail) {
        super(detail, null, false, false);
        this.refusal = refusal;
    }

    /**
     * Classifies a pipeline failure. Only the messages of plain I/O errors are kept, because the messages of TLS and
     * decoder errors may quote untrusted input.
     */
    static RefusedException of(Throwable failure) {
        if (failure instanceof IOException && !(failure instanceof SSLException)) {
            return new RefusedException(PeerRefusal.CONNECTION_CLOSED, NetworkLoop.rootCauseMessage(failure));
        }
        return new RefusedException(classify(failure));
    }

    private static PeerRefusal classify(@Nullable Throwable failure) {
        return switch (failure) {
            case null -> PeerRefusal.HANDSHAKE_FAILED;
            case PeerTrustManager.UntrustedCertificateException untrusted -> untrusted.refusal();
            case NotSslRecordException _ -> PeerRefusal.NOT_TLS;
            case TooLongFrameException _ -> PeerRefusal.TOO_LARGE;
            case SSLException e when isCertificateAlert(e) -> PeerRefusal.WRONG_TOKEN;
            default -> classify(failure.getCause());
        };
    }

    /** Detects TLS alerts such as bad_certificate, which the JDK exposes only as text with varying capitalization. */
    private static boolean isCertificateAlert(SSLException e) {
        return e.getCause() == null && NetworkLoop.rootCauseMessage(e).contains("ertificate");
    }

    PeerRefusal refusal() {
        return refusal;
    }

    Optional<String> detail() {
        return Optional.ofNullable(getMessage());
    }
}
