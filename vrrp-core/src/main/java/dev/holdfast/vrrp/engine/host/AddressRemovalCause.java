package dev.holdfast.vrrp.engine.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** Identifies the program that has removed a VIP, as far as possible. */
final class AddressRemovalCause {
    /**
     * Network management services, by a file in /run that shows that they are running. They tend to remove addresses
     * that they did not configure.
     */
    private static final Map<String, String> NETWORK_MANAGERS = new LinkedHashMap<>(Map.of(
            "systemd/netif/state", "systemd-networkd",
            "NetworkManager/devices", "NetworkManager (an unmanaged device or a static address may help)",
            "dhcpcd/pid", "dhcpcd"));

    private final Path root;

    /** @param root the root of the file system */
    AddressRemovalCause(Path root) {
        this.root = root;
    }

    /**
     * Returns a clause to append to the message about a missing VIP, or an empty string if nothing is known.
     *
     * @param port the netlink port ID that requested the removal, which is usually a process ID, or at most 0 if it is
     *     unknown
     */
    String describe(int port) {
        if (port > 0) {
            Path name = root.resolve("proc/" + port + "/comm");
            try {
                // procfs is in memory, so this does not block.
                return ", removed by " + Files.readString(name).strip() + " (process " + port + ")";
            } catch (IOException e) {
                return ", removed by process " + port + ", which has since exited";
            }
        }
        String running = NETWORK_MANAGERS.entrySet().stream()
                .filter(suspect -> Files.exists(root.resolve("run").resolve(suspect.getKey())))
                .map(Map.Entry::getValue)
                .sorted()
                .collect(Collectors.joining(", "));
        return running.isEmpty() ? "" : ", possibly removed by one of these running services: " + running;
    }
}
