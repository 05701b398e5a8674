package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A running container with the label {@value #LABEL}.
 *
 * @param service the name of its Swarm service, else of its Compose service, else of its image
 * @param taskId empty outside a Swarm
 * @param label the label's value, as written
 * @param inherited whether the label comes from the image, whose author must not be able to take an address
 * @param created in seconds since 1970
 * @param isolated whether clients can reach it only through its bindings, unlike on the host's or the ingress network
 * @param bindings its published ports, lowest first
 */
public record Claimant(
        String service,
        String taskId,
        String label,
        boolean inherited,
        State state,
        long created,
        boolean isolated,
        List<Binding> bindings) {
    /** Names the addresses that a container wants. */
    public static final String LABEL = "holdfast.address";

    /** How well a container can serve an address, from best to worst. */
    public enum State {
        /** It is healthy, or has no health check. */
        READY,
        /** Its health check has no result yet. */
        STARTING,
        UNHEALTHY,
        /** It has been told to stop, or Docker no longer answers. */
        STOPPING,
        /** Its main port is published on another address. */
        MISBOUND,
        /** It is paused, waits for a restart, or does not exist. */
        DOWN;

        public boolean isBetterThan(State other) {
            return compareTo(other) < 0;
        }

        /** {@return the worse of the two states} */
        public State atBest(State limit) {
            return isBetterThan(limit) ? limit : this;
        }
    }

    /** A port that is published on one address of the host, or on the wildcard address of one IP version. */
    public record Binding(InetAddress host, int port, boolean tcp) {
        boolean covers(InetAddress address) {
            return host.equals(address)
                    || (host.isAnyLocalAddress() && host.getAddress().length == address.getAddress().length);
        }
    }

    /** {@return whether clients can reach any of its ports at the address} */
    public boolean isReachableAt(InetAddress address) {
        return !isolated || bindings.stream().anyMatch(binding -> binding.covers(address));
    }

    /**
     * {@return its main port, if clients cannot reach that at the address} The main port is the lowest, apart from those
     * on loopback. A container that publishes on the address itself has chosen its ports, so none is missing.
     */
    public Optional<Integer> mainPortMissingAt(InetAddress address) {
        return bindings.stream()
                .filter(binding -> !binding.host().isLoopbackAddress())
                .map(Binding::port)
                .findFirst()
                .filter(main -> bindings.stream()
                        .noneMatch(binding ->
                                binding.host().equals(address) || (binding.port() == main && binding.covers(address))));
    }

    /** {@return the TCP ports that other hosts can probe, whether or not this host holds the address} */
    public List<Integer> probedPorts() {
        return bindings.stream()
                .filter(binding -> binding.tcp() && binding.host().isAnyLocalAddress())
                .map(Binding::port)
                .toList();
    }

    /** {@return the addresses in a label, as {@link InetAddress#getHostAddress} writes them; other words stay as they are} */
    public static List<String> addressesIn(String label) {
        return Stream.of(label.split(",", -1))
                .map(String::strip)
                .map(word -> {
                    InetAddress address = AdvertiseAddress.literal(word);
                    return address == null ? word : address.getHostAddress();
                })
                .distinct()
                .toList();
    }
}
