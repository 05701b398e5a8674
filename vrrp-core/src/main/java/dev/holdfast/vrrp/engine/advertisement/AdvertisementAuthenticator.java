package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.HmacAuthentication;
import dev.holdfast.vrrp.wire.HmacKey;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The HMAC authentication of one instance, which a reload may turn on, change or turn off. This object outlives
 * reloads, because the sequence numbers must keep increasing.
 *
 * <p>Without HMAC, every message is valid and is an advertisement. With it, a message can also be a <em>challenge</em>,
 * which asks a sender to prove that its packets are current, or the <em>response</em> to one.
 */
public final class AdvertisementAuthenticator {
    private final IpFamily family;

    /** Null while HMAC is turned off. */
    private @Nullable HmacAuthentication hmac;

    private List<HmacKey> keys = List.of();
    private long nextChallenge = ThreadLocalRandom.current().nextLong();

    // The value of lastSigner(), as primitives so that verifying allocates no memory.
    private boolean hasLastSigner;
    private long lastSignerHigh;
    private long lastSignerLow;

    public AdvertisementAuthenticator(InstanceSpec spec) {
        family = spec.family();
        configure(spec);
    }

    /** Applies the HMAC settings of a spec. */
    public void configure(InstanceSpec spec) {
        if (spec.hmac().isEmpty()) {
            hmac = null;
            useKeys(List.of());
            return;
        }
        HmacSettings settings = spec.hmac().get();
        useKeys(settings.keys());
        hmac = hmac == null
                ? new HmacAuthentication(settings, spec.family(), spec.version(), spec.virtualRouterId())
                : hmac.with(settings, spec.version());
    }

    private void useKeys(List<HmacKey> newKeys) {
        if (!newKeys.equals(keys)) {
            keys = newKeys;
            // A signature with an old key does not show that its sender has a new one.
            hasLastSigner = false;
        }
    }

    // Receiving

    /** Returns whether an HMAC trailer is allowed. If not, a signed packet is rejected for its length. */
    boolean acceptsTrailers() {
        return hmac != null;
    }

    /** Verifies the reader's current message, and returns why it must be rejected, or null if it is valid. */
    @Nullable
    RejectReason verify(AdvertisementReader message, long sourceHigh, long sourceLow) {
        if (hmac == null) {
            return null;
        }
        long epochSeconds = Math.floorDiv(System.currentTimeMillis(), 1000L);
        RejectReason rejection = hmac.verify(message, sourceHigh, sourceLow, epochSeconds);
        if (rejection == null && message.hasTrailer()) {
            hasLastSigner = true;
            lastSignerHigh = sourceHigh;
            lastSignerLow = sourceLow;
        }
        return rejection;
    }

    /** Returns whether the last verified message was an advertisement, not a challenge or a response to another host. */
    boolean wasAdvertisement() {
        return hmac == null || hmac.messageKind() == HmacAuthentication.MessageKind.ADVERTISEMENT;
    }

    /** Returns how far the sender's clock is ahead (or, if negative, behind) after an HMAC_STALE rejection. */
    int secondsAhead() {
        return hmac == null ? 0 : hmac.secondsAhead();
    }

    /** Returns the last sender of a valid signature since the keys were changed. */
    Optional<IpAddress> lastSigner() {
        return hasLastSigner ? Optional.of(new IpAddress(family, lastSignerHigh, lastSignerLow)) : Optional.empty();
    }

    // Sending

    /** Returns what signs the outgoing messages, or null while HMAC is turned off. */
    @Nullable
    HmacAuthentication hmac() {
        return hmac;
    }

    /** Turns the next outgoing message into a challenge, or returns false if this instance does not sign. */
    boolean prepareChallenge() {
        return hmac != null && hmac.challenge(nextChallenge++);
    }

    /** Turns the next outgoing message into the response to the last challenge, or returns false if none is due. */
    boolean prepareResponse() {
        return hmac != null && hmac.respond();
    }

    boolean hasChallengedSinceLastAdvertisement() {
        return hmac != null && hmac.hasChallengedSinceLastAdvertisement();
    }
}
