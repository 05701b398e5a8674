package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.recovery.PendingTasks;
import dev.holdfast.swarm.core.services.PortCheck;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.services.TaskHistory;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the <em>faults</em> of {@link ServiceHealth} into {@link Finding}s, merging those of the same kind for each node
 * or service. A fault is any check that has not passed, including one without a result yet, which becomes a note. The
 * result also includes the findings of {@link HostModePorts} and {@link SubnetOverlap}.
 */
public final class ServiceFindings {

    /** Identifies the failed checks that are merged into one finding. */
    private record Key(FindingCode code, String subject) {}

    private ServiceFindings() {}

    public static List<Finding> of(World world, String host) {
        if (world.isSwarmTooLarge()) {
            return List.of(Finding.of(FindingCode.SWARM_TOO_LARGE, Finding.SWARM)
                    .with("maxServices", Workload.MAX_SERVICES)
                    .with("maxTasks", Workload.MAX_TASKS));
        }
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        Optional<ServiceHealth> health = ServiceHealth.of(world);
        if (snapshot.isEmpty() || health.isEmpty()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(mergeFaults(health.get(), snapshot.get(), world, host));
        HostModePorts.check(world, snapshot.get(), host).ifPresent(findings::add);
        findings.addAll(SubnetOverlap.check(world, health.get()));
        return List.copyOf(findings);
    }

    private static List<Finding> mergeFaults(ServiceHealth health, SwarmSnapshot snapshot, World world, String host) {
        Map<Key, List<CheckResult>> faultsByKey = Stream.concat(health.faults().stream(), health.unusedPorts().stream())
                .collect(Collectors.groupingBy(
                        fault -> keyOf(fault, snapshot, world, host), LinkedHashMap::new, Collectors.toList()));
        List<String> faultyHosts = hostsOf(
                health.faults().stream().filter(ServiceFindings::isFaultOfHost).toList(), world);
        List<Finding> findings = new ArrayList<>();
        faultsByKey.forEach((key, faults) -> findings.add(toFinding(key, faults, faultyHosts, world)));
        return findings;
    }

    private static Finding toFinding(Key key, List<CheckResult> faults, List<String> faultyHosts, World world) {
        String name = key.subject();
        Finding finding = Finding.of(key.code(), name)
                .with(
                        "checks",
                        faults.stream()
                                .map(ServiceFindings::capitalize)
                                .distinct()
                                .toList());
        return switch (key.code()) {
            case SERVICE_STARTING -> {
                boolean starting = faults.stream().anyMatch(CheckResult::concernsTaskCount);
                yield finding.with("tasksStarting", starting)
                        .failingOn(starting ? findResponsibleHosts(name, faults, world) : hostsOf(faults, world));
            }
            case CHECK_PENDING -> finding.with("ofNode", !finding.isAboutSwarm());
            case OVERLAY_PACKETS_LOST ->
                finding.with(Finding.RUN_ON, name)
                        .with("port", world.addressTracking().overlayPort().map(String::valueOf));
            case JOB_FAILED -> withMissingTasks(finding, faults, world);
            // The subject is the whole Swarm if Docker does not list the services; see keyOf.
            case SERVICE_DEGRADED ->
                finding.isAboutSwarm()
                        ? finding.with("listingFails", true)
                        : withMissingTasks(finding, faults, world).withOutage(!hasRunningTask(name, world));
            case SERVICE_UNREACHABLE -> withFailingConnections(finding, faults, faultyHosts, world);
            default -> finding;
        };
    }

    /** Returns the text of a check as the start of a sentence. The name of a service keeps its case. */
    private static String capitalize(CheckResult fault) {
        String text = fault.text();
        boolean startsWithName =
                fault.service().filter(name -> text.startsWith(name + " ")).isPresent();
        return startsWithName ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    /** Adds where and how connections fail. The subject may also be a standalone container. */
    private static Finding withFailingConnections(
            Finding finding, List<CheckResult> faults, List<String> faultyHosts, World world) {
        List<String> hosts = hostsOf(faults, world);
        long readyNodes = world.nodes().stream().filter(SwarmNode::isReady).count();
        // Only the probes of published ports have a node, and only they show that clients are affected.
        boolean failsAtPublishedPort =
                faults.stream().anyMatch(fault -> fault.nodeId().isPresent());
        return finding.with("hosts", hosts)
                .with("everywhere", hosts.size() > 1 && hosts.size() == readyNodes)
                .with(
                        "nameUnresolved",
                        faults.stream().anyMatch(fault -> fault.kind() == CheckResult.Kind.SERVICE_NAME))
                .with("noReply", faults.stream().anyMatch(fault -> fault.kind() == CheckResult.Kind.FORWARDING))
                .failingOn(findHostsOnPath(finding.subject(), faults, faultyHosts, world))
                .withOutage(failsAtPublishedPort && !PortCheck.answersAnywhere(finding.subject(), world));
    }

    private static List<String> hostsOf(List<CheckResult> faults, World world) {
        return namesOf(faults.stream().map(CheckResult::nodeId), world);
    }

    private static List<String> namesOf(Stream<Optional<String>> nodeIds, World world) {
        return nodeIds.flatMap(id -> id.flatMap(world::node).stream())
                .map(SwarmNode::name)
                .distinct()
                .sorted()
                .toList();
    }

    private static Stream<SwarmService> servicesNamed(String name, World world) {
        return world.workload().flatMap(workload -> workload.findService(name)).stream();
    }

    private static List<SwarmTask> tasksOf(SwarmService service, World world) {
        // The service comes from the workload, so the workload is known.
        return world.withHealth(world.workload().orElseThrow().only(service)).tasks();
    }

    /** Returns whether the service is not meant to run all the time. One that publishes a port is a server. */
    private static boolean runsAsJob(String name, World world) {
        return servicesNamed(name, world)
                .filter(service -> service.ports().isEmpty())
                .anyMatch(SwarmService::runsAsJob);
    }

    /** Returns whether the service publishes a port through the ingress routing mesh. */
    private static boolean usesMesh(String name, World world) {
        return servicesNamed(name, world)
                .flatMap(service -> service.ports().stream())
                .anyMatch(SwarmService.PublishedPort::ingress);
    }

    private static Stream<SwarmTask> failedTasks(String name, World world) {
        return servicesNamed(name, world).flatMap(service -> new TaskHistory(tasksOf(service, world)).openFailures());
    }

    /**
     * Returns the hosts whose loss or firewall explains why the service lacks tasks, so that {@link RootCauses} can
     * group the finding under theirs. Hosts that lack Docker's iptables chains take precedence. A lost host is not
     * blamed for a service that is in a crash loop, or that was failing to start anyway.
     */
    private static List<String> findResponsibleHosts(String name, List<CheckResult> faults, World world) {
        List<String> withoutChains = namesOf(
                failedTasks(name, world).filter(SwarmTask::lacksFirewallChain).map(SwarmTask::nodeId), world);
        if (!withoutChains.isEmpty()) {
            return withoutChains;
        }
        // The task map knows on which nodes the service's constraints allow it to run.
        Optional<TaskMap.Service> service = world.persistentState().taskMap().findService(name);
        if (service.isEmpty() || faults.stream().anyMatch(fault -> fault.kind() == CheckResult.Kind.CRASH_LOOP)) {
            return List.of();
        }
        List<SwarmNode> allowed = world.nodes().stream()
                .filter(node -> service.get().isAllowedOn(node.id()))
                .toList();
        Set<String> lost = allowed.stream()
                .filter(node -> !node.isReady())
                .map(SwarmNode::id)
                .collect(Collectors.toSet());
        TaskHistory history = new TaskHistory(tasksOf(service.get().spec(), world));
        if (history.wasFailingToStart(lost)) {
            return List.of();
        }
        // If all nodes that the service may run on are lost, that explains everything. Otherwise, the task history must
        // show that the missing tasks ran on lost nodes.
        Stream<String> blamed = lost.size() == allowed.size() ? lost.stream() : history.findLostNodes(lost).stream();
        return namesOf(blamed.map(Optional::of), world);
    }

    /** Returns the hosts whose network could explain why clients cannot reach the service. */
    private static List<String> findHostsOnPath(
            String name, List<CheckResult> faults, List<String> faultyHosts, World world) {
        List<String> failing = hostsOf(faults, world);
        if (!usesMesh(name, world)) {
            // If a host-mode port also fails on a healthy host, the fault lies with the service and not with the hosts.
            return faultyHosts.containsAll(failing) ? failing : List.of();
        }
        // A service that refuses connections everywhere is at fault itself, because the packets do arrive.
        if (faults.stream().allMatch(fault -> fault.kind() == CheckResult.Kind.PORT)
                && !PortCheck.answersAnywhere(name, world)) {
            return List.of();
        }
        // The routing mesh forwards a connection from any node to a node with a task, so either may be at fault.
        Stream<Optional<String>> withTasks = servicesNamed(name, world)
                .flatMap(service -> tasksOf(service, world).stream())
                .filter(SwarmTask::mayRun)
                .map(SwarmTask::nodeId);
        return namesOf(Stream.concat(faults.stream().map(CheckResult::nodeId), withTasks), world);
    }

    /** Missing firewall rules are found by probing a service's port, but they affect the whole host. */
    private static boolean isFaultOfHost(CheckResult fault) {
        return fault.service().isEmpty() || fault.kind() == CheckResult.Kind.RULES;
    }

    private static Finding withMissingTasks(Finding finding, List<CheckResult> faults, World world) {
        String name = finding.subject();
        boolean stranded = isStranded(name, world);
        // If Docker is killed while a task is starting, it has been observed to keep that task's ports allocated until
        // its next restart.
        boolean portAllocated = !stranded && failedTasks(name, world).anyMatch(SwarmTask::hasFoundPortAllocated);
        return finding.with("stranded", stranded)
                .with("portAllocated", portAllocated)
                .failingOn(findResponsibleHosts(name, faults, world));
    }

    /** Returns whether Swarm's scheduler has left a task of the service pending although a node is available. */
    private static boolean isStranded(String name, World world) {
        return servicesNamed(name, world)
                .anyMatch(service -> PendingTasks.isStranded(service, tasksOf(service, world), world));
    }

    private static boolean hasRunningTask(String name, World world) {
        Set<String> readyNodes = world.docker().snapshot().orElseThrow().readyNodeIds();
        return servicesNamed(name, world)
                .flatMap(service -> tasksOf(service, world).stream())
                .anyMatch(task -> task.isRunning() && task.isOnAnyOf(readyNodes));
    }

    /**
     * Maps a failed check to its finding. SERVICE_DEGRADED means that tasks are missing, and SERVICE_UNREACHABLE
     * that clients cannot reach running tasks.
     */
    private static Key keyOf(CheckResult fault, SwarmSnapshot snapshot, World world, String thisHost) {
        String host =
                fault.nodeId().flatMap(snapshot::node).map(SwarmNode::name).orElse(thisHost);
        // The subject of the findings about a service. A check that names none concerns this host.
        String subject = fault.service().orElse(thisHost);
        if (fault.state() == CheckResult.State.NOT_KNOWN_YET) {
            return fault.service().isPresent()
                    ? new Key(FindingCode.SERVICE_STARTING, subject)
                    : new Key(FindingCode.CHECK_PENDING, fault.nodeId().isPresent() ? host : Finding.SWARM);
        }
        return switch (fault.kind()) {
            case LIST -> new Key(FindingCode.SERVICE_DEGRADED, Finding.SWARM);
            case NODE -> new Key(FindingCode.NODE_DOWN, host);
            case UNUSED_PORT -> new Key(FindingCode.PORT_UNUSED, subject);
            case TASKS, CRASH_LOOP, PORT_WITHOUT_TASK ->
                new Key(runsAsJob(subject, world) ? FindingCode.JOB_FAILED : FindingCode.SERVICE_DEGRADED, subject);
            case NETWORK, OVERLAY -> new Key(FindingCode.OVERLAY_BROKEN, host);
            case ADDRESS -> new Key(FindingCode.DUPLICATE_OVERLAY_ADDRESS, subject);
            case RULES -> new Key(FindingCode.DOCKER_RULES_MISSING, host);
            case PACKETS -> new Key(FindingCode.OVERLAY_PACKETS_LOST, host);
            case PORT, FORWARDING, CONTAINER, SERVICE_NAME -> new Key(FindingCode.SERVICE_UNREACHABLE, subject);
        };
    }
}
