package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.config.Witness.Outcome;
import dev.holdfast.swarm.core.config.Witness.ProbeResult;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.swarm.host.LocalAddresses;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;

/**
 * Probes a {@link Witness}: a host outside the Swarm whose response shows that this host is not isolated.
 * Implementations are thread-safe and never throw.
 */
@FunctionalInterface
public interface WitnessProbe {

    /**
     * Probes the witness once. This takes at most about two seconds, and two more if a name must be resolved.
     *
     * @param swarmAddress this node's address in the Swarm, if known; the witness must be reached over the same
     *     interface
     */
    ProbeResult probe(Witness witness, Optional<InetAddress> swarmAddress);

    /**
     * Probes a service by TCP, and a host by ARP and then by ICMP echo. Without root, the JDK replaces the echo with
     * a connection to TCP port 7, where a refusal also counts as a response.
     *
     * @param addresses this host's addresses, which cannot be witnesses
     * @param neighborProbe tests whether an on-link host responds to ARP or neighbor discovery within a timeout
     */
    record NetworkWitnessProbe(LocalAddresses addresses, BiPredicate<InetAddress, Duration> neighborProbe)
            implements WitnessProbe {

        private static final Duration TIMEOUT = Duration.ofSeconds(1);

        /** The last successful DNS result for each host name. */
        private static final Map<String, List<InetAddress>> LAST_RESOLVED = new ConcurrentHashMap<>();

        @Override
        public ProbeResult probe(Witness witness, Optional<InetAddress> swarmAddress) {
            Optional<InetAddress> address = addressOf(witness, swarmAddress);
            if (address.isEmpty()) {
                return resultWithoutAddress(witness, swarmAddress);
            }
            ProbeResult result = probeAt(witness, address.get(), swarmAddress);
            return new ProbeResult(witness, result.outcome(), result.detail(), address);
        }

        private static ProbeResult resultWithoutAddress(Witness witness, Optional<InetAddress> swarmAddress) {
            if (witness instanceof Witness.Tcp(Endpoint endpoint)) {
                return new ProbeResult(witness, Outcome.SILENT, "the name " + endpoint.host() + " does not resolve");
            }
            String suffix =
                    swarmAddress.map(own -> " for " + own.getHostAddress()).orElse("");
            return new ProbeResult(witness, Outcome.ABSENT, "this host has no default gateway" + suffix);
        }

        private ProbeResult probeAt(Witness witness, InetAddress address, Optional<InetAddress> swarmAddress) {
            if (isLocal(address)) {
                return new ProbeResult(witness, Outcome.SELF, address.getHostAddress() + " is an address of this host");
            }
            ProbeResult result =
                    witness instanceof Witness.Tcp tcp ? probeService(tcp, address) : probeHost(witness, address);
            if (result.outcome() != Outcome.ANSWERED
                    || swarmAddress.isEmpty()
                    || isRoutedVia(address, swarmAddress.get())) {
                return result;
            }
            // A response over another interface, such as Wi-Fi or a VPN, does not show that this host is still
            // connected to the other managers' network.
            String detail = result.detail() + ", but not over the interface of "
                    + swarmAddress.get().getHostAddress()
                    + ", which the Swarm uses; choose a witness on that network with sudo holdfast set witnesses ADDRESS";
            return new ProbeResult(witness, Outcome.ELSEWHERE, detail);
        }

        /**
         * Returns the witness's current address, or empty if there is no default gateway or the name does not resolve.
         */
        public static Optional<InetAddress> addressOf(Witness witness, Optional<InetAddress> swarmAddress) {
            return switch (witness) {
                case Witness.Gateway _ ->
                    swarmAddress
                            .map(DefaultGateway::defaultRouteFor)
                            .orElseGet(DefaultGateway::defaultRoute)
                            .map(DefaultGateway.DefaultRoute::gateway);
                case Witness.Host host -> Optional.of(host.address());
                case Witness.Tcp tcp -> resolve(tcp.endpoint().host(), swarmAddress);
            };
        }

        /** Resolves a host name, preferring an address that is routed over the Swarm's interface. */
        private static Optional<InetAddress> resolve(String host, Optional<InetAddress> swarmAddress) {
            FutureTask<?> lookup =
                    new FutureTask<>(() -> LAST_RESOLVED.put(host, List.of(InetAddress.getAllByName(host))));
            Thread.ofVirtual().start(lookup);
            try {
                lookup.get(2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException | TimeoutException _) {
                // The name server may have run on a failed host, so fall back to the last result.
            }
            List<InetAddress> candidates = LAST_RESOLVED.getOrDefault(host, List.of());
            return candidates.stream()
                    .filter(candidate -> swarmAddress.isPresent() && isRoutedVia(candidate, swarmAddress.get()))
                    .findFirst()
                    .or(() -> candidates.stream().findFirst());
        }

        /**
         * Connects to the address that has already been checked, because resolving the name again could give another
         * one.
         */
        private static ProbeResult probeService(Witness.Tcp witness, InetAddress address) {
            Endpoint endpoint = witness.endpoint();
            Endpoint resolved = new Endpoint(address.getHostAddress(), endpoint.port());
            if (new ManagerProbe.TcpManagerProbe()
                    .probePort(resolved, TIMEOUT.multipliedBy(2))
                    .answers()) {
                return new ProbeResult(witness, Outcome.ANSWERED, endpoint + " accepted a connection");
            }
            return new ProbeResult(witness, Outcome.SILENT, endpoint + " did not accept a connection");
        }

        private boolean isLocal(InetAddress address) {
            Optional<NetworkInterface> link = scopeOf(address);
            return link.isPresent()
                    ? link.get().inetAddresses().anyMatch(address::equals)
                    : address.isLoopbackAddress() || addresses.current().contains(address);
        }

        /**
         * Returns the interface to which an IPv6 link-local address is scoped. The same such address can exist on
         * several links.
         */
        private static Optional<NetworkInterface> scopeOf(InetAddress address) {
            return address instanceof Inet6Address scoped && scoped.isLinkLocalAddress()
                    ? Optional.ofNullable(scoped.getScopedInterface())
                    : Optional.empty();
        }

        private ProbeResult probeHost(Witness witness, InetAddress address) {
            String name = address.getHostAddress();
            if (neighborProbe.test(address, TIMEOUT)) {
                return new ProbeResult(witness, Outcome.ANSWERED, name + " responded to ARP");
            }
            try {
                return address.isReachable((int) TIMEOUT.toMillis())
                        ? new ProbeResult(witness, Outcome.ANSWERED, name + " responded to ICMP")
                        : new ProbeResult(witness, Outcome.SILENT, name + " did not respond");
            } catch (IOException e) {
                return new ProbeResult(witness, Outcome.SILENT, name + " cannot be probed: " + e.getMessage());
            }
        }

        /**
         * Returns whether packets to {@code target} are known to leave through the interface that has the address
         * {@code own}.
         */
        static boolean isRoutedVia(InetAddress target, InetAddress own) {
            Optional<NetworkInterface> link = scopeOf(target);
            if (link.isPresent()) {
                return link.get().inetAddresses().anyMatch(own::equals);
            }
            LocalAddresses host = LocalAddresses.ofThisHost();
            return host.current().contains(own) && !host.lacksRouteVia(target, own);
        }
    }
}
