package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.quarantine.OldManager.Status;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The record of one forced recovery, which splits the Raft state into a forced and an old copy. The record outlives the
 * block, because an old manager may have forced a new cluster too, and the two are then compared.
 *
 * @param id the ID of the forced recovery's journal entry
 * @param forcerId the node that forced the new cluster
 * @param forcerEndpoint that node's Swarm port, which identifies its host after the node has left the Swarm
 * @param epoch the epoch that the forced recovery began
 * @param logEnd the end of the forcer's Raft log before the forced recovery; empty if it was unreadable
 * @param baseline the Swarm's contents when the forcer last had a leader, if it could list them
 * @param quorum how many managers the old cluster needs to commit a change; {@link #NEVER} once the release is final
 * @param contested whether an old manager has shown that it kept running, by a leader, a newer log, or a port that was
 *     open without having been refused. From then on, only a signed report clears a manager
 * @param released whether the block has ended
 */
@RecordBuilder
public record Fork(
        long id,
        String forcerId,
        Optional<Endpoint> forcerEndpoint,
        long epoch,
        Optional<LogPosition> logEnd,
        Optional<SwarmContents> baseline,
        int quorum,
        List<OldManager> managers,
        boolean contested,
        boolean released) {

    private static final int NEVER = Integer.MAX_VALUE;

    /** Creates the record. It blocks nobody if the lost managers are too few for a quorum, as with two managers. */
    public static Fork begin(
            long id,
            String forcerId,
            Optional<Endpoint> forcerEndpoint,
            long epoch,
            Optional<LogPosition> logEnd,
            Optional<SwarmContents> baseline,
            int quorum,
            List<OldManager> managers) {
        Fork fork = new Fork(
                id,
                forcerId,
                forcerEndpoint,
                epoch,
                logEnd,
                baseline,
                quorum,
                managers,
                /* contested= */ false,
                /* released= */ false);
        return fork.isQuorumRuledOut() ? fork.releaseForGood() : fork;
    }

    /** Returns the managers that must not reach the forced cluster now. */
    public List<OldManager> blocked() {
        return managers.stream()
                .filter(manager -> !released && !manager.isLetIn(contested))
                .toList();
    }

    public List<OldManager> outstanding() {
        return managers.stream().filter(OldManager::isOutstanding).toList();
    }

    /** Returns the old managers that have been let in, but are not members of the forced cluster yet. */
    public Set<String> admittedIds() {
        return managers.stream()
                .filter(manager -> manager.status() == Status.ADMITTED)
                .map(OldManager::id)
                .collect(Collectors.toSet());
    }

    /** Returns whether the old cluster cannot have committed a change that the forced one lacks. */
    boolean isQuorumRuledOut() {
        // A manager that is ahead may have belonged to a quorum with managers that have left since. Only their logs can
        // show that its additional entries were never committed.
        long possibleVotes = managers.stream()
                .filter(manager -> hasManagerAhead() ? !manager.hadNoNewerEntry() : !manager.isCleared(contested))
                .count();
        return possibleVotes < quorum;
    }

    boolean hasManagerAhead() {
        return managers.stream()
                .anyMatch(manager -> manager.status() == Status.AHEAD || manager.status() == Status.YIELDING);
    }

    /** Returns whether the member's host was a manager at the time of the forced recovery. */
    boolean includes(Manager member) {
        return forcerId.equals(member.id()) || managers.stream().anyMatch(old -> old.isOnHostOf(member));
    }

    /** Returns whether the reporting node's Raft group contains a manager that this fork has left behind. */
    boolean concerns(ManagerReport report) {
        return outstanding().stream().map(OldManager::id).anyMatch(report.memberIds()::contains);
    }

    /**
     * Returns whether the report shows a leader that is not the forced cluster's. A report that names the forcer as the
     * leader, or as reachable, is either from the forced cluster or outdated.
     */
    boolean isRival(ManagerReport report, ManagerReport own) {
        return report.side().isPresent()
                && !report.hasSameLeaderAs(own)
                && !report.leaderId().equals(Optional.of(forcerId))
                && !report.reaches(forcerId)
                && concerns(report);
    }

    Fork release() {
        return ForkBuilder.builder(this).released(true).build();
    }

    /** Ends the block so that it never begins again, because the old cluster is gone or has been given up. */
    Fork releaseForGood() {
        return ForkBuilder.builder(this).quorum(NEVER).released(true).build();
    }

    /** Returns whether the managers that may still have the old Raft state, apart from the given ones, are a quorum. */
    boolean hasQuorumLeftWithout(Predicate<OldManager> isEvicted) {
        return outstanding().stream()
                        .filter(manager -> manager.status() != Status.REMOVED && !isEvicted.test(manager))
                        .count()
                >= quorum;
    }

    /** Returns whether a manager has booted and not reported, so that only a quick eviction protects its services. */
    boolean hasUnreportedBoot() {
        return managers.stream().anyMatch(manager -> manager.status() == Status.RESTARTED);
    }

    /**
     * Returns the fork after the forcer has been away, and could not evict anyone. If enough old managers are left for a
     * quorum, they may have been changed meanwhile, so they are blocked until they have been cleared again.
     */
    Fork afterAbsence() {
        if (!hasQuorumLeftWithout(_ -> false) || (released && hasUnreportedBoot())) {
            return this;
        }
        List<OldManager> next =
                managers.stream().map(manager -> manager.afterAbsence(released)).toList();
        return ForkBuilder.builder(this)
                .managers(next)
                .contested(contested && !released)
                .released(false)
                .build();
    }

    Fork with(List<OldManager> newManagers, boolean isContested) {
        return ForkBuilder.builder(this)
                .managers(newManagers)
                .contested(isContested)
                .build();
    }
}
