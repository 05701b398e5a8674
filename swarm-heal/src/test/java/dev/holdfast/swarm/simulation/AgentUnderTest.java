package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;

/**
 * The {@link Simulation}'s view of the Holdfast agent on one host. An agent may be killed at any time without
 * notice, and only the files on its host's disk survive.
 */
interface AgentUnderTest {

    /** Creates an agent when a host boots, and again after each crash. */
    @FunctionalInterface
    interface Factory {
        AgentUnderTest start(AgentProcess process);
    }

    /** Runs one reconciliation round, and returns the delay until the next round in nanoseconds. */
    long runRound();

    /** Notifies the agent whether its host is the VRRP MASTER of any VIP. */
    void setMaster(boolean master);

    /** Switches the policy to {@code observe} or back, as an operator would. */
    void setObserveOnly(boolean observeOnly);

    /** Delivers an event from the local Docker daemon. */
    void onDockerEvent(Query.EventType change);

    /** Sends the agent's report to its peers. Called once per simulated second, even while the agent is busy. */
    void broadcastReport();

    /** Returns whether an action is running or pending. This only prolongs the run; no invariant depends on it. */
    boolean isBusy();

    /** Simulates {@code holdfast heal now}, and blocks until the request has completed. */
    void healNow();

    /** Returns whether the agent's status shows a refusal for any of the given reasons. */
    boolean isRefusing(Reason... reasons);

    /** Returns the hosts between which the agent's status asks the operator to choose, if it does. */
    Optional<List<String>> requestedChoice();

    /** Simulates {@code holdfast heal keep}. */
    void keep(String hostName);

    /** Returns whether the agent's journal records its last forced recovery as a success. */
    boolean knowsThatItForced();
}
