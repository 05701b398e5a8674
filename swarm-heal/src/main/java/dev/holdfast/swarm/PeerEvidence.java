package dev.holdfast.swarm;

import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.StateVersion;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the other agents say, as far as a force depends on it.
 *
 * @param configured how many agents are configured, this one included; 0 without a channel
 * @param better another agent, whose copy should be forced; null if this node's should
 * @param promisedTo another agent to which this one has promised not to force, recently; empty if none
 * @param own how new this node's copy is
 * @param reports the other agents of this cluster that were heard recently, over the channel or over plain HTTP
 * @param nodes the nodes whose own agents were heard, by id: also workers, which know of no cluster
 */
public record PeerEvidence(
        int configured,
        @Nullable Better better,
        String promisedTo,
        StateVersion own,
        List<AgentReport> reports,
        Set<String> nodes) {

    /** No other agents. */
    public static final PeerEvidence NONE = new PeerEvidence(0, null, "", StateVersion.NONE, List.of(), Set.of());

    /**
     * An agent with a newer copy.
     *
     * @param answer what it says when it is asked to heal, or why it can't be asked; may be empty
     * @param agreedNanos when it agreed to, on the healer's clock; null if it did not
     */
    public record Better(
            String agent, String answer, @Nullable Long agreedNanos) {}

    public PeerEvidence {
        reports = List.copyOf(reports);
        nodes = Set.copyOf(nodes);
    }
}
