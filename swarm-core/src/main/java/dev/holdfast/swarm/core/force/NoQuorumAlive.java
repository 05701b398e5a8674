package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a force while a quorum exists or can still form.
 *
 * <p>Let N be the number of managers that raft counts, Q = N/2 + 1 the quorum, and A the number of <em>other</em>
 * managers whose raft port answered recently. The condition holds only if {@code A + 1 < Q}.
 *
 * <p><b>Why {@code A + 1} and not {@code A}.</b> {@code A >= Q} is the case of a faulty node beside a healthy quorum
 * ({@link Reason#QUORUM_WITHOUT_US}). With {@code A + 1 = Q} the others are no quorum alone, but together with this
 * node they are, and raft elects a leader by itself, normally within 40 seconds. Example: the leader of three managers
 * is cut off, and both survivors see N = 3, Q = 2, A = 1. There a force would destroy the healthy pair. The other
 * survivor counts even if it also reports "no leader": it always does in the first seconds, and a quorum still forms.
 *
 * <p><b>What it costs.</b> If enough managers answer but cannot elect (a raft log destroyed on one of them, say),
 * nothing is forced and the refusal says why. Services keep running without a leader.
 *
 * <p><b>Who counts as alive.</b> Every manager that accepted a TCP connection within the last {@code hold}, so one lost
 * packet does not matter. A manager that is up but has no leader listens too, and counts. A refused connection does not count: the host is up, but
 * its engine is down and cannot vote.
 *
 * <p><b>Which N.</b> The last leader's list and the engine's own can disagree (a manager was removed while this node
 * was not told). N from the longer list makes Q larger and the condition easier to meet, so it must hold for each list
 * separately. It fails if a manager's address is unknown, because that manager could be alive.
 *
 * <p><b>What it cannot see.</b> Managers on the far side of a partition appear dead. If they are a quorum there, only a
 * witness can tell; that is why {@code guarded} asks witnesses, and why a witness must be on the majority's side. If the others are really dead, the
 * same view is correct: N = 2, Q = 2, A = 0 is the two-node swarm that lost its leader's host.
 */
final class NoQuorumAlive implements Condition {

    @Override
    public String sentence() {
        return "Too few managers answer to elect a leader without a force.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        if (!world.knows(Evidence.needs(world))) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "the other managers were not asked yet", world.now());
        }

        List<Manager> others = world.membership().others();
        if (others.isEmpty()) {
            return new Plan.Refuse(Reason.MANAGERS_UNKNOWN, "");
        }
        List<Manager> unasked = others.stream()
                .filter(manager -> Evidence.answer(manager, world) == Evidence.Answer.NOT_ASKED)
                .toList();
        if (!unasked.isEmpty()) {
            return new Plan.Refuse(Reason.MANAGER_NOT_PROBED, Manager.names(unasked));
        }
        for (List<Manager> view : world.membership().views()) {
            Quorum rest = new Quorum(view.size(), alive(view, world).size());
            if (rest.plus(true).holds()) {
                return new Plan.Refuse(
                        rest.plus(false).holds() ? Reason.QUORUM_WITHOUT_US : Reason.QUORUM_STILL_POSSIBLE,
                        describeCounts(view, world));
            }
        }
        return null;
    }

    /** {@return a text that says how many managers answer, for each list of managers} */
    static String describeCounts(World world) {
        return world.membership().views().stream()
                .map(view -> describeCounts(view, world))
                .distinct()
                .collect(Collectors.joining("; "));
    }

    private static String describeCounts(List<Manager> view, World world) {
        List<Manager> alive = alive(view, world);
        String names =
                alive.stream().map(manager -> Evidence.name(manager, world)).collect(Collectors.joining(", "));
        Quorum all = new Quorum(view.size(), alive.size()).plus(true);
        return "%d of %d other managers answer%s, quorum is %d of %d"
                .formatted(alive.size(), view.size(), alive.isEmpty() ? "" : ": " + names, all.needed(), all.members());
    }

    /** A manager that was not probed counts as alive. Entries with the same address count once. */
    private static List<Manager> alive(List<Manager> view, World world) {
        Set<Object> addresses = new HashSet<>();
        return view.stream()
                .filter(manager -> Evidence.answer(manager, world) != Evidence.Answer.SILENT)
                .filter(manager -> addresses.add(manager.endpoint() == null ? manager.id() : manager.endpoint()))
                .toList();
    }
}
