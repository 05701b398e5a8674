package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.HookCounters;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An in-process snapshot of all parts of the agent, from which the metrics, the {@link HostFindings} and the
 * serializable {@link HostReport} are derived.
 *
 * @param node this host's name in the cluster
 * @param version the version of Holdfast
 * @param configuration the configuration in use
 * @param instances the configured VRRP instances, in the order of the configuration
 * @param vrrp the state of the VRRP engine and the sync groups
 * @param strayRejects the numbers of rejected VRRP packets that belong to no instance, by interface and reason
 * @param trackers every running tracker (health check)
 * @param hooks the results of the notify hooks
 * @param healing the state of self-healing; empty if Swarm monitoring is off
 * @param peers the state of the channel to the other agents
 * @param alerts the delivery statistics of notifications
 * @param settings the cluster-wide settings as this host uses them
 * @param plannedWork the hosts whose absence is planned
 * @param process the agent's own counters
 * @param serviceRouters the VRRP instances that the agent has created for {@link #serviceAddresses()}
 */
public record AgentSnapshot(
        String node,
        String version,
        Configuration configuration,
        List<Instance> instances,
        EngineStatus vrrp,
        Map<String, Map<RejectReason, Long>> strayRejects,
        List<TrackerStatus> trackers,
        HookCounters.Totals hooks,
        Optional<HealerStatus> healing,
        PeersStatus peers,
        AlertStatus alerts,
        List<SettingStatus> settings,
        PlannedWork plannedWork,
        ProcessCounters process,
        List<InstanceStatus> serviceRouters) {

    /** Returns whether all interfaces that VRRP uses are down. */
    public boolean linkDown() {
        return !instances.isEmpty()
                && instances.stream().allMatch(instance -> instance.vrrp().reason() == TransitionReason.INTERFACE_DOWN);
    }

    /** Returns the VIPs that a Swarm service can claim with the label {@code holdfast.address}. */
    public List<ServiceAddress> serviceAddresses() {
        return healing.map(healing -> ServiceAddress.listAll(healing.round().world()))
                .orElse(List.of());
    }

    /**
     * The configuration in use.
     *
     * @param file the path of the configuration file; an empty string until the agent has applied a configuration
     * @param warnings the warnings that {@code holdfast check} prints for the file
     * @param reloadError the location of the first error in the file on disk, or the file that the latest reload has
     *     rejected
     * @param findings what is wrong with the saved settings, or with the way the agent's container was started
     */
    public record Configuration(
            String file, List<ConfigWarning> warnings, Optional<String> reloadError, List<Finding> findings) {
        public Configuration(String file, List<ConfigWarning> warnings, Optional<String> reloadError) {
            this(file, warnings, reloadError, List.of());
        }
    }

    /**
     * One VRRP instance and its trackers.
     *
     * @param vrrp the status from the VRRP engine
     * @param trackers the effect of each tracker on the instance, in the order of the configuration
     */
    public record Instance(InstanceStatus vrrp, List<TrackerEffect> trackers) {}

    /**
     * The agent's own counters since its start.
     *
     * @param reloads the number of successful configuration reloads
     * @param reloadsRefused the number of reloads that were rejected because the file was invalid
     * @param logLinesDropped the number of log lines dropped because the log's reader was too slow
     * @param httpOpen false if the HTTP port could not be opened
     * @param httpRefusals the numbers of rejected HTTP requests, by the label of the reason; a missing reason means
     *     zero
     * @param failingTasks the names of the periodic tasks whose last run threw an exception
     */
    public record ProcessCounters(
            long reloads,
            long reloadsRefused,
            long logLinesDropped,

            boolean httpOpen,
            Map<String, Long> httpRefusals,
            List<String> failingTasks) {}
}
