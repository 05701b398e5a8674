package dev.holdfast.swarm;

import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.PeerRequest;
import dev.holdfast.swarm.peer.Peers;
import dev.holdfast.swarm.peer.StateVersion;
import dev.holdfast.swarm.promise.PromiseStore;
import dev.holdfast.swarm.promise.Proposer;
import dev.holdfast.swarm.promise.View;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the healer has to do with the other agents: who sees a leader, whose copy is the newest, asking that one to heal, and the
 * promises. Used by the healer's thread, but for {@link #view}.
 */
final class PeerCoordinator {

    /** Who was heard within this is worth a question. Agents report each second. */
    private static final Duration PRESENT = Duration.ofSeconds(5);

    /** How long a promise to another agent holds this one back also where no promises are needed to force. */
    private static final Duration HEEDED = Duration.ofSeconds(60);

    private static final Duration HEAL_WITHIN = Duration.ofSeconds(2);

    private final HealPorts ports;
    private final EngineWatcher engine;
    private final StateVersionTracker lineage;
    private final PromiseStore promises;
    private final Proposer proposer;
    private final Executor executor;
    private PeerEvidence latest = PeerEvidence.NONE;

    PeerCoordinator(
            HealPorts ports,
            EngineWatcher engine,
            StateVersionTracker lineage,
            PromiseStore promises,
            Executor executor) {
        this.ports = ports;
        this.engine = engine;
        this.lineage = lineage;
        this.promises = promises;
        this.proposer = new Proposer(ports.peers(), promises, ports.clock(), ports.random(), executor);
        this.executor = executor;
    }

    PeerEvidence latest() {
        return latest;
    }

    /** {@return the agents that are there, by name} */
    List<String> present() {
        return heardWithin(PRESENT).stream().map(AgentReport::agent).toList();
    }

    private List<AgentReport> heardWithin(Duration age) {
        return ports.peers().heardWithin(age, ports.clock().nanos());
    }

    /** {@return whether another agent may soon need to know what this one sees} */
    boolean isAnyoneLeaderless() {
        return heardWithin(PRESENT).stream().anyMatch(report -> report.state() == SwarmState.NO_LEADER);
    }

    /** {@return whether no MASTER without a leader has a copy as new as this one's} It would heal by itself, and two must not. */
    boolean isNewerThanMasters() {
        return heardWithin(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> report.mayHeal() && report.runsWithoutLeader() && engine.isSameCluster(report))
                .noneMatch(report -> report.lineage().compareTo(lineage.lineage()) >= 0);
    }

    /** Nobody else matters, but for how many they are. */
    void forget() {
        latest = new PeerEvidence(ports.peers().configured(), null, "", lineage.lineage(), List.of(), Set.of());
    }

    /** {@return the manager that an agent says it is beside; empty if its node is none that is known} */
    private Optional<Manager> besideManager(AgentReport report) {
        return engine.membership().others().stream()
                .filter(manager -> manager.id().equals(report.nodeId()))
                .findFirst();
    }

    /** {@return whether it is reached where it says that it is, if that is beside a manager} */
    private boolean isWhereItSays(AgentReport report) {
        Manager manager = besideManager(report).orElse(null);
        Endpoint there = manager == null ? null : manager.endpoint();
        return manager == null || (there != null && ports.peers().beside(there).equals(report.agent()));
    }

    /**
     * Takes stock, and asks the agent with the newer copy to heal, in every round anew.
     *
     * @param asking false: only says whom it would ask
     * @param open what agents tell everybody: a lie there may stop a force and bring none about
     */
    void consult(HealConfig config, boolean asking, List<AgentReport> open) {
        List<AgentReport> heard = heardWithin(SwarmSnapshot.MAX_AGE);
        // Over plain HTTP one without an address was not asked at a manager's.
        Set<String> nodes = Stream.concat(
                        heard.stream().filter(this::isWhereItSays),
                        open.stream()
                                .filter(report -> !report.nodeAddress().isEmpty()
                                        || besideManager(report).isEmpty()))
                .map(AgentReport::nodeId)
                .collect(Collectors.toSet());
        // An agent that says other things over HTTP than over the channel is taken at both words.
        List<AgentReport> reports = Stream.concat(heard.stream(), open.stream())
                .distinct()
                .filter(engine::isSameCluster)
                .toList();
        boolean leaderless = reports.stream().noneMatch(report -> report.state() == SwarmState.HAS_LEADER);
        PeerEvidence.Better better = config.mode() == HealMode.EAGER ? null : better(config, asking && leaderless);
        latest = new PeerEvidence(
                ports.peers().configured(), better, promises.promisedTo(HEEDED), lineage.lineage(), reports, nodes);
    }

