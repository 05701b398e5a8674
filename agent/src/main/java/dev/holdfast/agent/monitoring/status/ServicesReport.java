package dev.holdfast.agent.monitoring.status;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.services.ServiceHealth;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The state of the Swarm's services in a {@link SwarmReport}. While the Swarm has a leader, it has the results
 * of the healer's service checks. Without a leader Docker cannot list tasks, so it has the healer's estimate of
 * the outage. Long lists are truncated.
 *
 * @param known whether the state could be determined
 * @param text a summary for operators
 * @param missing the services that lack tasks
 */
public record ServicesReport(
        boolean known,
        String text,
        List<String> missing,
        @JsonUnwrapped OutageEstimate outage,
        @JsonUnwrapped Checks checks) {

    /**
     * The details for a Swarm without a leader; see {@link Outage}.
     *
     * @param running the number of services that are still running
     * @param localContainers the number of service containers on this host, which a forced new cluster would stop
     * @param expectedBack the unreachable managers that are expected to return, each with the reason
     * @param degraded the services that still run, but have lost replicas
     */
    @JsonInclude(NON_ABSENT)
    public record OutageEstimate(
            Optional<Integer> running,
            Optional<Integer> localContainers,
            List<String> expectedBack,
            List<String> degraded) {
        static final OutageEstimate EMPTY =
                new OutageEstimate(Optional.empty(), Optional.empty(), List.of(), List.of());
    }

    /**
     * The details for a Swarm with a leader; see {@link ServiceHealth}.
     *
     * @param total the number of services
     * @param networkUp whether this node's part of the overlay networks works
     * @param notChecked descriptions of what could not be checked
     * @param faults descriptions of the checks that have not passed
     * @param failed whether at least one fault is confirmed; a new leader may not have reached all nodes yet
     * @param repair the healer's plan for restoring the services, if it has one
     */
    @JsonInclude(NON_ABSENT)
    public record Checks(
            Optional<Integer> total,
            Optional<Boolean> networkUp,
            Optional<Instant> checkedAt,
            List<String> notChecked,
            Optional<List<String>> faults,
            boolean failed,
            Optional<String> repair) {
        static final Checks EMPTY = new Checks(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                /* failed= */ false,
                Optional.empty());
    }

    static ServicesReport of(ServiceHealth health, Plan repairPlan) {
        List<String> faults =
                Excerpt.of(health.faults().stream().map(CheckResult::text).toList());
        boolean failed = health.faults().stream().anyMatch(fault -> fault.state() == CheckResult.State.FAILED);
        Optional<String> repair = repairPlan instanceof Plan.Nothing
                ? Optional.empty()
                : Optional.of(repairPlan.kind() + ": " + repairPlan.explanation());
        Checks checks = new Checks(
                Optional.of(health.services()),
                Optional.of(health.isNetworkUp()),
                health.checkedAt(),
                Excerpt.of(health.notChecked()),
                Optional.of(faults),
                failed,
                repair);
        return new ServicesReport(
                health.isKnown(),
                health.text(),
                Excerpt.of(health.describeMissingTasks()),
                OutageEstimate.EMPTY,
                checks);
    }

    static ServicesReport of(Outage outage) {
        OutageEstimate estimate = new OutageEstimate(
                Optional.of(outage.runningServices()),
                outage.localContainers(),
                outage.expectedBack(),
                Excerpt.of(outage.degradedServices()));
        return new ServicesReport(
                outage.known(), outage.describe(), Excerpt.of(outage.stoppedServices()), estimate, Checks.EMPTY);
    }
}
