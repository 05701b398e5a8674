package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The choice of the side whose state is kept. All sets except {@code releasedForks} contain node IDs.
 *
 * @param decidedBy the node whose agent made the decision. Other agents copy it only from that agent
 * @param sequence orders the decisions of operators, so that the latest one counts; 0 for an automatic decision
 * @param winners the managers of the side that is kept
 * @param leavers the managers that <em>yield</em>: they leave the Swarm, and join the winners
 * @param leaversDigest for an automatic decision, the digest of the leavers' contents. Any change cancels the decision
 * @param releasedForks the IDs of the winners' forks, whose blocks end
 * @param forces whether the chosen host had no leader, so that the operator has agreed to a forced recovery there
 */
public record Decision(
        String decidedBy,
        long sequence,
        Set<String> winners,
        Set<String> leavers,
        Optional<Long> leaversDigest,
        Set<Long> releasedForks,
        boolean forces) {

    /** Returns the automatic decision that this node's side, which has nothing to lose, joins the rival. */
    static Decision toYield(ManagerReport own, ManagerReport rival, long ownDigest) {
        Set<String> winners = new HashSet<>(rival.memberIds());
        winners.removeAll(own.memberIds());
        // The rival still lists the survivors that Docker is merging into this side, but no longer reaches them.
        own.forks().stream()
                .flatMap(fork -> fork.admittedIds().stream())
                .filter(id -> !rival.reaches(id))
                .forEach(winners::remove);
        return new Decision(
                own.nodeId().orElseThrow(),
                0,
                winners,
                own.memberIds(),
                Optional.of(ownDigest),
                Set.of(),
                /* forces= */ false);
    }

    /** Returns an operator's decision to keep the state of one host, given the reports of all reachable managers. */
    public static Decision toKeep(ManagerReport kept, ManagerReport own, List<ManagerReport> others) {
        List<ManagerReport> all = Stream.concat(Stream.of(own), others.stream()).toList();
        List<ManagerReport> keptSide = all.stream()
                .filter(report -> report.equals(kept) || report.hasSameLeaderAs(kept))
                .toList();
        Set<String> winners = keptSide.stream()
                .flatMap(report -> Stream.concat(report.nodeId().stream(), report.leaderId().stream()))
                .collect(Collectors.toSet());
        // Managers that still count a winner as a member are merged by Docker. The others have to leave.
        Set<String> leavers = all.stream()
                .filter(report ->
                        !report.hasDiscardedState() && !report.members().isEmpty())
                .filter(report -> report.memberIds().stream().noneMatch(winners::contains))
                .flatMap(report -> Stream.concat(report.memberIds().stream(), formerIds(report, kept)))
                .filter(id -> !winners.contains(id))
                .collect(Collectors.toSet());
        long latest = all.stream()
                .flatMap(report -> report.decision().stream())
                .mapToLong(Decision::sequence)
                .max()
                .orElse(0);
        Set<Long> forks = keptSide.stream()
                .flatMap(report -> report.forks().stream())
                .map(Fork::id)
                .collect(Collectors.toSet());
        return new Decision(
                own.nodeId().orElseThrow(),
                latest + 1,
                winners,
                leavers,
                Optional.empty(),
                forks,
                kept.side().isEmpty());
    }

    /** Returns the IDs under which the kept side still lists a host that has since joined the other side. */
    private static Stream<String> formerIds(ManagerReport leaver, ManagerReport kept) {
        return kept.members().stream()
                .filter(member -> member.endpoint().filter(leaver::isFromHostAt).isPresent())
                .map(Manager::id);
    }

    /**
     * Returns whether the report keeps the chosen host from forcing: it shows a leader of the old cluster, which still
     * counts that host as a member, and so does not yield.
     */
    public boolean isPreventedBy(ManagerReport report, ManagerReport kept) {
        return forces
                && !report.isFromAnyOf(leavers)
                && kept.forks().stream().anyMatch(fork -> fork.isRival(report, kept));
    }

    public boolean isByOperator() {
        return sequence > 0;
    }

    /** Returns whether a leaver's Docker has replied with the winners' view of the Swarm instead of its own. */
    public boolean isForwarded(SwarmSnapshot snapshot) {
        return snapshot.nodeId().filter(leavers::contains).isPresent()
                && snapshot.managers().stream().map(Manager::id).anyMatch(winners::contains);
    }

    /** Returns whether this decision replaces the other. If two operators decide at once, the node ID breaks the tie. */
    boolean overrides(Decision other) {
        return sequence == other.sequence
                ? isByOperator() && decidedBy.compareTo(other.decidedBy) < 0
                : sequence > other.sequence;
    }

    /** Returns whether the leavers' side has been changed since an automatic decision, according to the report. */
    boolean isOutdatedBy(ManagerReport report) {
        return leaversDigest.isPresent()
                && report.isFromAnyOf(leavers)
                && report.side().isPresent()
                && (!leavers.containsAll(report.memberIds())
                        || report.side()
                                .flatMap(ManagerReport.Side::contents)
                                .filter(contents -> contents.digest() != leaversDigest.get())
                                .isPresent());
    }
}
