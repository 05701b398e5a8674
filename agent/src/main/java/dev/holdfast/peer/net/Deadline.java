package dev.holdfast.peer.net;

import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A restartable timeout for a connection. Unlike Netty's read timeout, it is not extended by incoming bytes, so
 * it also stops slowloris attacks. It must only be used on the channel's event loop.
 */
public final class Deadline {
    private final Channel channel;
    private final Runnable onExpiry;
    private @Nullable Future<?> timer;

    /** Creates a deadline that is not running yet. Closing the channel cancels it. */
    public Deadline(Channel channel, Runnable onExpiry) {
        this.channel = channel;
        this.onExpiry = onExpiry;
        var _ = channel.closeFuture().addListener(_ -> cancel());
    }

    /** Starts the timeout, and cancels the previous one. */
    public void start(Duration timeout) {
        cancel();
        if (channel.isOpen()) {
            timer = channel.eventLoop().schedule(onExpiry, timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    public void cancel() {
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
