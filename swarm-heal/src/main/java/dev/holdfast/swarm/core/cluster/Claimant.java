package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A local container that a VIP may follow. It either claims VIPs with the label {@value #LABEL}, or is a standalone
 * container that publishes one of the {@link #WEB_PORTS}, or did so before it stopped.
 *
 * @param name the container's name
 * @param service the name of the container's Swarm service or Compose service, or else its own name
 * @param taskId the Swarm task ID; empty for a standalone container
 * @param label the label's raw value, a comma-separated list of VIPs
 * @param inherited whether the label comes from the image, whose author must not be able to claim a VIP
 * @param essential false if the container has opted out with the label {@value SwarmService#ESSENTIAL_LABEL}
 * @param isolated whether clients can reach the container only through its bindings; false on the host network
 *     and the ingress network
 * @param bindings the published ports, in ascending order
 */
public record Claimant(
        String name,
        String service,
        Optional<String> taskId,
        Optional<String> label,
        boolean inherited,
        boolean essential,
        State state,
        boolean isolated,
        List<Binding> bindings) {
    /** The container label that lists the claimed addresses. */
    public static final String LABEL = "holdfast.address";

    /** The ports of a web server or a reverse proxy, which a VIP follows in preference to all others. */
    public static final Set<Integer> WEB_PORTS = Set.of(80, 443);

    /** How well a container can serve a VIP, from best to worst. */
    public enum State {
        /** The container is healthy or has no health check. */
        READY,
        /** The health check has no result yet. */
        STARTING,
        UNHEALTHY,
        /** The container has received its stop signal, or Docker no longer responds. */
        STOPPING,
        /** The container's main port is published on an address other than the claimed VIP. */
        MISBOUND,
        /** The container is paused, is waiting for a restart, has exited, or does not exist. */
        DOWN;

        public boolean isBetterThan(State other) {
            return compareTo(other) < 0;
        }

        /** Returns the worse of this state and {@code limit}. */
        public State cappedAt(State limit) {
            return isBetterThan(limit) ? limit : this;
        }
    }

    /** A port that is published on a single address of the host, or on the wildcard address of one IP version. */
    public record Binding(InetAddress host, int port, boolean tcp) {
        /** Returns whether this is a TCP binding of one of the {@link #WEB_PORTS}. */
        public boolean isWebPort() {
            return tcp && WEB_PORTS.contains(port);
        }

        boolean covers(InetAddress address) {
            return host.equals(address)
                    || (host.isAnyLocalAddress() && host.getAddress().length == address.getAddress().length);
        }
    }

    /** Returns whether clients can reach any port of the container at the VIP. */
    public boolean isReachableAt(InetAddress address) {
        return !isolated || bindings.stream().anyMatch(binding -> binding.covers(address));
    }

    /**
     * Returns the container's main port if clients cannot reach that port at the VIP. The main port is the lowest one
     * that is not bound to loopback. If the container publishes any port explicitly on the VIP, its ports are taken as
     * deliberate and the result is empty.
     */
    public Optional<Integer> findUnreachableMainPort(InetAddress address) {
        if (bindings.stream().anyMatch(binding -> binding.host().equals(address))) {
            return Optional.empty();
        }
        Optional<Integer> mainPort = bindings.stream()
                .filter(binding -> !binding.host().isLoopbackAddress())
                .map(Binding::port)
                .findFirst();
        return mainPort.filter(port -> !isPublishedAt(address, port));
    }

    private boolean isPublishedAt(InetAddress address, int port) {
        return bindings.stream().anyMatch(binding -> binding.port() == port && binding.covers(address));
    }

    /**
     * Returns the TCP ports that are published on the wildcard address. Other hosts can probe them even while this host
     * does not own the claimed VIP.
     */
    public List<Integer> probedPorts() {
        return bindings.stream()
                .filter(binding -> binding.tcp() && binding.host().isAnyLocalAddress())
                .map(Binding::port)
                .toList();
    }

    /** Returns the TCP and UDP ports that are published at the VIP. */
    public List<Integer> portsAt(InetAddress address) {
        return bindings.stream()
                .filter(binding -> binding.covers(address))
                .map(Binding::port)
                .toList();
    }

    /** Returns the {@link #WEB_PORTS} that are published at the address. */
    public List<Integer> webPortsAt(InetAddress address) {
        return bindings.stream()
                .filter(binding -> binding.isWebPort() && binding.covers(address))
                .map(Binding::port)
                .toList();
    }

    /** Returns the addresses in the container's label. */
    public List<String> addresses() {
        return label.map(Claimant::parseAddresses).orElse(List.of());
    }

    /**
     * Splits a label value into addresses in the format of {@link InetAddress#getHostAddress}. Invalid items are
     * returned unchanged.
     */
    public static List<String> parseAddresses(String label) {
        return Stream.of(label.split(",", -1))
                .map(String::strip)
                .map(item -> AdvertiseAddress.parseLiteral(item)
                        .map(InetAddress::getHostAddress)
                        .orElse(item))
                .distinct()
                .toList();
    }
}
