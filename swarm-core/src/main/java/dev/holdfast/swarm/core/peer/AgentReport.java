package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An agent's report about itself.
 *
 * @param agent its name ({@code holdfast.node}), unique among the agents
 * @param master whether it holds a virtual address
 * @param state its Swarm state; null before its first poll, or if it does not watch one
 * @param stateMillis how long it has been in that state, in milliseconds
 * @param nodeId its node id in the Swarm, empty if none
 * @param nodeAddress the address the Swarm knows that node by
 * @param clusterId empty if not known
 * @param leaderId the node id of the leader it sees, empty without one
 * @param stateVersion how new its copy of the cluster is
 * @param observeOnly whether it only says what it would do
 * @param runningServices the ids of the services that have a container on its host; null if not reported, e.g. by a manager with a leader
 * @param intent what it is doing to the cluster, or has just done; the others wait for it
 * @param dataLocations by service id, where the containers on its host keep their data; null if not known
 * @param blocker why it could not heal now; null if it could
 * @param foreignForce the last one that it knows of
 * @param lastLogIndex the last raft index on its disk; 0 if not known, and unless its leader is lost
 */
public record AgentReport(
        String agent,
        boolean master,
        @Nullable SwarmState state,
        long stateMillis,
        String nodeId,
        String nodeAddress,
        String clusterId,
        String leaderId,
        StateVersion stateVersion,
        boolean observeOnly,
        @Nullable Set<String> runningServices,
        @Nullable Action intent,
        AddressReport serving,
        @Nullable Map<String, DataLocation> dataLocations,
        @Nullable Reason blocker,
        @Nullable ForeignForce foreignForce,
        ForceReport forces,
        long lastLogIndex) {

    /** A host with more services does not list them. */
    public static final int MAX_SERVICES = 200;

    /** The report must fit one message. Local data is listed first. */
    private static final int MAX_DATA_LOCATIONS = 60;

    public AgentReport {
        dataLocations = dataLocations == null
                ? null
                : dataLocations.entrySet().stream()
                        .sorted(Map.Entry.<String, DataLocation>comparingByValue()
                                .reversed()
                                .thenComparing(Map.Entry.comparingByKey()))
                        .limit(MAX_DATA_LOCATIONS)
                        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
        runningServices = runningServices == null || runningServices.size() > MAX_SERVICES ? null : runningServices;
    }

    public boolean seesLeader() {
        return state == SwarmState.HAS_LEADER;
    }

    /** {@return whether its manager runs and has no leader, or can't tell for a moment} */
    public boolean runsWithoutLeader() {
        return state == SwarmState.NO_LEADER || state == SwarmState.ELECTING || state == SwarmState.STARTING;
    }

    /** {@return whether it may heal because it holds a virtual address} */
    public boolean mayHeal() {
        return master && !observeOnly && blocker == null;
    }
}
