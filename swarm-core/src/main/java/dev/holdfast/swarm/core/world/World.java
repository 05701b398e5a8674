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

/** All that this agent knows at one moment. Rules, the gate and findings read nothing else. Immutable. */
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

    /** {@return the world of an agent that has just started} */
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

    /** {@return the world after something has happened} This is the only place where a timer starts. */
    public World after(Observation seen) {
        if (engine.knowsBetter(seen)) {
            return this;
        }
        Moment time = seen instanceof Observation.Tick tick ? tick.now() : now;
        World next = new World(
                time,
                settings.after(seen),
                role.after(seen, time),
                seen instanceof Observation.Tick tick ? tick.hosts() : hosts,
                answers.after(seen),
                seen instanceof Observation.Recorded(History.Entry entry) ? history.with(entry) : history,
                engine.after(seen),
                memory,
                timers);
        return new World(
                time,
                next.settings,
                next.role,
                next.hosts,
                next.answers,
                next.history,
                next.engine,
                memory.after(seen, next),
                timers.after(seen, next));
    }

    /** {@return how this host's addresses follow services} */
    public Following following() {
        return timers.following();
    }

    /** {@return the latest answer; empty until the first one arrives} */
    public <T> Optional<T> answer(Question<T> question) {
        return answers.to(question).map(Timed::value);
    }

    /** {@return the engine's latest answer; empty also if it has failed} */
    public <T> Optional<T> value(Question<ApiReply<T>> question) {
        return answer(question).orElse(null) instanceof ApiReply.Ok<T>(T value) ? Optional.of(value) : Optional.empty();
    }

    /** {@return whether each has an answer, of any age} */
    public boolean knows(List<Need> needs) {
        return needs.isEmpty()
                || needs.stream().allMatch(need -> answer(need.question()).isPresent());
    }

    public boolean hasLeader() {
        return engine.is(SwarmState.HAS_LEADER);
    }

    /** {@return the leader's list; empty without a leader} */
    public List<SwarmNode> nodes() {
        return engine.withLeader().map(SwarmSnapshot::nodes).orElse(List.of());
    }

    /** {@return one of {@link #nodes}} */
    public Optional<SwarmNode> node(String id) {
        return engine.withLeader().flatMap(seen -> seen.node(id));
    }

    /** {@return the services and their tasks, while there is a leader that has listed them} */
    public Optional<Workload> workload() {
        return hasLeader() ? value(new Question.Services()) : Optional.empty();
    }

    /** {@return this host's containers of services; none also if the engine has not listed them} */
    public List<TaskContainer> containers() {
        return value(new Question.Containers()).orElse(List.of());
    }

    /** {@return how new this node's copy of the cluster is} */
    public StateVersion version() {
        return memory.copy().version();
    }

    /** {@return whether the gate would hold that call back for its limit} A rule with several subjects picks one by this. */
    public boolean isOverLimit(Call call) {
        return history.overLimit(call, now) != null;
    }

    /** {@return this node's id; the last known one while the engine is down or broken; empty if there is none} */
    public String nodeId() {
        SwarmSnapshot seen = engine.snapshot();
        if (seen == null) {
            return "";
        }
        return seen.nodeId().isEmpty() && SwarmState.isOutOfOrder(seen.state())
                ? memory.known().nodeId()
                : seen.nodeId();
    }

    /** {@return what the last leader said of this node's Swarm; null if there never was one} */
    public @Nullable ClusterFacts cluster() {
        return memory.known().nodeId().equals(nodeId()) ? memory.known().cluster() : null;
    }

    /** {@return the id of {@link #cluster}; empty if it is not known} */
    public String clusterId() {
        ClusterFacts cluster = cluster();
        return cluster == null ? "" : cluster.id();
    }

    /** {@return the leader's list of managers, else the last leader's, else the engine's own} */
    public List<Manager> managers() {
        SwarmSnapshot seen = engine.snapshot();
        List<Manager> known = memory.known().managersFor(nodeId());
        return seen != null && (seen.state() == SwarmState.HAS_LEADER || known.isEmpty()) ? seen.managers() : known;
    }

    /** {@return this node among {@link #managers}} */
    public Optional<Manager> ownManager() {
        return managers().stream().filter(one -> one.id().equals(nodeId())).findFirst();
    }

    /** {@return the other managers, by both sources} */
    public RaftMembership membership() {
        SwarmSnapshot seen = engine.snapshot();
        return seen == null || seen.nodeId().isEmpty()
                ? RaftMembership.UNKNOWN
                : RaftMembership.of(seen.nodeId(), memory.known().managersFor(seen.nodeId()), seen.managers());
    }

    /** {@return whether that agent runs at the address of another manager of this Swarm} Any agent can claim to be one. */
    public boolean isManagerAgent(String agent) {
        return Manager.endpoints(membership().others()).map(hosts::agentAt).anyMatch(agent::equals);
    }

    /** {@return whether an agent's node belongs to this node's cluster} */
    public boolean isSameCluster(AgentReport report) {
        String own = clusterId().isEmpty() ? memory.copy().clusterId() : clusterId();
        return (!own.isEmpty() && own.equals(report.clusterId())) || isOtherManager(report.nodeId());
    }

    /** Whether {@link #membership} has it, without building that for each report. */
    private boolean isOtherManager(String id) {
        SwarmSnapshot seen = engine.snapshot();
        return seen != null
                && !seen.nodeId().isEmpty()
                && !seen.nodeId().equals(id)
                && Stream.concat(memory.known().managersFor(seen.nodeId()).stream(), seen.managers().stream())
                        .anyMatch(manager -> manager.id().equals(id));
    }

    /** {@return the reports that are younger than {@code age}, also of agents outside of this cluster} */
    public List<AgentReport> heard(Duration age) {
        return hosts.heardWithin(age, now);
    }

    /** {@return the reports of this cluster's agents that are younger than {@code age}} */
    public List<AgentReport> agents(Duration age) {
        List<AgentReport> reports = new ArrayList<>(heard(age));
        reports.removeIf(report -> !isSameCluster(report));
        return reports;
    }

    /** {@return this world as it would go on if that were lost now, and the quorum with it} */
    public Rehearsal without(Loss loss) {
        return Rehearsal.begin(this, loss);
    }
}
