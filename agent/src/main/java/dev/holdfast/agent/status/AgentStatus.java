package dev.holdfast.agent.status;

import dev.holdfast.agent.http.HttpRefusal;
import dev.holdfast.agent.notify.HookCounters;
import dev.holdfast.agent.track.TrackerEffect;
import dev.holdfast.agent.track.TrackerStatus;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A snapshot of the whole agent.
 *
 * @param node this host's name among the agents
 * @param version the program's version
 * @param configuration the configuration in use
 * @param instances in the order of the configuration
 * @param vrrp the state of the engine and the sync groups
 * @param strayRejects refused datagrams that belong to no instance, by interface
 * @param trackers every running tracker
 * @param hooks the results of the hooks
 * @param swarm empty if the Swarm is not watched
 * @param peers the channel to the other agents
 * @param alerts what became of the messages
 * @param settings the shared settings as this host uses them
 * @param maintenance the hosts that are out of service
 * @param process the agent's own counters
 * @param serviceRouters those of the allowed addresses
 */
public record AgentStatus(
        String node,
        String version,
        Configuration configuration,
        List<Instance> instances,
        EngineStatus vrrp,
        Map<String, Map<RejectReason, Long>> strayRejects,
        List<TrackerStatus> trackers,
        HookCounters.Totals hooks,
        Optional<Healing> swarm,
        PeersStatus peers,
        AlertStatus alerts,
        List<SettingStatus> settings,
        MaintenanceStatus maintenance,
        ProcessCounters process,
        List<InstanceStatus> serviceRouters) {
    /** Copies the collections. */
    public AgentStatus {
        instances = List.copyOf(instances);
        strayRejects = Map.copyOf(strayRejects);
        trackers = List.copyOf(trackers);
    }

    /** {@return the addresses that labels may name} */
    public List<ServiceAddress> serviceAddresses() {
        return swarm.map(healing -> ServiceAddress.all(healing.round().world())).orElse(List.of());
    }

    /**
     * The configuration in use.
     *
     * @param file where it was read
     * @param warnings the warnings of {@code check}
     * @param refused the first fault of a newer file that is not used
     */
    public record Configuration(String file, List<ConfigWarning> warnings, Optional<String> refused) {
        /** Copies the list. */
        public Configuration {
            warnings = List.copyOf(warnings);
        }
    }

    /**
     * One virtual router and what it tracks.
     *
     * @param vrrp the status from the VRRP engine
     * @param trackers in the order of the configuration
     */
    public record Instance(InstanceStatus vrrp, List<TrackerEffect> trackers) {
        /** Copies the list. */
        public Instance {
            trackers = List.copyOf(trackers);
        }
    }

    /**
     * The agent's own counters since its start.
     *
     * @param reloads configurations applied
     * @param reloadsRefused configurations that were wrong and changed nothing
     * @param logLinesDropped log lines that nobody read in time
     * @param fifoEventsLost transitions that nobody read from the FIFO in time
     * @param httpOpen whether HTTP listens
     * @param httpRefusals HTTP clients that did not get what they asked for, by reason; absent is zero
     * @param failingTasks the periodic tasks whose last run threw an exception
     */
    public record ProcessCounters(
            long reloads,
            long reloadsRefused,
            long logLinesDropped,
            long fifoEventsLost,

            boolean httpOpen,
            Map<HttpRefusal, Long> httpRefusals,
            List<String> failingTasks) {
        /** Copies the map. */
        public ProcessCounters {
            httpRefusals = Map.copyOf(httpRefusals);
        }
    }

    /** Healing at one moment, with its counters since the start. */
    public record Healing(Round round, Map<Journal.Outcome, Long> calls, Map<Reason, Long> refusals) {
        /** {@return how often an action has succeeded, and how often failed} */
        public Map<Result, Long> results(Action action) {
            return Stream.of(Result.SUCCESS, Result.FAILURE)
                    .collect(Collectors.toMap(
                            result -> result, result -> calls.getOrDefault(new Journal.Outcome(action, result), 0L)));
        }
    }
}
