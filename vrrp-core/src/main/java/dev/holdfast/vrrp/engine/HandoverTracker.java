package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.advertisement.LastAdvertisement;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.HandoverResult.Outcome;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one instance's handover from the request to the release. It detects when the successor has announced all
 * addresses, and reports the result. Use it only on the event loop.
 */
final class HandoverTracker {
    private final VirtualRouter router;

    /** The VIPs that the successor has yet to announce. */
    private final Set<IpAddress> unannounced = new HashSet<>();

    private final List<CompletableFuture<HandoverResult>> pendingResults = new ArrayList<>();
    private boolean running;
    private long advertisementCountAtStart;
    private long startedAtNanos;

    /** The host that took over, or null until one has advertised. */
    private @Nullable IpAddress successor;

    private long nanosUntilSuccessor;

    HandoverTracker(VirtualRouter router) {
        this.router = router;
    }

    /**
     * Starts tracking; call it before the router hands over or leaves.
     *
     * @return completes when the handover ends
     */
    CompletableFuture<HandoverResult> begin(long now, List<VipAddress> addresses, LastAdvertisement lastAdvertisement) {
        if (!running) {
            advertisementCountAtStart = lastAdvertisement.count();
            running = true;
            startedAtNanos = now;
            successor = null;
            unannounced.clear();
            for (VipAddress vip : addresses) {
                unannounced.add(vip.address());
            }
        }
        CompletableFuture<HandoverResult> result = new CompletableFuture<>();
        pendingResults.add(result);
        return result;
    }

    /** Returns whether a handover is in progress, during which another host's claim to a VIP is not a conflict. */
    boolean isRunning() {
        return running;
    }

    /** Records that another host announced an address. */
    void claimed(long now, IpAddress address) {
        if (unannounced.remove(address) && unannounced.isEmpty()) {
            router.successorAnnounced(now);
        }
    }

    /** Returns whether a handover is running and no successor has advertised yet. */
    boolean isWithoutSuccessor() {
        return running && successor == null;
    }

    /** Completes the handover if it has ended. Call this after each event of the router. */
    void settle(long now, String instance, LastAdvertisement lastAdvertisement) {
        if (!running || router.isHandingOver()) {
            return;
        }
        boolean master = router.state() == VrrpState.MASTER;
        // A stalled host leaves MASTER before it can hand over. The next advertisement shows who took over.
        boolean steppedDown =
                !master && !router.holdsAddresses() && router.isPreemptionSuspended() && !router.isReady();
        boolean heardSinceStart = lastAdvertisement.count() != advertisementCountAtStart;
        if (successor == null && steppedDown && !heardSinceStart) {
            return;
        }
        if (successor == null && !master && (router.holdsAddresses() || steppedDown)) {
            successor = lastAdvertisement.from();
            nanosUntilSuccessor = now - startedAtNanos;
            // The announcements may have arrived before the advertisement.
            if (unannounced.isEmpty()) {
                router.successorAnnounced(now);
            }
        }
        // The handover ends when this host has either remained MASTER or released the VIPs.
        if (master || !router.holdsAddresses()) {
            finish(now, instance, master ? Outcome.NO_SUCCESSOR : Outcome.INTERRUPTED);
        }
    }

    private void finish(long now, String instance, Outcome withoutSuccessor) {
        running = false;
        boolean handedOver = successor != null && router.state() != VrrpState.MASTER;
        HandoverResult result = new HandoverResult(
                instance,
                handedOver ? Outcome.HANDED_OVER : withoutSuccessor,
                router.state(),
                Optional.ofNullable(handedOver ? successor : null),
                Duration.ofNanos(handedOver ? nanosUntilSuccessor : now - startedAtNanos));
        List<CompletableFuture<HandoverResult>> futures = List.copyOf(pendingResults);
        pendingResults.clear();
        futures.forEach(future -> future.complete(result));
    }
}
