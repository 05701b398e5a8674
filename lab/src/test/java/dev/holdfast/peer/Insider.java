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
 * A raw client of the peer channel that sends arbitrary messages, using the right secret or a wrong one. It is in this
 * package because the class that creates the certificates is package-private.
 */
public final class Insider {
    private final TlsIdentity identity;

    /** Creates a client with the given secret, in the format of the secret file. */
    public Insider(String name, String secret) {
        try {
            identity = new TlsIdentity(name, List.of(ClusterSecret.parse(secret)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Performs the TLS handshake on the socket, and throws if the agent rejects it. */
    public SSLSocket handshake(Socket socket, InetSocketAddress address) throws IOException {
        SSLSocket tls = (SSLSocket) identity.context()
                .getSocketFactory()
                .createSocket(socket, address.getAddress().getHostAddress(), address.getPort(), true);
        tls.startHandshake();
        // Skip the agent's greeting.
        tls.getInputStream().readNBytes(8);
        return tls;
    }

    /** Sends a message without validating it. */
    public static void send(SSLSocket tls, String message) throws IOException {
        byte[] text = message.getBytes(StandardCharsets.UTF_8);
        DataOutputStream out = new DataOutputStream(new java.io.BufferedOutputStream(tls.getOutputStream(), 1 << 17));
        out.writeInt(4 + text.length);
        out.writeInt(1);
        out.write(text);
        out.flush();
    }
}
