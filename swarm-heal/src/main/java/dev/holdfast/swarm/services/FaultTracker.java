package dev.holdfast.swarm.services;

import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.holdfast.swarm.cluster.CheckResult;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks since when each check fails, and saves in {@value #FILE} whether it ever passed. A check that never passed
 * points to the set-up, and a restart does not help.
 */
final class FaultTracker {

    static final String FILE = "services-worked.json";
    private static final String RESTART_FILE = "engine-restart.json";

    /** An update that leaves a fault unchanged for this long has paused. */
    private static final Duration STALLED = Duration.ofMinutes(1);

    private final StateFolder folder;
    private final Map<String, ServiceHealth.Fault> faults = new LinkedHashMap<>();
    /** Since when each fault has had the same text, by that text. */
    private final Map<String, Long> unchangedSince = new HashMap<>();

    private Map<String, Long> versions = Map.of();
    private Set<String> worked = new HashSet<>();
    private Restart restart;

    /** What is on disk: {@link CheckResult#key} of each check that ever passed. */
    private record Worked(Set<String> checks) {}

    /**
     * What the agent's last restart of the engine did not fix.
     *
     * @param inVain whether the engine's network port has stayed closed
     * @param loadBalancerInVain whether a load balancer has stayed stale, or the gossip dead
     */
    private record Restart(boolean inVain, boolean loadBalancerInVain) {}

    FaultTracker(StateFolder folder) {
        this.folder = folder;
        Worked read = folder.loadOrNull(FILE, Worked.class);
        worked = new HashSet<>(read == null ? Set.of() : read.checks());
        restart = Objects.requireNonNullElse(
                folder.loadOrNull(
                        RESTART_FILE,
                        Restart.class,
                        // An older agent did not write all of it.
                        DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                        DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES),
                new Restart(false, false));
    }

    /**
     * Records a round of checks.
     *
     * @param kinds the kinds that were checked; their old faults are replaced
     * @param services the current services; a change to one restarts its fault timers
     */
    void update(Set<CheckResult.Kind> kinds, List<CheckResult> checks, List<SwarmService> services, long now) {
        Map<String, Long> current =
                services.stream().collect(Collectors.toMap(SwarmService::id, SwarmService::version));
        Set<String> changing = ids(services, SwarmService::changing);
        Set<String> curable = ids(services, service -> !service.once() && !service.refreshed());
        Predicate<String> isCurable =
                key -> key.startsWith(CheckResult.Kind.GOSSIP + " ") || curable.contains(key.split(" ", -1)[1]);
        Map<String, ServiceHealth.Fault> before = Map.copyOf(faults);
        faults.values().removeIf(fault -> kinds.contains(fault.check().kind()));
        Set<String> passedKeys = new HashSet<>(worked);
        // Checks on several networks share a key. It has passed only if all of them have.
        Set<String> failed = checks.stream()
                .filter(check -> !check.good())
                .map(CheckResult::key)
                .collect(Collectors.toSet());
        checks.stream()
                .map(CheckResult::key)
                .filter(key -> !failed.contains(key))
                .forEach(passedKeys::add);
        for (CheckResult check : checks) {
            boolean network = check.kind() == CheckResult.Kind.NETWORK;
            if (!check.good()) {
                ServiceHealth.Fault known = before.get(check.key());
                long since = known == null || !known.check().target().equals(check.target()) ? now : known.sinceNanos();
                unchangedSince.putIfAbsent(check.text(), now);
                boolean passed = switch (check.kind()) {
                    case NETWORK -> !restart.inVain();
                    case OWN_GOSSIP, LOAD_BALANCER -> !restart.loadBalancerInVain();
                    default -> isCurable.test(check.key()) && passedKeys.contains(check.key());
                };
                faults.put(check.key(), new ServiceHealth.Fault(check, since, now, passed));
            } else if (network) {
                setEngineRestarted(false);
            }
        }
        if (kinds.containsAll(CurePolicy.LEFT_BY_FORCE)
                && leftByForce().findAny().isEmpty()) {
            saveRestart(new Restart(restart.inVain(), false));
        }
        unchangedSince
                .keySet()
                .retainAll(faults.values().stream()
                        .map(fault -> fault.check().text())
                        .toList());
        if (has(before.values(), CheckResult.Kind.OVERLAY) && !has(faults.values(), CheckResult.Kind.OVERLAY)) {
            // Gossip needs time after a firewall was opened.
            resetTimers(now);
        }
        boolean deploying = !current.equals(versions) || !changing.isEmpty();
        faults.replaceAll((_, fault) -> {
            if (CurePolicy.NEEDS_ENGINE_RESTART.contains(fault.check().kind())) {
                return deploying ? withTimerReset(fault, now) : fault;
            }
            String id = fault.check().subject();
            return Objects.equals(current.get(id), versions.get(id)) && !changing.contains(id)
                    ? fault
                    : withTimerReset(fault, now);
        });
        versions = current;
        // A service whose tasks must not run twice counts as one that never worked: nobody restarts it.
        passedKeys.removeIf(isCurable.negate());
        if (!passedKeys.equals(worked)) {
            worked = passedKeys;
            folder.trySave(FILE, new Worked(worked));
        }
    }

    private Stream<CheckResult> leftByForce() {
        return faults.values().stream()
                .map(ServiceHealth.Fault::check)
                .filter(check -> CurePolicy.LEFT_BY_FORCE.contains(check.kind()));
    }

    private static boolean has(Collection<ServiceHealth.Fault> faults, CheckResult.Kind kind) {
        return faults.stream().anyMatch(fault -> fault.check().kind() == kind);
    }

    /** After a restart, no other is allowed until the network port is seen open. */
    void setEngineRestarted(boolean restarted) {
        saveRestart(new Restart(restarted, restart.loadBalancerInVain()));
    }

    private void saveRestart(Restart latest) {
        if (!latest.equals(restart)) {
            restart = latest;
            folder.trySave(RESTART_FILE, latest);
        }
    }

    private static Set<String> ids(List<SwarmService> services, Predicate<SwarmService> wanted) {
        return services.stream().filter(wanted).map(SwarmService::id).collect(Collectors.toSet());
    }

    /** Restarts all fault timers after a node came or went. */
    void resetTimers(long now) {
        faults.replaceAll((_, fault) -> withTimerReset(fault, now));
    }

    private static ServiceHealth.Fault withTimerReset(ServiceHealth.Fault fault, long now) {
        return new ServiceHealth.Fault(fault.check(), now, fault.seenNanos(), fault.worked());
    }

    /** Forgets the faults after a fix. Another fix is allowed only after the check has passed again. */
    void cured(String target) {
        Set<String> subjects = faults.values().stream()
                .map(ServiceHealth.Fault::check)
                .filter(check ->
                        check.target().equals(target) || check.subject().equals(target))
                .map(CheckResult::subject)
                .collect(Collectors.toSet());
        if (leftByForce().anyMatch(check -> check.subject().equals(target))) {
            saveRestart(new Restart(restart.inVain(), true));
        }
        faults.values().removeIf(fault -> subjects.contains(fault.check().subject()));
        if (worked.removeIf(key -> subjects.contains(key.split(" ", -1)[1]))) {
            folder.trySave(FILE, new Worked(worked));
        }
    }

    /** {@return whether the check has failed twice in a row, and no update under way explains that} */
    boolean isRepeated(ServiceHealth.Fault fault) {
        long seen = fault.seenNanos();
        return seen - fault.sinceNanos() > 0
                || seen - unchangedSince.getOrDefault(fault.check().text(), seen) >= STALLED.toNanos();
    }

    List<ServiceHealth.Fault> faults() {
        return List.copyOf(faults.values());
    }
}
