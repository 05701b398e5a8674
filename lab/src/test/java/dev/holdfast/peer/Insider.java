package dev.holdfast.peer;

import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.SSLSocket;

/**
 * Speaks to an agent as one who has a secret, the right one or another, and says what it likes. In this package, for nobody else makes the
 * certificates.
 */
public final class Insider {
    private final TlsIdentity identity;

    /** One that has this secret, as a file would hold it. */
    public Insider(String name, String secret) {
        try {
            identity = new TlsIdentity(name, List.of(ClusterSecret.parse(secret)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Shakes hands over the connection, and throws if that is refused. */
    public SSLSocket shakeHands(Socket socket, InetSocketAddress address) throws IOException {
        SSLSocket tls = (SSLSocket) identity.context()
                .getSocketFactory()
                .createSocket(socket, address.getAddress().getHostAddress(), address.getPort(), true);
        tls.startHandshake();
        // The greeting.
        tls.getInputStream().readNBytes(8);
        return tls;
    }

    /** Sends a message, whatever it is. */
    public static void say(SSLSocket tls, String message) throws IOException {
        byte[] text = message.getBytes(StandardCharsets.UTF_8);
        DataOutputStream out = new DataOutputStream(new java.io.BufferedOutputStream(tls.getOutputStream(), 1 << 17));
        out.writeInt(4 + text.length);
        out.writeInt(1);
        out.write(text);
        out.flush();
    }
}
