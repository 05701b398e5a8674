package dev.holdfast.peer;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * This agent's end of the channel: it listens, keeps a connection to each peer and sends requests. Every method may be
 * called from any thread.
 */
public final class PeerChannel implements AutoCloseable {
    private final ConnectionsByName names = new ConnectionsByName();
    private final Map<InetSocketAddress, PeerClient> clients = new HashMap<>();
    private final RefusalLog log;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final PeerServer server;
    private volatile Set<InetAddress> expected = Set.of();
    private boolean closed;

    /**
     * A channel that does nothing until {@link #start()}.
     *
     * @param name what the others call this agent: 1..253 letters, digits, dots, - and _
     * @param listen a literal address and a port; 0 takes any
     * @param secrets at least one: the first signs this agent's certificate; peers may use any of them
     * @param handler answers requests
     * @param counters counts refusals
     * @throws GeneralSecurityException if the JDK lacks an algorithm
     */
    public PeerChannel(
            String name,
            InetSocketAddress listen,
            List<ClusterSecret> secrets,
            PeerHandler handler,
            RefusalLog.PeerCounters counters,
            PeerLimits limits)
            throws GeneralSecurityException {
        this.log = new RefusalLog(counters);
        this.identity = new TlsIdentity(name, secrets);
        this.limits = limits;
        this.server = new PeerServer(listen, identity, limits, handler, log, this::isExpected, this::onPeerConnected);
    }

    /** Starts listening, and retries on failure; see {@link #fault()}. */
    public void start() {
        server.start();
    }

    /** {@return why nobody can connect to this agent; empty if they can} */
    public String fault() {
        return server.fault();
    }

    /** {@return the port it listens at, 0 if it does not} */
    public int port() {
        return server.port();
    }

    /** {@return the number of incoming connections, authenticated or not} */
    public int connections() {
        return server.connections();
    }

    /** Connects to these addresses and disconnects from all others. */
    public synchronized void connect(Collection<InetSocketAddress> addresses) {
        if (closed) {
            return;
        }
        Set<InetSocketAddress> wanted = new HashSet<>(addresses);
        expected = wanted.stream().map(InetSocketAddress::getAddress).collect(Collectors.toSet());
        clients.entrySet().removeIf(entry -> {
            boolean gone = !wanted.contains(entry.getKey());
            if (gone) {
                entry.getValue().close();
            }
            return gone;
        });
        for (InetSocketAddress address : wanted) {
            clients.computeIfAbsent(address, this::client);
        }
    }

    private boolean isExpected(InetAddress address) {
        return expected.contains(address);
    }

    private PeerClient client(InetSocketAddress address) {
        PeerClient client = new PeerClient(address, identity, limits, names, log, this::onReleased);
        client.start();
        return client;
    }

    /** {@return every address that is to be connected, in a stable order} */
    public synchronized List<PeerState> peers() {
        return clients.values().stream()
                .map(PeerClient::state)
                .sorted(Comparator.comparing(state -> PeerServer.text(state.address())))
                .toList();
    }

    /**
     * Asks a peer and waits for the answer.
     *
     * @param name as its certificate names it
     * @param timeout the longest time to wait
     */
    public ChannelResponse ask(String name, String request, Duration timeout) {
        PeerClient known = null;
        synchronized (this) {
            for (PeerClient client : clients.values()) {
                if (Objects.equals(client.name(), name) && (known == null || client.isConnected())) {
                    known = client;
                }
            }
        }
        return known == null
                ? new ChannelResponse.None(PeerRefusal.UNREACHABLE, "no address of " + name + " is known")
                : known.ask(request, timeout);
    }

    /** Connects back at once to a peer that has just connected. */
    private synchronized void onPeerConnected(InetSocketAddress from) {
        for (PeerClient client : clients.values()) {
            if (client.address().getAddress().equals(from.getAddress()) && !client.isConnected()) {
                client.wake();
            }
        }
    }

    /** Another address of the same peer may still lead to it. */
    private synchronized void onReleased(PeerClient released) {
        clients.values().stream()
                .filter(client -> client != released && Objects.equals(client.name(), released.name()))
                .forEach(PeerClient::wake);
    }

    @Override
    public synchronized void close() {
        closed = true;
        server.close();
        clients.values().forEach(PeerClient::close);
        clients.clear();
    }

    /** Answers requests. Called from several threads at once; may block, but for less than {@link PeerLimits#request()}. */
    @FunctionalInterface
    public interface PeerHandler {

        /**
         * {@return the answer, no longer than {@link PeerLimits#frameBytes()}} An exception closes the connection.
         *
         * @param from the name in the caller's certificate
         */
        String answer(String from, String request);
    }

    /** The result of a request to a peer. */
    public sealed interface ChannelResponse {

        record Answer(String body) implements ChannelResponse {}

        /** The peer did not answer, or can't be asked. */
        record None(PeerRefusal reason, String detail) implements ChannelResponse {}
    }

    /**
     * An address at which a peer is expected.
     *
     * @param address where
     * @param name who answered there last; null before anybody did
     * @param connected whether that peer can be asked now, at this address or at another of its own
     * @param refusal why not; null if connected, and before the first attempt
     * @param detail the reason in more words, empty if none
     */
    public record PeerState(
            InetSocketAddress address,
            @Nullable String name,
            boolean connected,
            @Nullable PeerRefusal refusal,
            String detail) {}
}
