package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.config.AlertsConfig.Receiver;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The configured receiver of a {@link Notifier}, and the results of this host's attempts to reach it. The hosts read
 * each other's {@link #status}, and elect a host without a failure to send the alerts.
 *
 * <p>Thread-safe. Times in milliseconds are on the logical clock that the hosts' histories share.
 */
final class DeliveryState {
    /** The wait after the first rejection, which doubles with each further one. */
    private static final Duration FIRST_BACKOFF = Duration.ofSeconds(29);

    /** Keeps even ten hosts behind one IP address below one rejected request per minute. */
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(15);

    /** A wrong {@code Retry-After} must not silence the alerts for longer than this. */
    private static final Duration MAX_RETRY_AFTER = Duration.ofHours(1);

    private Optional<? extends Receiver> receiver = Optional.empty();

    /** Why the latest delivery to the current receiver failed; null if it did not. */
    private @Nullable DeliveryFailure deliveryFailure;

    /** Why the latest probe (a test connection to the receiver) failed; null if it passed or was not needed. */
    private @Nullable DeliveryFailure probeFailure;

    /** The wait that the rejections since the last success have added up to. */
    private Duration backoff = Duration.ZERO;

    /** When the next attempt may be made. It only applies while there is a {@link #deliveryFailure}. */
    private @Nullable Timestamp retryAt;

    private long deliveryFailedAtMillis;
    private long deliveredCount;
    private long failedCount;

    synchronized Optional<? extends Receiver> receiver() {
        return receiver;
    }

    synchronized void setReceiver(Optional<? extends Receiver> newReceiver) {
        if (!newReceiver.equals(receiver)) {
            receiver = newReceiver;
            deliveryFailure = null;
        }
    }

    synchronized void recordSuccess(Receiver target) {
        deliveredCount++;
        if (isCurrentReceiver(target)) {
            deliveryFailure = null;
        }
    }

    synchronized void recordFailure(Receiver target, DeliveryFailure failure, long nowMillis, Timestamp now) {
        failedCount++;
        deliveryFailedAtMillis = nowMillis;
        if (isCurrentReceiver(target)) {
            if (deliveryFailure == null) {
                backoff = Duration.ZERO;
            }
            if (failure.rejected()) {
                backoff = backoff.isZero() ? FIRST_BACKOFF : min(backoff.multipliedBy(2), MAX_BACKOFF);
            }
            deliveryFailure = failure;
            retryAt = Timestamp.later(
                    failure.rejected() ? now.plus(backoff) : now, now.plus(min(failure.retryAfter(), MAX_RETRY_AFTER)));
        }
    }

    /**
     * Returns whether the receiver must be left alone, because it has rejected a notification or asked for a pause.
     * Receivers such as ntfy lock out an IP address that keeps trying. Whatever clears the failure ends the wait.
     */
    synchronized boolean isBackingOff(Timestamp now) {
        return deliveryFailure != null && retryAt != null && now.isBefore(retryAt);
    }

    private static Duration min(Duration first, Duration second) {
        return first.compareTo(second) < 0 ? first : second;
    }

    /** Returns false for a webhook that has been replaced, and is getting one last notification. */
    private boolean isCurrentReceiver(Receiver target) {
        return receiver.equals(Optional.of(target));
    }

    /**
     * Stores the probe's result. Clears a delivery failure once any host has delivered a later notification, so that
     * this host can be the sender again.
     */
    synchronized void updateFailures(Optional<DeliveryFailure> newProbeFailure, long lastSentByAnyHostMillis) {
        probeFailure = newProbeFailure.orElse(null);
        if (lastSentByAnyHostMillis > deliveryFailedAtMillis) {
            deliveryFailure = null;
        }
    }

    synchronized AlertStatus status() {
        if (receiver.isEmpty()) {
            return new AlertStatus(/* receivers= */ List.of(), deliveredCount, failedCount, /* failing= */ Map.of());
        }
        String key = receiver.get().configKey();
        DeliveryFailure failure = probeFailure != null ? probeFailure : deliveryFailure;
        Map<String, String> failing = failure == null ? Map.of() : Map.of(key, failure.toString());
        return new AlertStatus(List.of(key), deliveredCount, failedCount, failing);
    }
}
