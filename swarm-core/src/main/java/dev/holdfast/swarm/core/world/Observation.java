package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** An input event of the healing loop. Applying an observation is the only way to change the {@link World}. */
public sealed interface Observation {

    /** Returns this observation if it is the result of the given query. */
    @SuppressWarnings("unchecked")
    default <T> Optional<Answered<T>> answerTo(Question<T> question) {
        boolean matches = this instanceof Answered<?> completed
                && completed.question().getClass() == question.getClass()
                && completed.question().equals(question);
        return matches ? Optional.of((Answered<T>) this) : Optional.empty();
    }

    /** Time has advanced. The tick also carries the latest reports of the other agents. */
    record Tick(Moment now, Hosts hosts) implements Observation {}

    /** A sensor has returned the result of a query. */
    record Answered<T>(Question<T> question, T value, Moment asked, Moment seen) implements Observation {}

    /** Docker has sent an event. */
    record Changed(Question.Change change, Moment at) implements Observation {}

    /** The configuration was reloaded. */
    record Configured(SwarmConfig swarm) implements Observation {}

    /** This host has become VRRP MASTER of its first address, or has lost its last address. */
    record Mastership(boolean master) implements Observation {}

    /** This host's VRRP routers or their states have changed. */
    record Routers(String self, List<Serving.Router> routers) implements Observation {}

    /** A reconciliation round has assessed how well this host can serve its virtual addresses. */
    record Followed(Following next) implements Observation {}

    /** Another agent has sent a request that a rule must decide on. */
    record Requested(String agent, PeerRequest request) implements Observation {}

    /** An entry was written to the journal, or read from it at startup. */
    record Recorded(History.Entry entry) implements Observation {}

    /**
     * A reconciliation round has evaluated all rules.
     *
     * @param needed the queries whose results are still needed
     * @param wishes the actions that the rules propose, whether or not the gate admitted them
     * @param refusals the reasons of all refusals in the round
     */
    record Planned(Set<Question.Key> needed, List<Plan.Act> wishes, Set<Reason> refusals) implements Observation {}

    /** An operator's {@code holdfast heal now} has entered a new phase. */
    record Ordered(Order order) implements Observation {}
}
