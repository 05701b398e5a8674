package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.cluster.KnownManagers;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Saves the last node id and the engine's data folder in {@code ever-in-swarm}. The file shows that this host has been
 * in a Swarm.
 */
final class EngineHistory {
    /** The file in the state directory. */
    static final String FILE = "ever-in-swarm";

    private final StateFolder store;
    private boolean ever;
    private String saved = "";
    private boolean failed;

    EngineHistory(StateFolder store) {
        this.store = store;
        try {
            byte[] content = store.read(FILE);
            saved = content == null ? "" : new String(content, StandardCharsets.UTF_8);
            // Older agents wrote only the known managers.
            this.ever = !saved.isEmpty() || store.size(KnownManagers.FILE) > 0;
        } catch (IOException e) {
            LOG.warn("Swarm: cannot read whether this node was in a Swarm: {}", e.toString());
        }
    }

    /**
     * Records a snapshot.
     *
     * @param folder as {@link SwarmGateway#dataFolder}
     */
    void note(SwarmSnapshot seen, String folder) {
        String now = seen.nodeId() + "\n" + folder + "\n";
        if (now.equals(saved) || (seen.nodeId().isEmpty() && (ever || seen.state() != SwarmState.LOCKED))) {
            return;
        }
        ever = true;
        try {
            store.replace(FILE, now.getBytes(StandardCharsets.UTF_8));
            saved = now;
        } catch (IOException e) {
            if (!failed) {
                LOG.warn("Swarm: cannot save that this node is in a Swarm: {}", e.toString());
            }
            failed = true;
        }
    }

    boolean ever() {
        return ever;
    }

    /** {@return the last reported data folder of the engine, or the default} */
    String dataFolder() {
        String folder = saved.lines().skip(1).findFirst().orElse("");
        return folder.isEmpty() ? "/var/lib/docker" : folder;
    }
}
