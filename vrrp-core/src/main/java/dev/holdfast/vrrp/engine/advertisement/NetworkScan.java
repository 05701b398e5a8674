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
    /** A route with a shorter prefix leads to the internet, such as {@code 2000::/3}. */
    private static final int MIN_SUBNET_PREFIX = 8;

    private static final long POLL_INTERVAL_MILLIS = 10;

    // The header of an advertisement: RFC 3768 section 5.1 for version 2, and RFC 9568 section 5.1 for version 3.
    private static final int HEADER_BYTES = 8;
    private static final int VRID_OFFSET = 1;
    private static final int PRIORITY_OFFSET = 2;
    private static final int ADDRESS_COUNT_OFFSET = 3;
    private static final int V2_AUTH_TYPE_OFFSET = 4;
    private static final int V2_INTERVAL_OFFSET = 5;
    private static final int V3_INTERVAL_OFFSET = 4;
    private static final int V3_INTERVAL_MASK = 0x0FFF;
    private static final long V3_INTERVAL_UNIT_MILLIS = 10;

    // The first byte has the version in its upper half, and the packet type in its lower half.
    private static final int VERSION_SHIFT = 4;
    private static final int TYPE_MASK = 0x0F;
    private static final int TYPE_ADVERTISEMENT = 1;

    private static final int AUTH_TYPE_NONE = 0;
    private static final int AUTH_TYPE_PASSWORD = 1;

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
                boolean received = socket.receive() >= 0;
                if (!received) {
                    Thread.sleep(POLL_INTERVAL_MILLIS);
                    continue;
                }
                boolean validIpHeader = socket.readHeader() == null;
                if (validIpHeader) {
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
        if (observed.size() == MAX_OBSERVED
                || message.remaining() < HEADER_BYTES
                || (headerByte(message, 0) & TYPE_MASK) != TYPE_ADVERTISEMENT) {
            return;
        }
        int bodyStart = message.position() + HEADER_BYTES;
        int bodyBytes = message.remaining() - HEADER_BYTES;
        int addressBytes = source.family().addressBytes();
        // The header may claim more addresses than the packet contains.
        int addressCount = Math.min(headerByte(message, ADDRESS_COUNT_OFFSET), bodyBytes / addressBytes);
        Set<IpAddress> addresses = new HashSet<>();
        for (int i = 0; i < addressCount; i++) {
            byte[] address = new byte[addressBytes];
            message.get(bodyStart + i * addressBytes, address);
            addresses.add(IpAddress.of(address));
        }
        byte[] trailer = new byte[bodyBytes - addressCount * addressBytes];
        message.get(bodyStart + addressCount * addressBytes, trailer);

        int version = headerByte(message, 0) >>> VERSION_SHIFT;
        int authType = version == 2 ? headerByte(message, V2_AUTH_TYPE_OFFSET) : AUTH_TYPE_NONE;
        observed.add(new ObservedAdvertisement(
                source,
                headerByte(message, VRID_OFFSET),
                headerByte(message, PRIORITY_OFFSET),
                addresses,
                new ObservedAdvertisement.Settings(
                        version,
                        interval(message, version),
                        authentication(authType, version, trailer),
                        unicast,
                        hopLimit)));
    }

    private static int headerByte(ByteBuffer message, int offset) {
        return Byte.toUnsignedInt(message.get(message.position() + offset));
    }

    private static Duration interval(ByteBuffer message, int version) {
        if (version == 2) {
            return Duration.ofSeconds(headerByte(message, V2_INTERVAL_OFFSET));
        }
        int field =
                (headerByte(message, V3_INTERVAL_OFFSET) << Byte.SIZE) | headerByte(message, V3_INTERVAL_OFFSET + 1);
        return Duration.ofMillis((field & V3_INTERVAL_MASK) * V3_INTERVAL_UNIT_MILLIS);
    }

    /**
     * Returns the authentication that another router must be configured with.
     *
     * @param trailer the bytes after the addresses: a password or zeros in version 2, then any signature
     * @return {@link Authentication.None} if the sender uses none, or empty if it uses one that cannot be copied into a
     *     configuration, such as a signature
     */
    private static Optional<Authentication> authentication(int authType, int version, byte[] trailer) {
        int unsignedTrailerBytes = version == 2 ? Authentication.Pass.LENGTH : 0;
        if (trailer.length != unsignedTrailerBytes) {
            return Optional.empty();
        }
        if (authType == AUTH_TYPE_NONE) {
            return Optional.of(new Authentication.None());
        }
        if (authType != AUTH_TYPE_PASSWORD) {
            return Optional.empty();
        }
        // A password is padded with zeros, so a leading zero means that it is empty.
        boolean isEmpty = trailer[0] == 0;
        Authentication.Pass password = new Authentication.Pass(new String(trailer, StandardCharsets.UTF_8));
        // A long password is truncated to eight bytes, possibly within a character, and then cannot be written as text.
        boolean isText = Arrays.equals(password.data(), trailer);
        return !isEmpty && isText ? Optional.of(password) : Optional.empty();
    }

    /** Returns whether the address is in a subnet that this host reaches without a gateway; false if that is unknown. */
    public static boolean isOnLink(IpAddress address) {
        try {
            // The default route of a tunnel has no gateway either.
            return NetlinkClient.once(netlink -> netlink.route(0, address))
                    .filter(route -> route.onLink() && route.prefixLength() >= MIN_SUBNET_PREFIX)
                    .isPresent();
        } catch (SystemCallException e) {
            return false;
        }
    }
}
