package dev.holdfast.swarm.core.config;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;

/**
 * The {@code swarm.heal} section of the configuration. It controls when Holdfast recovers a lost quorum by forcing a
 * new cluster. The configuration reader validates the ranges.
 *
 * @param policy whether the agent acts or only reports
 * @param recoveryDelay the key {@code hold}: how long the Swarm must continuously lack a leader before a forced
 *     recovery; positive
 * @param witnesses the devices outside the Swarm that must respond before a forced recovery; empty means the default
 *     gateway
 * @param fenceCheck the command that confirms that a lost manager is powered off, starting with an absolute path;
 *     empty if there is none
 * @param backoffMin the shortest delay after a failed forced recovery or fence check; positive
 * @param backoffMax the longest such delay; at least {@code backoffMin}
 * @param bootGrace how long to wait for the other managers if this manager has just started too; may be zero
 * @param patience how long to wait for the other managers while every service still runs; may be zero
 * @param restartCommand the command that restarts Docker, starting with an absolute path; empty disables restarts
 * @param rejoin what a manager does after it has dropped out of the Swarm
 */
@RecordBuilder
public record HealConfig(
        RecoveryPolicy policy,
        Duration recoveryDelay,
        List<Witness> witnesses,
        List<String> fenceCheck,
        Duration backoffMin,
        Duration backoffMax,
        Duration bootGrace,
        Duration patience,
        List<String> restartCommand,
        RejoinMode rejoin)
        implements HealConfigBuilder.With {

    /** The values of {@code swarm.heal.rejoin}. */
    public enum RejoinMode {
        /** Only reports that this node should leave and join again. */
        OFF,
        /** Leaves and joins again, unless something would be lost. The default. */
        AUTO,
        /** Leaves and joins again even if something is lost. */
        FORCE
    }

    public static final List<String> RESTART_BY_SYSTEMD = List.of("/usr/bin/systemctl", "restart", "docker");

    public HealConfig {
        witnesses = List.copyOf(witnesses);
        fenceCheck = List.copyOf(fenceCheck);
        restartCommand = List.copyOf(restartCommand);
    }

    /**
     * Returns the default settings. They include no command to restart Docker, because that depends on the
     * installation.
     */
    public static HealConfig defaults() {
        return new HealConfig(
                RecoveryPolicy.GUARDED,
                /* recoveryDelay= */ Duration.ofSeconds(30),
                /* witnesses= */ List.of(),
                /* fenceCheck= */ List.of(),
                /* backoffMin= */ Duration.ofSeconds(1),
                /* backoffMax= */ Duration.ofSeconds(60),
                /* bootGrace= */ Duration.ofMinutes(5),
                /* patience= */ Duration.ofMinutes(10),
                /* restartCommand= */ List.of(),
                RejoinMode.AUTO);
    }

    /** Returns the backoff after this many consecutive failures. It doubles with each one, up to the maximum. */
    public Duration backoffAfter(long failures) {
        double nanos = backoffMin.toNanos() * Math.pow(2, (double) failures);
        return Duration.ofNanos((long) Math.min((double) backoffMax.toNanos(), nanos));
    }

    /** Returns the configured witnesses, or the default gateway if there are none. */
    public List<Witness> effectiveWitnesses() {
        return witnesses.isEmpty() ? List.of(new Witness.Gateway()) : witnesses;
    }
}
