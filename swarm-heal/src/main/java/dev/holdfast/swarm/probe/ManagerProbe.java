package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.host.ProcNet;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Checks whether another manager is alive. Methods throw nothing, and are called from several threads at once. */
@FunctionalInterface
public interface ManagerProbe {

    /**
     * {@return whether a TCP connection to the manager's raft port is accepted within about two seconds}
     *
     * <p>False after a refusal or a time-out.
     */
    boolean answers(Endpoint manager);

    /** {@return whether a TCP port answers within the given time} */
    default boolean answersWithin(Endpoint port, Duration timeout) {
        return answers(port);
    }

    /** {@return the routers that advertise although this host is MASTER} */
    default List<InetAddress> rivals() {
        return List.of();
    }

    /** {@return whether a host answers ARP or ping, within about two seconds} */
    default boolean hostAnswers(InetAddress host) {
        return false;
    }

    /** {@return the outcome, which also shows a possible firewall} */
    default Reach ask(Endpoint manager) {
        return answers(manager) ? Reach.ANSWERS : Reach.SILENT;
    }

    /**
     * {@return whether the endpoint proves within ten seconds that it is a manager of that Swarm, other than this node}
     *
     * @param ownNodeId see {@link SwarmCa#verifyManager}
     */
    default boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
        return answers(manager);
    }

    /** {@return whether a program of this host listens on a port} Firewalls and NAT do not affect this. */
    default boolean listensHere(Endpoint own) {
        return answers(own);
    }

    /**
     * {@return whether a connection to an ingress port of this host ends here, and not in the mesh} The engine reserves the port with a
     * socket that never reads. If the firewall's rule for the port is gone, the kernel accepts connections on that socket.
     */
    default boolean endsHere(Endpoint own) {
        return false;
    }

    /**
     * A half-open TCP connection to the raft port: a manager listens there whether or not it has a leader.
     *
     * @param hosts whether a host answers in any other way, such as ARP or ICMP, within about two seconds
     */
    record TcpManagerProbe(Predicate<InetAddress> hosts, Supplier<List<InetAddress>> heard) implements ManagerProbe {

        /** Long enough for a second SYN after a lost one, which the kernel sends after a second. */
        private static final Duration TIMEOUT = Duration.ofMillis(1500);

        /** The first handshake of a process loads all that TLS needs: 4 s on a busy host. */
        private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

        /** Other traffic causes ICMP errors too, but hardly during this many refused connections in a row. */
        private static final int ICMP_REJECTIONS_NEEDED = 4;

        /** A probe that cannot distinguish a firewall from a dead host. */
        public TcpManagerProbe() {
            this(_ -> false);
        }

        public TcpManagerProbe(Predicate<InetAddress> hosts) {
            this(hosts, List::of);
        }

        @Override
        public List<InetAddress> rivals() {
            return heard.get();
        }

        @Override
        public boolean hostAnswers(InetAddress host) {
            return hosts.test(host);
        }

        @Override
        public boolean answers(Endpoint manager) {
            return accepts(manager, TIMEOUT);
        }

        @Override
        public boolean answersWithin(Endpoint port, Duration timeout) {
            return accepts(port, timeout);
        }

        @Override
        public Reach ask(Endpoint manager) {
            InetAddress address = manager.address();
            // Probe the host in parallel, so that a dead host takes no longer than a slow one.
            CompletableFuture<Boolean> host = CompletableFuture.supplyAsync(
                    () -> address != null && hosts.test(address),
                    task -> Thread.ofVirtual().start(task));
            try {
                for (int i = 0; i < ICMP_REJECTIONS_NEEDED; i++) {
                    String before = ProcNet.unreachablesReceived();
                    try {
                        connect(manager, TIMEOUT);
                        return Reach.ANSWERS;
                    } catch (ConnectException e) {
                        // A stopped engine refuses with a reset, a firewall with ICMP.
                        // Only the kernel's counters tell them apart.
                        if (ProcNet.unreachablesReceived().equals(before)) {
                            return Reach.SILENT;
                        }
                    }
                }
                return Reach.HIDDEN;
            } catch (BindException e) {
                // The JDK's name for EACCES, which is "prohibited" over IPv6. A dead host does not cause it.
                return Reach.HIDDEN;
            } catch (IOException e) {
                // Both a firewall and a dead host cause a time-out or "no route to host".
                return host.exceptionally(_ -> false).join() ? Reach.HIDDEN : Reach.SILENT;
            }
        }

        @Override
        public boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
            return swarm.verifyManager(manager, ownNodeId, HANDSHAKE_TIMEOUT);
        }

        @Override
        public boolean listensHere(Endpoint own) {
            // Columns: number, local address, remote address, state (0A is listening).
            String port = ProcNet.portSuffix(own.port());
            return ProcNet.exists("tcp")
                    ? ProcNet.anySocket(c -> c[1].endsWith(port) && c[3].equals("0A"))
                    : answers(own);
        }

        @Override
        public boolean endsHere(Endpoint own) {
            try (Socket socket = HalfOpenSocket.connect(new InetSocketAddress(own.host(), own.port()), TIMEOUT)) {
                String server = ProcNet.portSuffix(own.port());
                String client = ProcNet.portSuffix(socket.getLocalPort());
                // Only the states "established" and "SYN received". Closed connections stay in that socket's queue for
                // ever.
                return ProcNet.anySocket(c -> c[1].endsWith(server) && c[2].endsWith(client) && c[3].matches("0[13]"));
            } catch (IOException e) {
                return false;
            }
        }

        static boolean accepts(Endpoint endpoint, Duration timeout) {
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
