package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Clients that each write five orders per second to one of the shop's databases (a {@link Store}) through the VIP, and
 * record which writes were acknowledged. An order is just a unique number.
 */
public final class Orders implements AutoCloseable {
    private static final Duration PERIOD = Duration.ofMillis(200);
    private static final Duration RETRY = Duration.ofMillis(500);
    /** The shortest gap that counts as an outage. Shorter ones can be caused by a busy machine. */
    private static final Duration OUTAGE = Duration.ofSeconds(2);

    private final Store store;
    private final List<Host> clients;
    private final Supplier<String> address;
    private final AtomicLong numbers = new AtomicLong();
    private final Queue<Receipt> receipts = new ConcurrentLinkedQueue<>();
    private volatile boolean running = true;

    private record Receipt(long order, Host client, Instant at) {}

    /**
     * The result of reading the orders back.
     *
     * @param lost how many acknowledged orders are missing from the store that the clients reach now
     */
    public record Count(int acknowledged, int lost) {}

    /** Starts writing. */
    public Orders(Store store, List<Host> clients) {
        this(store, clients, () -> AgentCluster.VIP);
    }

    /** Starts writing to another address than the VIP. The clients ask for it each time that they connect. */
    Orders(Store store, List<Host> clients, Supplier<String> address) {
        this.address = address;
        this.store = store;
        this.clients = List.copyOf(clients);
        // A thread inherits the network namespace of the thread that starts it.
        clients.forEach(client -> client.call(
                () -> Thread.ofPlatform().daemon().name("lab-orders").start(() -> writeUntilClosed(client))));
    }

    private void writeUntilClosed(Host client) {
        while (running) {
            try (Socket socket = new Socket()) {
                Store.Session session = store.connect(socket, address.get());
                while (running) {
                    long order = numbers.incrementAndGet();
                    session.write(order);
                    receipts.add(new Receipt(order, client, Instant.now()));
                    LockSupport.parkNanos(PERIOD.toNanos());
                }
            } catch (IOException e) {
                LockSupport.parkNanos(RETRY.toNanos());
            }
        }
    }

    /** Waits until each client has written once more. */
    public void awaitWrites(Duration limit) {
        clients.forEach(client -> awaitWrite(client, limit));
    }

    private void awaitWrite(Host client, Duration limit) {
        Instant since = Instant.now();
        waitFor(store.service() + " to accept an order from " + client, limit)
                .until(() -> !ackTimes(client, since).isEmpty());
    }

    private List<Instant> ackTimes(Host client, Instant since) {
        return receipts.stream()
                .filter(receipt -> receipt.client().equals(client))
                .map(Receipt::at)
                .filter(since::isBefore)
                .toList();
    }

    /** Returns whether any order was acknowledged in this interval. */
    public boolean succeededBetween(Instant from, Instant to) {
        return receipts.stream().map(Receipt::at).anyMatch(at -> at.isAfter(from) && at.isBefore(to));
    }

    /** Returns how long in total a client has been unable to write since the given time. */
    public Duration outageSince(Host client, Instant since) {
        List<Instant> ackTimes = new ArrayList<>(ackTimes(client, since));
        ackTimes.addFirst(since);
        ackTimes.add(Instant.now());
        return IntStream.range(1, ackTimes.size())
                .mapToObj(i -> Duration.between(ackTimes.get(i - 1), ackTimes.get(i)))
                .filter(gap -> gap.compareTo(OUTAGE) > 0)
                .reduce(Duration.ZERO, Duration::plus);
    }

    /**
     * Reads all orders back through the VIP, and compares them with the acknowledged writes.
     *
     * @throws org.awaitility.core.ConditionTimeoutException if the store does not respond in time
     */
    public Count count(Duration limit) {
        return count(limit, List.of(AgentCluster.VIP));
    }

    /**
     * Compares the acknowledged writes with what the store returns at the first of these addresses that answers.
     *
     * @throws org.awaitility.core.ConditionTimeoutException if none answers in time
     */
    public Count count(Duration limit, List<String> addresses) {
        return waitFor(store.service() + " to list its orders", limit)
                .until(
                        () -> addresses.stream()
                                .flatMap(server -> countAt(server).stream())
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    /**
     * Reads all orders back inside the store's container, so that the result does not depend on any network. If several
     * containers answer, the one that has lost the most counts.
     *
     * @param service the name of the store's service in the Swarm
     * @throws org.awaitility.core.ConditionTimeoutException if none answers in time
     */
    public Count countOnHosts(Duration limit, List<? extends Engine> engines, String service) {
        return waitFor(service + " to list its orders", limit)
                .until(
                        () -> {
                            List<Long> acknowledged = acknowledged();
                            return engines.stream()
                                    .flatMap(engine -> engine.get("/containers/json")
                                            .valueStream()
                                            .filter(container -> service.equals(container
                                                    .at("/Labels/com.docker.swarm.service.name")
                                                    .asText()))
                                            .flatMap(container ->
                                                    Shop.readOrders(
                                                            store,
                                                            engine,
                                                            container.path("Id").asText())
                                                            .stream()))
                                    .map(kept -> compare(acknowledged, kept))
                                    .max(Comparator.comparingInt(Count::lost))
                                    .orElse(null);
                        },
                        notNullValue());
    }

    /** Like {@link #count(Duration)}, but tries only once, and returns empty if the store does not respond. */
    Optional<Count> count() {
        return countAt(AgentCluster.VIP);
    }

    private Optional<Count> countAt(String server) {
        List<Long> acknowledged = acknowledged();
        return clients.getFirst().call(() -> {
            try (Socket socket = new Socket()) {
                return Optional.of(
                        compare(acknowledged, store.connect(socket, server).orders()));
            } catch (IOException e) {
                return Optional.empty();
            }
        });
    }

    /** Call this before reading the store, so that an order written in the meantime does not count as lost. */
    private List<Long> acknowledged() {
        return receipts.stream().map(Receipt::order).toList();
    }

    private static Count compare(List<Long> acknowledged, Set<Long> kept) {
        long lost = acknowledged.stream().filter(order -> !kept.contains(order)).count();
        return new Count(acknowledged.size(), (int) lost);
    }

    @Override
    public void close() {
        running = false;
    }
}
