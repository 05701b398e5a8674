package dev.holdfast.swarm.core.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The connection of a running standalone container to an attachable Swarm network. Docker drops such connections
 * when the node leaves the Swarm, so Holdfast records them and restores them after a rejoin.
 *
 * @param container the container's name
 * @param network the network's name
 * @param aliases the container's DNS aliases on that network
 * @param ipv4Address its fixed IPv4 address
 * @param ipv6Address its fixed IPv6 address
 * @param settings the endpoint's other settings, such as driver options, as a JSON object of Docker's API
 */
@RecordBuilder
public record NetworkAttachment(
        String container,
        String network,
        List<String> aliases,
        Optional<String> ipv4Address,
        Optional<String> ipv6Address,
        Optional<String> settings)
        implements NetworkAttachmentBuilder.With {

    /** Creates an attachment with default settings, whose addresses Swarm chooses. */
    public NetworkAttachment(String container, String network, List<String> aliases) {
        this(container, network, aliases, Optional.empty(), Optional.empty(), Optional.empty());
    }

    public List<String> fixedAddresses() {
        return Stream.concat(ipv4Address.stream(), ipv6Address.stream()).toList();
    }

    public NetworkAttachment withoutFixedAddresses() {
        return withIpv4Address(Optional.empty()).withIpv6Address(Optional.empty());
    }

    /** Returns whether both connect the same container to the same network. */
    public boolean connectsSameAs(NetworkAttachment other) {
        return container.equals(other.container) && network.equals(other.network);
    }
}
