package dev.holdfast.peer;

import dev.holdfast.peer.net.NetworkLoop;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** A connection is refused for a named reason. Has no stack trace, because a flood makes many. */
final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final PeerRefusal refusal;

    RefusedException(PeerRefusal refusal, String detail) {
        super(detail, null, false, false);
        this.refusal = refusal;
    }

    /** Names a failure. Keeps only the system's own words: the messages of TLS and of decoders may quote a stranger. */
    static RefusedException of(Throwable failure) {
        if (failure instanceof IOException && !(failure instanceof SSLException)) {
            return new RefusedException(PeerRefusal.CUT_OFF, NetworkLoop.reason(failure));
        }
        return new RefusedException(classify(failure), "");
    }

    private static PeerRefusal classify(@Nullable Throwable failure) {
        return switch (failure) {
            case null -> PeerRefusal.HANDSHAKE_FAILED;
            case PeerTrustManager.DistrustException distrust -> distrust.refusal();
            case NotSslRecordException _ -> PeerRefusal.NOT_TLS;
            case TooLongFrameException _ -> PeerRefusal.TOO_LARGE;
            // Alerts such as bad_certificate or certificate_unknown: ours was rejected, or none was sent.
            case SSLException e
            when e.getCause() == null && NetworkLoop.reason(e).contains("ertificate") -> PeerRefusal.WRONG_TOKEN;
            default -> classify(failure.getCause());
        };
    }

    PeerRefusal refusal() {
        return refusal;
    }

    String detail() {
        return String.valueOf(getMessage());
    }
}
