package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.services.ServiceHealth;
import java.util.List;

/**
 * The state of the Swarm's services in a {@link SwarmReport}. Their faults are reported separately, as findings.
 * Without a leader Docker cannot list tasks, so this is an estimate of the {@link Outage}. Long lists are truncated.
 *
 * @param text a summary for operators
 * @param missing the services that lack tasks
 * @param degraded without a leader, the services that still run but have lost replicas
 * @param notChecked descriptions of what could not be checked
 */
public record ServicesReport(String text, List<String> missing, List<String> degraded, List<String> notChecked) {

    static ServicesReport of(ServiceHealth health) {
        return new ServicesReport(
                health.text(), Excerpt.of(health.describeMissingTasks()), List.of(), Excerpt.of(health.notChecked()));
    }

    static ServicesReport of(Outage outage) {
        return new ServicesReport(
                outage.describeServices(),
                Excerpt.of(outage.stoppedServices()),
                Excerpt.of(outage.degradedServices()),
                List.of());
    }
}
