package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.raw.AdvertisementFrames;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Advertisement;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends an instance's advertisements, and the challenges and responses of HMAC authentication. Use it only on the event
 * loop.
 */
public final class AdvertisementPublisher {
    /** Limits the challenges that stale or replayed packets trigger. */
    private static final int CHALLENGES_PER_INTERVAL = 8;

    /** The position of the priority in an advertisement. */
    private static final int PRIORITY_OFFSET = 2;

    private static final int RESIGNATION_PRIORITY = 0;
    private static final int LOWEST_PRIORITY = 1;

    private final AdvertisementDispatcher dispatcher;
    private final SendingInterface link;
    private final VirtualRouter router;
    private final AdvertisementAuthenticator authenticator;
    private final Consumer<String> errors;
    private InstanceSpec spec;
    private long nextChallengeAtNanos = Long.MIN_VALUE;

    /** The encoded advertisement for {@link #framesPriority} and {@link #framesIfindex}, or null if none is cached. */
    private @Nullable AdvertisementFrames frames;

    private int framesPriority;
    private int framesIfindex;
    private @Nullable AdvertisementFrames resignation;
    private long sent;
    private long resignations;

    /** The priority of the last advertisement. */
    private int lastPriority;

    /** The number of consecutive advertisements that could not be sent to any destination. */
    private int consecutiveFailures;

    /** @param errors receives a message for each failure */
    public AdvertisementPublisher(
            AdvertisementDispatcher dispatcher,
            SendingInterface link,
            VirtualRouter router,
            InstanceSpec spec,
            Consumer<String> errors) {
        this.dispatcher = dispatcher;
        this.link = link;
        this.router = router;
        this.spec = spec;
        this.errors = errors;
        this.authenticator = new AdvertisementAuthenticator(spec);
    }

    /** Applies a new spec for the same virtual router. */
    public void configure(InstanceSpec next) {
        spec = next;
        authenticator.configure(next);
        forget();
    }

    AdvertisementAuthenticator authenticator() {
        return authenticator;
    }

    /** Encodes the advertisement and the resignation in advance, so that a failover does not wait for that. */
    public void prepare() {
        IpAddress source = link.source();
        if (source != null && link.canSend() && router.state() != VrrpState.INIT) {
            cachedFrames(source, link.sendIfindex(), router.effectivePriority());
            cachedFrames(source, link.sendIfindex(), RESIGNATION_PRIORITY);
        }
    }

    /** Sends an advertisement, unless the interface is unable to. */
    public void send(int priority) {
        RawSocket socket = link.socket();
        IpAddress source = link.source();
        if (socket == null || source == null || !link.canSend()) {
            return;
        }
        bringUpVirtualMac();
        transmit(socket, source, link.sendIfindex(), priority);
    }

    /** Brings the virtual MAC up, if there is one. A MASTER needs it before its first advertisement. */
    public void bringUpVirtualMac() {
        int failure = link.bringUp();
        if (failure < 0) {
            errors.accept("failed to set up the virtual MAC: " + Errno.describe(failure));
        }
    }

    /**
     * Sends an advertisement with the lowest priority, which cannot displace a MASTER, and returns whether that worked.
     */
    public boolean sendTest() {
        RawSocket socket = link.socket();
        IpAddress source = link.source();
        if (socket == null || source == null || !link.canSend()) {
            return false;
        }
        transmit(socket, source, link.sendIfindex(), LOWEST_PRIORITY);
        return consecutiveFailures == 0;
    }

    /** Sends a challenge to the MASTER, whose response distinguishes a wrong clock from a replay. */
    void challenge(long now) {
        RawSocket socket = dispatcher.socket();
        IpAddress source = link.source();
        boolean takesPart = router.state() == VrrpState.BACKUP || router.state() == VrrpState.MASTER;
        if (now < nextChallengeAtNanos || !takesPart || socket == null || source == null || !link.canSend()) {
            return;
        }
        pauseChallenges(now);
        if (authenticator.prepareChallenge()) {
            // Never send this from the virtual MAC, because the switch would then forward the VIP's traffic here.
            transmit(socket, source, socket.ifindex(), router.effectivePriority());
        }
    }

    /**
     * Responds to a challenge. A MASTER that has resigned repeats its resignation, unless there may be a successor, to
     * which the BACKUPs would attribute it.
     */
    void respond() {
        boolean resigned = router.isHandingOver();
        if (router.state() == VrrpState.MASTER
                && !(resigned && authenticator.hasChallengedSinceLastAdvertisement())
                && authenticator.prepareResponse()) {
            send(resigned ? RESIGNATION_PRIORITY : router.effectivePriority());
        }
    }

