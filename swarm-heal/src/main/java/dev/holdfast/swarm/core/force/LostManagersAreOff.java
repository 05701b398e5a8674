package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.leader.FenceChecks;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Allows a forced recovery only if the <em>fence check</em> confirms that every lost manager is powered off. The fence
 * check is an optional command that asks a hypervisor or a management controller. Unlike a witness, it can tell a power
 * failure from a network partition, and so rules out split-brain.
 *
 * <p>The command belongs to the user, so it is not polled like other evidence. It runs once per attempt, and only when
 * no other condition objects.
 */
public final class LostManagersAreOff implements OverridableCondition {

    /** How long a confirmation is valid. This covers the preparations for a forced recovery, even on a slow host. */
    private static final Duration CONFIRMATION_TTL = Duration.ofMinutes(1);

    @Override
    public String description() {
        return "The fence check, if one is configured, confirms that the lost managers are powered off.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        Query.CheckFence query = queryFor(world).orElse(null);
        if (query == null) {
            return Optional.empty();
        }
        FenceChecks.Attempt attempt = findAttempt(query, world).orElse(null);
        if (attempt == null) {
            return Optional.of(new Plan.Wait(Reason.FENCE_CHECK_PENDING, world.now()));
        }
        return attempt.isConfirmed()
                ? Optional.empty()
                : Optional.of(new Plan.Refuse(Reason.FENCE_CHECK_FAILED, String.join("; ", attempt.failures())));
    }

    /** Returns the request to run the fence check if an attempt is due and all other conditions hold. */
    public static Optional<PollRequest> pollRequest(List<ForceCondition> conditions, World world) {
        if (world.transientState().operatorRequest() != OperatorRequest.IDLE) {
            return Optional.empty();
        }
        Optional<Query.CheckFence> dueQuery = queryFor(world).filter(query -> isDue(query, world));
        if (dueQuery.isEmpty() || !areOthersMet(conditions, world)) {
            return Optional.empty();
        }
        return Optional.of(new PollRequest(dueQuery.get(), ForceEvidence.PROBE_INTERVAL));
    }

    private static boolean areOthersMet(List<ForceCondition> conditions, World world) {
        return conditions.stream()
                .filter(condition -> !(condition instanceof LostManagersAreOff))
                .allMatch(condition -> condition.findObjection(world).isEmpty());
    }

    /** Returns the fence check for the managers that are lost now, or empty if no automatic recovery needs one. */
    private static Optional<Query.CheckFence> queryFor(World world) {
        List<String> command = world.config().heal().fenceCheck();
        if (command.isEmpty() || !world.policy().forcesAutomatically()) {
            return Optional.empty();
        }
        // After a rejoin, a host has two entries in the node list, but it is checked only once. The hosts are sorted,
        // because Docker lists them in random order, and a result only counts for an equal query.
        Map<Endpoint, Query.CheckFence.LostManager> lost = new TreeMap<>(Comparator.comparing(Endpoint::toString));
        for (Manager manager : world.membership().others()) {
            boolean isThisHost = world.nodeId()
                    .filter(id -> ManagerProbes.isSameHost(manager, id, world))
                    .isPresent();
            if (!isThisHost && !ManagerProbes.isAlive(manager, world)) {
                // NoQuorumAlive refuses if a manager's address is unknown.
                manager.endpoint()
                        .ifPresent(endpoint -> lost.putIfAbsent(
                                endpoint,
                                new Query.CheckFence.LostManager(manager.id(), manager.name(), endpoint.host())));
            }
        }
        return Optional.of(new Query.CheckFence(command, List.copyOf(lost.values())));
    }

    /** Returns the latest attempt, unless it concerned other managers or is a confirmation that has expired. */
    private static Optional<FenceChecks.Attempt> findAttempt(Query.CheckFence query, World world) {
        return world.transientState()
                .fenceChecks()
                .latest()
                .filter(attempt -> attempt.query().equals(query))
                .filter(attempt ->
                        !attempt.isConfirmed() || attempt.endedAt().isYoungerThan(CONFIRMATION_TTL, world.now()));
    }

    private static boolean isDue(Query.CheckFence query, World world) {
        return findAttempt(query, world)
                .map(attempt -> !attempt.isConfirmed() && !world.now().isBefore(retryAt(attempt, world)))
                .orElse(true);
    }

    private static Timestamp retryAt(FenceChecks.Attempt failed, World world) {
        HealConfig heal = world.config().heal();
        return failed.endedAt()
                .plus(heal.backoffAfter(world.transientState().fenceChecks().consecutiveFailures()));
    }
}
