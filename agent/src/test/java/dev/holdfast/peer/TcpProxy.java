package dev.holdfast.peer;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP proxy that tests put between two agents to record traffic and to simulate network failures. */
final class TcpProxy implements Closeable {
    private final InetSocketAddress target;
    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
    private volatile boolean frozen;
    private final AtomicLong bytesUntilCut = new AtomicLong(Long.MAX_VALUE);

    TcpProxy(InetSocketAddress target) throws IOException {
        this.target = target;
        Thread.startVirtualThread(this::acceptConnections);
    }

    InetSocketAddress address() {
        return (InetSocketAddress) server.getLocalSocketAddress();
    }

    /** Discards all further traffic, but keeps the connections open. */
    void freeze() {
        frozen = true;
    }

    /** Closes the connection once the target has sent this many more bytes. */
    void cutAfter(long bytes) {
        bytesUntilCut.set(bytes);
    }

    /** Returns all bytes that clients have sent to the target so far. */
    byte[] recorded() {
        synchronized (recorded) {
            return recorded.toByteArray();
        }
    }

    private void acceptConnections() {
        try {
            while (true) {
                Socket client = server.accept();
                Socket upstream = new Socket();
                upstream.connect(target);
                sockets.add(client);
                sockets.add(upstream);
                Thread.startVirtualThread(() -> pump(client, upstream, /* towardsTarget= */ true));
                Thread.startVirtualThread(() -> pump(upstream, client, /* towardsTarget= */ false));
            }
        } catch (IOException e) {
            // The proxy was closed.
        }
    }

    private void pump(Socket from, Socket to, boolean towardsTarget) {
        byte[] buffer = new byte[4096];
        try (from;
                to) {
            for (int n = from.getInputStream().read(buffer);
                    n >= 0;
                    n = from.getInputStream().read(buffer)) {
                if (frozen) {
                    continue;
                }
                if (towardsTarget) {
                    synchronized (recorded) {
                        recorded.write(buffer, 0, n);
                    }
                } else if (bytesUntilCut.addAndGet(-n) < 0) {
                    return;
                }
                to.getOutputStream().write(buffer, 0, n);
            }
        } catch (IOException e) {
            // One side has closed its connection.
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
