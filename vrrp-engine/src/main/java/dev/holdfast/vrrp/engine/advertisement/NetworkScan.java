package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Authentication;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lists this host's interfaces and listens for advertisements, without starting an engine. Its methods block, and never
 * send a packet or change the host.
 */
public final class NetworkScan {
    private static final long PAUSE_MILLIS = 10;
    /** The packet type of an advertisement, which is in the lower half of the first byte in every version. */
    private static final int ADVERTISEMENT = 1;

    private static final int HEADER = 8;

    /** The maximum number of routers to report, which bounds the memory that forged packets can use. */
    static final int MAX_OBSERVED = 1024;

    private NetworkScan() {}

    /**
     * Returns this host's network interfaces, in the kernel's order.
     *
     * @throws EngineException if the interfaces cannot be listed
     */
    public static List<InterfaceInfo> interfaces() throws EngineException {
        try (Arena arena = Arena.ofConfined();
                NetlinkClient netlink = new NetlinkClient(new Libc(arena), arena)) {
            List<InterfaceInfo> interfaces = new ArrayList<>();
            Map<Integer, List<VipAddress>> addresses = new HashMap<>();
            int failure = netlink.addresses(address -> addresses
                    .computeIfAbsent(address.ifindex(), _ -> new ArrayList<>())
                    .add(new VipAddress(address.address(), address.prefixLength())));
            if (failure >= 0) {
                failure = netlink.links(link -> interfaces.add(new InterfaceInfo(
                        link.index(),
                        link.name(),
                        link.isUp(),
                        link.hasCarrier(),
                        addresses.getOrDefault(link.index(), List.of()))));
            }
            if (failure < 0) {
                throw new EngineException("cannot list the network interfaces: " + netlink.describe(failure));
            }
            return interfaces;
        } catch (SystemCallException e) {
            throw new EngineException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Listens for advertisements on an interface. Those that this host's firewall drops are not seen.
     *
     * @param groups the multicast groups to join
     * @param duration how long to listen
     * @return one advertisement for each sender and virtual router
     * @throws EngineException if the socket cannot be opened, for example without CAP_NET_RAW
     */
    public static Set<ObservedAdvertisement> listen(
            int ifindex, IpFamily family, Set<IpAddress> groups, Duration duration)
            throws EngineException, InterruptedException {
        try (Arena arena = Arena.ofConfined();
                RawSocket socket = RawSocket.open(new Libc(arena), family, ifindex)) {
            socket.setGroups(groups);
            Set<ObservedAdvertisement> observed = new HashSet<>();
            long end = System.nanoTime() + duration.toNanos();
            while (System.nanoTime() < end) {
                if (socket.receive() < 0) {
                    Thread.sleep(PAUSE_MILLIS);
                } else if (socket.readHeader() == null) {
                    IpAddress source = new IpAddress(family, socket.sourceHigh(), socket.sourceLow());
                    boolean unicast = !IpAddress.isMulticast(family, socket.destinationHigh(), socket.destinationLow());
                    read(source, unicast, socket.hopLimit(), socket.datagram(), observed);
                }
            }
            return observed;
        } catch (SystemCallException e) {
            throw new EngineException(String.valueOf(e.getMessage()));
        }
    }

    /** Parses an advertisement more leniently than the engine does, because the scan must also find invalid ones. */
    static void read(
            IpAddress source, boolean unicast, int hopLimit, ByteBuffer message, Set<ObservedAdvertisement> observed) {
        int start = message.position();
        if (observed.size() == MAX_OBSERVED
                || message.remaining() < HEADER
                || (message.get(start) & 0xF) != ADVERTISEMENT) {
            return;
        }
        int size = source.family().addressBytes();
        int count = Math.min(message.get(start + 3) & 0xFF, (message.remaining() - HEADER) / size);
        Set<IpAddress> addresses = new HashSet<>();
        for (int i = 0; i < count; i++) {
            byte[] address = new byte[size];
            message.get(start + HEADER + i * size, address);
            addresses.add(IpAddress.of(address));
        }
        int version = (message.get(start) & 0xFF) >>> 4;
        int fourth = message.get(start + 4) & 0xFF;
        int fifth = message.get(start + 5) & 0xFF;
        Duration interval =
                version == 2 ? Duration.ofSeconds(fifth) : Duration.ofMillis(10L * ((fourth & 0xF) << 8 | fifth));
        byte[] trailer = new byte[message.remaining() - HEADER - count * size];
        message.get(start + HEADER + count * size, trailer);
        Optional<Authentication> authentication = authentication(version == 2 ? fourth : 0, version, trailer);
        observed.add(new ObservedAdvertisement(
                source,
                message.get(start + 1) & 0xFF,
                message.get(start + 2) & 0xFF,
                addresses,
                new ObservedAdvertisement.Settings(version, interval, authentication, unicast, hopLimit)));
    }

    /** @param trailer the bytes after the addresses: a password or zeros in version 2, then any signature */
    private static Optional<Authentication> authentication(int type, int version, byte[] trailer) {
        if (trailer.length != (version == 2 ? Authentication.Pass.LENGTH : 0)) {
            return Optional.empty();
        }
        if (type == 0) {
            return Optional.of(new Authentication.None());
        }
        Authentication.Pass password = new Authentication.Pass(new String(trailer, StandardCharsets.UTF_8));
        // A long password is truncated to eight bytes, possibly within a character, and then cannot be written as text.
        return type == 1 && trailer[0] != 0 && Arrays.equals(password.data(), trailer)
                ? Optional.of(password)
                : Optional.empty();
    }
}
