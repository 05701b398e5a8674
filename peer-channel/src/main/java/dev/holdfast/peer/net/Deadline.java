package dev.holdfast.peer.net;

import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A connection's time limit. Unlike Netty's read timeout, a byte now and then does not extend it. Use it on the loop. */
public final class Deadline {
    private final Channel channel;
    private final Runnable onExpiry;
    private @Nullable Future<?> timer;

    /** Ends with the connection. */
    public Deadline(Channel channel, Runnable onExpiry) {
        this.channel = channel;
        this.onExpiry = onExpiry;
        var _ = channel.closeFuture().addListener(_ -> cancel());
    }

    /** Replaces the running limit. */
    public void start(Duration limit) {
        cancel();
        if (channel.isOpen()) {
            timer = channel.eventLoop().schedule(onExpiry, limit.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    public void cancel() {
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
