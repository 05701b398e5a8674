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

/**
 * Lists the queries that must be polled before {@code docker swarm init --force-new-cluster} (a force), and
 * derives from their results whether each other manager is alive. The {@link Condition}s base their decisions on
 * these results.
 *
 * <p>A probe is a TCP connection to a manager's Raft port. A {@link Witness} is an outside host, by default the
 * gateway, whose reply shows that this host is not the one that is cut off.
 */
public final class Evidence {
    /** Interval between probes while the Swarm has no leader. */
    public static final Duration URGENT = Duration.ofSeconds(1);

    private static final Duration FAST_POLL_INTERVAL = Duration.ofSeconds(2);
    private static final Duration ADDRESS_POLL_INTERVAL = Duration.ofSeconds(6);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(30);

    /** How long a sign of a blocked connection stays valid. Over a bad link only one reply in a hundred may arrive. */
    private static final Duration HIDDEN_TTL = Duration.ofSeconds(30);

    /** Whether another manager is alive, as far as this host can determine. */
    public enum Answer implements LabelledEnum {
        /** The manager's Raft port accepted the latest probe, or any probe within the configured hold time. */
        ANSWERS,
        /** The manager was probed and is unreachable. */
        SILENT,
        /** The manager's address is unknown, or there is no probe result yet. */
        NOT_ASKED
    }

    private Evidence() {}

