package dev.holdfast.peer;

import dev.holdfast.peer.net.SocketAddresses;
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
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An agent's endpoint for authenticated requests to and from other agents. The channel listens for incoming
 * connections and keeps one outgoing connection to each peer. Both sides prove by mutual TLS that they know the
 * {@link ClusterSecret}. This class is thread-safe.
 */
public final class PeerChannel implements AutoCloseable {
    private final ConnectionsByName connectionsByName = new ConnectionsByName();
    private final DuplicateNames duplicateNames = new DuplicateNames();

    /** One client for each address passed to {@link #connect}. Guarded by this object's lock. */
    private final Map<InetSocketAddress, PeerClient> clients = new HashMap<>();

    private final RefusalLog refusalLog;
    private final TlsIdentity identity;
    private final PeerLimits limits;
    private final PeerServer server;

    /** The clients' IP addresses, which the server reads on the event loop without taking the lock. */
    private volatile Set<InetAddress> peerAddresses = Set.of();

    private volatile Runnable connectListener = () -> {};

    private boolean closed;

    /**
     * Creates a channel that does not listen until {@link #start()} is called.
     *
     * @param name this agent's name: 1 to 253 letters, digits, dots, hyphens and underscores
     * @param listenAddress a literal address and a port; port 0 selects a free port
     * @param secrets at least one secret; the first signs this agent's certificate, and peers may use any of them
     * @param handler handles incoming requests
     * @param counters counts refused connections and requests
     * @throws GeneralSecurityException if the JDK lacks a required algorithm
     */
    public PeerChannel(
            String name,
            InetSocketAddress listenAddress,
            List<ClusterSecret> secrets,
            PeerHandler handler,
            RefusalLog.RefusalCounters counters,
            PeerLimits limits)
            throws GeneralSecurityException {
        this.refusalLog = new RefusalLog(counters);
        this.identity = new TlsIdentity(name, secrets);
        this.limits = limits;
        this.server = new PeerServer(
                listenAddress,
                identity,
                limits,
                duplicateNames,
                handler,
                refusalLog,
                this::isPeerAddress,
                this::onPeerConnected);
    }

    /** Sets what runs whenever an outgoing connection becomes ready for requests. It should return quickly. */
    public void setConnectListener(Runnable listener) {
        connectListener = listener;
    }

    /** Starts listening, and retries on failure; see {@link #listenError()}. */
    public void start() {
        server.start();
    }

    /** Returns the reason why the channel is not listening, or empty if it is listening. */
    public Optional<String> listenError() {
        return server.listenError();
    }

    /** Returns the listening side. Visible for testing. */
    PeerServer server() {
        return server;
    }

    /** Connects to these addresses and disconnects from all others. */
    public synchronized void connect(Collection<InetSocketAddress> addresses) {
        if (closed) {
            return;
        }
        Set<InetSocketAddress> wanted = new HashSet<>(addresses);
        peerAddresses = wanted.stream().map(InetSocketAddress::getAddress).collect(Collectors.toSet());
        clients.entrySet().removeIf(entry -> {
            boolean obsolete = !wanted.contains(entry.getKey());
            if (obsolete) {
                entry.getValue().close();
            }
            return obsolete;
        });
        for (InetSocketAddress address : wanted) {
            clients.computeIfAbsent(address, this::startClient);
        }
    }

    private boolean isPeerAddress(InetAddress address) {
        return peerAddresses.contains(address);
    }

    private PeerClient startClient(InetSocketAddress address) {
        PeerClient client = new PeerClient(
                address,
                identity,
                limits,
                duplicateNames,
                connectionsByName,
                refusalLog,
                () -> connectListener.run(),
                this::onClientDisconnected);
        client.start();
        return client;
    }

    /** Returns each name that several running agents use, with the addresses of those agents. */
    public Map<String, Set<InetAddress>> duplicateNames() {
        return duplicateNames.find(System.nanoTime());
    }

    /** Returns the state of each address that was passed to {@link #connect}, sorted by address. */
    public synchronized List<PeerState> peers() {
        return clients.values().stream()
                .map(PeerClient::state)
                .sorted(Comparator.comparing(state -> SocketAddresses.format(state.address())))
                .toList();
    }

    /**
     * Sends a request to a peer and blocks until the response arrives or the timeout expires.
     *
     * @param name the name in the peer's certificate
     */
    public ChannelResponse request(String name, String request, Duration timeout) {
        return findClient(name)
                .map(client -> client.request(request, timeout))
                .orElseGet(() ->
                        new ChannelResponse.Failure(PeerRefusal.UNREACHABLE, "the address of " + name + " is unknown"));
    }

    /** Finds a client for the named peer, and prefers a connected one. */
    private synchronized Optional<PeerClient> findClient(String name) {
        return clients.values().stream()
                .filter(client -> client.isNamed(name))
                .max(Comparator.comparing(PeerClient::isConnected));
    }

    /** Skips the reconnect backoff for a peer that has just connected to this agent, because that peer is up again. */
    private synchronized void onPeerConnected(InetSocketAddress from) {
        for (PeerClient client : clients.values()) {
            if (client.address().getAddress().equals(from.getAddress()) && !client.isConnected()) {
                client.reconnectNow();
            }
        }
    }

    /** After a connection has ended, lets the clients for the peer's other addresses try immediately. */
    private synchronized void onClientDisconnected(PeerClient disconnected) {
        clients.values().stream()
                .filter(client -> client != disconnected && client.name().equals(disconnected.name()))
                .forEach(PeerClient::reconnectNow);
    }

    @Override
    public synchronized void close() {
        closed = true;
        server.close();
        clients.values().forEach(PeerClient::close);
        clients.clear();
    }

    /**
     * Handles incoming requests. The channel calls it from several threads at once. It may block, but must return
     * within {@link PeerLimits#requestTimeout()}.
     */
    @FunctionalInterface
    public interface PeerHandler {

        /**
         * Returns the response, which must fit into {@link PeerLimits#maxFrameBytes()}. An exception closes the
         * connection.
         *
         * @param from the name in the caller's certificate
         */
        String handle(String from, String request);
    }

    /** The result of a request to a peer. */
    public sealed interface ChannelResponse {

        /** The peer has responded. */
        record Success(String body) implements ChannelResponse {}

        /** The request could not be sent, or no response arrived. The detail supplements the reason. */
        record Failure(PeerRefusal reason, Optional<String> detail) implements ChannelResponse {
            Failure(PeerRefusal reason, String detail) {
                this(reason, Optional.of(detail));
            }
        }
    }

    /**
     * The state of the outgoing connection to one address.
     *
     * @param address the address that the channel connects to
     * @param name the agent that last authenticated at this address, if any
     * @param connected whether that agent is connected now, at this address or at another of its addresses
     * @param refusal why the last attempt failed; absent while connected and before the first attempt
     * @param detail text that supplements the refusal
     */
    public record PeerState(
            InetSocketAddress address,
            Optional<String> name,
            boolean connected,
            Optional<PeerRefusal> refusal,
            Optional<String> detail) {

        /** Returns the names of the agents that are connected. */
        public static Set<String> connectedNames(List<PeerState> states) {
            return states.stream()
                    .filter(PeerState::connected)
                    .map(PeerState::name)
                    .flatMap(Optional::stream)
                    .collect(Collectors.toSet());
        }
    }
}
