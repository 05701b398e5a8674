package dev.holdfast.lab.chaos;

import dev.holdfast.lab.chaos.ChaosCluster.Disturbance;
import dev.holdfast.lab.chaos.Step.Verb;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The facts by which a {@link KnownFault} is recognized, from the whole life of the cluster.
 *
 * @param operations the operations in each host's journal
 * @param alerted whether a critical alert with this key was sent. Without Holdfast, it is true for every key
 */
record Evidence(
        List<Disturbance> disturbances,
        Map<String, List<JournalEntry>> operations,
        List<QuarantineEnd> quarantineEnds,
        Predicate<String> alerted,
        Set<Symptom> symptoms) {

    private static final Set<Verb> DEPARTURES =
            Set.of(Verb.OFF, Verb.SHUTDOWN, Verb.CUT, Verb.UNPLUG, Verb.PAUSE, Verb.PARTITION);
    private static final Set<Verb> RETURNS = Set.of(Verb.ON, Verb.MEND, Verb.PLUG, Verb.RESUME, Verb.REUNITE);

    /** The agent on this host has stopped blocking the managers that a forced recovery left behind. */
    record QuarantineEnd(String host, Instant at) {}

    /** A defect in Docker's state at the end of an episode. Services are named as in the stack file. */
    sealed interface Symptom {}

    /** The host has logged that it could not add a forwarding entry, and lacks the one for a task of the service. */
    record LostForwardingEntry(String host, String service) implements Symptom {}

    /** The standalone container, which started at the given time, has an overlay address of the service. */
    record DuplicateAddress(String service, Instant startedAt) implements Symptom {}

    /** Docker refuses to start the container because its port is allocated, although no container publishes it. */
    record LeakedPort(String host, String container) implements Symptom {}

    <T extends Symptom> List<T> symptomsOf(Class<T> type) {
        return symptoms.stream().filter(type::isInstance).map(type::cast).toList();
    }

    /** Returns when each deploy in this interval began. */
    List<Instant> deploysBetween(Instant from, Instant to) {
        return disturbances.stream()
                .filter(disturbance -> disturbance.step().verb() == Verb.DEPLOY)
                .map(Disturbance::at)
                .filter(at -> at.isAfter(from) && at.isBefore(to))
                .toList();
    }

    /** Returns whether the host was off, suspended or disconnected at some point in this interval. */
    boolean wasAway(String host, Instant from, Instant to) {
        boolean away = false;
        for (Disturbance disturbance : disturbances) {
            Step step = disturbance.step();
            if (disturbance.at().isAfter(to) || !step.arguments().contains(host)) {
                continue;
            }
            if (DEPARTURES.contains(step.verb())) {
                away = true;
            } else if (RETURNS.contains(step.verb())) {
                away = disturbance.at().isAfter(from);
            }
        }
        return away;
    }

    /** Returns whether a partition separated the two hosts throughout this interval. */
    boolean wereSeparated(String first, String second, Instant from, Instant to) {
        return findLatest(Set.of(Verb.PARTITION, Verb.REUNITE), to)
                .filter(latest -> latest.at().isBefore(from) && separates(latest, first, second))
                .isPresent();
    }

    /** Returns whether the latest partition before this time had separated the two hosts, and had ended. */
    boolean wereReunited(String first, String second, Instant at) {
        return !wereSeparated(first, second, at, at)
                && findLatest(Set.of(Verb.PARTITION), at)
                        .filter(partition -> separates(partition, first, second))
                        .isPresent();
    }

    private Optional<Disturbance> findLatest(Set<Verb> verbs, Instant before) {
        return disturbances.reversed().stream()
                .filter(disturbance -> disturbance.at().isBefore(before)
                        && verbs.contains(disturbance.step().verb()))
                .findFirst();
    }

    private static boolean separates(Disturbance partition, String first, String second) {
        List<String> side = partition.step().arguments();
        return side.contains(first) != side.contains(second);
    }

    /** Returns whether an agent on the host's side of any partition had pinned the service, and not unpinned it. */
    boolean wasPinned(String service, String host, Instant at) {
        return operationsOnSideOf(host, at)
                .filter(operation ->
                        operation.begun().isBefore(at) && (operation.pinned(service) || operation.unpinned(service)))
                .max(Comparator.comparing(JournalEntry::begun))
                .filter(latest -> latest.pinned(service))
                .isPresent();
    }

    /** Returns the first pin of the service after this time, on the host's side of any partition. */
    Optional<JournalEntry> findNextPin(String service, String host, Instant after) {
        return operationsOnSideOf(host, after)
                .filter(operation -> operation.begun().isAfter(after) && operation.pinned(service))
                .min(Comparator.comparing(JournalEntry::begun));
    }

    /** Leaves out the operations that a partition kept from the host, from their beginning until the given time. */
    private Stream<JournalEntry> operationsOnSideOf(String host, Instant at) {
        return operations.entrySet().stream()
                .flatMap(journal -> journal.getValue().stream()
                        .filter(operation -> !wereSeparated(journal.getKey(), host, operation.begun(), at)));
    }

    /** Returns whether one of these verbs was performed on the host in this interval. */
    boolean wasDisturbed(String host, Set<Verb> verbs, Instant from, Instant to) {
        return disturbances.stream()
                .filter(disturbance ->
                        disturbance.at().isAfter(from) && disturbance.at().isBefore(to))
                .map(Disturbance::step)
                .anyMatch(
                        step -> verbs.contains(step.verb()) && step.arguments().contains(host));
    }
}
