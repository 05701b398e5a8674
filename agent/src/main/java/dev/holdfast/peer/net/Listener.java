package dev.holdfast.peer.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listening TCP or Unix domain socket, together with its accepted connections. The constructor and
 * {@link #close} wait for the {@link NetworkLoop}, so they must not be called on it.
 */
public final class Listener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
    private static final int BACKLOG = 64;

    private final ChannelGroup clients = new DefaultChannelGroup(NetworkLoop.LOOP, true);
    private final Channel server;

    /**
     * Starts listening.
     *
     * @param maxClients the connection limit, above which new clients are disconnected immediately
     * @param onClient adds the handlers to a new client's pipeline, on the event loop
     * @throws IOException if the address cannot be bound, in which case nothing is left open
     */
    public Listener(SocketAddress address, int maxClients, Consumer<Channel> onClient) throws IOException {
        ChannelFuture bound = new ServerBootstrap()
                .group(NetworkLoop.LOOP)
                .channel(
                        address instanceof InetSocketAddress
                                ? NioServerSocketChannel.class
                                : NioServerDomainSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .childHandler(NetworkLoop.initializer(client -> {
                    if (clients.size() >= maxClients) {
                        NetworkLoop.close(client);
                    } else {
                        onClient.accept(client);
                        clients.add(client);
                    }
                }))
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(NetworkLoop.rootCauseMessage(bound.cause()), bound.cause());
        }
        server = bound.channel();
        server.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                // The usual cause is a lack of file descriptors. Netty retries after a second.
                LOG.warn("Failed to accept a connection: {}", NetworkLoop.rootCauseMessage(cause));
            }
        });
    }

    public SocketAddress address() {
        return server.localAddress();
    }

    /** Disconnects all clients, and waits until the address can be bound again. */
    @Override
    public void close() {
        var _ = server.close().awaitUninterruptibly();
        var _ = clients.close();
        // The JDK releases the port only during the next select. A task that is scheduled from within the event loop
        // runs after that select.
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        NetworkLoop.LOOP.execute(() -> {
            var _ = NetworkLoop.LOOP.schedule(() -> released.complete(true), 1, TimeUnit.MILLISECONDS);
        });
        released.join();
    }
}
