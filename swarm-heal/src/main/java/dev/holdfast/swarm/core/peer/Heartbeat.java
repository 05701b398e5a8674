package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.AddressClash;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.LocalVolume;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The report that each agent sends to all other agents every second. Agents use it to decide which host recovers the
 * Swarm, and which host should own each VIP. It has only the facts for those decisions: the status that operators see
 * is a separate message, which no automatic decision depends on.
 *
 * @param agent the agent's unique name, from {@code holdfast.node}
 * @param master whether the agent is the VRRP MASTER of a VIP
 * @param serving how well the host can serve each VIP
 */
public record Heartbeat(
        String agent,
        boolean master,
        SwarmStatus swarm,
        Containers containers,
        Healing healing,
        AddressReport serving) {

    /**
     * The agent's Swarm node, as its Docker daemon reports it.
     *
     * @param state the node's state; empty if the agent has no recent poll of Docker
     * @param stateMillis how long the node has been in that state
     * @param nodeId the node's ID; empty outside a Swarm
     * @param nodeAddress the node's address in the Swarm; empty outside a Swarm
     * @param clusterId the ID of the node's cluster; empty until Docker has reported it
     * @param leaderId the node ID of the leader, if the node sees one
     * @param stateVersion the version of the node's Raft state
     * @param lastLogIndex the last index in the Raft log on disk; empty unless the leader is lost and the log is readable
     */
    public record SwarmStatus(
            Optional<SwarmState> state,
            long stateMillis,
            Optional<String> nodeId,
            Optional<String> nodeAddress,
            Optional<String> clusterId,
            Optional<String> leaderId,
            StateVersion stateVersion,
            Optional<Long> lastLogIndex) {
        /** The status before the first poll of Docker. */
        public static final SwarmStatus INITIAL = new SwarmStatus(
                /* state= */ Optional.empty(),
                /* stateMillis= */ 0,
                /* nodeId= */ Optional.empty(),
                /* nodeAddress= */ Optional.empty(),
                /* clusterId= */ Optional.empty(),
                /* leaderId= */ Optional.empty(),
                StateVersion.INITIAL,
                /* lastLogIndex= */ Optional.empty());
    }

    /**
     * The task containers on the agent's host. The constructor caps the size of each collection, so that a report fits
     * into one message.
     *
     * @param runningServices the IDs of the services that have a container on the host. A manager with a leader omits
     *     them, because Swarm's task list has the same information, unless Holdfast has drained its node or another
     *     host has a quarantine. They are also omitted if there are more than {@link #MAX_SERVICES}
     * @param dataLocations where the containers store their data, by service ID, if that is known
     * @param sharedVolumes the old containers that use, or have recently used, the data of their service's next task
     * @param unreadyTasks the IDs of the tasks whose containers have a health check and are not passing it
     * @param standaloneData the {@linkplain SwarmService#dataKey keys} of the local data that the running standalone
     *     containers can write to, if that is known
     * @param volumes the named volumes that the task containers use on local disks, if that is known
     * @param addressClashes the tasks, on any host, whose overlay address has another owner as seen
     *     from this host; empty except during a split-brain
     */
    public record Containers(
            Optional<Set<String>> runningServices,
            Optional<Map<String, DataLocation>> dataLocations,
            Set<SharedVolume> sharedVolumes,
            Set<String> unreadyTasks,
            Optional<Set<String>> standaloneData,
            Optional<Set<LocalVolume>> volumes,
            Optional<Set<AddressClash>> addressClashes) {
        public static final Containers EMPTY = new Containers(
                Optional.empty(),
                Optional.empty(),
                Set.of(),
                Set.of(),
                Optional.empty(),
                Optional.empty(),
                /* addressClashes= */ Optional.empty());
        public static final int MAX_SERVICES = 200;
        public static final int MAX_DATA_LOCATIONS = 60;
        private static final int MAX_SHARED_VOLUMES = 20;
        private static final int MAX_UNREADY_TASKS = 20;
        private static final int MAX_ADDRESS_CLASHES = 3;
        private static final int MAX_STANDALONE_DATA = 100;

        public Containers {
            runningServices = runningServices.filter(ids -> ids.size() <= MAX_SERVICES);
            dataLocations = dataLocations.map(Containers::truncate);
            sharedVolumes = sharedVolumes.stream()
                    .sorted(Comparator.comparing(SharedVolume::state).thenComparing(SharedVolume::containerId))
                    .limit(MAX_SHARED_VOLUMES)
                    .collect(Collectors.toSet());
            unreadyTasks =
                    unreadyTasks.stream().sorted().limit(MAX_UNREADY_TASKS).collect(Collectors.toSet());
            addressClashes = addressClashes.map(all -> all.stream()
                    .sorted(Comparator.comparing(AddressClash::taskId))
                    .limit(MAX_ADDRESS_CLASHES)
                    .collect(Collectors.toSet()));
            standaloneData = standaloneData.filter(keys -> keys.size() <= MAX_STANDALONE_DATA);
            volumes = volumes.map(all -> all.stream()
                    .sorted(Comparator.comparing(LocalVolume::serviceId).thenComparing(LocalVolume::key))
                    .limit(MAX_DATA_LOCATIONS)
                    .collect(Collectors.toSet()));
        }

        /** Limits the number of entries, dropping shared data before local data. */
        private static Map<String, DataLocation> truncate(Map<String, DataLocation> locations) {
            Comparator<Map.Entry<String, DataLocation>> localFirst =
                    Comparator.comparingInt(entry -> rank(entry.getValue()));
            return locations.entrySet().stream()
                    .sorted(localFirst.thenComparing(Map.Entry.comparingByKey()))
                    .limit(MAX_DATA_LOCATIONS)
                    .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
        }

        private static int rank(DataLocation location) {
            return switch (location) {
                case LOCAL -> 0;
                case SHARED -> 1;
                case NONE -> 2;
            };
        }
    }

    /**
     * The state of self-healing on the agent.
     *
     * @param policy the agent's policy, which can differ from host to host
     * @param intent the cluster-wide action that the agent is running or has just run. The other agents postpone their
     *     own cluster-wide actions meanwhile
     * @param blocker the reason, if any, why the agent would be unable to recover a lost quorum
     * @param foreignForce the last known forced recovery that was not performed by an agent
     * @param forces the agent's own last forced recovery, and its quarantine
     * @param clearedForRestart the IDs of the nodes that this manager has paused or drained for a restart of Docker,
     *     and that may restart now
     * @param needsRestart whether this node is asking to be drained, so that it can restart a Docker daemon that has
     *     dropped out of the gossip
     * @param activatedWorkers the IDs of the workers that this manager has recently seen start to accept tasks. A worker
     *     cannot read its own availability
     */
    public record Healing(
            RecoveryPolicy policy,
            Optional<Action> intent,
            Optional<Reason> blocker,
            Optional<ForeignForce> foreignForce,
            ForceReport forces,
            Set<String> clearedForRestart,
            boolean needsRestart,
            Optional<Set<String>> activatedWorkers) {
        public static final int MAX_ACTIVATED_WORKERS = 8;

        public static final Healing INITIAL = new Healing(
                RecoveryPolicy.GUARDED,
                /* intent= */ Optional.empty(),
                /* blocker= */ Optional.empty(),
                /* foreignForce= */ Optional.empty(),
                ForceReport.EMPTY,
                /* clearedForRestart= */ Set.of(),
                /* needsRestart= */ false,
                /* activatedWorkers= */ Optional.empty());
    }

    /** Returns the placeholder for a report that cannot be decoded. It only shows that the agent is alive. */
    public static Heartbeat notUnderstood(String agent) {
        Healing blocked = new Healing(
                RecoveryPolicy.GUARDED,
                /* intent= */ Optional.empty(),
                Optional.of(Reason.AGENT_INCOMPATIBLE),
                /* foreignForce= */ Optional.empty(),
                ForceReport.EMPTY,
                /* clearedForRestart= */ Set.of(),
                /* needsRestart= */ false,
                /* activatedWorkers= */ Optional.empty());
        return new Heartbeat(
                agent, /* master= */ false, SwarmStatus.INITIAL, Containers.EMPTY, blocked, AddressReport.EMPTY);
    }

    public boolean isUnderstood() {
        return !healing.blocker().equals(Optional.of(Reason.AGENT_INCOMPATIBLE));
    }

    public Optional<String> nodeId() {
        return swarm.nodeId();
    }

    public boolean isFromNode(String id) {
        return nodeId().equals(Optional.of(id));
    }

    public StateVersion stateVersion() {
        return swarm.stateVersion();
    }

    /** Returns whether the agent's node is known to be in the given state. */
    public boolean isIn(SwarmState state) {
        return swarm.state().equals(Optional.of(state));
    }

    /** Returns whether the agent has Swarm support, but no recent answer from Docker, as is common after a boot. */
    public boolean awaitsDocker() {
        // Only an agent with Swarm support reports the phase of its quarantine.
        return swarm.state().isEmpty() && healing.forces().quarantine().isPresent();
    }

    public boolean seesLeader() {
        return isIn(SwarmState.HAS_LEADER);
    }

    /** Returns whether the agent's manager is running, but has no leader or does not know yet whether it has one. */
    public boolean runsWithoutLeader() {
        return isIn(SwarmState.NO_LEADER) || isIn(SwarmState.ELECTING) || isIn(SwarmState.STARTING);
    }

    /** Returns whether the agent's Docker daemon is down or its node is broken. */
    public boolean isOutOfOrder() {
        return swarm.state().filter(SwarmState::isOutOfOrder).isPresent();
    }

    /** Returns whether the agent is a MASTER that is allowed and able to force a new cluster by itself. */
    public boolean mayHeal() {
        return master
                && healing.policy().forcesAutomatically()
                && healing.blocker().isEmpty();
    }
}
