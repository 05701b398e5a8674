package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.recovery.PendingTasks;
import dev.holdfast.swarm.core.services.PortCheck;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.services.TaskHistory;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the failed checks of {@link ServiceHealth} into {@link Finding}s, merging the failures of the same kind
 * for each node or service. Also includes {@link HostModePorts} and {@link SubnetOverlap}.
 */
public final class ServiceFindings {

    /** Identifies the failed checks that are merged into one finding. */
    private record Key(FindingCode code, String subject) {}

    private ServiceFindings() {}

    public static List<Finding> of(World world, String host) {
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
        List<Finding> findings = new ArrayList<>();
        faultsByKey.forEach((key, faults) -> findings.add(toFinding(key, faults, world)));
        return findings;
    }

    private static Finding toFinding(Key key, List<CheckResult> faults, World world) {
        String detail = Excerpt.join(
                        ". ",
                        faults.stream()
                                .map(ServiceFindings::capitalize)
                                .distinct()
                                .toList())
                + ".";
        FindingCode code = key.code();
        String name = key.subject();
        return switch (code) {
            case SERVICE_STARTING -> {
                boolean starting = faults.stream().anyMatch(CheckResult::concernsTaskCount);
                String title = starting ? name + " is starting" : "The ports of " + name + " are still being checked";
                yield new Finding(code, name, title, detail, List.of())
                        .failingOn(starting ? findResponsibleHosts(name, faults, world) : hostsOf(faults, world));
            }
            case CHECK_PENDING ->
                new Finding(
                        code,
                        name,
                        name.equals(Finding.SWARM)
                                ? "The overlay networks have not been checked yet"
                                : name + " has not reported to the Swarm leader yet",
                        List.of());
            case NODE_DOWN ->
                new Finding(
                        code,
                        name,
                        "The Swarm leader receives no heartbeats from " + name,
                        "Check that " + name
                                + " is up, that Docker is running there, and that it can reach the managers on TCP port 2377.");
            case OVERLAY_BROKEN ->
                new Finding(code, name, "The overlay networks are not working on " + name, detail, Advice.remedy(code));
            case DOCKER_RULES_MISSING ->
                new Finding(
                        code,
                        name,
                        "Docker's firewall rules are missing on " + name,
                        detail,
                        "sudo systemctl restart docker   # on " + name + "; this restarts its containers");
            case OVERLAY_PACKETS_LOST ->
                new Finding(
                        code,
                        name,
                        "Overlay packets to or from " + name + " are being dropped",
                        detail
                                + world.addressTracking()
                                        .overlayPort()
                                        .map(port -> " They use UDP port " + port + ".")
                                        .orElse(""),
                        "sudo holdfast doctor   # on " + name
                                + "; prints the firewall command that allows the traffic");
            case PORT_UNUSED ->
                new Finding(
                        code,
                        name,
                        name + " publishes a port on which it does not listen",
                        detail,
                        "sudo docker service update --publish-rm TARGET_PORT " + name
                                + "   # if the port is not needed");
            case JOB_FAILED ->
                new Finding(
                                code,
                                name,
                                "The latest run of " + name + " did not complete",
                                detail,
                                remedyForMissingTasks(name, world))
                        .failingOn(findResponsibleHosts(name, faults, world));
            case SERVICE_UNREACHABLE ->
                unreachable(name, faults, detail, world)
                        .failingOn(findHostsOnPath(name, faults, world))
                        .withOutage(
                                faults.stream().anyMatch(fault -> fault.nodeId().isPresent())
                                        && !PortCheck.answersAnywhere(name, world));
            // SERVICE_DEGRADED. Its subject is the whole Swarm if Docker does not list the services; see keyOf.
            default ->
                name.equals(Finding.SWARM)
                        ? new Finding(
                                code,
                                name,
                                "Docker fails to list the services",
                                "Holdfast cannot monitor them.",
                                "sudo docker service ls")
                        : new Finding(
                                        code,
                                        name,
                                        name + (hasRunningTask(name, world) ? " is degraded" : " is not running"),
                                        detail,
                                        remedyForMissingTasks(name, world))
                                .failingOn(findResponsibleHosts(name, faults, world))
                                .withOutage(!hasRunningTask(name, world));
        };
    }

    /** Returns the text of a check as the start of a sentence. The name of a service keeps its case. */
    private static String capitalize(CheckResult fault) {
        String text = fault.text();
        boolean startsWithName =
                fault.service().filter(name -> text.startsWith(name + " ")).isPresent();
        return startsWithName ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
    }

