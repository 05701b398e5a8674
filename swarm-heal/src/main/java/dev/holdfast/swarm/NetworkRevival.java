package dev.holdfast.swarm;

import dev.holdfast.swarm.services.ServiceWatcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Healed is what a client sees: without the node's part of the overlay networks no name resolves and no task starts. A node that has lost it
 * in a force is ended and forced once more, which brings it back. Used by the healer's thread alone.
 */
final class NetworkRevival {

    /** A network that lives has opened its port within 12 s of a force. */
    private static final Duration NETWORK_WITHIN = Duration.ofSeconds(25);

    /** After that time somebody has looked after a node that did not come back. */
    private static final Duration REVIVAL_WITHIN = Duration.ofMinutes(10);

    /**
     * A node that was ended, until it leads again.
     *
     * @param id of the line in the journal
     * @param answer what the engine said to it
     * @param index what the copy on the disk ended with; 0 if nobody can tell
     */
    private record Ended(String id, SwarmGateway.ForceRequest request, String answer, long index, long untilNanos) {}

    private final HealPorts ports;
    private final HealClock clock;
    private final EngineWatcher engine;
    private final Journal journal;
    private @Nullable Ended ended;

    NetworkRevival(HealPorts ports, EngineWatcher engine, Journal journal) {
        this.ports = ports;
        this.clock = ports.clock();
        this.engine = engine;
        this.journal = journal;
    }

    /**
     * After a force that has made this node the leader.
     *
     * @param mayAct whether the configuration is still the one of the force
     * @return whether the network is there in the end
     */
    boolean ensure(SwarmGateway.ForceRequest request, BooleanSupplier mayAct) {
        // A thread that is to end has not seen enough to call it dead.
        if (isAlive(request) || Thread.currentThread().isInterrupted()) {
            return true;
        }
        // Half a minute has passed: another manager may have joined, which a second force would throw out.
        if (!engine.isLeaderNow() || engine.managers().size() > 1 || !mayAct.getAsBoolean()) {
            return false;
        }
        String id = journal.begin(new Plan.Act(
                Action.REVIVE_NETWORK,
                new Endpoint(request.advertiseAddress().getHostAddress(), request.port()).toString(),
                Reason.NETWORK_DEAD,
                "port " + ServiceWatcher.NETWORK_PORT,
                false));
        if (id == null) {
            return false;
        }
        long index = ports.gateway().lastIndex();
        String answer = HealRecorder.describe(ports.gateway().reviveNetwork(request));
        ended = new Ended(id, request, answer, index, clock.nanos() + REVIVAL_WITHIN.toNanos());
        boolean over = clock.await(
                () -> {
                    engine.look();
                    finish();
                    return ended == null;
                },
                HealCycle.VERIFY_WITHIN);
        return over && isAlive(request);
    }

    private boolean isAlive(SwarmGateway.ForceRequest request) {
        Endpoint network = new Endpoint(request.advertiseAddress().getHostAddress(), ServiceWatcher.NETWORK_PORT);
        return clock.await(() -> ports.managers().listensHere(network), NETWORK_WITHIN);
    }

    /** The agent before this one ended in a revival: this one goes on with it. */
    void resume() {
        Journal.Begun before;
        try {
            before = journal.unfinished(Action.REVIVE_NETWORK);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Endpoint node = before == null ? null : Endpoint.parse(before.subject(), Endpoint.SWARM_PORT);
        InetAddress address = node == null ? null : node.address();
        if (before != null && node != null && address != null && before.age().compareTo(REVIVAL_WITHIN) < 0) {
            ended = new Ended(
                    before.id(),
                    new SwarmGateway.ForceRequest(address, node.port(), engine.dataPathPortBefore()),
                    "the agent ended meanwhile",
                    ports.gateway().lastIndex(),
                    clock.nanos() + REVIVAL_WITHIN.toNanos());
        }
    }

    /** A node that was ended has its state still on the disk: it is called until it leads again. */
    void finish() {
        Ended node = ended;
        SwarmSnapshot seen = engine.snapshot();
        if (node == null || seen == null) {
            return;
        }
        String answer = node.answer();
        // Where the copy is gone from the disk somebody has had the node leave, and a force would make an empty Swarm.
        boolean left = node.index() > 0 && ports.gateway().lastIndex() == 0;
        boolean elsewhere = ports.peers().heardWithin(SwarmSnapshot.MAX_AGE, clock.nanos()).stream()
                .anyMatch(report -> report.state() == SwarmState.HAS_LEADER);
        boolean leads = seen.selfIsLeader();
        if (seen.state() == SwarmState.INACTIVE && !left && !elsewhere) {
            answer = HealRecorder.describe(ports.gateway().forceNewCluster(node.request()));
            leads = engine.isLeaderNow();
        }
        if (leads || left || node.untilNanos() - clock.nanos() <= 0) {
            journal.end(
                    node.id(),
                    Action.REVIVE_NETWORK,
                    leads,
                    (leads ? "this node leads again; " : "in vain; ") + answer);
            ended = null;
        }
    }
}
