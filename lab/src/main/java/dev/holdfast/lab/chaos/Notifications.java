package dev.holdfast.lab.chaos;

import dev.holdfast.lab.chaos.ChaosCluster.Delivery;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/** Checks the notifications that the receiver has collected, in order of arrival. */
record Notifications(List<Delivery> deliveries) {

    /**
     * Describes the critical alerts that are open although they should have been resolved, and those that are missing.
     *
     * @param allowed the keys of the problems that may stay open
     * @param required the keys of the problems that must be open
     */
    List<Violation> findUnexpectedState(Set<String> allowed, Set<String> required) {
        Set<String> open = new TreeSet<>();
        for (Delivery delivery : deliveries) {
            delivery.message().resolved().forEach(open::remove);
            if (delivery.message().critical()) {
                open.addAll(delivery.message().firing());
            }
        }
        return Stream.<Violation>concat(
                        open.stream().filter(key -> !allowed.contains(key)).map(Violation.OpenAlert::new),
                        required.stream()
                                .filter(key -> !open.contains(key))
                                .sorted()
                                .map(key -> new Violation.Other("there is no open critical alert for " + key)))
                .toList();
    }

    /** Returns whether a critical alert has ever announced this problem. */
    boolean hasCriticalAlert(String key) {
        return deliveries.stream()
                .map(Delivery::message)
                .anyMatch(message -> message.critical() && message.firing().contains(key));
    }

    /**
     * Describes the alerts that were resolved after the given time, although their problem persisted at that moment.
     */
    List<String> findFalseResolutions(Instant since, BiPredicate<String, Instant> persisted) {
        return deliveries.stream()
                .filter(delivery -> delivery.at().isAfter(since))
                .flatMap(delivery -> delivery.message().resolved().stream()
                        .filter(key -> persisted.test(key, delivery.at()))
                        .map(key -> "%s was resolved at %s, although it persisted".formatted(key, delivery.at())))
                .toList();
    }
}
