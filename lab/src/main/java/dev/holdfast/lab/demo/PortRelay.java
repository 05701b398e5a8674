package dev.holdfast.lab.demo;

import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Forwards a free port on this machine's loopback address into the lab, which is otherwise unreachable. */
final class PortRelay implements AutoCloseable {
    private final ServerSocket server;

    /** Starts listening. Each connection is forwarded to the given address and port, from the host {@code from}. */
    PortRelay(Host from, String ip, int port) {
        try {
            server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
        } catch (IOException e) {
            throw new LabException("cannot listen on 127.0.0.1: " + e.getMessage(), e);
        }
        start(() -> accept(from, ip, port));
    }

    int port() {
        return server.getLocalPort();
    }

    private void accept(Host from, String ip, int port) {
        try {
            while (true) {
                Socket outside = server.accept();
                start(() -> relay(outside, from, ip, port));
            }
        } catch (IOException e) {
            // The relay was closed.
        }
    }

    private static void relay(Socket outside, Host from, String ip, int port) {
        try (outside;
                Socket inside = from.call(() -> new Socket(InetAddress.ofLiteral(ip), port))) {
            start(() -> copy(outside, inside));
            copy(inside, outside);
        } catch (IOException | LabException e) {
            // The browser sees a closed connection, and the status page retries.
        }
    }

    private static void copy(Socket from, Socket to) {
        try {
            from.getInputStream().transferTo(to.getOutputStream());
            to.shutdownOutput();
        } catch (IOException e) {
            // One side has closed the connection.
        }
    }

    private static void start(Runnable task) {
        Thread.ofPlatform().daemon().name("demo-relay").start(task);
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
