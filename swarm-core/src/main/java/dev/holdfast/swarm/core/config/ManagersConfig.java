package dev.holdfast.swarm.core.config;

import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.time.Duration;

/**
 * {@code swarm.managers}, and {@code swarm.heal.rejoin}.
 *
 * @param target the wanted number of managers, odd, 1 to 7
 * @param mode whether that number is kept
 * @param deadAfter for how long a manager must be gone, without a break, before it is replaced; a minute or more
 * @param rejoin what a manager does after it dropped out
 */
public record ManagersConfig(int target, MaintenanceMode mode, Duration deadAfter, RejoinMode rejoin) {

    /** The shortest {@code dead-after}. */
    public static final Duration MIN_DEAD_AFTER = Duration.ofMinutes(1);

    /** {@return the defaults of the configuration file} */
    public static ManagersConfig defaults() {
        return new ManagersConfig(3, MaintenanceMode.REPAIR, Duration.ofMinutes(5), RejoinMode.AUTO);
    }

    /** {@return whether {@code target} counts} */
    public boolean keepsCount() {
        return mode == MaintenanceMode.ON || mode == MaintenanceMode.OBSERVE;
    }

    /** {@code swarm.heal.rejoin}. */
    public enum RejoinMode {
        /** Only reports that this node should leave and join again. */
        OFF,
        /** Leaves and joins again, unless something would be lost. The default. */
        AUTO,
        /** Leaves and joins again even if something is lost. */
        FORCE
    }

    /** {@code swarm.managers.mode}. */
    public enum MaintenanceMode implements LabelledEnum {
        /** Never promotes and never demotes. */
        OFF,
        /** Demotes only the former entry of a host that joins again. The default. */
        REPAIR,
        /** Reports what {@link #ON} would do. */
        OBSERVE,
        /** Keeps the number of managers. */
        ON
    }
}
