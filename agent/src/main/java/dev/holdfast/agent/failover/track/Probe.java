package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.TrackerConfig.CheckConfig;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.policy.RiseFall;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * A health check that a {@link TrackerThread} runs repeatedly, and whose result affects the priority of VRRP
 * instances. Probes are equal if they check the same thing in the same way, which lets a reload keep unchanged
 * probes running.
 */
sealed interface Probe permits Probe.Configured, InterfaceProbe, SwarmProbe {
    /** Returns the name that appears in the status and as the reason for a fault. */
    String name();

    TrackerKind kind();

    /** Returns the time from the start of one check to the start of the next. */
    Duration interval();

    /** Returns the number of consecutive successes that change the state from DOWN to UP. */
    default int rise() {
        return 1;
    }

    /** Returns the number of consecutive failures that change the state from UP to DOWN. */
    default int fall() {
        return 1;
    }

    /** Returns the state before the first check. */
    default RiseFall.State initialState() {
        return RiseFall.State.UNKNOWN;
    }

    /**
     * Checks once, and returns when the next check may start.
     *
     * @param onResult receives the result once; not called if there is no result
     */
    void check(Consumer<ProbeResult> onResult) throws InterruptedException;

    /** Creates the probe for a configured tracker. The weight is dropped, so that it does not affect equality. */
    static Probe of(TrackerConfig config) {
        return switch (config.withoutWeight()) {
            case ScriptConfig script -> new ScriptProbe(script);
            case CheckConfig check -> new CheckProbe(check);
        };
    }

    /** A probe that takes its name and timing from a {@link TrackerConfig}. */
    sealed interface Configured extends Probe permits ScriptProbe, CheckProbe {
        TrackerConfig config();

        @Override
        default String name() {
            return config().name();
        }

        @Override
        default TrackerKind kind() {
            return config().kind();
        }

        @Override
        default Duration interval() {
            return config().interval();
        }

        @Override
        default int rise() {
            return config().rise();
        }

        @Override
        default int fall() {
            return config().fall();
        }
    }
}
