package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.loop.RealTimeScheduling;
import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.function.ToIntFunction;

/**
 * Renews address lifetimes on a thread of its own. The kernel changes all network settings under one lock, and others
 * may hold it for seconds: a driver that resets its card, a thousand links that are removed. Advertisements must not wait for
 * that. Use it only on the event loop.
 */
public final class RenewalThread implements AutoCloseable {
    private final ExecutorService thread = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("vrrp-renewals").factory());
    private final ToIntFunction<AddressRequest> kernel;
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

    /** @param kernel renews one; 0, or -errno */
    public RenewalThread(ToIntFunction<AddressRequest> kernel) {
        this.kernel = kernel;
    }

    /** Queues a renewal; {@code result} receives 0 or -errno on the other thread. */
    public void renew(AddressRequest address, IntConsumer result) {
        last = CompletableFuture.runAsync(() -> result.accept(kernel.applyAsInt(address)), thread);
    }

    /**
     * Waits for all queued renewals. Call it before a removal, because a later renewal would add the address again. The removal waits for the same
     * kernel lock anyway.
     */
    public void await() {
        if (!last.isDone()) {
            last.exceptionally(_ -> null).join();
        }
    }

    /** Schedules the thread like the event loop, because a late renewal loses the address. */
    public void realTime(boolean wanted) {
        thread.execute(() -> RealTimeScheduling.set(wanted));
    }

    @Override
    public void close() {
        await();
        thread.shutdown();
    }
}
