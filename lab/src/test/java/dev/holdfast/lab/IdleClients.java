package dev.holdfast.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/** Idle connections to an agent's HTTP port, which never send a request. */
final class IdleClients implements AutoCloseable {
    private static final int HTTP_PORT = 9651;

    private final List<SocketChannel> channels = new ArrayList<>();

    private IdleClients() {}

    static IdleClients of(AgentProcess agent, int count) {
        IdleClients clients = new IdleClients();
        return agent.host().call(() -> {
            for (int i = 0; i < count; i++) {
                SocketChannel channel =
                        SocketChannel.open(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), HTTP_PORT));
                channel.configureBlocking(false);
                clients.channels.add(channel);
            }
            return clients;
        });
    }

    /** Returns whether the agent has closed the first connection. */
    boolean areCutOff() {
        try {
            return channels.getFirst().read(ByteBuffer.allocate(1)) < 0;
        } catch (IOException e) {
            // A reset also means that the agent has closed the connection.
            return true;
        }
    }

    @Override
    public void close() {
        for (SocketChannel channel : channels) {
            try {
                channel.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