    /**
     * Returns the queries that every host polls to know whether it could heal. They are not limited to the VRRP
     * MASTER, because a host whose link is down is not MASTER and must still notice that it is cut off.
     */
    public static List<Need> watched(World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return List.of();
        }
        boolean hasLeader = world.hasLeader();
        boolean idle = hasLeader
                || world.engine().is(SwarmState.WORKER)
                || !world.memory().everInSwarm();
        Duration interval = idle && areLocalFactsCurrent(poll, world) ? IDLE_POLL_INTERVAL : FAST_POLL_INTERVAL;
        List<Need> requests = new ArrayList<>(List.of(
                new Need(new Question.Local(), interval),
                new Need(new Question.Addresses(), idle ? ADDRESS_POLL_INTERVAL : FAST_POLL_INTERVAL)));
        if (hasLeader || world.engine().is(SwarmState.NO_LEADER)) {
            witnessQueries(world).forEach(witness -> requests.add(new Need(witness, interval)));
        }
        if (hasLeader) {
            // Test the routes over other interfaces now. A failed probe over such a route later counts only if the
            // route is known to have worked.
            LocalFacts.of(world).detours().stream()
                    .filter(route -> !world.timers().sightings().proven().contains(route))
                    .forEach(route -> requests.add(new Need(new Question.Probe(route.manager()), IDLE_POLL_INTERVAL)));
        }
        return List.copyOf(requests);
    }

    /** Returns whether the local facts were read after the last change of Docker's state and the host's addresses. */
    private static boolean areLocalFactsCurrent(Timed<Engine.Reading> poll, World world) {
        Moment addressesChanged =
                world.answers().to(new Question.Addresses()).map(Timed::since).orElse(poll.since());
        Moment lastChange = Moment.later(poll.since(), addressesChanged);
        return world.answers()
                .to(new Question.Local())
                .filter(result -> !result.asked().isBefore(lastChange))
                .isPresent();
    }

    /**
     * Returns the queries that a host polls while it may have to force. The probes must cover the whole hold time,
     * so they begin as soon as a loss of the quorum is suspected. They also detect managers that reappear because
     * this host was the one cut off.
     */
    public static List<Need> needs(World world) {
        boolean leaderless =
                world.engine().is(SwarmState.NO_LEADER) || world.engine().is(SwarmState.ELECTING);
        boolean operatorRequested = world.timers().order() != Order.NONE;
        boolean mayForce =
                leaderless && (operatorRequested || Healers.since(world).isPresent());
        if (!mayForce && SuspectedLoss.of(world).isEmpty()) {
            return List.of();
        }
        List<Question<?>> queries =
                new ArrayList<>(List.of(new Question.Rivals(), new Question.Local(), new Question.Addresses()));

        for (Endpoint manager :
                Manager.endpoints(world.membership().others()).distinct().toList()) {
            queries.add(new Question.Probe(manager));
            if (operatorRequested) {
                queries.add(new Question.IsManager(manager));
            }
        }
        queries.addAll(witnessQueries(world));
        if (world.engine().is(SwarmState.NO_LEADER)) {
            queries.add(new Question.DaemonStatus());
        }
        return Stream.concat(queries.stream().map(query -> new Need(query, URGENT)), Outage.NEEDS.stream())
                .toList();
    }

    private static List<Question.AskWitness> witnessQueries(World world) {
        return world.settings().heal().effectiveWitnesses().stream()
                .map(Question.AskWitness::new)
                .toList();
    }

    /**
     * Returns whether the given node is the manager or has the manager's address. After a rejoin, one Docker daemon
     * has two entries in the node list.
     */
    static boolean isAt(Manager manager, String nodeId, World world) {
        if (manager.id().equals(nodeId)) {
            return true;
        }
        return manager.endpoint() != null
                && world.managers().stream()
                        .anyMatch(other ->
                                other.id().equals(nodeId) && Objects.equals(manager.endpoint(), other.endpoint()));
    }

    /** Returns whether another manager counts as alive. */
    public static Answer answer(Manager manager, World world) {
        boolean isFormerEntryOfThisHost = !manager.id().equals(world.nodeId()) && isAt(manager, world.nodeId(), world);
        if (isFormerEntryOfThisHost) {
            return Answer.SILENT;
        }
        if (world.timers().order() == Order.HEAL && isUnverifiedListener(manager, world)) {
            return Answer.SILENT;
        }
        Sightings.Sighting probes = sighting(manager, world).orElse(null);
        if (probes == null) {
            return Answer.NOT_ASKED;
        }
        boolean alive =
                probes.answeredWithin(world.settings().heal().hold(), world.now()) || probes.silentSince() == null;
        return alive ? Answer.ANSWERS : Answer.SILENT;
    }

    /**
     * Returns whether something listens on the manager's port without proof of being a manager. Such a listener must
     * not block {@code holdfast heal now}. The proof is a manager's certificate or, if this host cannot connect, a
     * successful probe by another manager's agent.
     */
    private static boolean isUnverifiedListener(Manager manager, World world) {
        Endpoint endpoint = manager.endpoint();
        if (endpoint == null) {
            return false;
        }
        boolean lacksCertificate =
                !world.answer(new Question.IsManager(endpoint)).orElse(true);
        return lacksCertificate
                && world.answer(new Question.Probe(endpoint))
                        .filter(probe -> probe.direct() == Reach.ANSWERS
                                || probe.reachedBy().stream().noneMatch(world::isManagerAgent))
                        .filter(Sightings.Probe::answers)
                        .isPresent();
    }

    static boolean answers(Manager manager, World world) {
        return answer(manager, world) == Answer.ANSWERS;
    }

    /** Returns whether an unreachable manager may be running behind a firewall, a wrong route or a one-way link. */
    static boolean isHidden(Manager manager, World world) {
        Sightings.Sighting probes = sighting(manager, world).orElse(null);
        if (probes == null || probes.silentSince() == null) {
            return false;
        }
        return isRecent(Optional.ofNullable(probes.hidden()), world)
                || isRecent(Optional.ofNullable(world.timers().sightings().cut()), world);
    }

    private static boolean isRecent(Optional<Moment> blockedAt, World world) {
        return blockedAt.filter(time -> time.isWithin(HIDDEN_TTL, world.now())).isPresent();
    }

    /**
     * Returns the manager's display name, followed by the reporting agent if only another agent reaches the manager.
     */
    static String name(Manager manager, World world) {
        return manager.displayName()
                + sighting(manager, world)
                        .filter(probes -> !probes.reporter().isEmpty())
                        .map(probes -> " as " + probes.reporter() + " says")
                        .orElse("");
    }

    static Optional<Sightings.Sighting> sighting(Manager manager, World world) {
        return Optional.ofNullable(manager.endpoint())
                .map(world.timers().sightings().managers()::get);
    }
}
