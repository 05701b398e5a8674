package dev.holdfast.vrrp.engine.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests renewals with a fake kernel that blocks, as when another process holds the RTNL lock. */
@Timeout(120)
class RenewalThreadTest {
    private static final AddressRequest VIP =
            AddressRequest.of(new HostAddress(3, IpAddress.parse("10.77.0.100"), 24, 0, 0, HostAddress.HOLDFAST), 4);

    private final CountDownLatch lock = new CountDownLatch(1);
    private final List<String> done = new CopyOnWriteArrayList<>();

    private int kernel(AddressRequest address) {
        try {
            lock.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        done.add("renewed " + address);
        return -19;
    }

    @Test
    void onlyRemovalWaitsForRenewals() {
        try (RenewalThread renewals = new RenewalThread(this::kernel)) {
            CompletableFuture<Integer> result = new CompletableFuture<>();
            renewals.renew(VIP, _ -> {});
            renewals.renew(VIP, result::complete);
            assertThat(done).isEmpty();
            CompletableFuture<Void> release = CompletableFuture.runAsync(lock::countDown);
            renewals.await();
            done.add("removed");
            assertThat(done).containsExactly("renewed 10.77.0.100/24", "renewed 10.77.0.100/24", "removed");
            assertThat(result).isCompletedWithValue(-19);
            release.join();
        }
    }
}
