package dev.holdfast.swarm;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.services.ServiceWatcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Restores this node's overlay network after a force, by stopping the node and forcing again. Without that network no
 * name resolves and no task starts. Healer thread only.
 */
final class OverlayNetworkRecovery {

    /** A working network opens its port within 12 s of the start of a force. */
    private static final Duration NETWORK_WITHIN = Duration.ofSeconds(25);

    /**
     * The engine accepts a force only when its node is ready, and a working network opens its port at that moment. An unnecessary recovery costs
     * little now: the force has just stopped this host's tasks anyway.
     */
    private static final Duration NETWORK_AFTER_ANSWER = Duration.ofSeconds(5);

    /** After this time a node that did not return is left to the operator. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(10);

    /** The pause between two calls to a stopped node. */
    private static final Duration RETRY = Duration.ofSeconds(10);

    private static final String FILE = "revival.json";

    /** What is on disk: the last raft index before the node was stopped; 0 if the agent can't read the raft log. */
    private record LogEnd(long index) {}

    /**
     * A node that this class stopped and that does not lead again yet.
     *
     * @param id the id of the journal entry
     * @param answer the engine's answer to the call
     * @param index the last raft index on disk; 0 if unknown
     */
    private record StoppedNode(
            String id, SwarmGateway.ForceRequest request, String answer, long index, long untilNanos) {}

    private final HealDependencies dependencies;
    private final HealClock clock;
    private final EngineWatcher engine;
    private final StateFolder folder;
    private final Journal journal;
    private @Nullable StoppedNode stoppedNode;
    private @Nullable Long retriedNanos;

    OverlayNetworkRecovery(HealDependencies dependencies, EngineWatcher engine, StateFolder folder, Journal journal) {
        this.folder = folder;
        this.dependencies = dependencies;
        this.clock = dependencies.clock();
        this.engine = engine;
        this.journal = journal;
    }

    /**
     * Checks the network after a successful force, and restores it if needed.
     *
     * @param accepted whether the engine answered the force with a success
     * @param mayAct whether the configuration is still the one of the force
     * @return whether the network works afterwards
     */
    boolean ensure(SwarmGateway.ForceRequest request, boolean accepted, BooleanSupplier mayAct) {
        // An interrupted check does not prove that the network is dead.
        if (isAlive(request, accepted ? NETWORK_AFTER_ANSWER : NETWORK_WITHIN)
                || Thread.currentThread().isInterrupted()) {
            return true;
        }
        if (!engine.leadsAloneNow() || !mayAct.getAsBoolean()) {
            return accepted && isAlive(request);
        }
        long index = dependencies.gateway().lastIndex();
        folder.trySave(FILE, new LogEnd(index));
        String id = journal.begin(new Plan.Act(
                Action.REVIVE_NETWORK,
                new Endpoint(request.advertiseAddress().getHostAddress(), request.port()).toString(),
                Reason.NETWORK_DEAD,
                "port " + ServiceWatcher.NETWORK_PORT,
                false));
        if (id == null) {
            return false;
        }
        // Check again: the writes may have taken seconds.
        if (!engine.leadsAloneNow() || !mayAct.getAsBoolean()) {
            journal.end(id, Action.REVIVE_NETWORK, false, "cancelled right before the call");
            return accepted && isAlive(request);
        }
        String answer = dependencies.gateway().reviveNetwork(request).text();
        stoppedNode = new StoppedNode(
                id,
                request,
                answer,
                index,
                clock.nanos() + recoveryTimeout(index).toNanos());
        boolean finished = clock.await(
                () -> {
                    engine.poll();
                    finish();
                    return stoppedNode == null;
                },
                HealCycle.VERIFY_WITHIN);
        return finished && isAlive(request);
    }

    /** An agent that can't read the raft log would not notice that an operator made the node leave, so it gives up sooner. */
    private static Duration recoveryTimeout(long index) {
        return index > 0 ? RECOVERY_TIMEOUT : HealCycle.VERIFY_WITHIN;
    }

