package dev.holdfast.vrrp.engine.advert;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.HmacAuthentication;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** The optional HMAC of one instance's advertisements. It survives a reload, because sequences must grow. */
public final class AdvertSigner {
    private @Nullable HmacAuthentication hmac;
    private long question = ThreadLocalRandom.current().nextLong();

    /** Starts with the HMAC settings of a spec. */
    public AdvertSigner(InstanceSpec spec) {
        configure(spec);
    }

    /** Applies new HMAC settings and keeps the sequences. */
    public void configure(InstanceSpec spec) {
        HmacSettings settings = spec.hmac().orElse(null);
        if (settings == null) {
            hmac = null;
        } else if (hmac == null) {
            hmac = new HmacAuthentication(settings, spec.family(), spec.version(), spec.virtualRouterId());
        } else {
            hmac = hmac.with(settings, spec.version());
        }
    }

    /** What signs; null without an HMAC. */
    @Nullable
    HmacAuthentication hmac() {
        return hmac;
    }

    /** Whether a trailer is understood; without an HMAC it is a message of a wrong length. */
    boolean understandsTrailers() {
        return hmac != null;
    }

    /** Verifies the message that the reader has just read; null if it is valid. */
    @Nullable
    RejectReason verify(AdvertisementReader advert, long sourceHigh, long sourceLow) {
        return hmac == null
                ? null
                : hmac.verify(advert, sourceHigh, sourceLow, Math.floorDiv(System.currentTimeMillis(), 1000L));
    }

    /** Whether the message that has just passed is an advert, and no question nor an answer to another host. */
    public boolean isAdvert() {
        return hmac == null || hmac.word() == HmacAuthentication.Word.ADVERT;
    }

    /** Whether the next message will ask if a MASTER lives. */
    public boolean ask() {
        return hmac != null && hmac.ask(question++);
    }

    /** Whether it has asked since its last advert. */
    public boolean hasDoubts() {
        return hmac != null && hmac.hasDoubts();
    }

    /** Whether the next message will answer the question that has just passed. */
    public boolean answer() {
        return hmac != null && hmac.answer();
    }

    /** After HMAC_STALE: how far the sender's clock is ahead of ours; negative: behind. */
    public int secondsAhead() {
        return hmac == null ? 0 : hmac.secondsAhead();
    }
}
