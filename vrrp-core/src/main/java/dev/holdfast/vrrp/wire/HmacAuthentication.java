package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import java.nio.ByteBuffer;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Signs and verifies the advertisements of one virtual router, in the format that {@link HmacTrailer} describes. This
 * class is not thread-safe.
 *
 * <p>Each signature includes a sequence number that is based on the sender's clock. An advertisement whose time is
 * wrong is rejected, because it may be a replay. Since it may also come from a MASTER with a wrong clock, the caller
 * then sends a {@linkplain #challenge challenge} with a unique number. A MASTER {@linkplain #respond responds} with an
 * advertisement that contains this number, which a replay cannot, so the response is accepted regardless of the clocks.
 *
 * <p>The sequence number keeps increasing when the local clock is set back. It is only reset if it is ahead of the
 * clock by more than the time window, because receivers would reject it.
 */
public final class HmacAuthentication {
    /** The number of bytes that signing adds to a message. */
    public static final int TRAILER_LENGTH = HmacTrailer.LENGTH;

    private static final String ALGORITHM = "HmacSHA256";
    private static final int LONGEST_MESSAGE =
            AdvertisementWriter.HEADER_LENGTH + Advertisement.MAX_ADDRESSES * 16 + Authentication.Pass.LENGTH;

    private final HmacSettings settings;
    private final IpFamily family;
    private final VrrpVersion version;
    private final int virtualRouterId;
    private final int[] keyIds;
    private final Mac[] macs;
    private final ReplayGuard replays;

    /** The input of the HMAC. It is an array, because {@link Mac} would copy any other kind of buffer. */
    private final byte[] input = new byte[HmacTrailer.PSEUDO_HEADER_LENGTH + LONGEST_MESSAGE + HmacTrailer.LENGTH];

    private final ByteBuffer inputBuffer = ByteBuffer.wrap(input);

    private boolean hasSigned;
    private long lastSequence;

    /** Whether the next signed message is an advertisement, a challenge or a response. */
    private int nextScheme = HmacTrailer.SCHEME_HMAC_SHA256;

    private long nextNumber;

    /** The number of the last challenge that this router has sent. */
    private long pendingChallenge;

    private boolean awaitingResponse;
    private boolean hasChallengedSinceLastAdvertisement;

    /** The highest challenge number from each process on another host, so that a replay gets no response. */
    private ReplayGuard challenges = new ReplayGuard();

    private boolean isNewChallenge;

    private MessageKind messageKind = MessageKind.ADVERTISEMENT;
    private long receivedSequence;
    private int secondsAhead;

    /** The kind of a message that passed {@link #verify}. */
    public enum MessageKind {
        /** An ordinary advertisement, or the response to this router's challenge. */
        ADVERTISEMENT,
        /** A challenge, by which another host asks a MASTER to prove that it is alive. */
        CHALLENGE,
        /** A MASTER's response to another host's challenge. */
        RESPONSE_TO_OTHER_HOST
    }

    /** Creates an instance that has not seen any sequence numbers yet. */
    public HmacAuthentication(HmacSettings settings, IpFamily family, VrrpVersion version, int virtualRouterId) {
        this(settings, family, version, virtualRouterId, new ReplayGuard());
    }

    private HmacAuthentication(
            HmacSettings settings, IpFamily family, VrrpVersion version, int virtualRouterId, ReplayGuard replays) {
        this.settings = settings;
        this.replays = replays;
        this.family = family;
        this.version = version;
        this.virtualRouterId = virtualRouterId;
        List<HmacKey> keys = settings.keys();
        this.keyIds = keys.stream().mapToInt(HmacKey::id).toArray();
        this.macs = keys.stream().map(HmacAuthentication::mac).toArray(Mac[]::new);
    }

    /**
     * Returns a replacement with new settings, after which this object must no longer be used. The sequence numbers are
     * kept, so that a key rotation does not allow replays.
     */
    public HmacAuthentication with(HmacSettings changed, VrrpVersion changedVersion) {
        HmacAuthentication next = new HmacAuthentication(changed, family, changedVersion, virtualRouterId, replays);
        next.hasSigned = hasSigned;
        next.lastSequence = lastSequence;
        next.challenges = challenges;
        next.pendingChallenge = pendingChallenge;
        next.awaitingResponse = awaitingResponse;
        next.hasChallengedSinceLastAdvertisement = hasChallengedSinceLastAdvertisement;
        return next;
    }

    private static Mac mac(HmacKey key) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key.secret(), ALGORITHM));
            return mac;
        } catch (NoSuchAlgorithmException | InvalidKeyException e) {
            throw new IllegalStateException("every JDK has " + ALGORITHM, e);
        }
    }

    /** Returns the number of bytes to reserve after a message for {@link #sign}, which is 0 if signing is off. */
    public int trailerLength() {
        return settings.signs() ? HmacTrailer.LENGTH : 0;
    }

    /**
     * Writes the trailer of an advertisement, unless signing is off. For unicast, sign only once and send the same
     * trailer to all peers.
     *
     * @param message the VRRP message followed by {@link #trailerLength} bytes, between the buffer's position and its
     *     limit, which are not changed
     * @param sourceHigh the {@linkplain IpAddress#high() upper half} of the packet's source address
     * @param sourceLow the lower half of the source address
     * @param utcSeconds seconds since 1970
     * @param nanoOfSecond 0..999,999,999
     */
    public void sign(ByteBuffer message, long sourceHigh, long sourceLow, long utcSeconds, int nanoOfSecond) {
        if (!settings.signs()) {
            return;
        }
        int trailer = message.limit() - HmacTrailer.LENGTH;
        int scheme = nextScheme;
        long sequence = nextNumber;
        if (scheme == HmacTrailer.SCHEME_HMAC_SHA256) {
            sequence = nextSequence(utcSeconds, nanoOfSecond);

            hasChallengedSinceLastAdvertisement = false;
        }
        nextScheme = HmacTrailer.SCHEME_HMAC_SHA256;
        message.put(trailer + HmacTrailer.SCHEME_OFFSET, (byte) scheme);
        message.put(trailer + HmacTrailer.KEY_ID_OFFSET, (byte) settings.activeKeyId());
        message.put(trailer + HmacTrailer.RESERVED_OFFSET, (byte) 0);
        message.put(trailer + HmacTrailer.RESERVED_OFFSET + 1, (byte) 0);
        for (int i = 0; i < Long.BYTES; i++) {
            message.put(trailer + HmacTrailer.SEQUENCE_OFFSET + i, (byte) (sequence >>> (56 - 8 * i)));
        }
        byte[] hmac = hmac(
                macs[indexOf(settings.activeKeyId())],
                message,
                message.position(),
                trailer - message.position(),
                sourceHigh,
                sourceLow);
        message.put(trailer + HmacTrailer.HMAC_OFFSET, hmac, 0, HmacTrailer.HMAC_LENGTH);
    }

    private long nextSequence(long utcSeconds, int nanoOfSecond) {
        long byClock = HmacTrailer.sequence(utcSeconds, nanoOfSecond);
        boolean tooFarAhead =
                settings.checksTime() && HmacTrailer.ageSeconds(lastSequence, utcSeconds) < -settings.windowSeconds();
        boolean fromClock = !hasSigned || tooFarAhead || HmacTrailer.isAfter(byClock, lastSequence);
        hasSigned = true;
        lastSequence = fromClock ? byClock : lastSequence + 1;
        return lastSequence;
    }

    /**
     * Turns the next signed message into a challenge. Call this after an advertisement was rejected with HMAC_STALE or
     * HMAC_REPLAY.
     *
     * @param number a counter that starts at a random value. It does not need to be secret, because sending a challenge
     *     requires the key
     * @return false if this router does not sign, and so cannot send a challenge
     */
    public boolean challenge(long number) {
        if (!settings.signs()) {
            return false;
        }
        pendingChallenge = number;
        awaitingResponse = true;
        hasChallengedSinceLastAdvertisement = true;
        nextScheme = HmacTrailer.SCHEME_CHALLENGE;
        nextNumber = number;
        return true;
    }

    /** Returns whether a challenge was sent since the last advertisement, in which case another MASTER may exist. */
    public boolean hasChallengedSinceLastAdvertisement() {
        return hasChallengedSinceLastAdvertisement;
    }

    /**
     * Turns the next signed message into the response to the challenge that was just verified. Only a MASTER may call
     * this.
     *
     * @return whether to send the response. Each challenge gets only one, because an attacker can replay it in a flood
     */
    public boolean respond() {
        if (!settings.signs() || messageKind != MessageKind.CHALLENGE || !isNewChallenge) {
            return false;
        }

        nextScheme = HmacTrailer.SCHEME_RESPONSE;
        nextNumber = receivedSequence;
        return true;
    }

    /** Returns the kind of the last message that passed {@link #verify}. */
    public MessageKind messageKind() {
        return messageKind;
    }

    /**
     * Returns how far the sender's clock is ahead (or, if negative, behind) after {@link #verify} has returned
     * HMAC_STALE. The value is authenticated.
     */
    public int secondsAhead() {
        return secondsAhead;
    }

    /**
     * Verifies that a message was signed with one of the keys, and is not a replay. A message with a wrong HMAC does
     * not affect the stored sequence numbers.
     *
     * @param advertisement a reader that has just accepted the message
     * @param sourceHigh the {@linkplain IpAddress#high() upper half} of the packet's source address
     * @param sourceLow the lower half of the source address
     * @param utcSeconds seconds since 1970
     * @return null if the message is valid, in which case {@link #messageKind} returns its kind. Otherwise
     *     HMAC_MISSING, HMAC_MALFORMED, HMAC_UNKNOWN_KEY, HMAC_BAD, HMAC_STALE or HMAC_REPLAY
     */
    public @Nullable RejectReason verify(
            AdvertisementReader advertisement, long sourceHigh, long sourceLow, long utcSeconds) {
        messageKind = MessageKind.ADVERTISEMENT;
        if (!advertisement.hasTrailer()) {
            return settings.mode() == HmacMode.ENFORCE ? RejectReason.HMAC_MISSING : null;
        }
        ByteBuffer message = advertisement.message();
        int trailer = advertisement.trailerAt();
        int scheme = message.get(trailer + HmacTrailer.SCHEME_OFFSET) & 0xFF;
        if ((scheme != HmacTrailer.SCHEME_HMAC_SHA256
                        && scheme != HmacTrailer.SCHEME_CHALLENGE
                        && scheme != HmacTrailer.SCHEME_RESPONSE)
                || message.get(trailer + HmacTrailer.RESERVED_OFFSET) != 0
                || message.get(trailer + HmacTrailer.RESERVED_OFFSET + 1) != 0) {
            return RejectReason.HMAC_MALFORMED;
        }
        int key = indexOf(message.get(trailer + HmacTrailer.KEY_ID_OFFSET) & 0xFF);
        if (key < 0) {
            return RejectReason.HMAC_UNKNOWN_KEY;
        }
        int start = advertisement.start();
        byte[] hmac = hmac(macs[key], message, start, trailer - start, sourceHigh, sourceLow);
        int difference = 0;
        for (int i = 0; i < HmacTrailer.HMAC_LENGTH; i++) {
            // Compare all bytes, so that the timing does not reveal the first difference.
            difference |= hmac[i] ^ message.get(trailer + HmacTrailer.HMAC_OFFSET + i);
        }
        if (difference != 0) {
            return RejectReason.HMAC_BAD;
        }
        long sequence = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            sequence = sequence << 8 | (message.get(trailer + HmacTrailer.SEQUENCE_OFFSET + i) & 0xFF);
        }
        receivedSequence = sequence;
        return switch (scheme) {
            case HmacTrailer.SCHEME_CHALLENGE -> {
                messageKind = MessageKind.CHALLENGE;
                // The upper half of the number identifies the sender's process.
                isNewChallenge = challenges.accept(
                        sequence >>> Integer.SIZE, sourceLow, sequence, HmacSettings.MONOTONIC, utcSeconds);
                yield null;
            }
            case HmacTrailer.SCHEME_RESPONSE -> {
                boolean isExpectedResponse = awaitingResponse && sequence == pendingChallenge;
                messageKind = isExpectedResponse ? MessageKind.ADVERTISEMENT : MessageKind.RESPONSE_TO_OTHER_HOST;
                awaitingResponse &= !isExpectedResponse;
                yield null;
            }
            default -> checkFreshness(sourceHigh, sourceLow, sequence, utcSeconds);
        };
    }

    private @Nullable RejectReason checkFreshness(long sourceHigh, long sourceLow, long sequence, long utcSeconds) {
        secondsAhead = -HmacTrailer.ageSeconds(sequence, utcSeconds);
        if (settings.checksTime() && Math.abs((long) secondsAhead) > settings.windowSeconds()) {
            return RejectReason.HMAC_STALE;
        }
        return replays.accept(sourceHigh, sourceLow, sequence, settings.windowSeconds(), utcSeconds)
                ? null
                : RejectReason.HMAC_REPLAY;
    }

    private int indexOf(int keyId) {
        for (int i = 0; i < keyIds.length; i++) {
            if (keyIds[i] == keyId) {
                return i;
            }
        }
        return -1;
    }

    /** Computes the HMAC of a message and its trailer. Only its first 16 bytes are transmitted. */
    private byte[] hmac(Mac mac, ByteBuffer message, int start, int length, long sourceHigh, long sourceLow) {
        inputBuffer.clear();
        inputBuffer
                .put((byte) (family == IpFamily.IPV4 ? 4 : 6))
                .put((byte) version.number())
                .put((byte) virtualRouterId)
                .put((byte) 0);
        switch (family) {
            case IPV4 -> inputBuffer.putInt((int) sourceLow).putInt(0).putLong(0);
            case IPV6 -> inputBuffer.putLong(sourceHigh).putLong(sourceLow);
        }
        int covered = length + HmacTrailer.HMAC_OFFSET;
        message.get(start, input, HmacTrailer.PSEUDO_HEADER_LENGTH, covered);
        inputBuffer.putShort(HmacTrailer.PSEUDO_HEADER_LENGTH + AdvertisementWriter.CHECKSUM_OFFSET, (short) 0);
        int zeros = HmacTrailer.PSEUDO_HEADER_LENGTH + covered;
        inputBuffer.putLong(zeros, 0).putLong(zeros + Long.BYTES, 0);
        mac.update(input, 0, zeros + HmacTrailer.HMAC_LENGTH);
        return mac.doFinal();
    }
}
