package dev.holdfast.vrrp.engine.status;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports one instance's errors. A repeated error is reported again only after a while. */
public final class InstanceErrorLog {
    private static final long QUIET_NANOS = 10_000_000_000L;

    private final SafeListener listener;
    private final Supplier<String> instance;
    private @Nullable String last;
    private long quietUntil;

    /** @param instance its name, which a reload may change */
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
