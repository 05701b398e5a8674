package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.cluster.Secret;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.plan.Action;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Opens a locked Swarm with the configured key. Nothing else is ever done to such an engine: its state is on disk,
 * encrypted, and a force, an init or a join would discard it.
 */
final class UnlockKeeper implements Keeper {

    static final String FILE = "unlock.json";

    /** After this many tries the key counts as wrong. */
    static final int MAX_TRIES = 3;

    /** Pause after the first try; doubles with each further try. */
    private static final Duration PAUSE = Duration.ofSeconds(10);

    /**
     * How often a key was tried since the Swarm was last seen open; saved across restarts.
     *
     * @param key the key's fingerprint; empty before the first try
     */
    private record Tries(String key, int tries) {
        static final Tries NONE = new Tries("", 0);

        int of(Secret secret) {
            return key.equals(fingerprint(secret)) ? tries : 0;
        }

        /** {@return 32 bits of the key's hash: enough to tell two keys apart, too few to reveal a 256-bit key} */
        static String fingerprint(Secret secret) {
            return StateFolder.checksum(secret.reveal()).substring(0, 8);
        }
    }

    private final StateFolder folder;
    private final RepairRunner repairs;
    private @Nullable Tries tries;
    private long lastNanos;

    UnlockKeeper(RepairRunner repairs) {
        this.folder = repairs.folder();
        this.repairs = repairs;
    }

    @Override
    public Plan plan(Maintenance.Round round, ManagersConfig config) throws IOException {
        SwarmState state = round.snapshot().state();
        Secret key = config.unlockKey();
        if (tries == null) {
            tries = Objects.requireNonNullElse(folder.load(FILE, Tries.class), Tries.NONE);
            // The time of the last try is not saved, so assume now.
            lastNanos = round.nowNanos();
        }
        boolean open = state == SwarmState.HAS_LEADER || state == SwarmState.NO_LEADER || state == SwarmState.WORKER;
        if (open && tries.tries() > 0) {
            saveTries(Tries.NONE);
        }
        if (state != SwarmState.LOCKED) {
            return new Plan.Nothing(Reason.AS_IT_SHOULD_BE, "not locked");
        }
        if (key == null) {
            return new Plan.Refuse(Reason.NO_KEY, "");
        }
        int tried = tries.of(key);
        if (tried >= MAX_TRIES) {
            return new Plan.Refuse(Reason.KEY_REFUSED, "reload with another key to try again");
        }
        long until = tried == 0 ? round.nowNanos() : lastNanos + PAUSE.toNanos() * (1L << (tried - 1));
        return until - round.nowNanos() > 0
                ? new Plan.Wait(Reason.BACKOFF, "tries so far: " + tried, until)
                : new Plan.Act(Action.UNLOCK, "", Reason.SWARM_LOCKED, "", false);
    }

    @Override
    public @Nullable Obstacle act(Plan.Act act, ManagersConfig config) throws IOException {
        Secret key = config.unlockKey();
        if (key == null || tries == null) {
            return null;
        }
        // Count first, so that a crash cannot allow an extra try.
        saveTries(new Tries(Tries.fingerprint(key), tries.of(key) + 1));
        repairs.perform(act, swarm -> swarm.unlock(key));
        lastNanos = repairs.nanos();
        // The number of tries says when the next one is due.
        return null;
    }

    private void saveTries(Tries next) throws IOException {
        folder.save(FILE, next);
        tries = next;
    }
}
