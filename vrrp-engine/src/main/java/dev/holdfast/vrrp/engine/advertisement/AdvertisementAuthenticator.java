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

/** The optional HMAC of one instance's advertisements. It survives a reload, because sequences must grow. */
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
        hasSigner &= next.equals(keys);
        keys = next;
        if (settings == null) {
            hmac = null;
        } else if (hmac == null) {
            hmac = new HmacAuthentication(settings, spec.family(), spec.version(), spec.virtualRouterId());
        } else {
            hmac = hmac.with(settings, spec.version());
        }
    }

    /** The signer; null without an HMAC. */
    @Nullable
    HmacAuthentication hmac() {
        return hmac;
    }

    /** Whether an HMAC trailer is allowed; without an HMAC it counts as a wrong length. */
    boolean acceptsTrailers() {
        return hmac != null;
    }

    /** Verifies the message that the reader has just read; null if it is valid. */
    @Nullable
    RejectReason verify(AdvertisementReader advertisement, long sourceHigh, long sourceLow) {
        RejectReason rejection = hmac == null
                ? null
                : hmac.verify(advertisement, sourceHigh, sourceLow, Math.floorDiv(System.currentTimeMillis(), 1000L));
        if (hmac != null && rejection == null && advertisement.hasTrailer()) {
            hasSigner = true;
            signerHigh = sourceHigh;
            signerLow = sourceLow;
        }
        return rejection;
    }

    /** Who last sent a valid signature, since the keys changed. */
    Optional<IpAddress> lastSigner() {
        return hasSigner ? Optional.of(new IpAddress(family, signerHigh, signerLow)) : Optional.empty();
    }

    /** Whether the message just verified is an advertisement, not a challenge or an answer to another host. */
    public boolean isAdvertisement() {
        return hmac == null || hmac.messageKind() == HmacAuthentication.MessageKind.ADVERTISEMENT;
    }

    /** Makes the next message a challenge; returns false if it can't. */
    public boolean challenge() {
        return hmac != null && hmac.challenge(nextChallenge++);
    }

    /** Whether it has sent a challenge since its last advertisement. */
    public boolean hasChallengedSinceLastAdvertisement() {
        return hmac != null && hmac.hasChallengedSinceLastAdvertisement();
    }

    /** Makes the next message the answer to the challenge just verified; returns false if it can't. */
    public boolean respond() {
        return hmac != null && hmac.respond();
    }

    /** After HMAC_STALE: how far the sender's clock is ahead of ours; negative: behind. */
    public int secondsAhead() {
        return hmac == null ? 0 : hmac.secondsAhead();
    }
}