    /** Creates the finding for an unreachable service. {@code name} may also be that of a standalone container. */
    private static Finding unreachable(String name, List<CheckResult> faults, String detail, World world) {
        List<String> hosts = hostsOf(faults, world);
        boolean everywhere = hosts.size() > 1
                && hosts.size()
                        == world.nodes().stream().filter(SwarmNode::isReady).count();
        String where = everywhere ? " on every host" : " on " + Excerpt.join(", ", hosts);
        String title = hosts.isEmpty() ? name + " is unreachable" : "Connections to " + name + " fail" + where;
        if (faults.stream().anyMatch(fault -> fault.kind() == CheckResult.Kind.SERVICE_NAME)) {
            return new Finding(
                    FindingCode.SERVICE_UNREACHABLE, name, title, detail, "sudo docker service update --force " + name);
        }
        if (faults.stream().noneMatch(fault -> fault.kind() == CheckResult.Kind.FORWARDING)) {
            return new Finding(
                    FindingCode.SERVICE_UNREACHABLE, name, title, detail, "sudo docker ps --all --filter name=" + name);
        }
        return new Finding(FindingCode.SERVICE_UNREACHABLE, name, title, detail, """
                sudo sysctl net.ipv4.ip_forward   # on each affected host; must be 1
                sudo nsenter --net=/run/docker/netns/ingress_sbox sysctl net.ipv4.ip_forward   # must be 1 too, for a port in the mesh
                sudo iptables -S DOCKER-USER; sudo nft list ruleset   # no rule may drop forwarded packets
                sudo systemctl restart docker   # if the firewall was reloaded; restarts the containers""");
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
        return world.workload().stream()
                .flatMap(workload -> workload.services().stream())
                .filter(service -> service.name().equals(name));
    }

    private static List<SwarmTask> tasksOf(SwarmService service, World world) {
        return world.workloadWithHealth().orElseThrow().tasks().stream()
                .filter(task -> task.serviceId().equals(service.id()))
                .toList();
    }

    /** Returns whether the service is not meant to run all the time. One that publishes a port is a server. */
    private static boolean runsAsJob(String name, World world) {
        return servicesNamed(name, world)
                .filter(service -> service.ports().isEmpty())
                .anyMatch(service -> service.mode() instanceof SwarmService.Mode.Job
                        || service.oneShot()
                        || service.template().periodic());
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
        Optional<TaskMap.Service> service = world.persistentState().taskMap().findService(name);
        if (!withoutChains.isEmpty()
                || service.isEmpty()
                || faults.stream().anyMatch(fault -> fault.kind() == CheckResult.Kind.CRASH_LOOP)) {
            return withoutChains;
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
    private static List<String> findHostsOnPath(String name, List<CheckResult> faults, World world) {
        List<String> failing = hostsOf(faults, world);
        if (!usesMesh(name, world)) {
            // If a host-mode port also fails on a healthy host, the fault lies with the service and not with the hosts.
            List<CheckResult> hostFaults = ServiceHealth.of(world).stream()
                    .flatMap(health -> health.faults().stream())
                    .filter(fault -> fault.service().isEmpty() || fault.kind() == CheckResult.Kind.RULES)
                    .toList();
            return hostsOf(hostFaults, world).containsAll(failing) ? failing : List.of();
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

    private static String remedyForMissingTasks(String name, World world) {
        if (isStranded(name, world)) {
            return "sudo docker service update --force " + name;
        }
        String show = "sudo docker service ps --no-trunc " + name;
        // If Docker is killed while a task is starting, it has been observed to keep that task's ports allocated until
        // its next restart.
        return failedTasks(name, world).anyMatch(SwarmTask::hasFoundPortAllocated)
                ? show + "\nsudo systemctl restart docker   # where it fails, if docker ps shows nothing with that port"
                : show;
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
        String service = fault.service().orElse(thisHost);
        if (fault.state() == CheckResult.State.NOT_KNOWN_YET) {
            return fault.service().isPresent()
                    ? new Key(FindingCode.SERVICE_STARTING, service)
                    : new Key(FindingCode.CHECK_PENDING, fault.nodeId().isPresent() ? host : Finding.SWARM);
        }
        return switch (fault.kind()) {
            case LIST -> new Key(FindingCode.SERVICE_DEGRADED, Finding.SWARM);
            case NODE -> new Key(FindingCode.NODE_DOWN, host);
            case UNUSED_PORT -> new Key(FindingCode.PORT_UNUSED, service);
            case TASKS, CRASH_LOOP, PORT_WITHOUT_TASK ->
                new Key(runsAsJob(service, world) ? FindingCode.JOB_FAILED : FindingCode.SERVICE_DEGRADED, service);
            case NETWORK, OVERLAY -> new Key(FindingCode.OVERLAY_BROKEN, host);
            case RULES -> new Key(FindingCode.DOCKER_RULES_MISSING, host);
            case PACKETS -> new Key(FindingCode.OVERLAY_PACKETS_LOST, host);
            case PORT, FORWARDING, CONTAINER, SERVICE_NAME -> new Key(FindingCode.SERVICE_UNREACHABLE, service);
        };
    }
}
