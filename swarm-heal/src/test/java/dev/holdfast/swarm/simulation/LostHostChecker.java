package dev.holdfast.swarm.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The part of the {@link DataChecker} that covers the moves that no agent has caused: a stateful service must wait for
 * a host that is lost, and a service that has settled on another host must not be pulled back.
 */
final class LostHostChecker {

    /** How long an agent must have been able to act before a missing pin counts as its fault. */
    private static final long TIME_TO_PIN = 4000;

    /** For how long a task that a deploy has released may start before any agent has restored its pin. */
    private static final long DEPLOY_RACE_TIME = 3000;

    /** How long a service may have run elsewhere when it is pinned to its old host, including the call's latency. */
    private static final long MAX_TIME_ELSEWHERE = 7000;

    private final Simulation simulation;

    /** Since when each agent has been able to pin services promptly. */
    private final Map<SimulatedHost, Long> ableSince = new HashMap<>();

    /** When a deploy last removed the pin of each service, by service number. */
    private final Map<Integer, Long> unpinnedAt = new HashMap<>();

    /** When each task started, by task ID. */
    private final Map<String, Long> startedAt = new HashMap<>();

    LostHostChecker(Simulation simulation) {
        this.simulation = simulation;
    }

    void tick() {
        for (SimulatedHost host : simulation.hosts) {
            if (host.canStartRepair() && !isSlow(host) && simulation.raft.canCommit(host.docker)) {
                ableSince.putIfAbsent(host, simulation.time.now());
            } else {
                ableSince.remove(host);
            }
        }
    }

    private static boolean isSlow(SimulatedHost host) {
        return host.has(Fault.Kind.SLOW_DISK) || host.has(Fault.Kind.SLOW_DOCKER) || host.has(Fault.Kind.OVERLOAD);
    }

    private boolean hadTimeToPin(SimulatedHost host) {
        long now = simulation.time.now();
        return now - ableSince.getOrDefault(host, now) >= TIME_TO_PIN;
    }

    void onPinRemovedByDeploy(RaftStore.Service service) {
        unpinnedAt.put(service.number(), simulation.time.now());
    }

    boolean wasJustUnpinnedByDeploy(RaftStore.Task task) {
        return simulation.time.now() - unpinnedAt.getOrDefault(task.service(), Simulation.LONG_AGO) < DEPLOY_RACE_TIME;
    }

    /** Checks a task that has just started on the host, unless the {@link DataChecker} blames an agent's operation. */
    void onTaskStarted(RaftBranch branch, RaftStore.Task task, SimulatedHost host, boolean endangeredByAgent) {
        long now = simulation.time.now();
        startedAt.put(task.id(), now);
        Scenario.Service spec = simulation.scenario.services().get(task.service());
        List<RaftStore.Task> earlierTasks = branch.store.tasks().stream()
                .filter(earlier -> earlier.sharesSlotWith(task)
                        && earlier.hasRun()
                        && !earlier.id().equals(task.id()))
                .toList();
        List<RaftStore.Node> earlierNodes = earlierTasks.stream()
                .flatMap(earlier -> branch.store.findNodeOf(earlier).stream())
                .toList();
        if (endangeredByAgent || !spec.hasData() || earlierNodes.isEmpty()) {
            return;
        }
        RaftStore.Node dataNode = earlierNodes.getLast();
        boolean findsData = earlierNodes.stream().anyMatch(node -> node.host() == host);
        // An operator who drains a node, or takes it out of the Swarm, moves its tasks on purpose.
        if (findsData || dataNode.isDrainedByOperator() || !dataNode.isCurrent()) {
            return;
        }
        boolean anyAgentHadTime =
                simulation.hosts.stream().anyMatch(manager -> manager.docker.branch == branch && hadTimeToPin(manager));
        boolean stoppedByOperator = simulation.tasksStoppedByOperator.contains(
                earlierTasks.getLast().id());
        simulation.report(new Violation(
                Violation.Kind.MOVED_FROM_LOST_HOST,
                "s%d starts on %s instead of waiting for %s".formatted(task.service(), host, dataNode.host()),
                Exemption.firstOf(
                        Exemption.REPLICAS_MOVE.when(Bits.count(spec.hosts()) > 1),
                        Exemption.DEPLOY_BEATS_PIN.when(wasJustUnpinnedByDeploy(task)),
                        // Without reports, only the host's own agent can notice a reboot that Swarm has missed.
                        Exemption.FEATURE_DISABLED.when(!simulation.scenario.hasPeerChannel()
                                && !dataNode.host().has(Fault.Kind.POWER_OFF)
                                && !hadTimeToPin(dataNode.host())),
                        Exemption.NO_AGENT_TO_PIN.when(!anyAgentHadTime),
                        Exemption.FORCED_BY_OPERATOR.when(stoppedByOperator && dataNode.isReady()))));
    }

    /** Checks a pin that the agent on {@code sender} is committing. */
    void onPin(SimulatedHost sender, RaftStore store, RaftStore.Service service, String pinnedHost) {
        for (RaftStore.Task task : store.tasks()) {
            long runTime = simulation.time.now() - startedAt.getOrDefault(task.id(), Simulation.LONG_AGO);
            boolean runsElsewhere = task.service() == service.number()
                    && task.desired()
                    && task.isRunning()
                    && store.findNodeOf(task)
                            .filter(node -> !node.host().name.equals(pinnedHost))
                            .isPresent();
            if (runsElsewhere && runTime > MAX_TIME_ELSEWHERE) {
                simulation.report(new Violation(
                        Violation.Kind.STARTED_WITHOUT_DATA,
                        "%s pulls %s back to %s after %d s".formatted(sender, service.id(), pinnedHost, runTime / 1000),
                        Exemption.PINS_TOO_SLOW.when(isSlow(sender))));
            }
        }
    }
}
