package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * A running container with the label {@value #LABEL}.
 *
 * @param service the name of its Swarm service, else of its Compose service, else of its image
 * @param taskId empty outside a Swarm
 * @param label the label's value, as written
 * @param works whether it is healthy or has no health check, and is not paused
 * @param stopping whether it has got its stop signal
 * @param created in seconds since 1970
 * @param ports the TCP ports that it publishes on all addresses
 */
public record Claimant(
        String service,
        String taskId,
        String label,
        boolean works,
        boolean stopping,
        long created,
        List<Integer> ports) {
    /** Names the addresses that a container wants. */
    public static final String LABEL = "holdfast.address";

    /** {@return this container after its stop signal} */
    public Claimant signalled() {
        return new Claimant(service, taskId, label, works, true, created, ports);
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
