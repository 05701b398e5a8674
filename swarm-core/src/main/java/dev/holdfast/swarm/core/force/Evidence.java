package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.SuspectedLoss;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What is asked before a force, and what the answers say of the other managers. */
public final class Evidence {
    /** The pause between two probes without a leader. */
    public static final Duration URGENT = Duration.ofSeconds(1);

    private static final Duration ALERT = Duration.ofSeconds(2);
    private static final Duration ADDRESSES = Duration.ofSeconds(6);
    private static final Duration QUIET = Duration.ofSeconds(30);

    /** Over a bad link one answer in a hundred may arrive. */
    private static final Duration HIDDEN_LASTS = Duration.ofSeconds(30);

    /** Whether another manager is alive, as far as can be seen from here. */
    public enum Answer implements LabelledEnum {
        /** Its raft port accepted a connection within {@code hold}. */
        ANSWERS,
        SILENT,
        /** Its address is unknown, or there is no probe result. */
        NOT_ASKED
    }

    private Evidence() {}

    /** {@return what every host asks, to know whether it could heal} One without a link is not MASTER, and must still notice the cut. */
    public static List<Need> watched(World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return List.of();
        }
        boolean leader = world.hasLeader();
        boolean calm = leader
                || world.engine().is(SwarmState.WORKER)
                || !world.memory().everInSwarm();
        Moment changed = Moment.later(
                poll.since(),
                world.answers().to(new Question.Addresses()).map(Timed::since).orElse(poll.since()));
        boolean known = world.answers()
                .to(new Question.Local())
                .filter(read -> !read.asked().isBefore(changed))
                .isPresent();
        Duration every = calm && known ? QUIET : ALERT;
        List<Need> needs = new ArrayList<>(List.of(
                new Need(new Question.Local(), every), new Need(new Question.Addresses(), calm ? ADDRESSES : ALERT)));
        if (leader || world.engine().is(SwarmState.NO_LEADER)) {
            witnesses(world).forEach(witness -> needs.add(new Need(witness, every)));
        }
        if (leader) {
            LocalFacts.of(world).detours().stream()
                    .filter(route -> !world.timers().sightings().proven().contains(route))
                    .forEach(route -> needs.add(new Need(new Question.Probe(route.manager()), QUIET)));
        }
        return List.copyOf(needs);
    }

    /**
     * {@return what the host that is to heal asks} The probes cover the whole hold, so they begin as soon as the loss is suspected. They also
     * show managers that return later because this host was cut off.
     */
    public static List<Need> needs(World world) {
        boolean leaderless =
                world.engine().is(SwarmState.NO_LEADER) || world.engine().is(SwarmState.ELECTING);
        boolean ordered = world.timers().order() != Order.NONE;
        if (!(leaderless && (ordered || Healers.since(world).isPresent()))
                && SuspectedLoss.of(world).isEmpty()) {
            return List.of();
        }
        List<Question<?>> questions =
                new ArrayList<>(List.of(new Question.Rivals(), new Question.Local(), new Question.Addresses()));

        for (Endpoint manager :
                Manager.endpoints(world.membership().others()).distinct().toList()) {
            questions.add(new Question.Probe(manager));
            if (ordered) {
                questions.add(new Question.IsManager(manager));
            }
        }
        questions.addAll(witnesses(world));
        if (world.engine().is(SwarmState.NO_LEADER)) {
            questions.add(new Question.DaemonStatus());
        }
        return Stream.concat(questions.stream().map(question -> new Need(question, URGENT)), Outage.NEEDS.stream())
                .toList();
    }

    /** {@return the questions that show whether this host is cut off} */
    public static List<Question.AskWitness> witnesses(World world) {
        return world.settings().heal().effectiveWitnesses().stream()
                .map(Question.AskWitness::new)
                .toList();
    }

    /** {@return whether that node has the manager's address} After a rejoin a host has two entries, and one engine. */
    static boolean isAt(Manager manager, String nodeId, World world) {
        return manager.id().equals(nodeId)
                || (manager.endpoint() != null
                        && world.managers().stream()
                                .anyMatch(one ->
                                        one.id().equals(nodeId) && Objects.equals(manager.endpoint(), one.endpoint())));
    }

    public static Answer answer(Manager manager, World world) {
        if (!manager.id().equals(world.nodeId()) && isAt(manager, world.nodeId(), world)) {
            return Answer.SILENT;
        }
        if (world.timers().order() == Order.HEAL && isUnproven(manager, world)) {
            return Answer.SILENT;
        }
        return sighting(manager, world)
                .map(seen ->
                        seen.answeredWithin(world.settings().heal().hold(), world.now()) || seen.silentSince() == null
                                ? Answer.ANSWERS
                                : Answer.SILENT)
                .orElse(Answer.NOT_ASKED);
    }

    /** Only a real manager can block an operator's order: one that shows its certificate, or that another manager's agent reaches. */
    private static boolean isUnproven(Manager manager, World world) {
        Endpoint endpoint = manager.endpoint();
        return endpoint != null
                && !world.answer(new Question.IsManager(endpoint)).orElse(true)
                && world.answer(new Question.Probe(endpoint))
                        .filter(probe -> probe.direct() == Reach.ANSWERS
                                || probe.reachedBy().stream().noneMatch(world::isManagerAgent))
                        .filter(Sightings.Probe::answers)
                        .isPresent();
    }

    static boolean answers(Manager manager, World world) {
        return answer(manager, world) == Answer.ANSWERS;
    }

    static boolean isHidden(Manager manager, World world) {
        return sighting(manager, world)
                .filter(seen -> seen.silentSince() != null
                        && (lasts(seen.hidden(), world)
                                || lasts(world.timers().sightings().cut(), world)))
                .isPresent();
    }

    private static boolean lasts(@Nullable Moment hidden, World world) {
        return hidden != null && hidden.isWithin(HIDDEN_LASTS, world.now());
    }

    /** {@return its name, and who says that it answers if only another agent reaches it} */
    static String name(Manager manager, World world) {
        return manager.displayName()
                + sighting(manager, world)
                        .filter(seen -> !seen.reporter().isEmpty())
                        .map(seen -> " as " + seen.reporter() + " says")
                        .orElse("");
    }

    static Optional<Sightings.Sighting> sighting(Manager manager, World world) {
        return Optional.ofNullable(manager.endpoint())
                .map(world.timers().sightings().managers()::get);
    }
}
