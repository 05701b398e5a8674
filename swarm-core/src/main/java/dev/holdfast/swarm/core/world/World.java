package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.Loss;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of everything that the healer knows. Rules, the gate and findings are pure functions of
 * it, and {@link #after} derives the next snapshot from an {@link Observation}.
 *
 * @param now the time of the snapshot
 * @param settings the configuration in effect
 * @param role whether this host is the VRRP MASTER, and what other agents have asked it to do
 * @param hosts the other agents and their latest reports
 * @param answers the latest result of each query
 * @param history the operations that this agent has executed
 * @param engine the Swarm state of the local Docker daemon
 * @param memory derived state that survives a restart of the agent
 * @param timers derived state that starts afresh with the agent
 */
public record World(
        Moment now,
        Settings settings,
        Role role,
        Hosts hosts,
        Answers answers,
        History history,
        Engine engine,
        Memory memory,
        Timers timers) {

    /** Returns the world of an agent that has just started. */
    public static World start(Moment now, Settings settings, Memory memory) {
        return new World(
                now,
                settings,
                Role.NONE,
                Hosts.NONE,
                Answers.NONE,
                History.EMPTY,
                new Engine(null, now, ""),
                memory,
                Timers.start(now, memory));
    }

    /** Returns the world after an observation. All state changes, including the start of timers, happen here. */
    public World after(Observation observation) {
        if (engine.knowsBetter(observation)) {
            return this;
        }
        Moment time = observation instanceof Observation.Tick tick ? tick.now() : now;
        World next = new World(
                time,
                settings.after(observation),
                role.after(observation, time),
                observation instanceof Observation.Tick tick ? tick.hosts() : hosts,
                answers.after(observation),
                observation instanceof Observation.Recorded(History.Entry entry) ? history.with(entry) : history,
                engine.after(observation),
                memory,
                timers);
        // The derived state is updated second, because it reads the components that were updated above.
        return new World(
                time,
                next.settings,
                next.role,
                next.hosts,
                next.answers,
                next.history,
                next.engine,
                memory.after(observation, next),
                timers.after(observation, next));
    }

    /** Returns how well this host can serve its virtual addresses. */
    public Following following() {
        return timers.following();
    }

    /** Returns the latest result of the query, or empty if none has arrived yet. */
    public <T> Optional<T> answer(Question<T> query) {
        return answers.to(query).map(Timed::value);
    }

    /** Returns the value from the latest Docker API reply, or empty if there is no reply or the call failed. */
    public <T> Optional<T> value(Question<ApiReply<T>> query) {
        return answer(query).orElse(null) instanceof ApiReply.Ok<T>(T value) ? Optional.of(value) : Optional.empty();
    }

    /** Returns whether every requested query has a result, however old. */
    public boolean knows(List<Need> requests) {
        return requests.isEmpty()
                || requests.stream()
                        .allMatch(request -> answer(request.question()).isPresent());
    }

    public boolean hasLeader() {
        return engine.is(SwarmState.HAS_LEADER);
    }

    /** Returns the Swarm's nodes, or an empty list without a leader. */
    public List<SwarmNode> nodes() {
        return engine.withLeader().map(SwarmSnapshot::nodes).orElse(List.of());
    }

    /** Returns the node with the given id among {@link #nodes}. */
    public Optional<SwarmNode> node(String id) {
        return engine.withLeader().flatMap(snapshot -> snapshot.node(id));
    }

    /** Returns the services and their tasks, if there is a leader and they have been listed. */
    public Optional<Workload> workload() {
        return hasLeader() ? value(new Question.Services()) : Optional.empty();
    }

    /** Returns the service containers on this host, or an empty list if Docker has not listed them. */
    public List<TaskContainer> containers() {
        return value(new Question.Containers()).orElse(List.of());
    }

    /** Returns the version of this node's Raft state. */
    public StateVersion version() {
        return memory.copy().version();
    }

    /** Returns whether the rate limit or a backoff blocks the operation, so that a rule can prefer another one. */
    public boolean isOverLimit(Call operation) {
        return history.overLimit(operation, now) != null;
    }

    /** Returns this node's id, if it has one. While Docker is down or broken, returns the last known id. */
    public String nodeId() {
        SwarmSnapshot snapshot = engine.snapshot();
        if (snapshot == null) {
            return "";
        }
        boolean idUnavailable = snapshot.nodeId().isEmpty() && SwarmState.isOutOfOrder(snapshot.state());
        return idUnavailable ? memory.known().nodeId() : snapshot.nodeId();
    }

    /** Returns the cluster's id and settings from when this node last had a leader, if it ever had one. */
    public @Nullable ClusterFacts cluster() {
        return memory.known().nodeId().equals(nodeId()) ? memory.known().cluster() : null;
    }

    /** Returns the id of the {@link #cluster}, if known. */
    public String clusterId() {
        ClusterFacts cluster = cluster();
        return cluster == null ? "" : cluster.id();
    }

    /** Returns the managers as listed by the current leader, else by the last leader, else by the local daemon. */
    public List<Manager> managers() {
        SwarmSnapshot snapshot = engine.snapshot();
        List<Manager> known = memory.known().managersFor(nodeId());
        return snapshot != null && (snapshot.state() == SwarmState.HAS_LEADER || known.isEmpty())
                ? snapshot.managers()
                : known;
    }

    /** Returns this node's entry in {@link #managers}. */
    public Optional<Manager> ownManager() {
        return managers().stream()
                .filter(manager -> manager.id().equals(nodeId()))
                .findFirst();
    }

    /** Returns the other managers, according to both the last leader and the local daemon. */
    public RaftMembership membership() {
        SwarmSnapshot snapshot = engine.snapshot();
        if (snapshot == null || snapshot.nodeId().isEmpty()) {
            return RaftMembership.UNKNOWN;
        }
        return RaftMembership.of(snapshot.nodeId(), memory.known().managersFor(snapshot.nodeId()), snapshot.managers());
    }

    /** Returns whether the agent runs at the address of another manager. An agent's own claim is not trusted. */
    public boolean isManagerAgent(String agent) {
        return Manager.endpoints(membership().others()).map(hosts::agentAt).anyMatch(agent::equals);
    }

    /** Returns whether the reporting agent's node belongs to this node's cluster. */
    public boolean isSameCluster(AgentReport report) {
        String ownClusterId = clusterId().isEmpty() ? memory.copy().clusterId() : clusterId();
        return (!ownClusterId.isEmpty() && ownClusterId.equals(report.clusterId())) || isOtherManager(report.nodeId());
    }

    /** Returns whether {@link #membership} contains the node, without the cost of building it. */
    private boolean isOtherManager(String id) {
        SwarmSnapshot snapshot = engine.snapshot();
        return snapshot != null
                && !snapshot.nodeId().isEmpty()
                && !snapshot.nodeId().equals(id)
                && Stream.concat(memory.known().managersFor(snapshot.nodeId()).stream(), snapshot.managers().stream())
                        .anyMatch(manager -> manager.id().equals(id));
    }

    /** Returns the reports younger than {@code maxAge} from all peers, including peers outside this cluster. */
    public List<AgentReport> heard(Duration maxAge) {
        return hosts.heardWithin(maxAge, now);
    }

    /** Returns the reports younger than {@code maxAge} from the peers in this node's cluster. */
    public List<AgentReport> agents(Duration maxAge) {
        List<AgentReport> reports = new ArrayList<>(heard(maxAge));
        reports.removeIf(report -> !isSameCluster(report));
        return reports;
    }

    /** Starts a simulation of what would happen if the given hosts, and with them the quorum, were lost now. */
    public Rehearsal without(Loss loss) {
        return Rehearsal.begin(this, loss);
    }
}
