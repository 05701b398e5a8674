package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;

/**
 * Reads and changes links, addresses and routing rules through rtnetlink(7). Requests are synchronous, because the kernel processes
 * each one while it is being sent. A timeout guards against a response that never arrives.
 */
public final class NetlinkClient implements AutoCloseable {
    private static final long RESPONSE_TIMEOUT_MICROS = 500_000;
    private static final int RECEIVE_BUFFER_BYTES = 64 * 1024;
    private static final int DUMP_ATTEMPTS = 5;

    private final Libc libc;
    private final int fd;
    private final MemorySegment request;
    private final ByteBuffer requestBytes;
    private final MemorySegment response;
    private final ByteBuffer responseBytes;
    private final MemorySegment kernelAddress;
    private int sequence;
    private String lastErrorText = "";

    // The state of the current request, which exchange resets and handleMessage updates.
    private boolean finished;
    private boolean consistent;
    private int result;

    /**
     * @param arena allocates the buffers, and must outlive this client
     * @throws SystemCallException if the netlink socket cannot be opened
     */
    public NetlinkClient(Libc libc, Arena arena) {
        this.libc = libc;
        this.request = arena.allocate(NetlinkCodec.MAX_REQUEST_BYTES, Long.BYTES);
        this.requestBytes = request.asByteBuffer();
        this.response = arena.allocate(RECEIVE_BUFFER_BYTES, Long.BYTES);
        this.responseBytes = response.asByteBuffer();
        this.kernelAddress = Layouts.sockaddrNl(arena, 0);
        this.fd = NetlinkEvents.netlinkSocket(libc, kernelAddress, /* typeFlags= */ 0);
        libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_RCVTIMEO, Layouts.timeval(arena, RESPONSE_TIMEOUT_MICROS));
        // Old kernels do not support extended acknowledgments, and only return an error number.
        libc.setsockopt(fd, Linux.SOL_NETLINK, Linux.NETLINK_EXT_ACK, 1);
    }

    /** Runs requests on a temporary socket, for callers outside the event loop. */
    public static <T> T once(Function<NetlinkClient, T> requests) {
        try (Arena arena = Arena.ofConfined();
                NetlinkClient client = new NetlinkClient(new Libc(arena), arena)) {
            return requests.apply(client);
        }
    }

    /** Returns this socket's netlink port ID, which appears in the events that its requests cause. */
    int port() {
        try (Arena scratch = Arena.ofConfined()) {
            MemorySegment address = Layouts.sockaddrNl(scratch, 0);
            SystemCallException.check("cannot get the port ID of a netlink socket", libc.getsockname(fd, address));
            return Layouts.netlinkPort(address);
        }
    }

    /**
     * Adds an address.
     *
     * @return 0, or -errno: EEXIST if it was there already
     */
    public int addAddress(AddressRequest address) {
        AddressCodec.addAddress(requestBytes.clear(), ++sequence, address);
        return exchange();
    }

    /**
     * Renews the lifetime of an address. The kernel adds it if it is missing, so only a MASTER may call this.
     *
     * @return 0, or -errno
     */
    public int renewAddress(AddressRequest address) {
        AddressCodec.renewAddress(requestBytes.clear(), ++sequence, address);
        return exchange();
    }

    /**
     * Removes an address.
     *
     * @return 0, or -errno: EADDRNOTAVAIL if it was not there, ENODEV if the interface is gone
     */
    public int removeAddress(int ifindex, IpAddress address, int prefixLength) {
        AddressCodec.removeAddress(requestBytes.clear(), ++sequence, ifindex, address, prefixLength);
        return exchange();
    }

    /**
     * Reads one link.
     *
     * @return 0, or -errno: ENODEV if there is none of that name
     */
    public int link(String name, Consumer<? super Link> out) {
        LinkCodec.get(requestBytes.clear(), ++sequence, name);
        return exchange(message -> {
            if (message instanceof NetlinkMessage.NewLink(Link link)) {
                out.accept(link);
            }
        });
    }

    /**
     * Creates a macvlan in {@linkplain Link.Macvlan#BRIDGE bridge mode}, which is initially down.
     *
     * @param name at most 15 characters
     * @param mac its MAC address, 6 bytes
     * @param base the index of the parent link
     * @return 0, or -errno: EEXIST if there is a link of that name
     */
    public int addMacvlan(String name, byte[] mac, int base) {
        LinkCodec.addMacvlan(requestBytes.clear(), ++sequence, name, mac, base);
        return exchange();
    }

    /**
     * Sets a link up or down.
     *
     * @return 0, or -errno: ENETDOWN for a macvlan whose parent is down
     */
    public int setUp(int ifindex, boolean up) {
        LinkCodec.setUp(requestBytes.clear(), ++sequence, ifindex, up);
        return exchange();
    }

    /**
     * Sets the alias of a link.
     *
     * @return 0, or -errno
     */
    public int setAlias(int ifindex, String alias) {
        LinkCodec.setAlias(requestBytes.clear(), ++sequence, ifindex, alias);
        return exchange();
    }

    /**
     * Changes a link's IPv4 settings. Unlike writing to /proc/sys, this also works where that is mounted read-only.
     *
     * @return 0, or -errno
     */
    public int setIpv4(int ifindex, Map<Ipv4Conf, Integer> settings) {
        LinkCodec.setIpv4(requestBytes.clear(), ++sequence, ifindex, settings);
        return exchange();
    }

    /**
     * Stops the kernel from generating IPv6 addresses from a link's MAC address.
     *
     * @return 0, or -errno: EAFNOSUPPORT if this kernel runs without IPv6
     */
    public int setNoGeneratedAddress(int ifindex) {
        LinkCodec.setNoGeneratedAddress(requestBytes.clear(), ++sequence, ifindex);
        return exchange();
    }

    /**
     * Removes a virtual link.
     *
     * @return 0, or -errno: ENODEV if it is gone
     */
    public int removeLink(int ifindex) {
        LinkCodec.remove(requestBytes.clear(), ++sequence, ifindex);
        return exchange();
    }

    /**
     * Adds a routing rule that drops the packets from a TCP port of this host to an address. Adding it twice makes two.
     *
     * @return 0, or -errno
     */
    public int addBlackhole(IpAddress to, int sourcePort) {
        RuleCodec.addBlackhole(requestBytes.clear(), ++sequence, to, sourcePort);
        return exchange();
    }

    /**
     * Removes one rule of {@link #addBlackhole}.
     *
     * @return 0, or -errno: ENOENT if there is none
     */
    public int removeBlackhole(IpAddress to, int sourcePort) {
        RuleCodec.removeBlackhole(requestBytes.clear(), ++sequence, to, sourcePort);
        return exchange();
    }

    /** Returns whether the kernel would route a packet from a TCP port of this host to the address into a blackhole. */
    public boolean isBlackholed(IpAddress to, int sourcePort) {
        RouteCodec.getForTcp(requestBytes.clear(), ++sequence, to, sourcePort);
        return Errno.EINVAL.is(exchange());
    }

    /**
     * Returns the entry of the routing table that matches a destination, or empty if the lookup fails.
     *
     * @param ifindex the interface whose routes are considered, or 0 for all
     */
    public Optional<NetlinkMessage.Route> route(int ifindex, IpAddress destination) {
        RouteCodec.getMatch(requestBytes.clear(), ++sequence, ifindex, destination);
        List<NetlinkMessage.Route> routes = new ArrayList<>();
        exchange(message -> {
            if (message instanceof NetlinkMessage.Route route) {
                routes.add(route);
            }
        });
        return routes.stream().findFirst();
    }

    /**
     * Lists every link of this network namespace.
     *
     * @return 0, or -errno
     */
    public int links(Consumer<? super Link> out) {
        return dump(LinkCodec::getLinks, message -> {
            if (message instanceof NetlinkMessage.NewLink(Link link)) {
                out.accept(link);
            }
        });
    }

    /**
     * Lists the IPv4 and IPv6 addresses of this network namespace. An address can be listed twice if the table changes
     * during the dump.
     *
     * @return 0, or -errno
     */
    public int addresses(Consumer<? super HostAddress> out) {
        return dump(AddressCodec::getAddresses, message -> {
            if (message instanceof NetlinkMessage.NewAddress(HostAddress address)) {
                out.accept(address);
            }
        });
    }

    /** Requests a dump, and repeats it if the kernel's table changed in the meantime. Only the last one is passed on. */
    private int dump(ObjIntConsumer<ByteBuffer> writeRequest, Consumer<NetlinkMessage> out) {
        for (int attempt = 1; ; attempt++) {
            writeRequest.accept(requestBytes.clear(), ++sequence);
            List<NetlinkMessage> messages = new ArrayList<>();
            int outcome = exchange(messages::add);
            if (outcome < 0 || consistent || attempt == DUMP_ATTEMPTS) {
                messages.forEach(out);
                return outcome;
            }
        }
    }

    /** Describes the error of the last request, including the kernel's own message if it sent one. */
    public String describe(int failure) {
        return Errno.describe(failure) + (lastErrorText.isEmpty() ? "" : ": " + lastErrorText);
    }

    /** Sends a request whose only response is an acknowledgment, and returns 0 or -errno. */
    private int exchange() {
        return exchange(message -> {});
    }

    /**
     * Sends the request in {@link #requestBytes}, and passes the responses to {@code out} until the kernel acknowledges
     * the request or ends the dump.
     *
     * @return 0, or -errno: ETIMEDOUT if the kernel did not respond in time
     */
    private int exchange(Consumer<? super NetlinkMessage> out) {
        lastErrorText = "";
        long sent = libc.sendto(fd, request, requestBytes.position(), 0, kernelAddress);
        if (sent < 0) {
            return (int) sent;
        }
        finished = false;
        consistent = true;
        result = 0;
        while (!finished) {
            long received = libc.recv(fd, response, 0);
            if (Errno.EINTR.is(received)) {
                continue;
            }
            if (received < 0) {
                return Errno.EAGAIN.is(received) ? -Errno.ETIMEDOUT.number() : (int) received;
            }
            responseBytes.clear().limit((int) received);
            NetlinkCodec.read(responseBytes, message -> handleMessage(message, out));
        }
        return result;
    }

    /** Checks the sequence number, so that a late response to a request that timed out cannot end this one. */
    private void handleMessage(NetlinkMessage message, Consumer<? super NetlinkMessage> out) {
        switch (message) {
            case NetlinkMessage.Ack(int responseTo, int outcome, String text)
            when responseTo == sequence -> {
                finished = true;
                result = outcome;
                lastErrorText = text;
            }
            case NetlinkMessage.Done(int responseTo) when responseTo == sequence -> finished = true;
            case NetlinkMessage.Interrupted(int responseTo) when responseTo == sequence -> consistent = false;
            default -> out.accept(message);
        }
    }

    @Override
    public void close() {
        libc.close(fd);
    }
}
