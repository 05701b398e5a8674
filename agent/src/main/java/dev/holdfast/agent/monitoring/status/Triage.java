package dev.holdfast.agent.monitoring.status;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.RootCauses;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.services.TaskHistory;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a finding is a problem, is expected, or follows from another one. What is expected becomes a note or
 * is dropped, and {@link RootCauses} has the table of causes. All views and the problem tracker start from its result.
 */
final class Triage {

    /** Every force and its recovery cause these for a while. They are reported if the recovery ends or stalls. */
    private static final Set<FindingCode> SIDE_EFFECTS_OF_REPAIR = Set.of(
            FindingCode.DOCKER_DOWN,
            FindingCode.SWARM_NO_LEADER,
            FindingCode.SWARM_NODE_UNHEALTHY,
            FindingCode.OVERLAY_BROKEN,
            FindingCode.DOCKER_RULES_MISSING,
            FindingCode.SERVICE_UNREACHABLE,
            FindingCode.SERVICE_DEGRADED,
            FindingCode.JOB_FAILED);

    /** How long a busy host may need to start its tasks after its return. */
    private static final Duration RETURN_TIME = Duration.ofMinutes(10);

    private final PlannedWork planned;
    private final Optional<World> world;
    private final TaskMap taskMap;
    private final List<TaskMap.Node> away;
    private final Optional<StaleNodes> stale;

    private Triage(PlannedWork planned, Optional<World> world) {
        this.planned = planned;
        this.world = world;
        this.taskMap = world.filter(World::hasLeader)
                .map(known -> known.persistentState().taskMap())
                .orElse(TaskMap.EMPTY);
        this.away = nodesOf(member ->
                member.isMember() && (member.maintenance() || planned.absent().contains(member.name())));
        this.stale = world.filter(World::hasLeader).map(known -> new StaleNodes(known, planned.members()));
    }

    /** Judges this host's findings. That needs the placement of the services, which its report does not carry. */
    static List<Finding> ofHost(List<Finding> findings, PlannedWork planned, Optional<World> world) {
        Triage triage = new Triage(planned, world);
        boolean repairing = findings.stream().anyMatch(finding -> finding.code() == FindingCode.RECOVERY_IN_PROGRESS);
        Stream<Finding> judged = findings.stream()
                .filter(finding -> !(repairing && SIDE_EFFECTS_OF_REPAIR.contains(finding.code())))
                .filter(finding -> !triage.isPlanned(finding))
                .filter(finding ->
                        triage.stale.filter(nodes -> nodes.explains(finding)).isEmpty())
                .map(triage::noteIfHarmless);
        return Stream.concat(judged, triage.reminders()).toList();
    }

    /** Judges the findings of all hosts, and returns the root causes with their effects. */
    static List<Finding> ofCluster(List<Finding> findings, Presence presence) {
        return RootCauses.group(findings.stream()
                .filter(finding -> switch (finding.code()) {
                    // An operator who takes a host out of service accepts that an address may have no standby host.
                    case NO_FAILOVER_TARGET -> !presence.hasPlannedWork();
                    // The subject is a host only if the Swarm itself has a leader.
                    case SWARM_NO_LEADER ->
                        presence.reports()
                                .noneMatch(host ->
                                        host.maintenance() && host.node().equals(finding.subject()));
                    // A host that is cut off can't judge the others.
                    case NODE_DOWN, OVERLAY_BROKEN, OVERLAY_PACKETS_LOST, SERVICE_UNREACHABLE -> !presence.isCutOff();
                    default -> true;
                })
                // Another witness would not help a host that is cut off, nor would starting the managers.
                .map(finding ->
                        presence.isCutOff() && finding.host().isPresent() ? finding.withRemedy(List.of()) : finding)
                .toList());
    }

    private boolean isPlanned(Finding finding) {
        if (planned.inMaintenance() && isExcusedByMaintenance(finding.code())) {
            return true;
        }
        List<String> awayHosts = away.stream().map(TaskMap.Node::host).toList();
        return switch (finding.code()) {
            case NO_FAULT_TOLERANCE ->
                planned.inMaintenance() || (!finding.failsOn().isEmpty() && awayHosts.containsAll(finding.failsOn()));
            case NODE_DOWN,
                    CHECK_PENDING,
                    OVERLAY_BROKEN,
                    DOCKER_RULES_MISSING,
                    OVERLAY_PACKETS_LOST,
                    NODE_RETURN_UNPROTECTED -> awayHosts.contains(finding.subject());
            default -> false;
        };
    }

