package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Compares this node's side with a rival, a side that has another leader. As in a three-way merge, an object that
 * differs was changed by whichever side no longer matches their common baseline.
 *
 * @param differences the objects that differ, for display
 * @param splitServices the stateful services that run on a different host on each side
 */
record Comparison(ManagerReport rival, Verdict verdict, List<String> differences, List<String> splitServices) {

    /** Which side can be discarded without a loss. */
    enum Verdict {
        /** This side has no change that the rival lacks. */
        YIELD,
        /** The rival has no change that this side lacks. */
        KEEP,
        CONFLICT,
        /** One side has no leader, or has not listed its contents yet. */
        UNKNOWN
    }

    private record Changes(boolean own, boolean rival, List<String> objects) {
        Changes withRoles(List<String> ours, List<String> theirs) {
            return new Changes(
                    own || !ours.isEmpty(),
                    rival || !theirs.isEmpty(),
                    Stream.of(objects, ours, theirs).flatMap(List::stream).toList());
        }
    }

    /** Compares the sides, given this host's forks that have left a manager of the rival behind. */
    static Comparison of(ManagerReport own, ManagerReport rival, List<Fork> forks) {
        Optional<SwarmContents> ours = own.side().flatMap(ManagerReport.Side::contents);
        Optional<SwarmContents> theirs = rival.side().flatMap(ManagerReport.Side::contents);
        if (ours.isEmpty() || theirs.isEmpty()) {
            return new Comparison(rival, Verdict.UNKNOWN, List.of(), List.of());
        }
        List<Fork> rivalForks = forksAgainst(own, rival);
        Changes changes = findChanges(ours.get(), theirs.get(), findBaseline(own, rival, forks))
                .withRoles(
                        findRoleChanges(own, forks, rival, rivalForks), findRoleChanges(rival, rivalForks, own, forks));
        List<String> split =
                findSplitServices(own.side().orElseThrow(), rival.side().orElseThrow());
        Verdict verdict;
        if (!split.isEmpty() || (changes.own() && changes.rival())) {
            verdict = Verdict.CONFLICT;
        } else if (changes.own() || changes.rival()) {
            verdict = changes.own() ? Verdict.KEEP : Verdict.YIELD;
        } else {
            boolean bothForced = !forksAgainst(own, rival).isEmpty();
            boolean hasSmallerId = Collections.min(own.memberIds()).compareTo(Collections.min(rival.memberIds())) < 0;
            verdict = bothForced && hasSmallerId ? Verdict.KEEP : Verdict.YIELD;
        }
        return new Comparison(rival, verdict, changes.objects(), split);
    }

    /** Returns the hosts that one side has promoted or demoted. The contents omit roles, which a rejoin changes too. */
    private static List<String> findRoleChanges(
            ManagerReport side, List<Fork> forks, ManagerReport other, List<Fork> otherForks) {
        List<Fork> all = Stream.concat(forks.stream(), otherForks.stream()).toList();
        Stream<String> promoted = side.members().stream()
                .filter(member -> other.members().stream()
                        .noneMatch(known -> known.endpoint().equals(member.endpoint())))
                .filter(member -> all.stream().noneMatch(fork -> fork.includes(member)))
                .map(Manager::name);
        Stream<String> demoted = forks.isEmpty()
                ? findMissingInOldCluster(side, otherForks.getFirst(), other)
                : forks.getLast().managers().stream()
                        .filter(old -> old.status() == OldManager.Status.MERGED && !side.hasMember(old))
                        .map(OldManager::host);
        return Stream.concat(promoted, demoted).map(host -> "manager " + host).toList();
    }

    /** A cluster that has not been forced loses a member only through a demotion. */
    private static Stream<String> findMissingInOldCluster(ManagerReport old, Fork fork, ManagerReport forced) {
        Stream<String> forcer = forced.members().stream()
                .filter(member ->
                        member.id().equals(fork.forcerId()) && !old.memberIds().contains(member.id()))
                .map(Manager::name);
        return Stream.concat(
                forcer,
                fork.managers().stream()
                        .filter(manager -> !old.hasMember(manager))
                        .map(OldManager::host));
    }

    /** Returns the rival's forks that have left a manager of this side behind. */
    static List<Fork> forksAgainst(ManagerReport own, ManagerReport rival) {
        return rival.forks().stream().filter(fork -> fork.concerns(own)).toList();
    }

    /**
     * Returns the contents from which both sides descend, if they are known. If both have forced, the earlier fork has
     * them. The later one may include changes that the other side has merely missed.
     */
    private static Optional<SwarmContents> findBaseline(ManagerReport own, ManagerReport rival, List<Fork> forks) {
        List<Fork> theirs = forksAgainst(own, rival);
        boolean isOldCluster = rival.isEvictableBy(own)
                || (rival.members().size() > 1
                        && rival.epoch() < forks.getFirst().epoch());
        List<Fork> all = Stream.concat(forks.stream(), theirs.stream()).toList();
        // A rival that was forced by hand, or by an agent that kept no record, may stem from any earlier state.
        if ((theirs.isEmpty() && !isOldCluster)
                || (all.size() > 1
                        && all.stream().anyMatch(fork -> fork.logEnd().isEmpty()))) {
            return Optional.empty();
        }
        Comparator<Fork> earliestFirst = Comparator.comparing(
                        (Fork fork) -> fork.logEnd().orElse(new LogPosition(0, 0)))
                .thenComparingLong(Fork::id);
        return Collections.min(all, earliestFirst).baseline();
    }

    private static Changes findChanges(SwarmContents ours, SwarmContents theirs, Optional<SwarmContents> baseline) {
        if (ours.digest() == theirs.digest()) {
            return new Changes(/* own= */ false, /* rival= */ false, List.of());
        }
        Optional<Map<String, Long>> base = baseline.flatMap(SwarmContents::objects);
        List<String> objects = new ArrayList<>();
        if (ours.objects().isPresent() && theirs.objects().isPresent()) {
            objects.addAll(
                    findDifferences(ours.objects().get(), theirs.objects().get()));
            if (base.isPresent()) {
                return new Changes(
                        !Collections.disjoint(findDifferences(ours.objects().get(), base.get()), objects),
                        !Collections.disjoint(findDifferences(theirs.objects().get(), base.get()), objects),
                        objects);
            }
        }
        return new Changes(!matches(ours, baseline), !matches(theirs, baseline), objects);
    }

    private static boolean matches(SwarmContents contents, Optional<SwarmContents> baseline) {
        return baseline.filter(base -> base.digest() == contents.digest()).isPresent();
    }

    private static SortedSet<String> findDifferences(Map<String, Long> first, Map<String, Long> second) {
        SortedSet<String> names = new TreeSet<>(first.keySet());
        names.addAll(second.keySet());
        names.removeIf(name -> Objects.equals(first.get(name), second.get(name)));
        return names;
    }

    /** Finds the services that run on more hosts than they have replicas, and so have two copies of their data. */
    private static List<String> findSplitServices(ManagerReport.Side ours, ManagerReport.Side theirs) {
        SortedSet<String> split = new TreeSet<>();
        ours.stateful().forEach((name, here) -> {
            ManagerReport.Replicas there = theirs.stateful().get(name);
            if (there != null) {
                Set<String> hosts = new HashSet<>(here.hosts());
                hosts.addAll(there.hosts());
                if (hosts.size() > Math.max(here.wanted(), there.wanted())) {
                    split.add(name);
                }
            }
        });
        return List.copyOf(split);
    }
}
