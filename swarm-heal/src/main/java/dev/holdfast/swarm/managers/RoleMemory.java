package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.host.StateFolder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The role of each node when it was last listed, kept in {@value #FILE}. It distinguishes a demoted and removed node
 * from one lost in a force. May be used by several threads.
 */
final class RoleMemory {
    static final String FILE = "roles.json";

    /** The role of a manager that an agent has demoted so that it can join again. */
    private static final String RETURNING = "returning";

    private static final int MAX_NODES = 500;
    private final StateFolder folder;
    /** By node id, the oldest first. */
    private Map<String, String> roles = new LinkedHashMap<>();

    /** Loads the roles. A damaged file counts as empty, because no action depends only on it. */
    RoleMemory(StateFolder folder) {
        this.folder = folder;
        Map<?, ?> read = folder.loadOrNull(FILE, LinkedHashMap.class);
        if (read != null) {
            read.forEach((id, role) -> roles.put(String.valueOf(id), String.valueOf(role)));
        }
    }

    /** {@return the node's role when it was last listed, empty if it never was} */
    synchronized String roleOf(String nodeId) {
        return isReturning(nodeId) ? "manager" : roles.getOrDefault(nodeId, "");
    }

    /** {@return whether an agent has demoted this manager so that it can join again} */
    synchronized boolean isReturning(String nodeId) {
        return RETURNING.equals(roles.get(nodeId));
    }

    /** A manager is about to be demoted so that it can join again; {@return whether that is on disk} */
    synchronized boolean markReturning(String nodeId) {
        Map<String, String> next = new LinkedHashMap<>(roles);
        next.put(nodeId, RETURNING);
        return save(next);
    }

    /** Records the roles from a poll. Without a leader nobody is listed. */
    synchronized void polled(List<SwarmNode> nodes) {
        LinkedHashMap<String, String> next = new LinkedHashMap<>(roles);
        for (SwarmNode node : nodes) {
            Manager raft = node.manager();
            if (!isReturning(node.id()) || (raft != null && raft.isReached())) {
                next.put(node.id(), node.role());
            }
        }
        while (next.size() > MAX_NODES) {
            next.pollFirstEntry();
        }
        save(next);
    }

    private boolean save(Map<String, String> next) {
        if (!next.equals(roles) && !folder.trySave(FILE, next)) {
            return false;
        }
        roles = next;
        return true;
    }
}