    /**
     * Suppresses challenges briefly. This is also needed after an accepted advertisement, because some networks deliver
     * each packet twice, and the duplicate looks like a replay.
     */
    void pauseChallenges(long now) {
        nextChallengeAtNanos = now + router.activeIntervalNanos() / CHALLENGES_PER_INTERVAL;
    }

    /** Returns whether a packet matches this instance's last advertisement. Some switches reflect multicast packets. */
    boolean isReflection(ReceivedDatagram datagram) {
        IpAddress own = link.source();
        ByteBuffer bytes = datagram.datagram();
        return own != null
                && own.high() == datagram.sourceHigh()
                && own.low() == datagram.sourceLow()
                && bytes.remaining() > PRIORITY_OFFSET
                && Byte.toUnsignedInt(bytes.get(bytes.position() + PRIORITY_OFFSET)) == lastPriority;
    }

    /** Returns the number of advertisements that were sent successfully. */
    public long sent() {
        return sent;
    }

    /** Returns how many of the sent advertisements had priority 0. */
    public long resignations() {
        return resignations;
    }

    /** Sends an advertisement to every destination. It only counts as sent if none of them failed. */
    private void transmit(RawSocket socket, IpAddress source, int ifindex, int priority) {
        AdvertisementFrames encoded = cachedFrames(source, ifindex, priority);
        lastPriority = priority;
        int failures = encoded.send(socket, this::reportFailure);
        consecutiveFailures = failures > 0 && failures == encoded.destinations() ? consecutiveFailures + 1 : 0;
        if (failures == 0 && encoded.destinations() > 0) {
            sent++;
            resignations += priority == RESIGNATION_PRIORITY ? 1 : 0;
        }
    }

    private void reportFailure(int failure) {
        // EPERM cannot mean a missing capability here, because opening the socket would have failed.
        String cause = Errno.EPERM.is(failure)
                ? "EPERM, this host's firewall (nftables or iptables) is dropping IP protocol 112"
                : Errno.describe(failure);
        errors.accept("failed to send an advertisement on " + spec.interfaceName() + ": " + cause);
    }

    /** Returns whether so many advertisements in a row have failed that the other routers consider this MASTER down. */
    boolean isSendingBroken() {
        return consecutiveFailures > RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS;
    }

    /** Returns the cached advertisement, and encodes it first if necessary. */
    private AdvertisementFrames cachedFrames(IpAddress source, int ifindex, int priority) {
        if (priority == RESIGNATION_PRIORITY) {
            if (resignation == null) {
                resignation = encode(source, ifindex, RESIGNATION_PRIORITY);
            }
            return resignation;
        }
        AdvertisementFrames current = frames;
        if (current == null || framesPriority != priority || framesIfindex != ifindex) {
            if (current != null) {
                current.close();
            }
            current = encode(source, ifindex, priority);
            frames = current;
            framesPriority = priority;
            framesIfindex = ifindex;
        }
        return current;
    }

    private AdvertisementFrames encode(IpAddress source, int ifindex, int priority) {
        AdvertisementFrames.Addressing addressing = switch (spec.transport()) {
            case Transport.Multicast multicast ->
                new AdvertisementFrames.Addressing(
                        source,
                        List.of(multicast.group(spec.family())),
                        ifindex,
                        Advertisement.HOP_LIMIT,
                        /* pseudoHeader= */ !spec.v3ChecksumAsV2(),
                        /* groupInChecksum= */ false);
            case Transport.Unicast unicast ->
                new AdvertisementFrames.Addressing(
                        source,
                        // Skip this host's own address, because all hosts may share the same peer list.
                        unicast.peerAddresses().stream()
                                .filter(peer -> !peer.equals(source))
                                .toList(),
                        ifindex,
                        unicast.hopLimit(),
                        /* pseudoHeader= */ !spec.v3ChecksumAsV2(),
                        unicast.oldChecksum());
        };
        return new AdvertisementFrames(spec.advertisement(priority), addressing, authenticator.hmac());
    }

    /** Discards the encoded advertisements, because their content or source address has changed. */
    public void forget() {
        if (frames != null) {
            frames.close();
            frames = null;
        }
        if (resignation != null) {
            resignation.close();
            resignation = null;
        }
    }
}
