package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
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
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Network probes of Swarm managers and published ports. The agent uses them to confirm, independently of Docker, that
 * the other managers are really down before it forces a new cluster. Implementations are thread-safe and never throw.
 */
public interface ManagerProbe {

    /** Returns whether the endpoint accepts a TCP connection within about two seconds. */
    boolean isPortOpen(Endpoint endpoint);

    /**
     * Returns whether a running program serves the port: it accepts a connection, and closes it when the client has
     * nothing to send. The kernel alone would also accept a connection for a program that is frozen.
     */
    boolean isServed(Endpoint endpoint);

    /** Connects once. The outcome is {@code OPEN}, {@code REFUSED} or {@code SILENT}. */
    PortOutcome probePort(Endpoint endpoint, Duration timeout);

    /**
     * Returns the addresses of other routers that send VRRP advertisements although this host is MASTER. The caller
     * probes them, because a router that can be heard but not reached reveals a one-way partition.
     */
    List<InetAddress> competingRouters();

    /** Returns whether the host responds to ARP or ping within about two seconds. */
    boolean isHostReachable(InetAddress host);

    /**
     * Probes a manager's Raft port. The outcome is {@code ANSWERS} if the port is open, and {@code HIDDEN} if the
     * manager may be running behind a firewall. It is {@code SILENT} if the manager is down, which includes a running
     * host that refuses the connection because Docker is stopped.
     */
    ProbeOutcome probe(Endpoint manager);

    /**
     * Connects once to a manager's Raft port, with a timeout of a second. The outcome is {@code REFUSED} only if the host
     * itself has refused the connection. A firewall's rejection is {@code SILENT}, because the manager may be running.
     */
    PortOutcome probeSwarmPort(Endpoint manager);

    /**
     * Returns whether the endpoint proves within ten seconds that it is another manager of the Swarm. See
     * {@link SwarmCa#verifyManager}.
     */
    boolean isManagerOf(SwarmCa swarm, Endpoint manager, Optional<String> ownNodeId);

    /** Returns whether a process on this host listens on the port, regardless of firewalls and NAT. */
    boolean isListeningLocally(Endpoint local);

    /**
     * Probes with {@linkplain HalfOpenSocket half-open TCP connections}. A manager listens on its Raft port with or
     * without a leader.
     *
     * @param hostProbe tests whether a host responds to ARP or ICMP within about two seconds
     * @param advertisementSenders supplies the result of {@link #competingRouters}
     */
    record TcpManagerProbe(Predicate<InetAddress> hostProbe, Supplier<List<InetAddress>> advertisementSenders)
            implements ManagerProbe {

        /** The connect timeout. It allows for one lost SYN, which the kernel retransmits after a second. */
        private static final Duration TIMEOUT = Duration.ofMillis(1500);

        /** The TLS timeout. The JVM's first handshake loads many classes, which takes 4 seconds on a busy host. */
        private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

        /**
         * How many refusals in a row must coincide with an ICMP error to prove a firewall. Unrelated traffic causes
         * ICMP errors too.
         */
        private static final int ICMP_REJECTIONS_NEEDED = 4;

        // Columns and socket states of /proc/net/tcp.
        private static final int LOCAL_ADDRESS = 1;
        private static final int STATE = 3;
        private static final String LISTENING = "0A";

        /** Creates a probe that treats every timeout as a dead host. */
        public TcpManagerProbe() {
            this(_ -> false);
        }

        public TcpManagerProbe(Predicate<InetAddress> hostProbe) {
            this(hostProbe, List::of);
        }

        @Override
        public List<InetAddress> competingRouters() {
            return advertisementSenders.get();
        }

        @Override
        public boolean isHostReachable(InetAddress host) {
            return hostProbe.test(host);
        }

        @Override
        public boolean isPortOpen(Endpoint endpoint) {
            return probePort(endpoint, TIMEOUT) == PortOutcome.OPEN;
        }

        @Override
        public boolean isServed(Endpoint endpoint) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), (int) TIMEOUT.toMillis());
                socket.setSoTimeout((int) TIMEOUT.toMillis());
                socket.shutdownOutput();
                return socket.getInputStream().read() == -1;
            } catch (IOException e) {
                return false;
            }
        }

        @Override
        public PortOutcome probePort(Endpoint endpoint, Duration timeout) {
            try {
                connect(endpoint, timeout);
                return PortOutcome.OPEN;
            } catch (ConnectException e) {
                return PortOutcome.REFUSED;
            } catch (IOException e) {
                return PortOutcome.SILENT;
            }
        }

        @Override
        public ProbeOutcome probe(Endpoint manager) {
            // Probe the host in parallel, so that a dead host takes no longer than a slow one.
            CompletableFuture<Boolean> hostReachable = CompletableFuture.supplyAsync(
                    () -> manager.address().filter(hostProbe).isPresent(),
                    task -> Thread.ofVirtual().start(task));
            try {
                return probeRaftPort(manager, TIMEOUT);
            } catch (BindException e) {
                // The JDK throws this for EACCES, which results from an ICMPv6 "prohibited" and never from a dead
                // host.
                return ProbeOutcome.HIDDEN;
            } catch (IOException e) {
                // Both a firewall and a dead host cause a timeout or "no route to host".
                return hostReachable.exceptionally(_ -> false).join() ? ProbeOutcome.HIDDEN : ProbeOutcome.SILENT;
            }
        }

        @Override
        public PortOutcome probeSwarmPort(Endpoint manager) {
            try {
                return switch (probeRaftPort(manager, Duration.ofSeconds(1))) {
                    case ANSWERS -> PortOutcome.OPEN;
                    case SILENT -> PortOutcome.REFUSED;
                    case HIDDEN -> PortOutcome.SILENT;
                };
            } catch (IOException e) {
                return PortOutcome.SILENT;
            }
        }

        /** Probes the port, and determines who refuses the connection. Any failure other than a refusal is thrown. */
        private static ProbeOutcome probeRaftPort(Endpoint manager, Duration timeout) throws IOException {
            for (int i = 0; i < ICMP_REJECTIONS_NEEDED; i++) {
                String icmpCountersBefore = ProcNet.unreachablesReceived();
                try {
                    connect(manager, timeout);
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

        private static void connect(Endpoint endpoint, Duration timeout) throws IOException {
            HalfOpenSocket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), timeout)
                    .close();
        }
    }
}
