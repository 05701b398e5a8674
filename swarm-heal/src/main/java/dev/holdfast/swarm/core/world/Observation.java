package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** An input event of the reconciliation loop. Applying an observation is the only way to change the {@link World}. */
public sealed interface Observation {

    /** Returns this observation if it is the result of the given query. */
    @SuppressWarnings("unchecked")
    default <T> Optional<QueryCompleted<T>> asResultOf(Query<T> query) {
        boolean matches = this instanceof QueryCompleted<?> completed
                && completed.query().getClass() == query.getClass()
                && completed.query().equals(query);
        return matches ? Optional.of((QueryCompleted<T>) this) : Optional.empty();
    }

    /** Time has advanced. The tick also carries the latest reports of the other agents. */
    record Tick(Timestamp now, KnownPeers peers) implements Observation {}

    /** A sensor has returned the result of a query. */
    record QueryCompleted<T>(Query<T> query, T value, Timestamp requestedAt, Timestamp receivedAt)
            implements Observation {}

    /** Docker has sent an event. */
    record DockerEvent(Query.EventType type, Timestamp at) implements Observation {}

    /** The configuration was reloaded. */
    record ConfigReloaded(SwarmConfig config) implements Observation {}

    /** This host has become VRRP MASTER of its first VIP, or has lost its last VIP. */
    record MastershipChanged(boolean master) implements Observation {}

    /** This host's VRRP routers or their states have changed. */
    record RoutersChanged(String agentName, List<AddressReport.Router> routers) implements Observation {}

    /** A reconciliation round has assessed how well this host can serve its VIPs. */
    record AddressesAssessed(AddressTracking tracking) implements Observation {}

    /** The quarantine has been loaded, advanced or stored. */
    record QuarantineChanged(QuarantineTracking tracking) implements Observation {}

    /** Another agent has sent a request that a rule must decide on. */
    record PeerRequested(String agent, PeerRequest request) implements Observation {}

    /** An entry was written to the journal, or read from it at startup. */
    record ActionRecorded(ActionHistory.Entry entry) implements Observation {}

    /**
     * A reconciliation round has evaluated all rules.
     *
     * @param activeQueries the queries whose results are still needed
     * @param pendingActions the actions that the rules propose, whether or not they passed the safety checks
     * @param refusals the reasons of all refusals in the round
     */
    record RoundCompleted(Set<Query.Key> activeQueries, List<Plan.Act> pendingActions, Set<Reason> refusals)
            implements Observation {}

    /** An operator's {@code holdfast heal now} has entered a new phase. */
    record OperatorRequested(OperatorRequest request) implements Observation {}
}
