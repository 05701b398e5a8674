package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.raw.AdvertisementFrames;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.raw.SendBatch;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.fsm.VirtualRouter;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Advertisement;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends one instance's advertisements, challenges and their answers. Each advertisement is encoded once, in advance, and sent many times. Use it only on the event
 * loop.
 */
public final class AdvertisementPublisher implements SendBatch.Sender {
    /** Limits the challenges that stale or replayed packets trigger. */
    private static final int CHALLENGES_PER_INTERVAL = 8;

    private static final int PRIORITY_OFFSET = 2;
    private static final int LOWEST_PRIORITY = 1;

    private final SendBatch outbox;
    private final AdvertisementDispatcher dispatcher;
    private final SendingInterface link;
    private final VirtualRouter router;
    private final AdvertisementAuthenticator signer;
    private final Consumer<String> errors;
    private InstanceSpec spec;
    private long nextChallengeAtNanos = Long.MIN_VALUE;

    private @Nullable AdvertisementFrames frames;
    private int framesPriority;
    private int framesIfindex;
    private @Nullable AdvertisementFrames resignation;
    private long sent;
    private long resignations;

    /** The priority of the last advertisement, and whether it is counted: it is not if it failed, for one destination or for all. */
    private int lastPriority;

    private boolean counted;

    /** The number of destinations of the last advertisement. */
    private int destinations;

    /** The number of destinations for which sending failed. */
    private int failures;

    /** The number of earlier advertisements in a row that failed for all destinations. */
    private int consecutiveFailures;

    /** @param errors receives a sentence for each failure */
    public AdvertisementPublisher(
            SendBatch outbox,
            AdvertisementDispatcher dispatcher,
            SendingInterface link,
            VirtualRouter router,
            InstanceSpec spec,
            Consumer<String> errors) {
        this.outbox = outbox;
        this.dispatcher = dispatcher;
        this.link = link;
        this.router = router;
        this.spec = spec;
        this.errors = errors;
        this.signer = new AdvertisementAuthenticator(spec);
    }

    /** Applies a new spec for the same virtual router. */
    public void configure(InstanceSpec changed) {
        spec = changed;
        signer.configure(changed);
        forget();
    }

    AdvertisementAuthenticator signer() {
        return signer;
    }

    /** Encodes the advertisement and the resignation in advance, so that a failover does not wait for that. */
    public void prepare() {
        IpAddress from = link.source();
        if (from != null && link.canSend() && router.state() != VrrpState.INIT) {
            frames(from, link.sendIfindex(), router.effectivePriority());
            frames(from, link.sendIfindex(), 0);
        }
    }

    /**
     * Sends an advertisement, if the link allows it.
     *
     * @param batched whether it may wait for the end of the loop's turn, as periodic advertisements do
     */
    public void send(int priority, boolean batched) {
        RawSocket socket = link.socket();
        IpAddress from = link.source();
        if (socket == null || from == null || !link.canSend()) {
            return;
        }
        raiseVirtualMac();
        if (batched) {
            post(socket, from, link.sendIfindex(), priority);
        } else {
            // Separately from queued advertisements: they share a buffer, which is signed again.
            outbox.flush();
            post(socket, from, link.sendIfindex(), priority);
            outbox.flush();
        }
    }

    /** A virtual MAC is up while MASTER: before the first advertisement, and again if somebody set it down. */
    public void raiseVirtualMac() {
        int failure = link.raise();
        if (failure < 0) {
            errors.accept("failed to set up the virtual MAC: " + Errno.describe(failure));
        }
    }

    /** Sends an advertisement of the lowest priority, which displaces no MASTER; returns whether it left this host. */
    public boolean sendTest() {
        RawSocket socket = link.socket();
        IpAddress from = link.source();
        if (socket == null || from == null || !link.canSend()) {
            return false;
        }
        post(socket, from, link.sendIfindex(), LOWEST_PRIORITY);
        outbox.flush();
        return !reachedNobody();
    }

    /** Sends a challenge to the MASTER. Only a fresh answer distinguishes a wrong clock from a replay. */
    void ask(long now) {
        RawSocket socket = dispatcher.socket();
        IpAddress from = link.source();
        boolean takesPart = router.state() == VrrpState.BACKUP || router.state() == VrrpState.MASTER;
        if (now < nextChallengeAtNanos || !takesPart || socket == null || from == null || !link.canSend()) {
            return;
        }
        pauseChallenges(now);
        outbox.flush();
        if (signer.ask()) {
            // Never from a virtual MAC: the switch would take this host for the MASTER.
            post(socket, from, socket.ifindex(), router.effectivePriority());
            outbox.flush();
        }
    }

