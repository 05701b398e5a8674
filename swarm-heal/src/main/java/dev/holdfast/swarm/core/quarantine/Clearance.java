package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.quarantine.OldManager.Status;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Works out which old managers of a fork have nothing to lose, and ends the block once the rest are no quorum.
 *
 * @param winners the managers that this side is about to join. They stay blocked even if they lose their leader, since
 *     Docker would delete their state while this side discards its own
 */
record Clearance(Fork fork, Evidence evidence, Map<Endpoint, PortWatch> ports, Set<String> winners) {

    /** Returns the updated fork, or empty if this host no longer needs it. */
    Optional<Fork> update() {
        List<OldManager> managers = fork.managers().stream()
                .map(manager -> manager.withStatus(statusOf(manager)))
                .toList();
        Fork next = fork.with(managers, fork.contested() || managers.stream().anyMatch(this::hasKeptRunning));
        boolean hasRival = !evidence.rivalsOf(next).isEmpty();
        boolean releasedElsewhere = copies().anyMatch(Fork::released);
        boolean hasNothingToLose =
                !hasRival && winners.isEmpty() && next.isQuorumRuledOut() && !evidence.awaitsForcerOf(next);
        if (releasedElsewhere || hasNothingToLose) {
            next = next.release();
        }
        if (isForcer() && (blocksOwnCluster() || hasTakenEffect(next))) {
            next = next.releaseForGood();
        }
        // A survivor cannot know whether the forced recovery took place, so it must not tell others to end the block.
        boolean isAbandoned = !isForcer()
                && (isAheadAccordingToForcer()
                        || (!isKeptElsewhere() && ((hasRival && isUnforced()) || hasLostForcedCluster(next))));
        boolean isFinished = (next.released() || next.blocked().isEmpty())
                && next.outstanding().stream().allMatch(manager -> manager.status() == Status.REMOVED);
        return isAbandoned || isFinished ? Optional.empty() : Optional.of(next);
    }

    private boolean isForcer() {
        return evidence.own().isFrom(fork.forcerId());
    }

    /** Returns whether the release has evicted so many old managers that the others cannot elect a leader. */
    private boolean hasTakenEffect(Fork next) {
        return next.released() && !evidence.awaitsForcerOf(next) && !next.hasQuorumLeftWithout(evidence::isReady);
    }

    /**
     * Returns the copies of this fork that other managers have stored. The forcer ignores those of the old cluster, whose
     * managers cannot evict anyone, and end their blocks when they lose contact with the forcer.
     */
    private Stream<Fork> copies() {
        return evidence.others().stream()
                .filter(report -> !(isForcer() && report.epoch() < fork.epoch() && fork.concerns(report)))
                .flatMap(report -> report.findFork(fork.id()).stream());
    }

    /**
     * Returns whether the forcer has found this node to be ahead, because it took part in an election just before it
     * copied the fork. The old cluster then needs its leader back, so that the two sides can be compared.
     */
    private boolean isAheadAccordingToForcer() {
        return evidence.others().stream()
                .filter(report -> report.isFrom(fork.forcerId()))
                .flatMap(report -> report.findFork(fork.id()).stream())
                .flatMap(copy -> copy.managers().stream())
                .anyMatch(manager -> evidence.own().isFrom(manager.id()) && manager.status() == Status.AHEAD);
    }

    /**
     * Returns whether another host's copy suggests that the forced cluster still exists. A survivor without a Raft
     * state may be stranded, so its copy does not count. The forcer keeps its copy only if it rejoins that cluster.
     */
    private boolean isKeptElsewhere() {
        return evidence.others().stream()
                .filter(report -> report.findFork(fork.id()).isPresent())
                .anyMatch(report ->
                        !report.hasDiscardedState() || (report.nodeId().isEmpty() && isFromForcerHost(report)));
    }

    /** Returns whether the forced recovery has had no effect, so that the block keeps this node from its own peers. */
    private boolean blocksOwnCluster() {
        return isUnforced()
                && (!evidence.rivalsOf(fork).isEmpty()
                        || fork.blocked().stream()
                                .anyMatch(manager -> portOf(manager)
                                        .filter(PortWatch::isOpen)
                                        .isPresent()));
    }

    /**
     * Returns whether a node without a Raft state has to stop waiting for the forced cluster: either the forcer has left
     * the Swarm, or a rejoin may choose the rival, which the node cannot join while it blocks those managers.
     */
    private boolean hasLostForcedCluster(Fork next) {
        boolean hasForcerLeft = evidence.others().stream()
                .anyMatch(report -> isFromForcerHost(report) && !report.isFrom(fork.forcerId()));
        return evidence.own().hasDiscardedState()
                && (hasForcerLeft || evidence.rivalsOf(next).stream().anyMatch(evidence::mayJoin));
    }

    private boolean isFromForcerHost(ManagerReport report) {
        return fork.forcerEndpoint().filter(report::isFromHostAt).isPresent();
    }

