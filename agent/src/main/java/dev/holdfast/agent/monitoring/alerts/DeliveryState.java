package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.status.AlertStatus;
import dev.holdfast.config.AlertsConfig.Receiver;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The configured receiver of a {@link Notifier}, and the results of this host's attempts to reach it. The hosts read
 * each other's {@link #status}, and elect a host without a failure to send the alerts.
 *
 * <p>Thread-safe. Times are on the logical clock that the hosts' histories share.
 */
final class DeliveryState {
    private Optional<? extends Receiver> receiver = Optional.empty();

    /** Why the latest delivery to the current receiver failed; null if it did not. */
    private @Nullable DeliveryFailure deliveryFailure;

    /** Why the latest probe (a test connection to the receiver) failed; null if it passed or was not needed. */
    private @Nullable DeliveryFailure probeFailure;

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

    synchronized void recordFailure(Receiver target, DeliveryFailure failure, long nowMillis) {
        failedCount++;
        deliveryFailedAtMillis = nowMillis;
        if (isCurrentReceiver(target)) {
            deliveryFailure = failure;
        }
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