    /** Answers a challenge. A MASTER that has resigned repeats the resignation, unless another router may be MASTER by now. */
    void answer() {
        boolean resigned = router.isHandingOver();
        if (router.state() == VrrpState.MASTER && !(resigned && signer.hasDoubts()) && signer.answer()) {
            send(resigned ? 0 : router.effectivePriority(), false);
        }
    }

    /** Called after a challenge or an accepted advertisement, because some networks deliver each advertisement twice. */
    void pauseChallenges(long now) {
        nextChallengeAtNanos = now + router.activeIntervalNanos() / CHALLENGES_PER_INTERVAL;
    }

    /** Whether it has the source and the priority of the last advertisement: some switches send multicast back. */
    boolean isReflection(ReceivedDatagram from) {
        IpAddress own = link.source();
        ByteBuffer bytes = from.datagram();
        return own != null
                && own.high() == from.sourceHigh()
                && own.low() == from.sourceLow()
                && bytes.remaining() > PRIORITY_OFFSET
                && Byte.toUnsignedInt(bytes.get(bytes.position() + PRIORITY_OFFSET)) == lastPriority;
    }

    /** How many advertisements were sent. */
    public long sent() {
        return sent;
    }

    /** How many of them were of priority 0. */
    public long resignations() {
        return resignations;
    }

    /** Queues an advertisement to every destination for the next flush. */
    private void post(RawSocket socket, IpAddress source, int ifindex, int priority) {
        AdvertisementFrames ready = frames(source, ifindex, priority);
        lastPriority = priority;
        consecutiveFailures = reachedNobody() ? consecutiveFailures + 1 : 0;
        failures = 0;
        destinations = ready.destinations();
        counted = destinations > 0;
        count(1);
        ready.post(outbox, socket);
    }

    @Override
    public void sendFailed(int failure) {
        count(-1);
        counted = false;
        failures++;
        // Not a missing capability: that was checked when the socket was opened.
        String cause = Errno.EPERM.is(failure)
                ? "EPERM, this host's firewall (nftables or iptables) is dropping IP protocol 112"
                : Errno.describe(failure);
        errors.accept("failed to send an advertisement on " + spec.interfaceName() + ": " + cause);
    }

    /** Whether the other routers must consider this MASTER down, because none of its latest advertisements left this host. */
    boolean isSendingBroken() {
        return consecutiveFailures >= RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS && reachedNobody();
    }

    /** Whether the last advertisement failed for all destinations; known only after the flush. */
    private boolean reachedNobody() {
        return failures > 0 && failures == destinations;
    }

    private void count(int change) {
        if (counted) {
            sent += change;
            resignations += lastPriority == 0 ? change : 0;
        }
    }

    private AdvertisementFrames frames(IpAddress source, int ifindex, int priority) {
        if (priority == 0) {
            if (resignation == null) {
                resignation = framesOf(source, ifindex, 0);
            }
            return resignation;
        }
        AdvertisementFrames current = frames;
        if (current == null || framesPriority != priority || framesIfindex != ifindex) {
            if (current != null) {
                close(current);
            }
            current = framesOf(source, ifindex, priority);
            frames = current;
            framesPriority = priority;
            framesIfindex = ifindex;
        }
        return current;
    }

    private AdvertisementFrames framesOf(IpAddress source, int ifindex, int priority) {
        AdvertisementFrames.Addressing addressing = switch (spec.transport()) {
            case Transport.Multicast multicast ->
                new AdvertisementFrames.Addressing(
                        source,
                        List.of(multicast.group(spec.family())),
                        ifindex,
                        Advertisement.HOP_LIMIT,
                        !spec.v3ChecksumAsV2(),
                        false);
            case Transport.Unicast unicast ->
                new AdvertisementFrames.Addressing(
                        source,
                        // All hosts may have the same list: this one's own address is no peer.
                        unicast.peerAddresses().stream()
                                .filter(peer -> !peer.equals(source))
                                .toList(),
                        ifindex,
                        unicast.hopLimit(),
                        !spec.v3ChecksumAsV2(),
                        unicast.oldChecksum());
        };
        return new AdvertisementFrames(spec.advertisement(priority), addressing, signer.hmac(), this);
    }

    /** Drops the encoded advertisements, because their content or source changed. */
    public void forget() {
        if (frames != null) {
            close(frames);
            frames = null;
        }
        if (resignation != null) {
            close(resignation);
            resignation = null;
        }
    }

    private void close(AdvertisementFrames old) {
        outbox.flush();
        old.close();
    }
}
