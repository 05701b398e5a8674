package dev.holdfast.agent.cluster.heal;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.quarantine.Quarantine.Block;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Blocks remote addresses from a TCP port of this host, by dropping the port's replies with a routing rule. That needs
 * no firewall, and this host can still connect to those addresses. The rule is the one that this command adds:
 *
 * <pre>
 * ip rule add to ADDRESS ipproto tcp sport PORT blackhole protocol kernel
 * </pre>
 */
final class PortBlocker {

    /** An address that is reserved for documentation (RFC 5737). The test sends no packet to it. */
    private static final Block TEST = new Block("192.0.2.255", Endpoint.SWARM_PORT);

    /** The boot script adds a rule each time it runs, without looking for an existing one. */
    private static final int MAX_DUPLICATES = 10_000;

    private final LocalAddresses localAddresses;

    /** The blocks whose rules this process has added. */
    private final Set<Block> added = ConcurrentHashMap.newKeySet();

    PortBlocker(LocalAddresses localAddresses) {
        this.localAddresses = localAddresses;
    }

    /** Adds the rule unless it is in effect. A rule that another one shadows is added again, ahead of that one. */
    Optional<String> block(Block block) {
        IpAddress address = IpAddress.parse(block.address());
        return withKernel(kernel -> {
            if (kernel.isBlackholed(address, block.port()) || (added.contains(block) && isLocal(address))) {
                return Optional.empty();
            }
            var _ = removeAll(kernel, block);
            int result = kernel.addBlackhole(address, block.port());
            if (Errno.EAFNOSUPPORT.is(result) && address.family() == IpFamily.IPV6) {
                // Nobody can connect over IPv6 to a host that runs without it.
                return Optional.empty();
            }
            if (result < 0) {
                return Optional.of("cannot add a routing rule: " + kernel.describe(result));
            }
            added.add(block);
            // Kernels before 4.17 ignore the port, and would drop all traffic to the address.
            if (kernel.isBlackholed(address, block.port() ^ 1)) {
                var _ = removeAll(kernel, block);
                return Optional.of("the kernel does not support routing rules for a single port");
            }
            return kernel.isBlackholed(address, block.port()) || isLocal(address)
                    ? Optional.empty()
                    : Optional.of("another routing rule takes precedence over the one for " + block.address());
        });
    }

    /** The rule for a VIP has no effect while this host owns the VIP, but must be in place when the VIP moves. */
    private boolean isLocal(IpAddress address) {
        return localAddresses.current().contains(address.toInetAddress());
    }

    Optional<String> unblock(Block block) {
        return withKernel(kernel -> {
            int result = removeAll(kernel, block);
            // An agent that may not change the rules has not added one either.
            boolean isGone =
                    Errno.ENOENT.is(result) || !kernel.isBlackholed(IpAddress.parse(block.address()), block.port());
            return isGone ? Optional.empty() : Optional.of("cannot remove a routing rule: " + kernel.describe(result));
        });
    }

    /** Removes rules until that fails, and returns the error, which is ENOENT if none is left. */
    private int removeAll(NetlinkClient kernel, Block block) {
        added.remove(block);
        int result = 0;
        for (int i = 0; i < MAX_DUPLICATES && result == 0; i++) {
            result = kernel.removeBlackhole(IpAddress.parse(block.address()), block.port());
        }
        return result;
    }

    synchronized Optional<String> findObstacle() {
        Optional<String> obstacle = block(TEST);
        var _ = unblock(TEST);
        return obstacle;
    }

    private static Optional<String> withKernel(Function<NetlinkClient, Optional<String>> requests) {
        try {
            return NetlinkClient.once(requests);
        } catch (SystemCallException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