    /** Returns whether this node still has the old Raft state. Both forcing and joining add to the log. */
    private boolean isUnforced() {
        return evidence.activity() == Evidence.Activity.LEADERLESS
                && isNewer(evidence.own()).equals(Optional.of(false));
    }

    private Optional<Boolean> isNewer(ManagerReport report) {
        return report.logEnd().flatMap(end -> fork.logEnd().map(end::isAfter));
    }

    private boolean hasKeptRunning(OldManager manager) {
        boolean isUnexplained = manager.status() == Status.LOST || manager.status() == Status.REMOVED;
        return manager.status() == Status.AHEAD
                || (isUnexplained
                        && portOf(manager)
                                .filter(port -> port.phase() == PortWatch.Phase.OPEN)
                                .isPresent());
    }

    private Status statusOf(OldManager manager) {
        if (manager.status() == Status.MERGED || isMember(manager)) {
            return Status.MERGED;
        }
        if (fork.released() && isRemoved(manager)) {
            return Status.REMOVED;
        }
        boolean admittedElsewhere = copies().flatMap(copy -> copy.managers().stream())
                .anyMatch(copy -> copy.id().equals(manager.id()) && copy.status() == Status.ADMITTED);
        if (manager.status() == Status.ADMITTED || admittedElsewhere) {
            return Status.ADMITTED;
        }
        if (winners.contains(manager.id())) {
            return Status.AHEAD;
        }
        return evidence.findReport(manager)
                .flatMap(report -> statusFromReport(manager, report))
                .orElseGet(() -> statusWithoutReport(manager));
    }

    /** Returns whether the forced cluster has the manager, or a new node at its address, as a Raft member. */
    private boolean isMember(OldManager manager) {
        Stream<ManagerReport> ofForcedCluster = evidence.others().stream()
                .filter(report -> report.epoch() >= fork.epoch() && report.reaches(fork.forcerId()));
        // Until the forced recovery has ended, this node may still list the members of the old cluster.
        Stream<ManagerReport> own =
                Stream.of(evidence.own()).filter(_ -> evidence.activity() != Evidence.Activity.FORCING);
        return Stream.concat(own, ofForcedCluster)
                .filter(report -> report.side().isPresent())
                .flatMap(report -> report.members().stream()
                        .filter(member -> member.isReachable() || report.epoch() >= fork.epoch()))
                .anyMatch(manager::isOnHostOf);
    }

    private boolean isRemoved(OldManager manager) {
        return evidence.listedNodes().filter(ids -> !ids.contains(manager.id())).isPresent();
    }

    /** Returns what the report shows, or empty if it is inconclusive. */
    private Optional<Status> statusFromReport(OldManager manager, ManagerReport report) {
        boolean hasOldNode = report.isFrom(manager.id());
        if (report.hasDiscardedState() || (!hasOldNode && report.nodeId().isPresent())) {
            return Optional.of(Status.LEFT);
        }
        if (!hasOldNode) {
            return Optional.empty();
        }
        // A manager leaves only after it has checked that it can connect to the side that it is going to join.
        if (report.isYielding()
                && !report.isEvictableBy(evidence.own())
                && evidence.own().isFromAnyOf(report.decision().orElseThrow().winners())) {
            return Optional.of(Status.YIELDING);
        }
        if (fork.isRival(report, evidence.own())) {
            return Optional.of(Status.AHEAD);
        }
        if (manager.status() == Status.SURVIVOR || manager.status() == Status.BEHIND) {
            boolean isDue = manager.status() == Status.SURVIVOR || !evidence.awaitsForcerOf(fork);
            if (isDue && report.findFork(fork.id()).isPresent()) {
                return Optional.of(Status.ADMITTED);
            }
            if (manager.status() == Status.SURVIVOR) {
                return Optional.of(Status.SURVIVOR);
            }
        }
        return isNewer(report).map(isNewer -> isNewer ? Status.AHEAD : Status.BEHIND);
    }

    private Status statusWithoutReport(OldManager manager) {
        Status known = manager.status();
        Optional<PortWatch> port = portOf(manager);
        return switch (known) {
            case AHEAD, YIELDING, BEHIND, ADMITTED, LEFT, MERGED -> known;
            // A survivor that has vanished may have ended up on the other side of a partition.
            case SURVIVOR -> port.filter(this::hasVanished).isPresent() ? Status.LOST : known;
            case LOST, RESTARTED, STOPPED, REMOVED ->
                isRemoved(manager)
                        ? Status.REMOVED
                        : port.map(watch -> statusFromPort(known, watch)).orElse(known);
        };
    }

    private Status statusFromPort(Status known, PortWatch port) {
        if (hasVanished(port)) {
            return Status.LOST;
        }
        if (port.showsStop()) {
            return Status.STOPPED;
        }
        return port.showsRestart() && known != Status.STOPPED ? Status.RESTARTED : known;
    }

    private boolean hasVanished(PortWatch port) {
        return port.phase() == PortWatch.Phase.SILENT;
    }

    private Optional<PortWatch> portOf(OldManager manager) {
        return Optional.ofNullable(ports.get(manager.endpoint()));
    }
}
