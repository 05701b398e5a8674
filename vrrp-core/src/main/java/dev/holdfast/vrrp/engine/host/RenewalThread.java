package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.loop.RealTimeScheduling;
import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.function.ToIntFunction;

/**
 * Renews the lifetimes of VIPs on a separate thread, so that a renewal cannot delay an advertisement. All network
 * configuration changes take the kernel's RTNL lock, which can be held for seconds, for example while a driver resets
 * its device. Call this class only from the event loop.
 */
public final class RenewalThread implements AutoCloseable {
    private final ExecutorService thread = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("vrrp-renewals").factory());
    private final ToIntFunction<AddressRequest> kernel;
    private CompletableFuture<Void> lastRenewal = CompletableFuture.completedFuture(null);

    /** @param kernel renews an address, and returns 0 or -errno */
    public RenewalThread(ToIntFunction<AddressRequest> kernel) {
        this.kernel = kernel;
    }

    /** Queues a renewal. The {@code result} callback receives 0 or -errno on the renewal thread. */
    public void renew(AddressRequest address, IntConsumer result) {
        lastRenewal = CompletableFuture.runAsync(() -> result.accept(kernel.applyAsInt(address)), thread);
    }

    /**
     * Waits for all queued renewals. Call it before a removal, because a later renewal would add the address again. The
     * removal waits for the same kernel lock anyway.
     */
    public void await() {
        // The single thread runs the renewals in order, so the last one to be queued is the last to finish.
        if (!lastRenewal.isDone()) {
            lastRenewal.exceptionally(_ -> null).join();
        }
    }

    /** Turns real-time scheduling on or off, as for the event loop, because a late renewal lets the VIP expire. */
    public void realTime(boolean wanted) {
        thread.execute(() -> RealTimeScheduling.set(wanted));
    }

    @Override
    public void close() {
        await();
        thread.shutdown();
    }
}
