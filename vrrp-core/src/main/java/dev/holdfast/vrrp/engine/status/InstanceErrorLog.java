package dev.holdfast.vrrp.engine.status;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports an instance's errors to the listener, and suppresses repetitions for ten seconds. */
public final class InstanceErrorLog {
    private static final long QUIET_NANOS = 10_000_000_000L;

    private final SafeListener listener;
    private final Supplier<String> instance;
    private @Nullable String last;
    private long quietUntil;

    /** @param instance supplies the instance's name, which a reload can change */
    public InstanceErrorLog(SafeListener listener, Supplier<String> instance) {
        this.listener = listener;
        this.instance = instance;
    }

    /** Reports an error, unless it repeats the last one too soon. */
    public void report(long now, String message) {
        if (!message.equals(last) || now >= quietUntil) {
            last = message;
            quietUntil = now + QUIET_NANOS;
            listener.error(instance.get(), message);
        }
    }
}