    /** {@return whether the network opens its port in time} */
    boolean isAlive(SwarmGateway.ForceRequest request) {
        return isAlive(request, NETWORK_WITHIN);
    }

    private boolean isAlive(SwarmGateway.ForceRequest request, Duration within) {
        Endpoint network = new Endpoint(request.advertiseAddress().getHostAddress(), ServiceWatcher.NETWORK_PORT);
        return clock.await(() -> dependencies.managers().listensHere(network), within);
    }

    /** Continues a recovery that an agent restart interrupted. */
    void resume() {
        Journal.Entry before;
        try {
            before = journal.unfinished(Action.REVIVE_NETWORK);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Endpoint node = before == null ? null : Endpoint.parse(before.subject(), Endpoint.SWARM_PORT);
        InetAddress address = node == null ? null : node.address();
        if (before == null || node == null || address == null) {
            return;
        }
        long index = Objects.requireNonNullElse(folder.loadOrNull(FILE, LogEnd.class), new LogEnd(0))
                .index();
        if (before.age().compareTo(RECOVERY_TIMEOUT) < 0) {
            stoppedNode = new StoppedNode(
                    before.id(),
                    new SwarmGateway.ForceRequest(address, node.port(), engine.lastCluster()),
                    "the agent stopped meanwhile",
                    index,
                    clock.nanos() + recoveryTimeout(index).toNanos());
        }
    }

    /**
     * Repeats the force until the stopped node leads again. Its state is still on disk. This also happens under policy
     * observe: the agent stopped the node, and must not leave the host without one.
     */
    void finish() {
        StoppedNode node = stoppedNode;
        SwarmSnapshot snapshot = engine.snapshot();
        if (node == null || snapshot == null) {
            return;
        }
        String answer = node.answer();
        // If the data is gone, somebody made the node leave, and a force would make an empty Swarm.
        boolean left = snapshot.state() == SwarmState.INACTIVE
                && node.index() > 0
                && dependencies.gateway().lastIndex() == 0;
        boolean leads = snapshot.selfIsLeader();
        boolean due = retriedNanos == null || clock.nanos() - retriedNanos >= RETRY.toNanos();
        if (snapshot.state() == SwarmState.INACTIVE && !left && due) {
            if (!mayHaveLeaderElsewhere()) {
                journal.note("retry", "the node was stopped to revive its network; forcing again to start it");
                // Ask again: the write can take seconds.
                if (!mayHaveLeaderElsewhere() && engine.poll().state() == SwarmState.INACTIVE) {
                    answer = dependencies
                            .gateway()
                            .forceNewCluster(node.request())
                            .text();
                }
                leads = engine.isLeaderNow();
            }
            retriedNanos = clock.nanos();
        }
        if (leads || left || node.untilNanos() - clock.nanos() <= 0) {
            journal.end(
                    node.id(), Action.REVIVE_NETWORK, leads, (leads ? "this node leads again; " : "failed; ") + answer);
            stoppedNode = null;
        }
    }

    /**
     * Whether a quorum of the former managers answers, or an agent sees a leader of this Swarm.
     */
    private boolean mayHaveLeaderElsewhere() {
        List<Manager> before;
        try {
            KnownManagers known = KnownManagers.read(folder, KnownManagers.FILE_BEFORE_HEAL);
            before = known.managers().stream()
                    .filter(manager -> !manager.id().equals(known.nodeId()))
                    .toList();
        } catch (IOException e) {
            before = List.of();
        }
        long answering = before.stream()
                .map(Manager::endpoint)
                .filter(endpoint -> endpoint != null && dependencies.managers().answers(endpoint))
                .count();
        if (answering > (before.size() + 1) / 2) {
            return true;
        }
        List<String> ids = before.stream().map(Manager::id).toList();
        return dependencies.peers().heardWithin(SwarmSnapshot.MAX_AGE, clock.nanos()).stream()
                .filter(report -> engine.isSameCluster(report) || ids.contains(report.nodeId()))
                .anyMatch(report -> report.state() == SwarmState.HAS_LEADER);
    }
}
