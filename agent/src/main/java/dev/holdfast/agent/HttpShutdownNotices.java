package dev.holdfast.agent;

import dev.holdfast.agent.peers.PeerReports;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.host.LocalAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the managers' agents over plain HTTP that this host leaves on purpose (a goodbye), and records the goodbyes of others. Only agents
 * without the channel send them. A goodbye counts only from a manager's address, and can only delay a force.
 */
final class HttpShutdownNotices {
    static final String SHUTDOWN = "shutdown";
    static final String HANDOVER = "handover";

    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final int BUDGET = 64 << 10;
    private static final Logger LOG = LoggerFactory.getLogger(HttpShutdownNotices.class);

    private record Goodbye(InetAddress from, String kind) {}

    private final Supplier<List<Manager>> managers;
    private final LongSupplier nanos;
    private final Map<Goodbye, Long> receivedAt = new ConcurrentHashMap<>();

    /** @param managers as the last leader listed them */
    HttpShutdownNotices(Supplier<List<Manager>> managers, LongSupplier nanos) {
        this.managers = managers;
        this.nanos = nanos;
    }

    /** If this host is a manager, sends the goodbye to all other managers in parallel. Blocks for a second at most. */
    static void send(String kind, List<Manager> managers, int port) {
        AgentHttpClient client = new AgentHttpClient(TIMEOUT, BUDGET, managers.size());
        List<InetAddress> addresses = managers.stream()
                .map(HttpShutdownNotices::addressOf)
                .filter(Objects::nonNull)
                .toList();
        // The others accept only our address in the Swarm. The kernel might choose another one.
        InetAddress own = addresses.stream()
                .filter(LocalAddresses.ofThisHost().current()::contains)
                .findFirst()
                .orElse(null);
        if (own == null) {
            return;
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            addresses.stream()
                    .filter(address -> !address.equals(own))
                    .forEach(address -> threads.execute(() -> {
                        try {
                            client.get(own, address, port, "/api/v1/goodbye", "Holdfast-Goodbye: " + kind);
                        } catch (IOException e) {
                            LOG.debug("{} did not hear the goodbye: {}", address, e.toString());
                        }
                    }));
        }
    }

    void receive(InetAddress from, String kind) {
        if (Set.of(SHUTDOWN, HANDOVER).contains(kind)
                && managers.get().stream().anyMatch(one -> from.equals(addressOf(one)))) {
            receivedAt.put(new Goodbye(from, kind), nanos.getAsLong());
        }
    }

    /** The agent at that address runs again, so its next loss is not a planned one. */
    void forgetShutdown(InetAddress from) {
        receivedAt.remove(new Goodbye(from, SHUTDOWN));
    }

    /** {@return why the manager is expected back; null unless it said goodbye shortly before the leader was lost} */
    @Nullable
    String expectedBack(Manager manager, long lostNanos) {
        if (saidGoodbye(manager, SHUTDOWN, lostNanos)) {
            return "was shut down";
        }
        return saidGoodbye(manager, HANDOVER, lostNanos) ? "has handed its address over" : null;
    }

    private boolean saidGoodbye(Manager manager, String kind, long lostNanos) {
        InetAddress address = addressOf(manager);
        Long at = address == null ? null : receivedAt.get(new Goodbye(address, kind));
        return at != null && lostNanos - at <= PeerReports.GOODBYE_VALIDITY.toNanos();
    }

    private static @Nullable InetAddress addressOf(Manager manager) {
        Endpoint endpoint = manager.endpoint();
        return endpoint == null ? null : endpoint.address();
    }
}
