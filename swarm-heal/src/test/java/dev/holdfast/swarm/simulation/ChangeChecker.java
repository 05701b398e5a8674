package dev.holdfast.swarm.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that no acknowledged change is discarded without an operator's choice, and that operators are only asked to
 * choose for a reason. A change is a config that the operator has created on a {@link RaftBranch} with a quorum.
 */
final class ChangeChecker {

    /** How long a branch may keep accepting changes after a host has stopped blocking it. */
    private static final long RELEASE_WINDOW_MILLIS = 30_000;

    /** How long an agent needs to tell another one about its Raft log, if it is reachable. */
    private static final int SECONDS_TO_REPORT = 5;

    private record Change(String name, RaftBranch branch, long at) {}

    private final Simulation simulation;
    private final List<Change> changes = new ArrayList<>();
    private final Set<String> discardedByChoice = new HashSet<>();

    /** For each change, why the forced recovery that has begun to discard it could not be kept from doing so. */
    private final Map<String, Optional<Exemption>> excuses = new HashMap<>();

    /** For how long each host has been able to get a signed report from an agent whose node has the change. */
    private final Map<String, Integer> visibleSeconds = new HashMap<>();

    /** When each host last blocked anyone. */
    private final Map<SimulatedHost, Long> lastBlockedAt = new HashMap<>();

    ChangeChecker(Simulation simulation) {
        this.simulation = simulation;
    }

    void onAcknowledged(String name, RaftBranch branch) {
        changes.add(new Change(name, branch, simulation.time.now()));
    }

    /** Records that the operator keeps one host's state, because the agent on another or the same host has asked. */
    void onChoice(SimulatedHost asking, SimulatedHost kept) {
        Set<String> keptConfigs = kept.docker.replica == null ? Set.of() : kept.docker.replica.configs();
        changes.stream()
                .map(Change::name)
                .filter(name -> !keptConfigs.contains(name))
                .forEach(discardedByChoice::add);
        simulation.report(new Violation(
                Violation.Kind.TWO_SWARMS,
                asking + " asks the operator to choose a side",
                Optional.of(Exemption.OPERATOR_CHOOSES)));
        kept.hasHealRequest = true;
    }

    /** Tracks what the forced hosts can know, and notices when Docker begins to discard a change. */
    void tick() {
        for (SimulatedHost host : simulation.hosts) {
            if (!host.blockedAddresses.isEmpty()) {
                lastBlockedAt.put(host, simulation.time.now());
            }
        }
        for (Change change : changes) {
            for (RaftBranch fork : simulation.raft.branches) {
                if (fork.forcedDaemon.isPresent() && !fork.store.configs().contains(change.name())) {
                    track(change, fork, fork.forcedDaemon.get().host);
                }
            }
        }
    }

    private void track(Change change, RaftBranch fork, SimulatedHost forcer) {
        List<SimulatedDocker> holders = simulation.daemons.stream()
                .filter(docker ->
                        docker.replica != null && docker.replica.configs().contains(change.name()))
                .toList();
        boolean isVisible = !forcer.blockedAddresses.isEmpty()
                && forcer.isAgentRunning()
                && holders.stream().anyMatch(docker -> forcer.reachesAgentOf(docker.host));
        if (isVisible) {
            visibleSeconds.merge(change.name() + forcer, 1, Integer::sum);
        }
        boolean isOpen = holders.stream().anyMatch(docker -> !forcer.blockedAddresses.contains(docker.host.address));
        // The last holder can adopt the fork in the same second in which it has made the change.
        boolean isGone =
                holders.isEmpty() && simulation.daemons.stream().noneMatch(docker -> docker.branch == change.branch());
        if ((isOpen || isGone) && forcer.docker.branch == fork && !excuses.containsKey(change.name())) {
            long releasedAt = lastBlockedAt.getOrDefault(forcer, fork.createdAt);
            excuses.put(
                    change.name(),
                    Exemption.firstOf(
                            Exemption.FORCED_BY_OPERATOR.when(fork.forcedByOperator),
                            Exemption.CHANGE_AFTER_RELEASE.when(change.at() > releasedAt - SECONDS_TO_REPORT * 1000L
                                    && change.at() < releasedAt + RELEASE_WINDOW_MILLIS),
                            Exemption.CHANGE_UNREPORTED.when(lastBlockedAt.containsKey(forcer)
                                    && visibleSeconds.getOrDefault(change.name() + forcer, 0) < SECONDS_TO_REPORT
                                    && change.branch().interruptedAt > Math.min(change.at(), fork.createdAt))));
        }
    }

    /** Returns a violation for each change that the one remaining branch lacks. */
    List<Violation> findDiscardedChanges(RaftBranch branch) {
        return changes.stream()
                .filter(change ->
                        !branch.store.configs().contains(change.name()) && !discardedByChoice.contains(change.name()))
                .map(change -> new Violation(
                        Violation.Kind.CHANGE_DROPPED,
                        change.name() + " is gone",
                        excuses.getOrDefault(change.name(), Optional.empty())))
                .toList();
    }
}
