package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.services.TaskHistory;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a finding is a real problem or is expected, for example because a host is rebooting. An expected
 * finding becomes a note or is dropped. Triage runs on the host that made the findings, because it needs the placement
 * of the services, which the host's report does not include.
 */
final class Triage {

    /** How long a busy host may need to start its tasks after its return. */
    private static final Duration RETURN_TIME = Duration.ofMinutes(10);

    private final PlannedWork planned;
    private final Optional<World> world;
    /** The Swarm's nodes, and where each service runs and may run. Empty without a leader. */
    private final TaskMap taskMap;
    /**
     * The nodes whose absence is planned: their host is in maintenance mode, was stopped cleanly, or has just joined.
     */
    private final List<TaskMap.Node> absentNodes;

    private final Optional<StaleNodes> stale;
    private final Set<String> crashingServices;

    /** Whether any service has no task left until the absent nodes return. */
    private final boolean hasPlannedOutage;

    private Triage(List<Finding> findings, PlannedWork planned, Optional<World> world) {
        this.planned = planned;
        this.world = world;
        this.taskMap = world.filter(World::hasLeader)
                .map(known -> known.persistentState().taskMap())
                .orElse(TaskMap.EMPTY);
        this.absentNodes = nodesOf(member ->
                member.isMember() && (member.maintenance() || planned.absent().contains(member.name())));
        this.stale = world.filter(World::hasLeader).map(known -> new StaleNodes(known, planned.members()));
        this.crashingServices = world.filter(
                        _ -> findings.stream().anyMatch(finding -> finding.is(Trait.SERVICE_FAULT)))
                .flatMap(ServiceHealth::of)
                .map(ServiceHealth::crashingServices)
                .orElse(Set.of());
        this.hasPlannedOutage =
                !absentNodes.isEmpty() && taskMap.services().stream().anyMatch(this::isDownForPlannedWork);
    }

    /** Returns the findings that remain, together with reminders about planned work that is not finished. */
    static List<Finding> of(List<Finding> findings, PlannedWork planned, Optional<World> world) {
        Triage triage = new Triage(findings, planned, world);
        boolean recovering = findings.stream().anyMatch(finding -> finding.code() == FindingCode.RECOVERY_IN_PROGRESS);
        Stream<Finding> triaged = findings.stream()
                .filter(finding -> !(recovering && finding.is(Trait.EXPECTED_IN_RECOVERY)))
                .filter(finding -> !triage.isPlanned(finding))
                .filter(finding ->
                        triage.stale.filter(nodes -> nodes.explains(finding)).isEmpty())
                .map(triage::downgradeIfHarmless);
        return Stream.concat(triaged, triage.reminders()).toList();
    }

    /** Returns whether the finding is an expected result of maintenance or of a planned absence. */
    private boolean isPlanned(Finding finding) {
        if (planned.inMaintenance() && isExpectedInMaintenance(finding.code())) {
            return true;
        }
        List<String> absentHosts = absentNodes.stream().map(TaskMap.Node::host).toList();
        if (finding.code() == FindingCode.NO_FAULT_TOLERANCE) {
            // Here, failsOn lists the managers that are unhealthy or outside Raft.
            return planned.inMaintenance()
                    || (!finding.failsOn().isEmpty() && absentHosts.containsAll(finding.failsOn()));
        }
        return finding.is(Trait.EXPECTED_IN_ABSENCE) && absentHosts.contains(finding.subject());
    }

    /**
     * Turns a harmless finding into a note, which causes no alert, and returns other findings unchanged. A fault that
     * is expected to pass becomes a <em>temporary</em> note, which does not resolve an alert that is already firing.
     */
    private Finding downgradeIfHarmless(Finding finding) {
        if (finding.code() == FindingCode.INSTANCE_FAULT && isDrained()) {
            return finding.asNote().withoutRemedy();
        }
        if (!finding.is(Trait.SERVICE_FAULT)) {
            return finding;
        }
        Optional<TaskMap.Service> service = taskMap.findService(finding.subject());
        if (finding.code() != FindingCode.SERVICE_UNREACHABLE
                && service.filter(this::waitsForPlannedWork).isPresent()) {
            return finding.asTemporaryNote().withoutRemedy();
        }
        // While a host reboots, services on other hosts may fail too, because they depend on a service that is pinned
        // to it. This host is excluded, because after a restart it is listed as absent until it has reached a peer.
        boolean otherHostReboots =
                nodesOf(member -> planned.absent().contains(member.name()) && !member.maintenance()).stream()
                        .anyMatch(node -> !world.flatMap(World::nodeId).equals(Optional.of(node.id())));
        boolean keepsCrashing = crashingServices.contains(finding.subject());
        // A reboot explains a crash loop only if it has taken down some service that the crashing one may depend on.
        boolean rebootExplains = otherHostReboots && (!keepsCrashing || hasPlannedOutage);
        boolean degradedButServing = finding.code() == FindingCode.SERVICE_DEGRADED
                && service.filter(taskMap::isRunning).isPresent()
                && !keepsCrashing;
        // The operator can mark a service as not essential with a label.
        boolean inessential =
                service.filter(found -> !found.spec().isEssential()).isPresent();
        // Missing replicas are also expected for a while after nodes have come or gone, as Swarm reschedules tasks.
        boolean temporary = (rebootExplains || (degradedButServing && haveReadyNodesChangedRecently()))
                && service.filter(this::cannotStart).isEmpty();
        if (inessential) {
            return finding.asNote();
        }
        return temporary ? finding.asTemporaryNote() : finding;
    }

