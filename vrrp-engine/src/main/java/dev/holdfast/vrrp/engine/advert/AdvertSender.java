package dev.holdfast.vrrp.engine.advert;

import dev.holdfast.vrrp.engine.raw.AdvertFrames;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.SendBatch;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementCodec;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Sends an instance's advertisements: each is encoded once, before it is needed, and sent many times. */
public final class AdvertSender implements SendBatch.Sender {
    private final AdvertSigner signer;
    private final SendBatch outbox;
    private final IntConsumer troubles;
    private @Nullable AdvertFrames frames;
    private int framesPriority;
    private int framesIfindex;
    private @Nullable AdvertFrames resignation;
    private long sent;
    private long resignations;

    /** The priority of the last one, and whether it is counted: it is not if it failed, for one destination or for all. */
    private int lastPriority;

    private boolean counted;

    /** The group, or the peers, that the last one was for. */
    private int destinations;

    /** The number of destinations for which sending failed. */
    private int failures;

    /** The number of earlier adverts in a row that failed for all destinations. */
    private int unsent;

    /** @param troubles receives -errno of an advertisement that could not be sent */
    public AdvertSender(AdvertSigner signer, SendBatch outbox, IntConsumer troubles) {
        this.signer = signer;
        this.outbox = outbox;
        this.troubles = troubles;
    }

    /**
     * Builds the advertisement for a spec.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public static Advertisement advertisement(InstanceSpec spec, int priority) {
        return new Advertisement(
                spec.version(),
                spec.virtualRouterId(),
                priority,
                spec.advertInterval().toNanos(),
                spec.addresses().stream().map(VipAddress::address).toList(),
                spec.authentication());
    }

    /** How many were sent. */
    public long sent() {
        return sent;
    }

    /** How many of them were of priority 0. */
    public long resignations() {
        return resignations;
    }

    /** Encodes what is not encoded yet: the advertisement of this priority and the resignation. */
    public void prepare(InstanceSpec spec, IpAddress source, int ifindex, int priority) {
        frames(spec, source, ifindex, priority);
        frames(spec, source, ifindex, 0);
    }

    /** Queues an advertisement to every destination for the next flush. */
    public void post(InstanceSpec spec, RawSocket socket, IpAddress source, int ifindex, int priority) {
        AdvertFrames ready = frames(spec, source, ifindex, priority);
        lastPriority = priority;
        unsent = reachedNobody() ? unsent + 1 : 0;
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
        troubles.accept(failure);
    }

    /** Whether the other routers must consider this MASTER down, because none of its latest adverts left this host. */
    public boolean isUnheard() {
        return unsent >= RouterSettings.USUAL_DOWN_TIMER_ADVERTS && reachedNobody();
    }

    /** Whether the last one, if it has left the outbox, could be sent to no destination. */
    public boolean reachedNobody() {
        return failures > 0 && failures == destinations;
    }

    private void count(int change) {
        if (counted) {
            sent += change;
            resignations += lastPriority == 0 ? change : 0;
        }
    }

    private AdvertFrames frames(InstanceSpec spec, IpAddress source, int ifindex, int priority) {
        if (priority == 0) {
            if (resignation == null) {
                resignation = framesOf(spec, source, ifindex, 0);
            }
            return resignation;
        }
        AdvertFrames current = frames;
        if (current == null || framesPriority != priority || framesIfindex != ifindex) {
            if (current != null) {
                close(current);
            }
            current = framesOf(spec, source, ifindex, priority);
            frames = current;
            framesPriority = priority;
            framesIfindex = ifindex;
        }
        return current;
    }

    private AdvertFrames framesOf(InstanceSpec spec, IpAddress source, int ifindex, int priority) {
        AdvertFrames.Way way = switch (spec.transport()) {
            case Transport.Multicast multicast ->
                new AdvertFrames.Way(
                        source,
                        List.of(multicast.group(spec.family())),
                        ifindex,
                        AdvertisementCodec.HOP_LIMIT,
                        !spec.v3ChecksumAsV2(),
                        false);
            case Transport.Unicast unicast ->
                new AdvertFrames.Way(
                        source,
                        // All hosts may have the same list: this one's own address is no peer.
                        unicast.peers().stream()
                                .map(Transport.Peer::address)
                                .filter(peer -> !peer.equals(source))
                                .toList(),
                        ifindex,
                        unicast.hopLimit(),
                        !spec.v3ChecksumAsV2(),
                        unicast.oldChecksum());
        };
        return new AdvertFrames(advertisement(spec, priority), way, signer.hmac(), this);
    }

    /** Drops the encoded adverts, because their content or source changed. */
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

    private void close(AdvertFrames old) {
        outbox.flush();
        old.close();
    }
}
