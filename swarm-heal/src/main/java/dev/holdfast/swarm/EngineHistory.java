package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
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
    private boolean everInSwarm;
    private String saved = "";
    private boolean saveFailureLogged;

    EngineHistory(StateFolder store) {
        this.store = store;
        try {
            byte[] content = store.read(FILE);
            saved = content == null ? "" : new String(content, StandardCharsets.UTF_8);
            this.everInSwarm = !saved.isEmpty();
        } catch (IOException e) {
            LOG.warn("Swarm: cannot read whether this node was in a Swarm: {}", e.toString());
        }
    }

    /**
     * Records a snapshot.
     *
     * @param folder as {@link SwarmGateway#dataFolder}
     */
    void update(SwarmSnapshot snapshot, String folder) {
        String updated = snapshot.nodeId() + "\n" + folder + "\n";
        if (updated.equals(saved)
                || (snapshot.nodeId().isEmpty() && (everInSwarm || snapshot.state() != SwarmState.LOCKED))) {
            return;
        }
        everInSwarm = true;
        try {
            store.replace(FILE, updated.getBytes(StandardCharsets.UTF_8));
            saved = updated;
        } catch (IOException e) {
            if (!saveFailureLogged) {
                LOG.warn("Swarm: cannot save that this node is in a Swarm: {}", e.toString());
            }
            saveFailureLogged = true;
        }
    }

    boolean everInSwarm() {
        return everInSwarm;
    }

    /** {@return the last reported data folder of the engine, or the default} */
    String dataFolder() {
        String folder = saved.lines().skip(1).findFirst().orElse("");
        return folder.isEmpty() ? "/var/lib/docker" : folder;
    }
}
