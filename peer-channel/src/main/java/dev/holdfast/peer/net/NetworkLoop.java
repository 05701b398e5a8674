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
import java.util.function.Consumer;

/** The event loop of all connections. VRRP has another. Whatever may block runs on a virtual thread instead. */
public final class NetworkLoop {
    /** Lives as long as the process. NIO, because the native transport would copy a shared page for each client. */
    public static final EventLoop LOOP = new MultiThreadIoEventLoopGroup(
                    1, new DefaultThreadFactory("network", true), NioIoHandler.newFactory())
            .next();

    /** No direct memory: the heap's limit covers all buffers, and no pool stays behind after a flood. */
    private static final ByteBufAllocator HEAP = new PreferHeapByteBufAllocator(new UnpooledByteBufAllocator(false));

    /** The most that one read takes from a socket. */
    public static final int READ_BYTES = 8 * 1024;

    private NetworkLoop() {}

    /** {@return a handler that prepares each new connection, and then passes it to {@code setUp} on the loop} */
    public static ChannelInitializer<Channel> initializer(Consumer<Channel> setUp) {
        return new ChannelInitializer<>() {
            @Override
            protected void initChannel(Channel channel) {
                channel.config()
                        .setAllocator(HEAP)
                        .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(512, 1024, READ_BYTES));
                channel.pipeline().addLast(new StrictPause());
                setUp.accept(channel);
            }
        };
    }

    /** Closes at once. Skips the TLS shutdown, which the other side could delay. */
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

    /** {@return the message of the first cause, without what Netty wrapped around it} */
    public static String reason(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause != null ? reason(cause) : Objects.requireNonNullElse(failure.getMessage(), "closed");
    }

    /** Decoders ask for more input even while auto-read is off. Here, off means that nothing is read. */
    private static final class StrictPause extends ChannelOutboundHandlerAdapter {
        @Override
        public void read(ChannelHandlerContext context) {
            if (context.channel().config().isAutoRead()) {
                context.read();
            }
        }
    }
}
