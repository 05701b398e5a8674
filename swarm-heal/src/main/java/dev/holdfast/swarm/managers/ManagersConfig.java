package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.cluster.Secret;
import dev.holdfast.swarm.plan.LabelledEnum;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of the keepers.
 *
 * @param target the wanted number of managers, odd, 1 to 7
 * @param mode whether that number is kept
 * @param deadAfter for how long a manager must be gone, without a break, before it is replaced; a minute or more
 * @param rejoin what a manager does after it dropped out
 * @param unlockKey opens a locked Swarm; null if there is none
 * @param bootstrap whether fresh hosts become one Swarm by themselves
 * @param rebalance whether tasks move back to a host that has returned
 */
public record ManagersConfig(
        int target,
        MaintenanceMode mode,
        Duration deadAfter,
        RejoinMode rejoin,
        @Nullable Secret unlockKey,
        boolean bootstrap,
        boolean rebalance) {

    /** The shortest {@code dead-after}. */
    public static final Duration MIN_DEAD_AFTER = Duration.ofMinutes(1);

    /** {@return the defaults of the configuration file} */
    public static ManagersConfig defaults() {
        return new ManagersConfig(3, MaintenanceMode.OFF, Duration.ofMinutes(5), RejoinMode.AUTO, null, false, false);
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
        /** Never promotes and never demotes. The default. */
        OFF,
        /** Reports what {@link #ON} would do. */
        OBSERVE,
        /** Keeps the number of managers. */
        ON
    }
}