    private Finding noteIfHarmless(Finding finding) {
        if (finding.code() == FindingCode.INSTANCE_FAULT && isDrained()) {
            return finding.asNote().withRemedy(List.of());
        }
        if (!finding.code().isServiceFault()) {
            return finding;
        }
        Optional<TaskMap.Service> service = taskMap.findService(finding.subject());
        if (finding.code() != FindingCode.SERVICE_UNREACHABLE
                && service.filter(this::waitsForPlannedWork).isPresent()) {
            return finding.asTemporaryNote().withRemedy(List.of());
        }
        // While a host reboots, services on other hosts may fail too, because they need one that waits for it.
        // After a restart, this host is itself listed as absent until it has heard a peer.
        boolean hostReboots =
                nodesOf(member -> planned.absent().contains(member.name()) && !member.maintenance()).stream()
                        .anyMatch(node -> !world.flatMap(World::nodeId).equals(Optional.of(node.id())));
        boolean crashes = world.flatMap(ServiceHealth::of)
                .filter(health -> health.keepsFailing(finding.subject()))
                .isPresent();
        boolean rebootExplains =
                hostReboots && (!crashes || taskMap.services().stream().anyMatch(this::isDownForPlannedWork));
        boolean serves = finding.code() == FindingCode.SERVICE_DEGRADED
                && service.filter(taskMap::isRunning).isPresent()
                && !crashes;
        boolean inessential =
                service.filter(found -> !found.spec().isEssential()).isPresent();
        boolean temporary = (rebootExplains || (serves && nodesComeOrGo()))
                && service.filter(this::cannotStart).isEmpty();
        if (inessential) {
            return finding.asNote();
        }
        return temporary ? finding.asTemporaryNote() : finding;
    }

    /** A bad image or an impossible constraint has nothing to do with hosts that come and go. */
    private boolean cannotStart(TaskMap.Service service) {
        return world.flatMap(World::workload)
                .map(workload ->
                        new TaskHistory(SwarmTask.byService(workload.tasks()).apply(service.spec())))
                .filter(TaskHistory::cannotStart)
                .isPresent();
    }

    /** Returns whether this node is drained, which is how an operator keeps work and the address off a host. */
    private boolean isDrained() {
        return world.flatMap(World::nodeId)
                .map(taskMap.nodes()::get)
                .flatMap(TaskMap.Node::drainedSince)
                .isPresent();
    }

    private boolean nodesComeOrGo() {
        return world.filter(known -> known.transientState()
                        .stableSince()
                        .readyNodes()
                        .unchangedSince()
                        .isYoungerThan(RETURN_TIME, known.now()))
                .isPresent();
    }

    /** Returns what the operator's own steps have left open. */
    private Stream<Finding> reminders() {
        Stream<Finding> notRemoved = stale.stream().flatMap(StaleNodes::findings);
        Stream<Finding> dependents = nodesOf(member -> member.isMember() && member.maintenance()).stream()
                .flatMap(node -> findDependents(node).stream());
        return Stream.concat(notRemoved, dependents);
    }

    /** Returns whether the service needs nodes that are away: all that it may use, or one for each of its replicas. */
    private boolean waitsForPlannedWork(TaskMap.Service service) {
        Set<String> others = allowedNodes(service);
        boolean usesAwayNode =
                others.removeAll(away.stream().map(TaskMap.Node::id).toList());
        return usesAwayNode && service.runningOn().containsAll(others);
    }

    /** Returns whether the service has no task left until the nodes return, so that its clients may crash. */
    private boolean isDownForPlannedWork(TaskMap.Service service) {
        return waitsForPlannedWork(service)
                && away.stream().map(TaskMap.Node::id).toList().containsAll(service.runningOn());
    }

    private Optional<Finding> findDependents(TaskMap.Node node) {
        List<String> names = taskMap.services().stream()
                .filter(service ->
                        !service.spec().oneShot() && allowedNodes(service).equals(Set.of(node.id())))
                .map(service -> service.spec().name())
                .toList();
        if (names.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Finding(
                FindingCode.HOST_IN_MAINTENANCE,
                node.host(),
                node.host() + " is in maintenance",
                "These services are down while it is off or drained: " + Excerpt.join(", ", names) + ".",
                List.of()));
    }

    private Set<String> allowedNodes(TaskMap.Service service) {
        return taskMap.nodes().values().stream()
                .filter(node -> node.active() || away.contains(node))
                .filter(node -> stale.filter(nodes -> nodes.isStale(node)).isEmpty())
                .map(TaskMap.Node::id)
                .filter(service::isAllowedOn)
                .collect(Collectors.toCollection(HashSet::new));
    }

    /**
     * Maintenance excuses what concerns only this host. Cluster-wide problems are still reported during maintenance,
     * because this host may be the only one left.
     */
    private static boolean isExcusedByMaintenance(FindingCode code) {
        return switch (code) {
            // These describe the reporting host's own Docker daemon, network or ports, whatever their scope is.
            case DOCKER_DOWN,
                    SWARM_NODE_UNHEALTHY,
                    OVERLAY_BROKEN,
                    SERVICE_UNREACHABLE,
                    PORTS_UNREACHABLE,
                    VIP_UNUSABLE,
                    HTTP_BIND_FAILED -> true;
            // Maintenance often ends with a restart, which this would prevent.
            case CONFIGURATION_REJECTED -> false;
            // For the rest the scope decides: CLUSTER means that all hosts report one and the same problem.
            default -> code.scope() != FindingCode.Scope.CLUSTER;
        };
    }

    /** The Swarm may know a member under another name, so addresses count too. */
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
