package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.loop.RealTimeScheduling;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimSocket;
import dev.holdfast.vrrp.engine.neighbors.ArpListener;
import dev.holdfast.vrrp.engine.neighbors.NeighborAdvertisementListener;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.AddressClaim;
import java.lang.foreign.Arena;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Records the announcements of the given addresses that arrive on a host's eth0. All must be of one family. */
final class Tap implements AutoCloseable {
    private static final long POLL_INTERVAL_NANOS = 500_000;
    private static final Pattern LINK = Pattern.compile("^(\\d+): eth0", Pattern.MULTILINE);

    /** A received announcement. */
    record Heard(long atNanos, AddressClaim claim) {
        String address() {
            return claim.address().toString();
        }
    }

    final List<Heard> heard = new CopyOnWriteArrayList<>();
    private final Thread thread;
    private volatile boolean closed;

    Tap(TestNet net, int host, IpFamily family, List<String> addresses) {
        int ifindex = ifindexOfEth0(net, host);
        CountDownLatch open = new CountDownLatch(1);
        thread = net.threads(host).newThread(() -> {
            try (Arena arena = Arena.ofConfined();
                    AddressClaimSocket listener = family == IpFamily.IPV4
                            ? new ArpListener(new Libc(arena), ifindex)
                            : new NeighborAdvertisementListener(new Libc(arena), ifindex)) {
                // Frames are timestamped when this thread reads them, so it must not be delayed.
                var _ = RealTimeScheduling.set(true);
                listener.listenFor(addresses.stream().map(IpAddress::parse).toList());
                open.countDown();
                while (!closed) {
                    listener.drain(claim -> heard.add(new Heard(System.nanoTime(), claim)));
                    LockSupport.parkNanos(POLL_INTERVAL_NANOS);
                }
            }
        });
        thread.start();
        try {
            open.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Searches the output, because ip(8) may also print errors about other namespaces that are being removed. */
    static int ifindexOfEth0(TestNet net, int host) {
        String links = net.on(host, "ip -o link show dev eth0");
        Matcher link = LINK.matcher(links);
        if (!link.find()) {
            throw new IllegalStateException("no eth0 in: " + links);
        }
        return Integer.parseInt(link.group(1));
    }

    /** Returns the announcements of one address. */
    List<Heard> about(String address) {
        return heard.stream().filter(frame -> frame.address().equals(address)).toList();
    }

    @Override
    public void close() {
        closed = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