    /**
     * Returns whether the service's tasks cannot start at all, for example because of a bad image or an impossible
     * constraint. A rebooting host does not explain that.
     */
    private boolean cannotStart(TaskMap.Service service) {
        return world.flatMap(World::workload)
                .map(workload -> new TaskHistory(workload.tasksOf(service.spec())))
                .filter(TaskHistory::cannotStart)
                .isPresent();
    }

    /** Returns whether this node is drained, which is how an operator keeps tasks and the VIP off a host. */
    private boolean isDrained() {
        return world.flatMap(World::nodeId)
                .map(taskMap.nodes()::get)
                .flatMap(TaskMap.Node::drainedSince)
                .isPresent();
    }

    private boolean haveReadyNodesChangedRecently() {
        return world.filter(known -> known.transientState()
                        .stableSince()
                        .readyNodes()
                        .unchangedSince()
                        .isYoungerThan(RETURN_TIME, known.now()))
                .isPresent();
    }

    /**
     * Returns reminders about stale nodes that should be removed, and about services that depend on a host in
     * maintenance mode.
     */
    private Stream<Finding> reminders() {
        Stream<Finding> notRemoved = stale.stream().flatMap(StaleNodes::findings);
        Stream<Finding> dependents = nodesOf(member -> member.isMember() && member.maintenance()).stream()
                .flatMap(node -> findDependents(node).stream());
        return Stream.concat(notRemoved, dependents);
    }

    /**
     * Returns whether the service is only waiting for nodes whose absence is planned. That is the case if it may use
     * such a node, and already runs on every other node that it may use.
     */
    private boolean waitsForPlannedWork(TaskMap.Service service) {
        Set<String> others = allowedNodes(service);
        boolean usesAbsentNode =
                others.removeAll(absentNodes.stream().map(TaskMap.Node::id).toList());
        return usesAbsentNode && service.runningOn().containsAll(others);
    }

    /** Returns whether the service has no task left until the nodes return, so that its clients may crash. */
    private boolean isDownForPlannedWork(TaskMap.Service service) {
        return waitsForPlannedWork(service)
                && absentNodes.stream().map(TaskMap.Node::id).toList().containsAll(service.runningOn());
    }

    /** Returns a reminder of the services that may only run on this node, or empty if there are none. */
    private Optional<Finding> findDependents(TaskMap.Node node) {
        List<String> names = taskMap.services().stream()
                .filter(service ->
                        !service.spec().oneShot() && allowedNodes(service).equals(Set.of(node.id())))
                .map(service -> service.spec().name())
                .toList();
        if (names.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Finding.of(FindingCode.HOST_IN_MAINTENANCE, node.host()).with("services", names));
    }

    /**
     * Returns the IDs of the nodes that the service may use, now or after their planned absence. The set is mutable.
     */
    private Set<String> allowedNodes(TaskMap.Service service) {
        return taskMap.nodes().values().stream()
                .filter(node -> node.active() || absentNodes.contains(node))
                .filter(node -> stale.filter(nodes -> nodes.isStale(node)).isEmpty())
                .map(TaskMap.Node::id)
                .filter(service::isAllowedOn)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /**
     * Returns whether a finding is expected while this host is in maintenance mode, which is true of those that concern
     * only this host. Cluster-wide problems are still reported, because this host may be the only one left.
     */
    private static boolean isExpectedInMaintenance(FindingCode code) {
        return code.is(Trait.EXPECTED_IN_MAINTENANCE)
                || (code.scope() != FindingCode.Scope.CLUSTER && !code.is(Trait.REPORTED_IN_MAINTENANCE));
    }

    /**
     * Returns the nodes of the members that match the condition. Nodes are matched by name or by address, because the
     * Swarm may know a member under another name.
     */
    private List<TaskMap.Node> nodesOf(Predicate<Member> condition) {
        return taskMap.nodes().values().stream()
                .filter(node -> planned.members().stream()
                        .filter(condition)
                        .anyMatch(member -> member.name().equals(node.host())
                                || node.address()
                                        .filter(member.details().addresses()::contains)
                                        .isPresent()))
                .toList();
    }
}
