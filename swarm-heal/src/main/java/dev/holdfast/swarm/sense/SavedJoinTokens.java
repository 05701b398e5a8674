package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stores the Swarm's join tokens on disk, so that a manager that drops out can rejoin, and can sign settings
 * without a quorum. They must be saved in
 * advance because Docker returns them only while the Swarm has a leader.
 */
public final class SavedJoinTokens {
    /** The file in the state directory; only its owner can read it. */
    static final String FILE = "join-tokens";

    /** A copy that a quarantine keeps, because the old managers do not learn of a rotation in the forced cluster. */
    private static final String QUARANTINE_FILE = "quarantine-tokens";

    private SavedJoinTokens() {}

    /** Returns the tokens that prove to a quarantine that an agent is a manager's, those from before the force first. */
    static List<JoinTokens> loadForQuarantine(StateDirectory directory) {
        return Stream.concat(directory.tryLoad(QUARANTINE_FILE, JoinTokens.class).stream(), load(directory).stream())
                .distinct()
                .toList();
    }

    /** Copies the saved tokens when a quarantine begins, and deletes the copy when it ends. */
    public static void keepForQuarantine(StateDirectory directory, boolean keep) throws IOException {
        boolean hasCopy = directory.size(QUARANTINE_FILE) > 0;
        Optional<JoinTokens> tokens = load(directory);
        if (keep && !hasCopy && tokens.isPresent()) {
            directory.save(QUARANTINE_FILE, tokens.get());
        } else if (!keep && hasCopy) {
            directory.delete(QUARANTINE_FILE);
        }
    }

    /** Returns the saved tokens, or empty if there are none or they cannot be read. */
    public static Optional<JoinTokens> load(StateDirectory directory) {
        return directory.tryLoad(FILE, JoinTokens.class);
    }

    /** Fetches the tokens from Docker and saves them if they have changed. Returns whether the file is up to date. */
    static boolean update(HealEnvironment environment) {
        if (!(environment.administration().readJoinTokens() instanceof ApiReply.Ok<JoinTokens>(JoinTokens tokens))) {
            return false;
        }
        Optional<JoinTokens> saved = load(environment.stateDirectory());
        if (saved.isPresent() && saved.get().equals(tokens)) {
            return true;
        }
        return environment.stateDirectory().trySave(FILE, tokens);
    }

    /** Deletes the file if it exists. Returns false if that fails. */
    static boolean delete(HealEnvironment environment) {
        try {
            environment.stateDirectory().delete(FILE);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
