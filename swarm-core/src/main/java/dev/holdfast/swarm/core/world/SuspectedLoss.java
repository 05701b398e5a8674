package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * So many managers' agents have just fallen silent that the quorum is probably lost. Docker needs up to half a minute to notice that, and
 * the checks for a force run meanwhile.
 *
 * @param silent the managers whose agents are silent
 * @param since when the last of them was heard
 */
public record SuspectedLoss(List<Manager> silent, Moment since) {
    /** By then Docker answers "no leader": an election timeout of up to 20 s, and 11 s more (swarmkit, {@code lostQuorumTimeout}). */
    private static final Duration DOCKER_NOTICES = Duration.ofSeconds(32);
    /** If Docker still has a leader by then, only the agents are gone. */
    private static final Duration EXPIRES = Duration.ofMinutes(1);

    public static Optional<SuspectedLoss> of(World world) {
        if (world.hosts().all().stream().noneMatch(host -> hasJustFallenSilent(host, world.now()))) {
            return Optional.empty();
        }
        List<Manager> silent = new ArrayList<>();
        List<Moment> heard = new ArrayList<>();
        for (Manager manager : Manager.without(world.managers(), world.nodeId())) {
            Optional<Hosts.Host> agent = world.hosts().of(manager);
            if (agent.map(host -> !host.heard().isWithin(Hosts.PRESENT, world.now()))
                    .orElse(!manager.isReached())) {
                silent.add(manager);
                agent.filter(host -> hasJustFallenSilent(host, world.now())).ifPresent(host -> heard.add(host.heard()));
            }
        }
        boolean lost = !heard.isEmpty()
                && world.ownManager().isPresent()
                && !Quorum.of(world.managers(), manager -> !silent.contains(manager))
                        .holds();
        return lost ? Optional.of(new SuspectedLoss(silent, Collections.max(heard))) : Optional.empty();
    }

    private static boolean hasJustFallenSilent(Hosts.Host host, Moment now) {
        return host.left() == null
                && !host.heard().isWithin(Hosts.PRESENT, now)
                && host.heard().isWithin(EXPIRES, now);
    }

    /** {@return whether Docker reports a leader, and nothing suggests that it is gone} */
    static boolean hasUndoubtedLeader(World world) {
        return world.hasLeader() && of(world).isEmpty();
    }

    /**
     * {@return until when no request should go to the control plane} One that arrives before Docker has noticed the loss blocks for 20 s,
     * never gets the answer "no leader", and holds up a force.
     */
    public static Optional<Moment> deferRequestsUntil(World world) {
        return of(world).filter(loss -> loss.isUndecided(world)).map(loss -> loss.since.plus(DOCKER_NOTICES));
    }

    private boolean isUndecided(World world) {
        Moment daemonChanged = world.answers().changes().get(Question.Change.ENGINE);
        return (world.hasLeader() || world.engine().is(SwarmState.ELECTING))
                && (daemonChanged == null || daemonChanged.isBefore(since))
                && Manager.endpoints(silent)
                        .noneMatch(manager -> world.answer(new Question.Probe(manager))
                                .filter(Sightings.Probe::answers)
                                .isPresent());
    }
}
