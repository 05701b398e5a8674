package dev.holdfast.agent;

import dev.holdfast.agent.peers.PeerReports;
import dev.holdfast.swarm.Endpoint;
import dev.holdfast.swarm.Manager;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the managers' agents over plain HTTP that this host leaves on purpose, and remembers who said so. It serves
 * agents without the channel. A goodbye counts only from a manager's address, and can only delay a force.
 */
final class HttpGoodbyes {
    static final String SHUTDOWN = "shutdown";
    static final String HANDOVER = "handover";

    private static final Map<String, String> REASONS =
            Map.of(SHUTDOWN, "was shut down", HANDOVER, "has handed its address over");
    private static final Duration LIMIT = Duration.ofSeconds(1);
    private static final int BUDGET = 64 << 10;
    private static final Logger LOG = LoggerFactory.getLogger(HttpGoodbyes.class);

    private record Goodbye(String kind, long atNanos) {}

    private final Supplier<List<Manager>> managers;
    private final LongSupplier nanos;
    private final Map<InetAddress, Goodbye> heard = new ConcurrentHashMap<>();

    /** @param managers as the last leader listed them */
    HttpGoodbyes(Supplier<List<Manager>> managers, LongSupplier nanos) {
        this.managers = managers;
        this.nanos = nanos;
    }

    /** Tells these managers, all at once. Blocks for a second at most. */
    static void say(String kind, List<Manager> managers, int port) {
        AgentHttpClient client = new AgentHttpClient(LIMIT, BUDGET, managers.size());
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Manager manager : managers) {
                InetAddress address = addressOf(manager);
                if (address != null) {
                    threads.execute(() -> {
                        try {
                            client.get(address, port, "/api/v1/goodbye", "Holdfast-Goodbye: " + kind);
                        } catch (IOException e) {
                            LOG.debug("{} did not hear the goodbye: {}", address, e.toString());
                        }
                    });
                }
            }
        }
    }

    void heard(InetAddress from, String kind) {
        if (REASONS.containsKey(kind) && managers.get().stream().anyMatch(one -> from.equals(addressOf(one)))) {
            heard.put(from, new Goodbye(kind, nanos.getAsLong()));
        }
    }

    /** The agent at that address runs again, so a loss from now on is no planned one. */
    void isBack(InetAddress from) {
        heard.computeIfPresent(from, (_, last) -> last.kind().equals(SHUTDOWN) ? null : last);
    }

    /** {@return why the manager is expected back; null unless it said goodbye shortly before the leader was lost} */
    @Nullable
    String expectedBack(Manager manager, long lostNanos) {
        InetAddress address = addressOf(manager);
        Goodbye last = address == null ? null : heard.get(address);
        return last == null || lostNanos - last.atNanos() > PeerReports.GOODBYE_LASTS.toNanos()
                ? null
                : REASONS.get(last.kind());
    }

    private static @Nullable InetAddress addressOf(Manager manager) {
        Endpoint endpoint = manager.endpoint();
        return endpoint == null ? null : endpoint.address();
    }
}
