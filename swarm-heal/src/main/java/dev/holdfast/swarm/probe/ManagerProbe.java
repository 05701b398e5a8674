package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.SwarmCa;
import dev.holdfast.swarm.host.DefaultGateway;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Checks whether another manager is alive. Methods throw nothing, and are called from several threads at once. */
@FunctionalInterface
public interface ManagerProbe {

    enum Outcome {
        /** The port accepts connections. */
        ANSWERS,
        /** Nobody listens there, or there is no such host. */
        SILENT,
        /**
         * A firewall or a route seems to keep the connection away, so the manager may be running.
         */
        HIDDEN
    }

    /**
     * {@return whether a TCP connection to the manager's raft port is accepted within about two seconds}
     *
     * <p>Refused or silent is false.
     */
    boolean answers(Endpoint manager);

    /** {@return the outcome, which also shows a possible firewall} */
    default Outcome ask(Endpoint manager) {
        return answers(manager) ? Outcome.ANSWERS : Outcome.SILENT;
    }

    /**
     * {@return whether it proves within ten seconds to be a manager of that Swarm, other than this node}
     *
     * @param ownNodeId see {@link SwarmCa#isProvenBy}
     */
    default boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
        return answers(manager);
    }

    /** {@return whether a program of this host listens on a port} Firewalls and NAT do not affect this. */
    default boolean listensHere(Endpoint own) {
        return answers(own);
    }

    /**
     * A plain TCP connection to the raft port: a manager listens there whether or not it has a leader.
     *
     * @param hosts whether a host answers in any other way, such as ARP or ICMP, within about two seconds
     */
    record TcpManagerProbe(Predicate<InetAddress> hosts) implements ManagerProbe {

        /** Long enough for a second SYN after a lost one, which the kernel sends after a second. */
        private static final Duration TIMEOUT = Duration.ofMillis(1500);

        /** The first handshake of a process loads all that TLS needs: 4 s on a busy host. */
        private static final Duration PROOF = Duration.ofSeconds(10);

        /** Other traffic causes ICMP errors too, but hardly during this many refused connections in a row. */
        private static final int REJECTIONS = 4;

        /** The state of a socket that listens, as the kernel lists it. */
        private static final String LISTENS = "0A";

        /** A probe that cannot distinguish a firewall from a dead host. */
        public TcpManagerProbe() {
            this(_ -> false);
        }

        @Override
        public boolean answers(Endpoint manager) {
            return accepts(manager, TIMEOUT);
        }

        @Override
        public Outcome ask(Endpoint manager) {
            InetAddress address = manager.address();
            // At the same time, so that a dead host takes no longer than a slow one.
            CompletableFuture<Boolean> host = CompletableFuture.supplyAsync(
                    () -> address != null && hosts.test(address),
                    task -> Thread.ofVirtual().start(task));
            try {
                for (int i = 0; i < REJECTIONS; i++) {
                    String before = unreachablesReceived();
                    try {
                        connect(manager, TIMEOUT);
                        return Outcome.ANSWERS;
                    } catch (ConnectException e) {
                        // A stopped engine refuses with a reset, a firewall with ICMP. Only the kernel's counters tell
                        // them
                        // apart.
                        if (unreachablesReceived().equals(before)) {
                            return Outcome.SILENT;
                        }
                    }
                }
                return Outcome.HIDDEN;
            } catch (BindException e) {
                // The JDK's name for EACCES, which is "prohibited" over IPv6. A dead host does not cause it.
                return Outcome.HIDDEN;
            } catch (IOException e) {
                // Both a firewall and a dead host cause a time-out or "no route to host".
                return host.exceptionally(_ -> false).join() ? Outcome.HIDDEN : Outcome.SILENT;
            }
        }

        /** {@return the counters of received ICMP "destination unreachable" messages, of both families} */
        private static String unreachablesReceived() {
            List<String> words =
                    List.of((DefaultGateway.read("snmp") + DefaultGateway.read("snmp6")).split("\\s+", -1));
            // IPv4 has a line of names and a line of values; IPv6 has pairs.
            int ipv4 = words.indexOf("InDestUnreachs") + words.lastIndexOf("Icmp:") - words.indexOf("Icmp:");
            return words.get(Math.max(0, ipv4)) + " " + words.get(words.indexOf("Icmp6InDestUnreachs") + 1);
        }

        @Override
        public boolean isManagerOf(SwarmCa swarm, Endpoint manager, String ownNodeId) {
            return swarm.isProvenBy(manager, ownNodeId, PROOF);
        }

        @Override
        public boolean listensHere(Endpoint own) {
            String port = String.format(Locale.ROOT, ":%04X", own.port());
            try {
                for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
                    Path sockets = Path.of(table);
                    // Columns: number, local address, remote address, state.
                    if (Files.exists(sockets)
                            && Files.readAllLines(sockets).stream()
                                    .map(line -> line.strip().split("\\s+", -1))
                                    .anyMatch(c -> c.length > 3 && c[1].endsWith(port) && c[3].equals(LISTENS))) {
                        return true;
                    }
                }
                return false;
            } catch (IOException e) {
                return answers(own);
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
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), (int) timeout.toMillis());
            }
        }
    }
}
