package dev.holdfast.swarm.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.DataRisk;
import dev.holdfast.swarm.core.cluster.Excerpt;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The health of the services, as seen from this host.
 *
 * @param services how many should have tasks
 * @param faults the failed checks
 * @param notChecked what the last round of checks had to leave out, and why
 * @param portsElsewhere the ports in host mode whose service could run here, but runs only on other nodes
 * @param dataRisks the services that are not tied to the host with their data
 * @param checkedAt when that round ended; null before the first one
 */
public record ServiceHealth(
        int services,
        List<Fault> faults,
        List<String> notChecked,
        List<String> portsElsewhere,
        List<DataRisk> dataRisks,
        @Nullable Instant checkedAt) {

    static final String NOT_LISTED = "the engine does not list the services or their tasks, so nothing is checked";

    /**
     * A check that failed.
     *
     * @param sinceNanos since when it has failed, while nobody changed a service and no node came or went; on the
     *     healer's clock
     * @param seenNanos when it last failed, on the same clock
     */
    public record Fault(CheckResult check, long sinceNanos, long seenNanos) {}

    public ServiceHealth {
        faults = List.copyOf(faults);
    }

    public ServiceHealth(int services, List<Fault> faults) {
        this(services, faults, List.of(), List.of(), List.of(), null);
    }

    /** {@return whether anything was checked} */
    public boolean isKnown() {
        return !texts(CheckResult.Kind.NODE).contains(NOT_LISTED);
    }

    /** {@return the services with fewer running tasks than wanted, by name, with both numbers} */
    public List<String> missing() {
        return texts(CheckResult.Kind.TASKS);
    }

    /** {@return whether this node's part of the overlay networks is alive: without it no name is found, and no new task starts} */
    public boolean networkUp() {
        return texts(CheckResult.Kind.NETWORK).isEmpty();
    }

    List<String> texts(CheckResult.Kind kind) {
        return faults.stream()
                .map(Fault::check)
                .filter(check -> check.kind() == kind)
                .map(CheckResult::text)
                .toList();
    }

    /** {@return the number of reachability faults; excludes missing tasks and nodes} */
    public long unreached() {
        return faults.stream()
                .map(fault -> fault.check().kind())
                .filter(kind -> kind != CheckResult.Kind.TASKS && kind != CheckResult.Kind.NODE)
                .count();
    }

    /** {@return a summary for users} */
    public String text() {
        String found = faults.isEmpty()
                ? services == 0 ? "there are none" : "all run as wanted: " + services
                : Excerpt.join(
                        "; ",
                        faults.stream()
                                .map(fault -> fault.check().text())
                                .distinct()
                                .toList());
        return notChecked.isEmpty() ? found : found + "; " + Excerpt.join("; ", notChecked);
    }
}
