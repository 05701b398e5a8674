package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Ipv6Layouts;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementWriter;
import dev.holdfast.vrrp.wire.HmacAuthentication;
import dev.holdfast.vrrp.wire.Ipv4Header;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An advertisement that is encoded once for each destination, and then sent repeatedly. If it has an HMAC, it is signed
 * again each time. Each message specifies its source address, so that instances with different sources can share a
 * socket, and so that the kernel cannot choose a VIP as the source. Use it only on the thread that created it.
 */
public final class AdvertisementFrames implements AutoCloseable {

    private final Arena arena = Arena.ofConfined();

    /** For each destination, the {@code struct msghdr} to send. */
    private final MemorySegment[] messages;

    /** For each destination, a view of the VRRP message that its {@code msghdr} points to, without the IP header. */
    private final ByteBuffer[] payloads;

    private final IpAddress source;
    private final List<IpAddress> destinations;
    private final @Nullable HmacAuthentication hmac;

    /**
     * The addressing of an advertisement.
     *
     * @param source one of this host's addresses
     * @param destinations the multicast group or the unicast peers, which may be none
     * @param ifindex the outgoing interface
     * @param hopLimit the TTL or hop limit to send with, 1..255
     * @param pseudoHeader whether the checksum of version 3 over IPv4 covers the pseudo-header
     * @param groupInChecksum whether the checksum uses the group instead of the peer
     */
    public record Addressing(
            IpAddress source,
            List<IpAddress> destinations,
            int ifindex,
            int hopLimit,
            boolean pseudoHeader,
            boolean groupInChecksum) {}

    /**
     * Encodes an advertisement.
     *
     * @param hmac signs the advertisement, or null to send it unsigned
     */
    public AdvertisementFrames(Advertisement advertisement, Addressing addressing, @Nullable HmacAuthentication hmac) {
        boolean signs = hmac != null && hmac.trailerLength() > 0;
        int length = AdvertisementWriter.length(advertisement) + (signs ? HmacAuthentication.TRAILER_LENGTH : 0);
        this.source = addressing.source();
        this.destinations = addressing.destinations();
        this.hmac = signs ? hmac : null;
        this.messages = new MemorySegment[destinations.size()];
        this.payloads = new ByteBuffer[destinations.size()];
        for (int i = 0; i < messages.length; i++) {
            IpAddress destination = destinations.get(i);
            // An IPv4 socket expects the IP header in the data (IP_HDRINCL). For IPv6, the kernel adds it.
            int headerLength = destination.family() == IpFamily.IPV4 ? Ipv4Header.MIN_LENGTH : 0;
            MemorySegment data = arena.allocate(headerLength + length, Long.BYTES);
            payloads[i] = data.asSlice(headerLength).asByteBuffer();
            IpAddress checksumDestination = addressing.groupInChecksum() && destination.family() == IpFamily.IPV4
                    ? Advertisement.GROUP_IPV4
                    : destination;
            AdvertisementWriter.encode(
                    advertisement, source, checksumDestination, addressing.pseudoHeader(), payloads[i].duplicate());
            messages[i] = message(data, destination, addressing);
        }
    }

    private MemorySegment message(MemorySegment data, IpAddress destination, Addressing addressing) {
        int ifindex = addressing.ifindex();
        return switch (source.family()) {
            case IPV4 -> {
                MemorySegment to = Layouts.sockaddrIn(arena, destination.low());
                Ipv4Header.write(
                        data.asByteBuffer(),
                        RawSocket.TRAFFIC_CLASS_CONTROL,
                        addressing.hopLimit(),
                        source.low(),
                        destination.low());
                // Multicast uses the socket's interface. The route to a peer may depend on the source (ip rule).
                yield destination.isMulticast()
                        ? Layouts.message(arena, data, to)
                        : Layouts.message(arena, data, to, source.low(), ifindex);
            }
            case IPV6 -> {
                MemorySegment to = Ipv6Layouts.sockaddr(arena, destination.high(), destination.low(), ifindex);
                yield Ipv6Layouts.message(arena, data, to, source.high(), source.low(), ifindex, addressing.hopLimit());
            }
        };
    }

    /** Returns the number of destinations. */
    public int destinations() {
        return messages.length;
    }

    /**
     * Sends the advertisement to every destination, even if some of them fail.
     *
     * @param onFailure receives the negated errno of each failure
     * @return the number of destinations that failed
     */
    public int send(RawSocket socket, IntConsumer onFailure) {
        if (hmac != null) {
            sign(hmac);
        }
        int failures = 0;
        for (MemorySegment message : messages) {
            long result = socket.send(message);
            if (result < 0) {
                failures++;
                onFailure.accept((int) result);
            }
        }
        return failures;
    }

    /** Signs once and copies the trailer, because all peers must see the same sequence number. */
    private void sign(HmacAuthentication signer) {
        for (int i = 0; i < payloads.length; i++) {
            ByteBuffer signed = payloads[i];
            if (i == 0) {
                Instant now = Instant.now();
                signer.sign(signed, source.high(), source.low(), now.getEpochSecond(), now.getNano());
            } else {
                int trailerAt = signed.limit() - HmacAuthentication.TRAILER_LENGTH;
                signed.put(trailerAt, payloads[0], trailerAt, HmacAuthentication.TRAILER_LENGTH);
            }
            AdvertisementWriter.updateChecksumForTrailer(signed, source, destinations.get(i));
        }
    }

    @Override
    public void close() {
        arena.close();
    }
}
