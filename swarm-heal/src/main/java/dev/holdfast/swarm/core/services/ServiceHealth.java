package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.Derived;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.recovery.StartServiceRule;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.StableSince;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The health of the Swarm's services as seen from this host, for the status, the metrics and the alerts. It
 * combines the results of {@link TaskCheck}, {@link NetworkCheck} and {@link PortCheck} with the state of the
 * nodes.
 *
 * @param services the number of services that should have tasks
 * @param faults the checks that failed or whose result is not known yet
 * @param notChecked a description of each check that was skipped, with the reason
 * @param unusedPorts the results of the kind {@link Kind#UNUSED_PORT}
 */
public record ServiceHealth(
        int services, List<CheckResult> faults, List<String> notChecked, List<CheckResult> unusedPorts) {

    private static final Derived<World, Optional<ServiceHealth>> LATEST = new Derived<>(ServiceHealth::derive);

    /** Time after which Docker's failure to list the services is a fault. */
    private static final Duration SERVICE_LIST_TIMEOUT = Duration.ofMinutes(1);

    /**
     * Returns the current health, or empty if it is unknown, for example without a leader. A worker cannot list
     * services, so it has a result only if its own overlay network is dead, or if one of its containers has a duplicate address.
     */
    public static Optional<ServiceHealth> of(World world) {
        return LATEST.of(world);
    }

    private static Optional<ServiceHealth> derive(World world) {
        return world.docker().snapshot().flatMap(snapshot -> switch (snapshot.state()) {
            case WORKER -> ofWorker(world, snapshot);
            case HAS_LEADER -> ofManager(world, snapshot);
            default -> Optional.empty();
        });
    }

    private static Optional<ServiceHealth> ofWorker(World world, SwarmSnapshot snapshot) {
        Optional<CheckResult> gossip = NetworkCheck.isGossipPortClosed(world)
                ? Optional.of(NetworkCheck.checkOwnGossipPort(snapshot, /* open= */ false))
                : NetworkCheck.checkWorkersGossip(world, snapshot);
        Stream<CheckResult> duplicates = world.result(new Query.CheckStandaloneContainers()).orElse(List.of()).stream()
                .filter(check -> check.kind() == Kind.ADDRESS);
        List<CheckResult> faults = Stream.concat(gossip.stream(), duplicates).toList();
        return faults.isEmpty() ? Optional.empty() : Optional.of(withFaults(faults));
    }

    private static Optional<ServiceHealth> ofManager(World world, SwarmSnapshot snapshot) {
        Workload workload = world.workloadWithHealth().orElse(null);
        if (workload == null) {
            return withoutServiceList(world, snapshot);
        }
        List<CheckResult> checks = collectResults(world, snapshot, workload);
        int serviceCount = (int)
                workload.services().stream().filter(SwarmService::wantsTasks).count();
        List<CheckResult> faults =
                checks.stream().filter(check -> !check.isOk()).toList();
        List<String> notChecked = checks.stream()
                .filter(check -> check.state() == State.NOT_CHECKED)
                .map(CheckResult::text)
                .distinct()
                .toList();
        List<CheckResult> unusedPorts = checks.stream()
                .filter(check -> check.kind() == Kind.UNUSED_PORT)
                .toList();
        return Optional.of(new ServiceHealth(serviceCount, faults, notChecked, unusedPorts));
    }

    /**
     * Returns a fault if Docker has not listed the services for too long. A change of the nodes restarts the
     * timeout. A Swarm that is too large has a finding of its own.
     */
    private static Optional<ServiceHealth> withoutServiceList(World world, SwarmSnapshot snapshot) {
        StableSince stableSince = world.transientState().stableSince();
        Timestamp lastListed = stableSince.runningServices().receivedAt();
        Timestamp nodesChanged = stableSince.readyNodes().unchangedSince();
        if (world.isSwarmTooLarge()
                || Timestamp.later(lastListed, nodesChanged).isYoungerThan(SERVICE_LIST_TIMEOUT, world.now())) {
            return Optional.empty();
        }
        String text = "Docker fails to list the services or their tasks, so they are not monitored";
        return Optional.of(withFaults(List.of(CheckResult.ofOwnNode(Kind.LIST, snapshot, false, text))));
    }

    private static ServiceHealth withFaults(List<CheckResult> faults) {
        return new ServiceHealth(0, faults, List.of(), List.of());
    }

    /**
     * Returns when the networks were last checked, or empty if a result is missing. This is the start of
     * the oldest query, so the time advances only when all results are new.
     */
    public static Optional<Instant> lastCheckTime(World world) {
        List<Instant> startTimes = new ArrayList<>();
        for (Query<?> query : ServiceCheckSchedule.QUERIES) {
            var result = world.queryResults().get(query);
            if (result.isEmpty()) {
                return Optional.empty();
            }
            startTimes.add(result.get().requestedAt().wall());
        }
        return Optional.of(Collections.min(startTimes));
    }

    /** Returns the results of all checks, including those that pass. */
    private static List<CheckResult> collectResults(World world, SwarmSnapshot snapshot, Workload workload) {
        List<CheckResult> checks = new ArrayList<>(TaskCheck.checkAll(world, snapshot, workload));
        for (SwarmNode node : snapshot.nodes()) {
            if (!node.isReady()) {
                checks.add(unreadyNodeResult(node, snapshot.isOwnNode(node.id())));
            }
        }
        checks.addAll(TaskCheck.checkFirewallChains(workload, world.now().wall()));
        checks.addAll(NetworkCheck.checkAll(world, snapshot));
        checks.addAll(NetworkCheck.checkPackets(world, snapshot));
        // The port of a service in a crash loop never reaches a stable state. Its missing tasks are already reported,
        // so the pending port check is omitted.
        Set<String> failing = checks.stream()
                .filter(check -> check.concernsTaskCount() && check.state() == State.FAILED)
                .flatMap(check -> check.service().stream())
                .collect(Collectors.toSet());
        ServicePortChecks.checkAll(world, snapshot, workload).stream()
                .filter(check -> check.state() != State.NOT_KNOWN_YET
                        || check.service().filter(failing::contains).isEmpty())
                .forEach(checks::add);
        // The check of the standalone containers also looks up service names. A name that does not resolve counts as a
        // fault only if its service should always be running, which excludes jobs.
        List<String> unresolvedNames = StartServiceRule.findUnbound(world).stream()
                .map(SwarmService::name)
                .toList();
        world.result(new Query.CheckStandaloneContainers()).orElse(List.of()).stream()
                .filter(check -> check.kind() != Kind.SERVICE_NAME
                        || check.service().filter(unresolvedNames::contains).isPresent())
                .forEach(checks::add);
        if (lastCheckTime(world).isEmpty()) {
            checks.add(
                    CheckResult.notKnownYet(Kind.OVERLAY, "the networks have not been checked since the last change"));
        }
        if (!workload.includesEndedTasks()) {
            String skipped = "finished tasks and crash loops, because the task history is too large to read."
                    + " Holdfast therefore cannot restart a service that a forced recovery stops."
                    + " Lower the limit with sudo docker swarm update --task-history-limit 5, and restart the agent";
            checks.add(CheckResult.notChecked(Kind.TASKS, skipped));
        }
        checks.addAll(pausedContainerResults(world));
        return checks;
    }

    /** Reports paused containers. They pass the other checks, because the kernel still accepts their connections. */
    private static List<CheckResult> pausedContainerResults(World world) {
        List<CheckResult> checks = new ArrayList<>();
        for (TaskContainer task : world.containers()) {
            // The paused container may be the leftover one, which must not write again.
            if (task.paused() && !world.hasLeftoverContainer(task.serviceId())) {
                String text = "a task of %s is paused; to resume it, run sudo docker unpause %.12s"
                        .formatted(task.service(), task.containerId());
                checks.add(CheckResult.ofService(Kind.CONTAINER, task.service(), false, text));
            }
        }
        return checks;
    }

    private static CheckResult unreadyNodeResult(SwarmNode node, boolean isThisNode) {
        String name = "node " + node.hostname().orElse("");
        if (node.isUnknown()) {
            return new CheckResult(
                    Kind.NODE,
                    Optional.empty(),
                    Optional.of(node.id()),
                    State.NOT_KNOWN_YET,
                    name + " has not reported to the leader yet");
        }
        // This node is evidently not down, so its heartbeats must be getting lost.
        String text = isThisNode
                ? "the leader receives no heartbeats from " + name
                : name + " is " + node.state().label();
        return CheckResult.ofNode(Kind.NODE, node.id(), false, text);
    }

    /** Returns whether no check of the services or networks has failed or is pending. Nodes may still be down. */
    public boolean areServicesHealthy() {
        return faults.stream().allMatch(fault -> fault.kind() == Kind.NODE);
    }

    /** Returns false if Docker failed to list the services, so that nothing was checked. */
    public boolean isKnown() {
        return faults.stream().noneMatch(fault -> fault.kind() == Kind.LIST);
    }

    /** Returns the names of the services that are in a crash loop. */
    public Set<String> crashingServices() {
        return faults.stream()
                .filter(fault -> fault.kind() == Kind.CRASH_LOOP)
                .flatMap(fault -> fault.service().stream())
                .collect(Collectors.toSet());
    }

    /** Describes each service that lacks running tasks, for example {@code web has 1/2 replicas running}. */
    public List<String> describeMissingTasks() {
        return faults.stream()
                .filter(CheckResult::concernsTaskCount)
                .map(CheckResult::text)
                .toList();
    }

    /** Returns whether this node's part of the overlay networks is alive. */
    public boolean isNetworkUp() {
        return faults.stream().noneMatch(fault -> fault.kind() == Kind.NETWORK);
    }

    /** Counts the faults that keep clients from reaching running tasks, such as dead ports or networks. */
    public long countReachabilityFaults() {
        return faults.stream()
                .filter(fault -> fault.state() == State.FAILED && fault.concernsConnectivity())
                .count();
    }

    /** Returns a one-line summary for the operator. */
    public String text() {
        return notChecked.isEmpty() ? describeFaults() : describeFaults() + "; " + Excerpt.join("; ", notChecked);
    }

    private String describeFaults() {
        List<String> texts = faults.stream()
                .filter(fault -> fault.kind() != Kind.NODE)
                .map(CheckResult::text)
                .distinct()
                .toList();
        if (texts.isEmpty()) {
            return services == 0 ? "none deployed" : services + " healthy";
        }
        return Excerpt.join("; ", texts);
    }
}
