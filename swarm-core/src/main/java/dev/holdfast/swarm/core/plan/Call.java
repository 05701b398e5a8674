package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import java.util.List;
import java.util.Set;

/**
 * An {@link Action} with its arguments. It is in the journal before it is made, so it also carries what the later steps of its procedure
 * must know after a crash. It never holds a secret.
 */
public sealed interface Call {

    /** {@return the id or name of what it changes; empty for this node} Limits count for each subject. */
    default String subject() {
        return "";
    }

    default Action action() {
        return Action.of(this);
    }

    /** {@return whether both do the same to the same subject} */
    default boolean sameAs(Call other) {
        return getClass() == other.getClass() && subject().equals(other.subject());
    }

    /**
     * Makes this node the only manager of its cluster.
     *
     * @param managers those before, which the engine forgets
     * @param tasks the ids of the tasks that it stops here
     */
    record Force(ForceRequest request, List<Manager> managers, Set<String> tasks) implements Call {}

    // ---- after a force

    /** Restarts Docker. */
    record RestartEngine() implements Call {}

    // ---- the kernel

    /** Deletes a link. */
    record RemoveLink(String subject, int index) implements Call {}

    // ---- this node

    /** Leaves the Swarm. */
    record Leave() implements Call {}

    // ---- other nodes, by id

    /** Makes a manager of a worker. */
    record Promote(String subject) implements Call {}

    /** Makes a worker of a manager. */
    record Demote(String subject) implements Call {}

    /** Removes the entry of a node. */
    record Remove(String subject) implements Call {}

    // ---- data

    /** A service, and the name of the host that has its data. */
    record Tie(String serviceId, String service, String host) {

        /** {@return them, for people} */
        public static String text(List<Tie> ties) {
            return Excerpt.join(
                    ", ",
                    ties.stream().map(tie -> tie.service + " on " + tie.host).toList());
        }
    }

    /** Keeps services on their hosts, the most urgent first. */
    record Pin(List<Tie> ties) implements Call {}

    /** Lets them go again. */
    record Unpin(List<Tie> ties) implements Call {}
}
