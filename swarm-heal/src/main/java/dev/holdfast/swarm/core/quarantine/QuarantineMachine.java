package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.quarantine.Comparison.Verdict;
import dev.holdfast.swarm.core.quarantine.Evidence.Activity;
import dev.holdfast.swarm.core.quarantine.OldManager.Status;
import dev.holdfast.swarm.core.quarantine.Situation.Kind;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Advances a quarantine by one step. {@link #next} lists the stages in order. The machine only computes the record: the
 * agent stores it, makes the routing rules match {@link Quarantine#blocks}, and leaves the Swarm if it has to yield.
 */
public final class QuarantineMachine {

    /** A decision that cannot be carried out expires, for example because the winners are unreachable again. */
    private static final Duration DECISION_TIMEOUT = Duration.ofMinutes(10);

    /** How long a decision is kept at least, so that the other agents can copy it. */
    private static final Duration DECISION_SPREAD_TIME = Duration.ofSeconds(30);

    private final QuarantineState before;
    private final Evidence evidence;
    private final ManagerReport own;
    private final Map<Endpoint, PortWatch> ports = new HashMap<>();

    private QuarantineMachine(QuarantineState before, Evidence evidence) {
        this.before = before;
        this.evidence = evidence;
        this.own = evidence.own();
        evidence.probes().forEach((endpoint, probe) -> {
            PortWatch known = before.ports().getOrDefault(endpoint, PortWatch.silent(probe.receivedAt()));
            ports.put(endpoint, known.after(probe.value(), probe.receivedAt()));
        });
    }

    public static QuarantineState next(QuarantineState state, Evidence evidence) {
        return new QuarantineMachine(state, evidence).run();
    }

    private QuarantineState run() {
        Quarantine quarantine = followOwnNode(before.quarantine());
        quarantine = followDecisions(quarantine);
        quarantine = takeBackReleases(quarantine);
        quarantine = copyForks(quarantine);
        quarantine = clearManagers(quarantine);
        List<Comparison> comparisons = compareSides(quarantine);
        quarantine = resolve(quarantine, comparisons);

        boolean hasSameDecision =
                quarantine.decision().equals(before.quarantine().decision());
        Optional<Timestamp> decidedAt = quarantine
                .decision()
                .map(_ -> before.decidedAt().filter(_ -> hasSameDecision).orElse(evidence.now()));
        Situation situation = describe(quarantine, comparisons);
        Timestamp since = before.situationSince()
                .filter(_ -> situation.kind() == before.situation().kind())
                .orElse(evidence.now());
        return quarantine.phase() == Quarantine.Phase.NONE
                ? QuarantineState.NONE
                : new QuarantineState(quarantine, ports, decidedAt, situation, Optional.of(since));
    }

    /** Ends the block when this node's Raft state is gone, unless the node is about to rejoin the same side. */
    private Quarantine followOwnNode(Quarantine quarantine) {
        boolean isOutside = evidence.activity() == Activity.REJOINING || evidence.activity() == Activity.OUTSIDE_SWARM;
        boolean isUnknown = evidence.activity() == Activity.UNKNOWN
                || (!isOutside && own.nodeId().isEmpty());
        if (isUnknown && quarantine.phase() != Quarantine.Phase.NONE) {
            return quarantine;
        }
        Optional<String> nodeId = isOutside ? Optional.empty() : own.nodeId();
        boolean hasLeft =
                quarantine.nodeId().isPresent() && !quarantine.nodeId().equals(nodeId);
        boolean keepsBlocks = evidence.activity() == Activity.REJOINING
                ? !(hasLeft && quarantine.isYielding())
                : !hasLeft && !isOutside;
        // The decision is needed until the node has joined again, because it names the side to join.
        boolean keepsDecision =
                evidence.activity() == Activity.REJOINING || (!isOutside && nodeId.equals(quarantine.nodeId()));
        return new Quarantine(
                nodeId,
                quarantine.forks().isEmpty() ? evidence.swarmPort() : quarantine.swarmPort(),
                keepsBlocks ? quarantine.forks() : List.of(),
                quarantine.decision().filter(_ -> keepsDecision),
                keepsBlocks ? quarantine.unexplainedBlocks() : Set.of());
    }

    /** Drops a decision that has served its purpose, copies a newer one, and ends the blocks that it names. */
    private Quarantine followDecisions(Quarantine quarantine) {
        Optional<Decision> decision = quarantine.decision().filter(current -> isPending(current, quarantine));
        for (ManagerReport report : evidence.others()) {
            Decision offered = report.decision().orElse(null);
            if (offered != null
                    && report.isFrom(offered.decidedBy())
                    && isAffectedBy(offered)
                    && decision.map(offered::overrides).orElse(true)) {
                decision = Optional.of(offered);
            }
        }
        Quarantine next = quarantine.withDecision(decision.filter(pending -> !areWinnersMerging(pending, quarantine)));
        if (!next.isKeptByOperator()) {
            return next;
        }
        Decision chosen = decision.orElseThrow();
        // If the forced recovery that the choice needs fails, the operator has to be asked again.
        UnaryOperator<Fork> release = chosen.forces() ? Fork::release : Fork::releaseForGood;
        return next.withUnexplainedBlocks(Set.of())
                .withForks(next.forks().stream()
                        .map(fork -> chosen.releasedForks().contains(fork.id()) ? release.apply(fork) : fork)
                        .toList());
    }

    private boolean isAffectedBy(Decision decision) {
        return (own.isFromAnyOf(decision.leavers()) && !decision.isOutdatedBy(own))
                || (own.isFromAnyOf(decision.winners()) && decision.isByOperator());
    }

    /** Returns whether an automatic yield is void, because Docker is merging the winners into this side instead. */
    private boolean areWinnersMerging(Decision decision, Quarantine quarantine) {
        if (decision.isByOperator() || evidence.activity() != Activity.IN_SWARM) {
            return false;
        }
        List<ManagerReport> winners = evidence.others().stream()
                .filter(report -> report.isFromAnyOf(decision.winners()))
                .toList();
        boolean isReleased =
                !quarantine.forks().isEmpty() && quarantine.forks().stream().allMatch(Fork::released);
        return !winners.isEmpty()
                && winners.stream()
                        .allMatch(report -> report.hasDiscardedState()
                                || (report.epoch() >= own.epoch()
                                        && report.leaderId()
                                                .filter(decision.leavers()::contains)
                                                .isPresent())
                                || (isReleased && report.isEvictableBy(own)));
    }

    private boolean isPending(Decision decision, Quarantine quarantine) {
        Timestamp decidedAt = before.decidedAt().orElse(evidence.now());
        boolean hasLeavers = quarantine.isYielding()
                || evidence.others().stream().anyMatch(report -> report.isFromAnyOf(decision.leavers()));
        // A node that left after its decision had expired would keep blocking the managers that it has to join.
        boolean isLeaving = evidence.activity() == Activity.UNKNOWN && quarantine.isYielding();
        return !decision.isOutdatedBy(own)
                && (isLeaving
                        || decidedAt.isYoungerThan(
                                hasLeavers ? DECISION_TIMEOUT : DECISION_SPREAD_TIME, evidence.now()));
    }

    /** Blocks the old managers again if they have a leader while the forced cluster, which was to evict them, has none. */
    private Quarantine takeBackReleases(Quarantine quarantine) {
        if (own.side().isPresent() || quarantine.decision().isPresent()) {
            return quarantine;
        }
        return quarantine.afterAbsence(fork -> fork.released()
                && own.epoch() >= fork.epoch()
                && evidence.rivalsOf(fork).stream()
                        .anyMatch(rival -> Comparison.forksAgainst(own, rival).isEmpty()));
    }

    /** Copies the forks of a forced cluster that this node belongs to, or is about to join. */
    private Quarantine copyForks(Quarantine quarantine) {
        List<Fork> forks = new ArrayList<>(quarantine.forks());
        for (ManagerReport holder : evidence.others()) {
            // A node that blocked the managers of two forced clusters could join neither.
            boolean followsOtherCluster = forks.stream()
                    .anyMatch(fork -> !fork.released()
                            && holder.forks().stream().map(Fork::forcerId).noneMatch(fork.forcerId()::equals));
            for (Fork fork : holder.forks()) {
                boolean isKnown = forks.stream().anyMatch(known -> known.id() == fork.id());
                if (!isKnown && !fork.released() && !followsOtherCluster && belongsTo(fork, holder, quarantine)) {
                    forks.add(fork);
                }
            }
        }
        return quarantine.withForks(List.copyOf(forks));
    }

    private boolean belongsTo(Fork fork, ManagerReport holder, Quarantine quarantine) {
        // A survivor that Docker has not finished merging may hold the fork of a cluster that no longer exists.
        if (holder.hasDiscardedState() || !holder.isFromAnyOf(holder.memberIds())) {
            return false;
        }
        if (quarantine.isYielding()) {
            return quarantine.nodeId().isEmpty()
                    && holder.side().isPresent()
                    && holder.isFromAnyOf(quarantine.decision().orElseThrow().winners());
        }
        if (own.side().isPresent()) {
            return own.hasSameLeaderAs(holder);
        }
        boolean isReturningForcer = evidence.activity() == Activity.REJOINING
                && holder.side().isPresent()
                && fork.forcerEndpoint().filter(own::isFromHostAt).isPresent();
        return isReturningForcer || fork.managers().stream().anyMatch(this::isInvitedAs);
    }

    /** Returns whether this host is the old manager, and is expected in the forced cluster. */
    private boolean isInvitedAs(OldManager manager) {
        if (evidence.activity() == Activity.REJOINING) {
            return Set.of(Status.ADMITTED, Status.MERGED).contains(manager.status())
                    && own.isFromHostAt(manager.endpoint());
        }
        return own.isFrom(manager.id())
                && Set.of(Status.SURVIVOR, Status.BEHIND, Status.ADMITTED).contains(manager.status());
    }

    private Quarantine clearManagers(Quarantine quarantine) {
        Set<String> winners =
                quarantine.isYielding() ? quarantine.decision().orElseThrow().winners() : Set.of();
        return quarantine.withForks(quarantine.forks().stream()
                .flatMap(fork -> new Clearance(fork, evidence, ports, winners).update().stream())
                .toList());
    }

    private List<Comparison> compareSides(Quarantine quarantine) {
        List<Comparison> comparisons = new ArrayList<>();
        for (ManagerReport report : evidence.others()) {
            // After a release, Docker merges the old cluster. Only a rival that has forced too remains to be compared.
            boolean hasForced = !Comparison.forksAgainst(own, report).isEmpty();
            List<Fork> forks = quarantine.forks().stream()
                    .filter(fork -> fork.isRival(report, own) && (hasForced || !fork.released()))
                    .toList();
            if (!forks.isEmpty() && quarantine.decision().isEmpty()) {
                comparisons.add(Comparison.of(own, report, forks));
            }
        }
        // One listing is enough for a side, whose other managers may not have listed its contents yet.
        return comparisons.stream()
                .filter(comparison -> comparison.verdict() != Verdict.UNKNOWN
                        || comparisons.stream()
                                .noneMatch(other -> other.verdict() != Verdict.UNKNOWN
                                        && other.rival().hasSameLeaderAs(comparison.rival())))
                .toList();
    }

    /** Yields to a rival that has everything that this side has, or lets Docker merge a rival that has nothing more. */
    private Quarantine resolve(Quarantine quarantine, List<Comparison> comparisons) {
        Optional<ManagerReport> winner = comparisons.stream()
                .filter(comparison -> comparison.verdict() == Verdict.YIELD)
                .map(Comparison::rival)
                .filter(rival -> !rival.isYielding())
                .max(Comparator.comparingInt(rival -> rival.members().size()));
        if (winner.isPresent() && evidence.yieldObstacle().isEmpty()) {
            long digest = own.side()
                    .flatMap(ManagerReport.Side::contents)
                    .orElseThrow()
                    .digest();
            return quarantine.withDecision(Optional.of(Decision.toYield(own, winner.get(), digest)));
        }
        return quarantine.withForks(quarantine.forks().stream()
                .map(fork -> hasOnlyOwnChanges(fork, comparisons) ? fork.release() : fork)
                .toList());
    }

    /** Returns whether every manager that reports on the fork's old cluster shows that it has nothing to lose. */
    private boolean hasOnlyOwnChanges(Fork fork, List<Comparison> comparisons) {
        List<Comparison> withOldCluster = comparisons.stream()
                .filter(comparison ->
                        fork.concerns(comparison.rival()) && comparison.rival().isEvictableBy(own))
                .toList();
        return !withOldCluster.isEmpty()
                && withOldCluster.stream().allMatch(comparison -> comparison.verdict() == Verdict.KEEP);
    }

    private Situation describe(Quarantine quarantine, List<Comparison> comparisons) {
        if (quarantine.decision().isPresent()) {
            return Situation.of(Kind.MERGING, hostsOf(quarantine.blockedManagers().stream()));
        }
        List<Comparison> open = comparisons.stream()
                .filter(comparison -> quarantine.phase() == Quarantine.Phase.ACTIVE
                        || !comparison.rival().isEvictableBy(own))
                .toList();
        Optional<Situation> compared = open.stream()
                .filter(comparison -> comparison.verdict() != Verdict.UNKNOWN)
                .max(Comparator.comparing(comparison -> comparison.verdict() == Verdict.CONFLICT))
                .map(comparison -> describe(comparison, open));
        if (compared.isPresent()) {
            return compared.get();
        }
        Situation previous = before.situation();
        boolean hasManagerAhead =
                quarantine.forks().stream().anyMatch(fork -> !fork.released() && fork.hasManagerAhead());
        // A conflict does not end because one side restarts Docker, or is unreachable again.
        if (previous.kind().needsChoice() && (hasManagerAhead || !open.isEmpty())) {
            return previous;
        }
        if (!open.isEmpty()) {
            boolean isJoining =
                    open.stream().allMatch(comparison -> comparison.rival().isYielding());
            return Situation.of(isJoining ? Kind.MERGING : Kind.COMPARING, rivalHosts(open));
        }
        return describeBlock(quarantine);
    }

    private Situation describe(Comparison comparison, List<Comparison> all) {
        boolean mergesByItself = switch (comparison.verdict()) {
            case YIELD -> evidence.yieldObstacle().isEmpty();
            // A rival that has forced too makes the same comparison, and yields or says why it does not.
            case KEEP -> !Comparison.forksAgainst(own, comparison.rival()).isEmpty();
            case CONFLICT, UNKNOWN -> false;
        };
        if (mergesByItself) {
            return Situation.of(Kind.MERGING, rivalHosts(all));
        }
        return new Situation(
                comparison.verdict() == Verdict.CONFLICT ? Kind.DIVERGED : Kind.UNDECIDED,
                rivalHosts(all.stream()
                        .filter(other -> other.rival().hasSameLeaderAs(comparison.rival()))
                        .toList()),
                comparison.differences(),
                comparison.splitServices(),
                evidence.yieldObstacle().filter(_ -> comparison.verdict() == Verdict.YIELD));
    }

    private Situation describeBlock(Quarantine quarantine) {
        List<OldManager> blocked = quarantine.blockedManagers();
        List<String> ahead = hostsOf(blocked.stream().filter(manager -> manager.status() == Status.AHEAD));
        List<String> unverified = hostsOf(blocked.stream()
                .filter(manager -> ports.containsKey(manager.endpoint())
                        && ports.get(manager.endpoint()).isOpen()));
        List<Fork> awaiting = quarantine.forks().stream()
                .filter(fork -> !fork.released() && evidence.awaitsForcerOf(fork))
                .toList();
        if (!ahead.isEmpty() && awaiting.stream().noneMatch(Fork::isQuorumRuledOut)) {
            return Situation.of(Kind.NEWER_LOG, ahead);
        }
        if (!quarantine.unexplainedBlocks().isEmpty()) {
            return Situation.of(
                    Kind.RECORD_LOST,
                    quarantine.unexplainedBlocks().stream()
                            .map(Quarantine.Block::address)
                            .sorted()
                            .toList());
        }
        if (!unverified.isEmpty() && awaiting.isEmpty()) {
            return Situation.of(Kind.UNVERIFIED, unverified);
        }
        return blocked.isEmpty() ? Situation.NONE : Situation.of(Kind.WAITING, hostsOf(blocked.stream()));
    }

    private static List<String> hostsOf(Stream<OldManager> managers) {
        return managers.map(OldManager::host).distinct().sorted().toList();
    }

    private static List<String> rivalHosts(List<Comparison> comparisons) {
        return comparisons.stream()
                .map(comparison -> comparison.rival().host())
                .distinct()
                .sorted()
                .toList();
    }
}
