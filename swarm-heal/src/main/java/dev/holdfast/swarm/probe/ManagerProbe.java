package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.host.ProcNet;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Network probes of Swarm managers and published ports. Healing uses them to confirm, independently of Docker,
 * that the other managers are really down before it forces a new cluster. Implementations are thread-safe and
 * never throw.
 *
 * <p>The default methods are simple approximations, so that a test can supply a lambda. {@link TcpManagerProbe}
 * overrides all of them.
 */
@FunctionalInterface
public interface ManagerProbe {

    /** Returns whether the endpoint accepts a TCP connection within about two seconds. */
    boolean isPortOpen(Endpoint endpoint);

    /** Returns whether the endpoint accepts a TCP connection within the timeout. */
    default boolean isPortOpenWithin(Endpoint endpoint, Duration timeout) {
        return isPortOpen(endpoint);
    }

    /** Returns the addresses of other routers that send VRRP adverts although this host is MASTER. */
    default List<InetAddress> competingRouters() {
        return List.of();
    }

    /** Returns whether the host responds to ARP or ping within about two seconds. */
    default boolean isHostReachable(InetAddress host) {
        return false;
    }

    /**
     * Probes a manager's Raft port. The outcome is {@code ANSWERS} if the port is open, {@code SILENT} if the
     * manager is down, and {@code HIDDEN} if it may be running behind a firewall.
     */
    default ProbeOutcome probe(Endpoint manager) {
        return isPortOpen(manager) ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT;
    }

    /**
     * Returns whether the endpoint proves within ten seconds that it is another manager of the Swarm. See
     * {@link SwarmCa#verifyManager}.
     */
    default boolean isManagerOf(SwarmCa swarm, Endpoint manager, Optional<String> ownNodeId) {
        return isPortOpen(manager);
    }

    /** Returns whether a process on this host listens on the port, regardless of firewalls and NAT. */
    default boolean isListeningLocally(Endpoint local) {
        return isPortOpen(local);
    }

    /**
     * Returns whether connections to a local ingress port miss the routing mesh. Docker reserves the port with a
     * socket that it never reads. If the port's firewall rule is lost, that socket accepts the connections and
     * clients hang.
     */
    default boolean bypassesRoutingMesh(Endpoint local) {
        return false;
    }

