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
 * Signs and verifies the advertisements of one virtual router; {@link HmacTrailer} describes the format. It stores its
 * own sequence and the last sequence of each sender. Not thread-safe.
 *
 * <p>An advertisement with a wrong time is either a replay or the result of a wrong clock. It is refused, and the caller sends
 * a question with a unique number ({@link #challenge}). Each MASTER repeats its advertisement with that number ({@link #respond}). A
 * replay can't contain the number, so the answer is accepted regardless of the clocks.
 *
 * <p>The time is a parameter, in UTC. The own sequence does not go back when the clock does. It restarts only when it
 * is ahead by more than the window, because receivers would refuse it then.
 *
 * <p>The only allocation is the result of {@link Mac#doFinal()}: 48 bytes per packet.
 */
public final class HmacAuthentication {
    /** How many bytes signing adds to a message. */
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

    /** The HMAC's input. It is an array, because {@link Mac} would copy any other buffer. */
    private final byte[] input = new byte[HmacTrailer.PSEUDO_HEADER_LENGTH + LONGEST_MESSAGE + HmacTrailer.LENGTH];

    private final ByteBuffer inputBuffer = ByteBuffer.wrap(input);

    private boolean hasSigned;
    private long lastSequence;

    /** The scheme of the next signed message: advertisement, question or answer. */
    private int nextScheme = HmacTrailer.SCHEME_HMAC_SHA256;

    private long nextNumber;

    /** The number of the question that nobody has answered yet. */
    private long pendingChallenge;

    private boolean awaitingResponse;
    private boolean hasChallengedSinceLastAdvertisement;

    /** The highest question number from each process of another host. */
    private ReplayGuard challenges = new ReplayGuard();

    private boolean isNewChallenge;

    private MessageKind messageKind = MessageKind.ADVERTISEMENT;
    private long receivedSequence;
    private int secondsAhead;

    /** The kind of a message that passed {@link #verify}. */
    public enum MessageKind {
        /** A normal advertisement. */
        ADVERTISEMENT,
        /** Another host asks whether a MASTER is alive. */
        CHALLENGE,
        /** A MASTER's answer to another host. */
        RESPONSE_TO_OTHER_HOST
    }

    /**
     * @param settings keys and rules
     * @param family the family of the IP packets
     * @param version the version of the messages
     * @param virtualRouterId 1..255
     */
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
     * Returns a replacement with new keys or rules. It keeps all sequences, so a key rotation does not allow replays.
     * Do not use the old object afterwards.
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

    /** How many bytes to reserve after a message for {@link #sign}: 28, or 0 when nothing is signed. */
    public int trailerLength() {
        return settings.signs() ? HmacTrailer.LENGTH : 0;
    }

    /**
     * Writes the trailer of one advertisement. The copies for several unicast peers are one advertisement: they get the same
     * trailer. Does nothing if this router does not sign.
     *
     * @param message from position to limit: the VRRP message, followed by {@link #trailerLength} bytes; position and limit
     *     don't move, the byte order does not matter
     * @param sourceHigh the packet's source, as in {@link IpAddress#high()}
     * @param sourceLow as in {@link IpAddress#low()}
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
     * Makes the next signed message ask whether a MASTER is alive; its other fields do not matter. Call it after an
     * advertisement was refused with HMAC_STALE or HMAC_REPLAY.
     *
     * @param number counts up from a random start; it need not be secret, because only a key holder can ask
     * @return whether this router signs, so that it can ask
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

    /** Whether it has asked since its last advertisement: somebody else may be MASTER by now. */
    public boolean hasChallengedSinceLastAdvertisement() {
        return hasChallengedSinceLastAdvertisement;
    }

    /**
     * Makes the next signed message answer the question just received ({@link #messageKind}). Only a MASTER may call it.
     *
     * @return whether it may be answered: each question gets one answer, because it can be replayed in a flood
     */
    public boolean respond() {
        if (!settings.signs() || messageKind != MessageKind.CHALLENGE || !isNewChallenge) {
            return false;
        }

        nextScheme = HmacTrailer.SCHEME_RESPONSE;
        nextNumber = receivedSequence;
        return true;
    }

    /** The kind of the last message that passed {@link #verify}. */
    public MessageKind messageKind() {
        return messageKind;
    }

    /**
     * After HMAC_STALE: how far the time of the sender is ahead of ours; negative: behind. The value is authenticated.
     */
    public int secondsAhead() {
        return secondsAhead;
    }

    /**
     * Whether a well-formed message comes from a holder of a key, and is not a replay. Nothing is remembered of a
     * sender whose HMAC is wrong.
     *
     * @param advertisement what {@link AdvertisementReader#read} has accepted, trailers allowed
     * @param sourceHigh the packet's source, as in {@link IpAddress#high()}
     * @param sourceLow as in {@link IpAddress#low()}
     * @param utcSeconds seconds since 1970
     * @return null if it is valid, and {@link #messageKind} gives its kind; else HMAC_MISSING, HMAC_MALFORMED,
     *     HMAC_UNKNOWN_KEY, HMAC_BAD, HMAC_STALE or HMAC_REPLAY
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

    /** The HMAC over a message and its trailer. Only the first 16 bytes are used. */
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
