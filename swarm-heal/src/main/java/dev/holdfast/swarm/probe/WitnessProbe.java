package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.config.Witness.Answer;
import dev.holdfast.swarm.core.config.Witness.Outcome;
import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.swarm.host.LocalAddresses;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Probes a witness. */
@FunctionalInterface
public interface WitnessProbe {

    /**
     * Asks once, within about two seconds, and two more for a name. Throws nothing: a failure is an outcome. Called from several threads at once.
     *
     * @param swarmAddress the address by which the Swarm knows this node: a witness proves something only about the network that it is on;
     *     null if it is not known
     */
    Answer ask(Witness witness, @Nullable InetAddress swarmAddress);

    /**
     * Asks witnesses over the network: a host by ARP if it answers that, otherwise by ICMP echo (which needs root; without,
     * the JDK tries TCP port 7, where a refusal counts too); a service by TCP.
     *
     * @param addresses those of this host, which cannot be witnesses
     * @param neighbours whether an on-link host answers ARP or neighbour discovery within a time
     */
    record NetworkWitnessProbe(LocalAddresses addresses, BiPredicate<InetAddress, Duration> neighbours)
            implements WitnessProbe {

        private static final Duration TIMEOUT = Duration.ofSeconds(1);

        /** By the configured name.  */
        private static final Map<String, List<InetAddress>> LAST_RESOLVED = new ConcurrentHashMap<>();

        @Override
        public Answer ask(Witness witness, @Nullable InetAddress swarmAddress) {
            InetAddress address = addressOf(witness, swarmAddress);
            Answer answer = askAt(witness, address, swarmAddress);
            return new Answer(witness, answer.outcome(), answer.detail(), address);
        }

        private Answer askAt(Witness witness, @Nullable InetAddress address, @Nullable InetAddress swarmAddress) {
            if (address == null) {
                return witness instanceof Witness.Tcp(Endpoint endpoint)
                        ? new Answer(witness, Outcome.SILENT, "the name " + endpoint.host() + " does not resolve")
                        : new Answer(
                                witness,
                                Outcome.ABSENT,
                                "this host has no default gateway"
                                        + (swarmAddress == null ? "" : " for " + swarmAddress.getHostAddress()));
            }
            if (isOwn(address)) {
                return new Answer(witness, Outcome.SELF, address.getHostAddress() + " is an address of this host");
            }
            Answer answer = witness instanceof Witness.Tcp tcp ? askService(tcp, address) : askHost(witness, address);
            return answer.outcome() == Outcome.ANSWERED && swarmAddress != null && !leadsTo(address, swarmAddress)
                    ? new Answer(
                            witness,
                            Outcome.ELSEWHERE,
                            answer.detail() + ", but not over the interface of " + swarmAddress.getHostAddress()
                                    + ", which the Swarm uses: name a host there with holdfast set witnesses")
                    : answer;
        }

        /** {@return the witness's current address; null without a default gateway, or if its name does not resolve} */
        public static @Nullable InetAddress addressOf(Witness witness, @Nullable InetAddress swarmAddress) {
            return switch (witness) {
                case Witness.Gateway _ ->
                    (swarmAddress == null
                                    ? DefaultGateway.defaultRoute()
                                    : DefaultGateway.defaultRouteFor(swarmAddress))
                            .map(DefaultGateway.DefaultRoute::gateway)
                            .orElse(null);
                case Witness.Host host -> host.address();
                case Witness.Tcp tcp -> resolve(tcp.endpoint().host(), swarmAddress);
            };
        }

        /** Of several addresses, prefers one on the Swarm's interface. */
        private static @Nullable InetAddress resolve(String host, @Nullable InetAddress swarmAddress) {
            FutureTask<?> lookup =
                    new FutureTask<>(() -> LAST_RESOLVED.put(host, List.of(InetAddress.getAllByName(host))));
            Thread.ofVirtual().start(lookup);
            try {
                lookup.get(2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException | TimeoutException _) {
                // The name server may be on a host that was lost, so the last answer counts.
            }
            List<InetAddress> all = LAST_RESOLVED.getOrDefault(host, List.of());
            return all.stream()
                    .filter(one -> swarmAddress != null && leadsTo(one, swarmAddress))
                    .findFirst()
                    .orElse(all.isEmpty() ? null : all.getFirst());
        }

        /** Connects to the address that was checked. A second lookup of the name could give another one. */
        private static Answer askService(Witness.Tcp witness, InetAddress address) {
            Endpoint endpoint = witness.endpoint();
            return ManagerProbe.TcpManagerProbe.accepts(
                            new Endpoint(address.getHostAddress(), endpoint.port()), TIMEOUT.multipliedBy(2))
                    ? new Answer(witness, Outcome.ANSWERED, endpoint + " accepted a connection")
                    : new Answer(witness, Outcome.SILENT, endpoint + " accepts no connection");
        }

        private boolean isOwn(InetAddress address) {
            NetworkInterface link = linkOf(address);
            return link != null
                    ? link.inetAddresses().anyMatch(address::equals)
                    : address.isLoopbackAddress() || addresses.current().contains(address);
        }

        /** {@return the interface of a link-local address, otherwise null} Several links can have the same address. */
        private static @Nullable NetworkInterface linkOf(InetAddress address) {
            return address instanceof Inet6Address scoped && scoped.isLinkLocalAddress()
                    ? scoped.getScopedInterface()
                    : null;
        }

        private Answer askHost(Witness witness, InetAddress address) {
            String name = address.getHostAddress();
            if (neighbours.test(address, TIMEOUT)) {
                return new Answer(witness, Outcome.ANSWERED, name + " answered ARP");
            }
            try {
                return address.isReachable((int) TIMEOUT.toMillis())
                        ? new Answer(witness, Outcome.ANSWERED, name + " answered ICMP")
                        : new Answer(witness, Outcome.SILENT, name + " does not answer");
            } catch (IOException e) {
                return new Answer(witness, Outcome.SILENT, name + " cannot be asked: " + e.getMessage());
            }
        }

        /**
         * {@return whether this host sends to {@code target} over the interface that has the address {@code own}} False if
         * unknown.
         */
        static boolean leadsTo(InetAddress target, InetAddress own) {
            NetworkInterface link = linkOf(target);
            if (link != null) {
                return link.inetAddresses().anyMatch(own::equals);
            }
            LocalAddresses host = LocalAddresses.ofThisHost();
            return host.current().contains(own) && !host.lacksRouteVia(target, own);
        }
    }
}