    /**
     * Probes with {@linkplain HalfOpenSocket half-open TCP connections}. A manager listens on its Raft port with or
     * without a leader.
     *
     * @param hostProbe tests whether a host responds to ARP or ICMP within about two seconds
     * @param advertSenders supplies the result of {@link #competingRouters}
     */
    record TcpManagerProbe(Predicate<InetAddress> hostProbe, Supplier<List<InetAddress>> advertSenders)
            implements ManagerProbe {

        /** The connect timeout. It allows for one lost SYN, which the kernel retransmits after a second. */
        private static final Duration TIMEOUT = Duration.ofMillis(1500);

        /** The TLS timeout. The JVM's first handshake loads many classes, which takes 4 seconds on a busy host. */
        private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

        /**
         * How many refusals in a row must coincide with an ICMP error to prove a firewall. Unrelated traffic causes ICMP
         * errors too.
         */
        private static final int ICMP_REJECTIONS_NEEDED = 4;

        // Columns and socket states of /proc/net/tcp.
        private static final int LOCAL_ADDRESS = 1;
        private static final int REMOTE_ADDRESS = 2;
        private static final int STATE = 3;
        private static final String LISTENING = "0A";
        private static final Set<String> ESTABLISHED_OR_SYN_RECEIVED = Set.of("01", "03");

        /** Creates a probe that treats every timeout as a dead host. */
        public TcpManagerProbe() {
            this(_ -> false);
        }

        public TcpManagerProbe(Predicate<InetAddress> hostProbe) {
            this(hostProbe, List::of);
        }

        @Override
        public List<InetAddress> competingRouters() {
            return advertSenders.get();
        }

        @Override
        public boolean isHostReachable(InetAddress host) {
            return hostProbe.test(host);
        }

        @Override
        public boolean isPortOpen(Endpoint endpoint) {
            return canConnect(endpoint, TIMEOUT);
        }

        @Override
        public boolean isPortOpenWithin(Endpoint endpoint, Duration timeout) {
            return canConnect(endpoint, timeout);
        }

        @Override
        public ProbeOutcome probe(Endpoint manager) {
            // Probe the host in parallel, so that a dead host takes no longer than a slow one.
            CompletableFuture<Boolean> hostReachable = CompletableFuture.supplyAsync(
                    () -> manager.address().filter(hostProbe).isPresent(),
                    task -> Thread.ofVirtual().start(task));
            try {
                return probePort(manager);
            } catch (BindException e) {
                // The JDK throws this for EACCES, which results from an ICMPv6 "prohibited" and never from a dead
                // host.
                return ProbeOutcome.HIDDEN;
            } catch (IOException e) {
                // Both a firewall and a dead host cause a time-out or "no route to host".
                return hostReachable.exceptionally(_ -> false).join() ? ProbeOutcome.HIDDEN : ProbeOutcome.SILENT;
            }
        }

        /** Probes the port, and determines who refuses the connection. Any failure other than a refusal is thrown. */
        private static ProbeOutcome probePort(Endpoint manager) throws IOException {
            for (int i = 0; i < ICMP_REJECTIONS_NEEDED; i++) {
                String icmpCountersBefore = ProcNet.unreachablesReceived();
                try {
                    connect(manager, TIMEOUT);
                    return ProbeOutcome.ANSWERS;
                } catch (ConnectException e) {
                    // A stopped daemon refuses with a TCP reset and a firewall with ICMP, but Java throws the same
                    // exception for both. If the kernel has counted no ICMP error meanwhile, it was a reset.
                    if (ProcNet.unreachablesReceived().equals(icmpCountersBefore)) {
                        return ProbeOutcome.SILENT;
                    }
                }
            }
            return ProbeOutcome.HIDDEN;
        }

        @Override
        public boolean isManagerOf(SwarmCa swarm, Endpoint manager, Optional<String> ownNodeId) {
            return swarm.verifyManager(manager, ownNodeId, HANDSHAKE_TIMEOUT);
        }

        @Override
        public boolean isListeningLocally(Endpoint local) {
            if (!ProcNet.exists("tcp")) {
                return isPortOpen(local);
            }
            String port = ProcNet.portSuffix(local.port());
            return ProcNet.anySocket(row -> row[LOCAL_ADDRESS].endsWith(port) && row[STATE].equals(LISTENING));
        }

        @Override
        public boolean bypassesRoutingMesh(Endpoint local) {
            try (Socket socket = HalfOpenSocket.connect(new InetSocketAddress(local.host(), local.port()), TIMEOUT)) {
                String server = ProcNet.portSuffix(local.port());
                String client = ProcNet.portSuffix(socket.getLocalPort());
                // A forwarded connection ends in another network namespace. If its server side appears in this host's
                // table, it has reached Docker's placeholder socket instead. Closed connections are ignored, because
                // they stay in that socket's queue forever.
                return ProcNet.anySocket(row -> row[LOCAL_ADDRESS].endsWith(server)
                        && row[REMOTE_ADDRESS].endsWith(client)
                        && ESTABLISHED_OR_SYN_RECEIVED.contains(row[STATE]));
            } catch (IOException e) {
                return false;
            }
        }

        static boolean canConnect(Endpoint endpoint, Duration timeout) {
            try {
                connect(endpoint, timeout);
                return true;
            } catch (IOException e) {
                return false;
            }
        }

        private static void connect(Endpoint endpoint, Duration timeout) throws IOException {
            HalfOpenSocket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), timeout)
                    .close();
        }
    }
}
