package dev.holdfast.peer.net;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.PreferHeapByteBufAllocator;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The single Netty event loop for peer, HTTP and control connections, with helpers for its channels. VRRP has a
 * separate event loop, so that these connections cannot delay advertisements. Code that may block must run on a virtual
 * thread instead.
 */
public final class NetworkLoop {
    /**
     * The event loop, which runs until the process exits. It uses NIO, because the native transport would copy a
     * shared HTTP response into direct memory for each client.
     */
    public static final EventLoop LOOP = new MultiThreadIoEventLoopGroup(
                    1, new DefaultThreadFactory("network", true), NioIoHandler.newFactory())
            .next();

    /** Unpooled heap buffers count towards the heap limit, and leave no pool behind after a connection flood. */
    private static final ByteBufAllocator HEAP_ALLOCATOR =
            new PreferHeapByteBufAllocator(new UnpooledByteBufAllocator(false));

    /** The maximum number of bytes in one read from a socket. */
    public static final int MAX_READ_BYTES = 8 * 1024;

    static {
        // An exiting JVM waits 300 ms for a thread that is in select(), which would prolong each restart of the agent.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            var _ = LOOP.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }));
    }

    private NetworkLoop() {}

    /** Returns a handler that configures each new channel's buffers and then passes the channel to {@code setUp}. */
    public static ChannelInitializer<Channel> initializer(Consumer<Channel> setUp) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                channel.config()
                        .setAllocator(HEAP_ALLOCATOR)
                        .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(512, 1024, MAX_READ_BYTES));
                channel.pipeline().addLast(new StrictPause());
                setUp.accept(channel);
            }
        };
    }

    /** Closes a channel immediately, without the TLS shutdown, which the other side could delay. */
    public static void close(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var _ = first == null ? channel.close() : first.close();
    }

    /** Closes with a TCP reset, so that the kernel keeps no state and no unsent data. Call it on the loop. */
    public static void reset(Channel channel) {
        if (channel.isOpen()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
            close(channel);
        }
    }

    /** Returns the message of the root cause, without the text that Netty's wrappers add. */
    public static String rootCauseMessage(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause != null ? rootCauseMessage(cause) : Objects.requireNonNullElse(failure.getMessage(), "closed");
    }

    /** Suppresses all reads while auto-read is off. Netty's decoders would otherwise keep requesting input. */
    private static final class StrictPause extends ChannelOutboundHandlerAdapter {
        @Override
        public void read(ChannelHandlerContext context) {
            if (context.channel().config().isAutoRead()) {
                context.read();
            }
        }
    }
}