    /** {@return the agent with the newest copy, null if nobody's is newer than this node's} Of equals the MASTER's own moves first. */
    private PeerEvidence.@Nullable Better better(HealConfig config, boolean asking) {
        long now = ports.clock().nanos();
        // Who has been silent for as long as hold is gone.
        long gone = Math.max(SwarmSnapshot.MAX_AGE.toNanos(), config.hold().toNanos());
        Peers.Heard best = ports.peers().heard().stream()
                .filter(heard -> now - heard.atNanos() <= gone && engine.isSameCluster(heard.report()))
                .filter(heard -> isNewer(heard.report(), lineage.lineage()))
                .max(Comparator.comparing((Peers.Heard heard) -> heard.report().lineage())
                        .thenComparing(heard -> heard.report().agent()))
                .orElse(null);
        if (best == null) {
            return null;
        }
        AgentReport report = best.report();
        long age = now - best.atNanos();
        if (age > SwarmSnapshot.MAX_AGE.toNanos()) {
            return new PeerEvidence.Better(
                    report.agent(), "it was last heard " + age / 1_000_000_000L + " s ago", null);
        }
        if (report.state() != SwarmState.NO_LEADER) {
            return new PeerEvidence.Better(report.agent(), "its engine is " + report.state(), null);
        }
        return asking ? ask(report.agent()) : new PeerEvidence.Better(report.agent(), "not asked", null);
    }

    /**
     * A later epoch is newer whatever its engine does: there was a force, and what came of it must not be forked. A greater index
     * alone counts only where the engine runs, or else a leader whose engine is dead for good could never be replaced.
     */
    private static boolean isNewer(AgentReport report, StateVersion own) {
        return report.lineage().epoch() > own.epoch()
                || (report.runsWithoutLeader() && report.lineage().compareTo(own) > 0);
    }

    private PeerEvidence.Better ask(String agent) {
        PeerReply reply = CompletableFuture.supplyAsync(
                        () -> ports.peers().ask(agent, new PeerRequest.Heal(), HEAL_WITHIN), executor)
                .exceptionally(e -> new PeerReply.NoAnswer(e.toString()))
                .join();
        return reply instanceof PeerReply.Done(String detail)
                ? new PeerEvidence.Better(agent, detail, ports.clock().nanos())
                : new PeerEvidence.Better(agent, reply.objection(), null);
    }

    // ---- promises

    /** Asks for the promises of a majority, some seconds at most; {@return null if they are there, or else why not} */
    @Nullable
    Plan askForPromises(String nodeId) {
        return proposer.ask(view(nodeId), engine.membership());
    }

    /**
     * Must be called right before the engine is.
     *
     * @param promised whether the force needs the promises of a majority, which it uses up
     * @return null, or else why the engine must not be called
     */
    @Nullable
    Reason begin(String nodeId, boolean promised) {
        if (promised) {
            return proposer.begin(nodeId);
        }
        // Without promises the force is counted all the same, so that its copy is known for the newer one.
        return promises.beginUnpromised(nodeId) ? null : Reason.STATE_NOT_SAVED;
    }

    /** Tells the agents what they need not keep for this one any longer. */
    void release() {
        proposer.release();
    }

    /** {@return what this agent goes by when it is asked for a promise; may be called from any thread} */
    View view() {
        return view(lineage.nodeId());
    }

    private View view(String nodeId) {
        SwarmHealer.Look look = engine.latest();
        SwarmSnapshot seen = look == null ? null : look.snapshot();
        boolean lately =
                seen != null && ports.clock().nanos() - seen.observedNanos() <= SwarmSnapshot.MAX_AGE.toNanos();
        @Nullable SwarmState state = lately && seen != null ? seen.state() : null;
        return new View(state, nodeId, lineage.clusterId(), lineage.lineage());
    }

    /** {@return the last call of this agent, to be taken back to if the next one is not made} */
    PromiseStore.Called called() {
        return promises.called();
    }

    /** The engine was not called after all. */
    void takeBack(PromiseStore.Called before) {
        promises.takeBack(before);
    }
}
