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
 * Signs and verifies an instance's advertisements if HMAC authentication is configured. It is kept across reloads,
 * because the sequence numbers must keep increasing.
 */
public final class AdvertisementAuthenticator {
    private @Nullable HmacAuthentication hmac;
    private final IpFamily family;
    private List<HmacKey> keys = List.of();
    private boolean hasSigner;
    private long signerHigh;
    private long signerLow;
    private long nextChallenge = ThreadLocalRandom.current().nextLong();

    /** Starts with the HMAC settings of a spec. */
    public AdvertisementAuthenticator(InstanceSpec spec) {
        family = spec.family();
        configure(spec);
    }

    /** Applies new HMAC settings and keeps the sequences. */
    public void configure(InstanceSpec spec) {
        HmacSettings settings = spec.hmac().orElse(null);
        List<HmacKey> next = settings == null ? List.of() : settings.keys();
        if (!next.equals(keys)) {
            hasSigner = false;
        }
        keys = next;
        if (settings == null) {
            hmac = null;
        } else if (hmac == null) {
            hmac = new HmacAuthentication(settings, spec.family(), spec.version(), spec.virtualRouterId());
        } else {
            hmac = hmac.with(settings, spec.version());
        }
    }

    /** Returns the HMAC implementation, or null if none is configured. */
    @Nullable
    HmacAuthentication hmac() {
        return hmac;
    }

    /** Returns whether an HMAC trailer is allowed. If not, a signed packet is rejected for its length. */
    boolean acceptsTrailers() {
        return hmac != null;
    }

    /** Verifies the reader's current message, and returns why it must be rejected, or null if it is valid. */
    @Nullable
    RejectReason verify(AdvertisementReader advertisement, long sourceHigh, long sourceLow) {
        if (hmac == null) {
            return null;
        }
        long epochSeconds = Math.floorDiv(System.currentTimeMillis(), 1000L);
        RejectReason rejection = hmac.verify(advertisement, sourceHigh, sourceLow, epochSeconds);
        if (rejection == null && advertisement.hasTrailer()) {
            hasSigner = true;
            signerHigh = sourceHigh;
            signerLow = sourceLow;
        }
        return rejection;
    }

    /** Returns the last sender of a valid signature since the keys were changed. */
    Optional<IpAddress> lastSigner() {
        return hasSigner ? Optional.of(new IpAddress(family, signerHigh, signerLow)) : Optional.empty();
    }

    /** Returns whether the message just verified is an advertisement, not a challenge or an answer to another host. */
    public boolean isAdvertisement() {
        return hmac == null || hmac.messageKind() == HmacAuthentication.MessageKind.ADVERTISEMENT;
    }

    /** Turns the next message into a challenge, or returns false if signing is off. */
    public boolean challenge() {
        return hmac != null && hmac.challenge(nextChallenge++);
    }

    /** Returns whether a challenge was sent since the last advertisement. */
    public boolean hasChallengedSinceLastAdvertisement() {
        return hmac != null && hmac.hasChallengedSinceLastAdvertisement();
    }

    /** Turns the next message into the response to the last challenge, or returns false if none should be sent. */
    public boolean respond() {
        return hmac != null && hmac.respond();
    }

    /** Returns how far the sender's clock is ahead (or, if negative, behind) after an HMAC_STALE rejection. */
    public int secondsAhead() {
        return hmac == null ? 0 : hmac.secondsAhead();
    }
}
