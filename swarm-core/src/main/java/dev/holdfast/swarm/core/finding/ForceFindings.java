package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.force.Obstacles;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What would keep this host from healing, and forces by somebody else. */
public final class ForceFindings {
    private static final Duration FORCE_IS_NEWS = Duration.ofDays(1);

    private ForceFindings() {}

    public static List<Finding> of(World world) {
        List<Finding> found = new ArrayList<>();
        Diagnosis sick = Diagnosis.of(world);
        if (sick != null) {
            found.add(new Finding(Code.SWARM_NODE_SICK, "", sentence(sick.text()), sick.steps()));
        }
        // A single manager has no quorum to lose. But every repair needs the journal.
        boolean mayHaveToHeal = (world.hasLeader() || world.engine().is(SwarmState.NO_LEADER))
                && world.managers().size() > 1;
        for (Plan obstacle : Obstacles.ofManager(world)) {
            if (mayHaveToHeal
                    || (obstacle.reason() == Reason.STATE_NOT_SAVED
                            && world.memory().everInSwarm())) {
                found.add(new Finding(
                        Code.HEALING_BLOCKED,
                        obstacle.reasonLabel(),
                        "This host could not heal the Swarm: " + obstacle.explanation() + ".",
                        List.of(remedy(obstacle.reason()))));
            }
        }
        world.answer(new Question.Disk())
                .filter(disk -> disk.state() == Storage.State.ON_RESERVE)
                .ifPresent(disk -> found.add(new Finding(
                        Code.HEALING_BLOCKED,
                        Reason.STATE_NOT_SAVED.label(),
                        disk.detail() + ". Healing ends when the journal's reserve is used up.",
                        List.of("Free some space there."))));
        ForeignForce force = world.memory().foreignForce();
        if (force != null && world.now().wall().minus(FORCE_IS_NEWS).isBefore(force.at())) {
            found.add(new Finding(
                    Code.FORCED_BY_OTHERS,
                    force.host(),
                    sentence(force.text()),
                    List.of(
                            "Check the services: docker service ls",
                            "If a script did it, remove that script. By hand, use: holdfast heal now")));
        }
        return found;
    }

    /** The engine keeps the option to force until it restarts. The ingress load balancer from before the force lives just as long. */
    static List<Finding> restartPending(World world, String host) {
        if (world.memory().announcements().stale().isEmpty()
                || Recovery.of(world).isPresent()) {
            return List.of();
        }
        ForeignForce byHand = world.memory().foreignForce();
        boolean forcedHere = world.history().last(Action.FORCE).isPresent()
                || (byHand != null
                        && world.ownManager()
                                .filter(own -> own.hostname().equals(byHand.host()))
                                .isPresent());
        return !forcedHere
                ? List.of()
                : List.of(new Finding(
                        Code.RESTART_PENDING,
                        host,
                        "Restart Docker on " + host
                                + " once the other managers are back: it was forced, and until then a disk error makes it force again.",
                        List.of(
                                "sudo holdfast handover   # if this host holds the address",
                                "sudo systemctl restart docker   # stops this host's tasks once more",
                                "sudo holdfast reload   # it may have the address again",
                                "docker service ls")));
    }

    private static String remedy(Reason obstacle) {
        return switch (obstacle) {
            case STATE_NOT_SAVED -> "Make that folder writable, or free some space there.";
            case AUTOLOCK -> "If you can do without the lock: docker swarm update --autolock=false";
            case NO_WITNESS, WITNESS_IS_SELF, WITNESS_ELSEWHERE, WITNESS_SILENT ->
                "Name a device on the Swarm's network that is always on, such as the router: sudo holdfast set witnesses ADDRESS";
            default -> "Set swarm.advertise-address to a fixed address of this host.";
        };
    }

    private static String sentence(String text) {
        return Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
    }
}
