package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why a quarantine has not ended, for the status and the alerts.
 *
 * @param hosts the hosts on the other side, or the blocked ones if no other side is known
 * @param differences the objects that differ between the two sides, including the names of secrets, which only root
 *     may see
 * @param splitServices the stateful services that run on a different host on each side
 * @param obstacle why the agent may not resolve the situation by itself
 */
public record Situation(
        Kind kind,
        List<String> hosts,
        List<String> differences,
        List<String> splitServices,
        Optional<String> obstacle) {

    public static final Situation NONE = of(Kind.NONE, List.of());

    /** The situations of a quarantine. */
    public enum Kind implements LabeledEnum {
        NONE,
        /** Too few of the lost managers have returned. */
        WAITING,
        /** A lost manager is reachable, but its agent has not proven what state it has. */
        UNVERIFIED,
        /** The other side has a leader, and the two sides have yet to be compared. */
        COMPARING,
        /** One side is joining the other. */
        MERGING,
        /** Each side has changes or data that the other lacks. */
        DIVERGED,
        /** A lost manager has a newer log, but no leader that could list its contents. */
        NEWER_LOG,
        /** One side could be discarded without a loss, but the agent may not or cannot do that. */
        UNDECIDED,
        /** The record was unreadable, so only the blocked addresses are known. */
        RECORD_LOST;

        /** Returns whether two copies of the Swarm's state are known to exist, between which a person must choose. */
        public boolean needsChoice() {
            return this == DIVERGED || this == NEWER_LOG || this == UNDECIDED;
        }
    }

    static Situation of(Kind kind, List<String> hosts) {
        return new Situation(kind, hosts, List.of(), List.of(), Optional.empty());
    }

    /** Returns the differences for the status and the alerts, which are public. */
    public List<String> publicDifferences() {
        return Excerpt.of(SwarmInventory.withoutSecretNames(differences));
    }

    /** Returns a sentence for the log and the journal, which only root can read. */
    public String describe() {
        String names = String.join(", ", hosts);
        return switch (kind) {
            case NONE -> "the quarantine has ended";
            case WAITING -> "the quarantine blocks " + names + " from this host's Swarm port";
            case UNVERIFIED -> "the quarantine continues, although the Swarm port is open on " + names;
            case COMPARING -> "the quarantine has found another leader on the side of " + names;
            case MERGING -> "the two sides of the quarantine are being merged";
            case DIVERGED, UNDECIDED -> {
                List<String> all = Stream.concat(differences.stream(), splitServices.stream())
                        .toList();
                yield "the quarantine needs an operator's choice between this host and " + names
                        + (all.isEmpty() ? "" : ", which differ in " + Excerpt.join(", ", all));
            }
            case NEWER_LOG -> "the quarantine continues, because the Raft log is newer on " + names;
            case RECORD_LOST -> "the quarantine's record was unreadable, and these addresses stay blocked: " + names;
        };
    }
}
