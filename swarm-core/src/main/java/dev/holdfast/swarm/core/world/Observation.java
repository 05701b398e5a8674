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

/** Something that has happened. Nothing else changes the {@link World}. */
public sealed interface Observation {

    /** {@return the answer, if this is one to that question} */
    @SuppressWarnings("unchecked")
    default <T> Optional<Answered<T>> answerTo(Question<T> question) {
        return this instanceof Answered<?> answer
                        && answer.question().getClass() == question.getClass()
                        && answer.question().equals(question)
                ? Optional.of((Answered<T>) answer)
                : Optional.empty();
    }

    /** Time has passed, and the channel has heard these hosts. */
    record Tick(Moment now, Hosts hosts) implements Observation {}

    /** A sensor has found something out. */
    record Answered<T>(Question<T> question, T value, Moment asked, Moment seen) implements Observation {}

    /** The engine has sent an event. */
    record Changed(Question.Change change, Moment at) implements Observation {}

    /** The configuration was reloaded. */
    record Configured(SwarmConfig swarm) implements Observation {}

    /** This host has become MASTER of its first address, or has lost its last one. */
    record Mastership(boolean master) implements Observation {}

    /** These are this host's virtual addresses now. */
    record Routers(String self, List<Serving.Router> routers) implements Observation {}

    /** A round has found where they belong. */
    record Followed(Following next) implements Observation {}

    /** Another agent wants something that takes a rule to decide. */
    record Requested(String agent, PeerRequest request) implements Observation {}

    /** The journal has a new line, or an old one was read. */
    record Recorded(History.Entry entry) implements Observation {}

    /** A round has found what the rules need to know, and what they want. */
    record Planned(Set<Question.Key> needed, List<Plan.Act> wishes, Set<Reason> refusals) implements Observation {}

    /** An operator's {@code heal now} has come so far. */
    record Ordered(Order order) implements Observation {}
}
