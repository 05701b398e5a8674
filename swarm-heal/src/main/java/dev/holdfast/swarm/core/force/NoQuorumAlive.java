package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Refuses a forced recovery while a quorum exists or can still form.
 *
 * <p>Let N be the number of Raft members, Q = N/2 + 1 the quorum, and A the number of <em>other</em> managers
 * that are alive. The condition holds only if {@code A + 1 < Q}.
 *
 * <p><b>Why this node counts.</b> {@code A >= Q} is the case of a faulty node alongside a healthy quorum
 * ({@link Reason#OTHERS_MAY_HAVE_QUORUM}). With {@code A + 1 = Q} the others form a quorum together with this node, and
 * Raft elects a leader by itself, normally within 40 seconds. For example, if the leader of three managers is isolated,
 * both survivors see N = 3, Q = 2, A = 1, and a forced recovery would destroy the healthy pair. The drawback is that
 * Holdfast does not recover the Swarm if enough managers are alive but cannot elect, for example because one has a
 * corrupt Raft log.
 *
 * <p><b>Who is alive.</b> A manager is alive if its Raft port accepted a TCP connection within the configured
 * recovery delay, so one lost packet does not matter. It counts even if it reports "no leader" too, as every survivor
 * does at first. A refused connection does not count: the host is up, but Docker is down and cannot vote. The
 * condition fails if a manager's address is unknown, because that manager could be alive.
 *
 * <p><b>Which N.</b> The last leader's list of managers and the local daemon's list can disagree, for example if
 * this node missed the removal of a manager. The longer list makes Q larger and the condition easier to meet, so
 * the condition must hold for each list separately.
 *
 * <p><b>Limits.</b> Managers on the far side of a network partition appear dead, even if they form a quorum
 * there. {@link WitnessesAnswer} covers that case, provided that its witness host is on the majority's side.
 * {@link LostManagersAreOff} always does, if a fence check is configured.
 */
final class NoQuorumAlive implements ForceCondition {

    @Override
    public String description() {
        return "Too few managers are responding to elect a leader without a forced recovery.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        if (!world.hasResults(ForceEvidence.healerPollRequests(world))) {
            return Optional.of(
                    new Plan.Wait(Reason.STALE_EVIDENCE, "the other managers have not been probed yet", world.now()));
        }

        List<Manager> others = world.membership().others();
        if (others.isEmpty()) {
            return Optional.of(new Plan.Refuse(Reason.MANAGERS_UNKNOWN));
        }
        List<Manager> unprobed = others.stream()
                .filter(manager -> ManagerProbes.livenessOf(manager, world) == ManagerProbes.Liveness.NOT_ASKED)
                .toList();
        if (!unprobed.isEmpty()) {
            return Optional.of(new Plan.Refuse(Reason.MANAGER_NOT_PROBED, Manager.displayNames(unprobed)));
        }
        for (List<Manager> otherManagers : world.membership().views()) {
            Quorum otherVotes = new Quorum(
                    otherManagers.size(), findAlive(otherManagers, world).size());
            boolean quorumWithOwnVote =
                    otherVotes.withExtraMember(/* voting= */ true).hasMajority();
            boolean quorumWithoutOwnVote =
                    otherVotes.withExtraMember(/* voting= */ false).hasMajority();
            if (quorumWithOwnVote) {
                Reason reason = quorumWithoutOwnVote ? Reason.OTHERS_MAY_HAVE_QUORUM : Reason.QUORUM_STILL_POSSIBLE;
                return Optional.of(new Plan.Refuse(reason, describeCounts(otherManagers, world)));
            }
        }
        return Optional.empty();
    }

    /** Describes how many managers are alive, for each list of managers. */
    static String describeCounts(World world) {
        return world.membership().views().stream()
                .map(otherManagers -> describeCounts(otherManagers, world))
                .distinct()
                .collect(Collectors.joining("; "));
    }

    private static String describeCounts(List<Manager> otherManagers, World world) {
        List<Manager> alive = findAlive(otherManagers, world);
        String names = alive.stream()
                .map(manager -> ManagerProbes.describeManager(manager, world))
                .collect(Collectors.joining(", "));
        Quorum quorum = new Quorum(otherManagers.size(), alive.size()).withExtraMember(/* voting= */ true);
        return "%d of %d other managers responding%s, quorum is %d of %d"
                .formatted(
                        alive.size(),
                        otherManagers.size(),
                        alive.isEmpty() ? "" : ": " + names,
                        quorum.requiredVotes(),
                        quorum.members());
    }

    /** Returns the managers that are alive or were not probed. Entries with the same address count once. */
    private static List<Manager> findAlive(List<Manager> otherManagers, World world) {
        Map<String, Manager> aliveByAddress = new LinkedHashMap<>();
        for (Manager manager : otherManagers) {
            if (ManagerProbes.livenessOf(manager, world) != ManagerProbes.Liveness.SILENT) {
                String address = manager.endpoint().map(Endpoint::toString).orElse(manager.id());
                aliveByAddress.putIfAbsent(address, manager);
            }
        }
        return List.copyOf(aliveByAddress.values());
    }
}
