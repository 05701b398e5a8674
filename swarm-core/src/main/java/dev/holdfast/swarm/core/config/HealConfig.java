package dev.holdfast.swarm.core.config;

import java.time.Duration;
import java.util.List;

/**
 * {@code swarm.heal}. The reader of the configuration checks the ranges.
 *
 * @param mode {@code policy}
 * @param hold how long the swarm must have had no leader, without a break; more than zero
 * @param witnesses who must answer; empty means the default gateway
 * @param backoffMin shortest pause after a failed force, more than zero
 * @param backoffMax longest, at least {@code backoffMin}
 * @param patience how long to wait for the other managers while every service still runs; zero: not at all
 * @param restartEngine the command that restarts this host's engine, beginning with the absolute path of a program;
 *     empty: it is never restarted
 * @param bootGrace how long to wait for the other managers if this one has just started too; zero: no extra wait
 * @param rejoin what a manager does after it dropped out
 */
public record HealConfig(
        HealMode mode,
        Duration hold,
        List<Witness> witnesses,
        Duration backoffMin,
        Duration backoffMax,

        Duration bootGrace,
        Duration patience,
        List<String> restartEngine,
        RejoinMode rejoin) {

    /** {@code swarm.heal.rejoin}. */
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
        restartEngine = List.copyOf(restartEngine);
    }

    /** {@return the defaults of the configuration file, without a command that restarts the engine: that depends on the engine} */
    public static HealConfig defaults() {
        return new HealConfig(
                HealMode.GUARDED,
                Duration.ofSeconds(30),
                List.of(),
                Duration.ofSeconds(1),
                Duration.ofSeconds(60),
                Duration.ofMinutes(5),
                Duration.ofMinutes(10),
                List.of(),
                RejoinMode.AUTO);
    }

    HealConfig with(HealMode changed, List<Witness> asked) {
        return new HealConfig(changed, hold, asked, backoffMin, backoffMax, bootGrace, patience, restartEngine, rejoin);
    }

    /** {@return the configured witnesses, or the default gateway} */
    public List<Witness> effectiveWitnesses() {
        return witnesses.isEmpty() ? List.of(new Witness.Gateway()) : witnesses;
    }
}
