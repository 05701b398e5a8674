package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Hosts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The other agents, as healing sees them. Every method may be called from any thread. */
public interface Peers {

    /** {@return who is out there} Never blocks. */
    default Hosts hosts() {
        return Hosts.NONE;
    }

    /** {@return an agent's report of this moment; empty if none came in time} */
    default Optional<AgentReport> report(String agent, Duration within) {
        return Optional.empty();
    }

    // TEMPORARY: all below but ask() goes.

    /**
     * A report, and when it came.
     *
     * @param atNanos on {@link System#nanoTime()}
     */
    record Heard(AgentReport report, long atNanos) {}

    /** {@return how many agents count for a majority, this one included; 0 if there is no channel} */
    default int configured() {
        return hosts().configured();
    }

    /** {@return whether the configuration has no channel} False while a channel is only closed, or not open yet. */
    default boolean isOff() {
        return false;
    }

    /**
     * {@return whether this agent is one of those that {@link #configured()} counts} Others are heard and may be asked, but
     * belong to no majority.
     */
    default boolean counts(String agent) {
        return configured() > 0;
    }

    /** {@return the latest report of every other agent that was ever heard since this one started, in the order of their names} */
    default List<Heard> heard() {
        return hosts().all().stream()
                .map(host -> new Heard(host.report(), host.heard().nanos()))
                .toList();
    }

    /** {@return the latest reports that are not older than {@code age}} */
    default List<AgentReport> heardWithin(Duration age, long nowNanos) {
        return heard().stream()
                .filter(heard -> nowNanos - heard.atNanos() <= age.toNanos())
                .map(Heard::report)
                .toList();
    }

    /**
     * {@return the agent that answers at a manager's address, or answered there last; empty if none is known} An agent
     * can claim any node id; use this to verify the claim.
     */
    default String agentAt(Endpoint manager) {
        return hosts().agentAt(manager);
    }

    /**
     * {@return the agents that were stopped on purpose and were not heard since, by name, and when they said so} A
     * power loss is not announced.
     */
    default Map<String, Long> left() {
        return Map.of();
    }

    /**
     * {@return the agents whose hosts are temporarily away, by name, each with the reason} Somebody works on them, or
     * their engine restarts.
     *
     * @param lostNanos since when there is no leader
     */
    default Map<String, String> expectedBack(long lostNanos) {
        return Map.of();
    }

    /**
     * Asks one agent and waits for the answer.
     *
     * @param agent its name, as in {@link AgentReport#agent()}
     * @param within how long at most
     * @return {@link PeerReply.NoAnswer} if none came in time; throws nothing
     */
    PeerReply ask(String agent, PeerRequest request, Duration within);
}
