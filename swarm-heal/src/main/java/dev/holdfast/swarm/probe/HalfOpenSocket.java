package dev.holdfast.swarm.probe;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import jdk.net.ExtendedSocketOptions;

/**
 * Probes a TCP port without the listening program noticing.
 *
 * <p>With {@code TCP_QUICKACK} off, Linux delays the last ACK of the handshake by 200 ms. With {@code SO_LINGER} at
 * zero, closing the socket within that time sends a reset instead, so the server's {@code accept} never returns it.
 */
public final class HalfOpenSocket {
    private HalfOpenSocket() {}

    /**
     * Returns a socket whose SYN was answered. The caller must close it at once.
     *
     * @throws IOException if the connection is refused or times out
     */
    public static Socket connect(InetSocketAddress address, Duration timeout) throws IOException {
        Socket socket = new Socket();
        try {
            socket.setOption(ExtendedSocketOptions.TCP_QUICKACK, false);
            socket.setSoLinger(true, 0);
            socket.connect(address, (int) timeout.toMillis());
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }
}
