package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The copy of the join tokens with which a manager can rejoin. Docker tells them only while there is a leader. */
final class SavedJoinTokens {
    /** Like all files in the state folder, it is readable by its owner only. */
    private static final String FILE = "join-tokens";

    private SavedJoinTokens() {}

    static @Nullable JoinTokens load(Ports ports) {
        return ports.folder().loadOrNull(FILE, JoinTokens.class);
    }

    /** {@return whether the file now has the engine's tokens} */
    static boolean update(Ports ports) {
        return ports.administration().tokens() instanceof ApiReply.Ok<JoinTokens>(JoinTokens tokens)
                && (tokens.equals(load(ports)) || ports.folder().trySave(FILE, tokens));
    }

    /** {@return whether the file is gone} */
    static boolean delete(Ports ports) {
        try {
            ports.folder().delete(FILE);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
