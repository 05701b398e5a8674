package dev.holdfast.lab;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * A UDP echo server for {@link Probe}. It replies from the host's own address even if the request was sent to a VIP,
 * which tells the client which host owns the VIP.
 */
final class Echo implements AutoCloseable {
    static final int PORT = 7007;

    private final DatagramSocket socket;

    Echo(Host host) {
        socket = host.call(() -> new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), PORT)));
        Thread.ofPlatform().daemon().name("lab-echo-" + host).start(this::serve);
    }

    private void serve() {
        byte[] buffer = new byte[64];
        while (!socket.isClosed()) {
            DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
            try {
                socket.receive(packet);
                socket.send(packet);
            } catch (IOException e) {
                // Either the socket was closed, which ends the loop, or the link is down and may come back.
            }
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
