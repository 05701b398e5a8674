package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.services.TaskCheck;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Turns the failed checks of {@link ServiceHealth} into {@link Finding}s, merging the failures of the same kind
 * for each node or service. Also warns of host-mode ports that do not answer on the host with the virtual
 * address.
 */
public final class ServiceFindings {

    /** Identifies the failed checks that are merged into one finding. */
    private record Key(FindingCode code, String subject) {}

    private ServiceFindings() {}

    public static List<Finding> of(World world) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        Optional<ServiceHealth> health = ServiceHealth.of(world);
        if (snapshot.isEmpty() || health.isEmpty()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(mergeFaults(health.get(), snapshot.get()));
        checkHostModePorts(world, snapshot.get()).ifPresent(findings::add);
        return List.copyOf(findings);
    }

    private static List<Finding> mergeFaults(ServiceHealth health, SwarmSnapshot snapshot) {
        Map<Key, List<String>> messagesByKey = new LinkedHashMap<>();
        health.faults().forEach(fault -> {
            Key key = keyOf(fault, snapshot);
            messagesByKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(fault.text());
        });
        List<Finding> findings = new ArrayList<>();
        messagesByKey.forEach((key, messages) -> findings.add(
                new Finding(key.code(), key.subject(), Excerpt.join("; ", messages), List.of(remedy(key)))));
        return findings;
    }

    private static Optional<Finding> checkHostModePorts(World world, SwarmSnapshot snapshot) {
        List<String> remotePorts = world.successfulResult(new Query.ListServices())
                .filter(_ -> holdsAllAddresses(world))
                .map(workload -> describeRemotePorts(snapshot, workload))
                .orElse(List.of());
        if (remotePorts.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Finding(
                FindingCode.PORT_NOT_AT_VIP,
                Finding.THIS_HOST,
                Excerpt.join("; ", remotePorts) + " (host mode), but "
                        + snapshot.self().map(SwarmNode::hostname).orElse("this host")
                        + " holds the virtual address: its clients get no answer there",
                List.of(
                        "sudo holdfast address allow ADDRESS   # an address for that service; or make it global, or tie it to its nodes",
                        "docker service update --container-label-add holdfast.address=ADDRESS SERVICE")));
    }

    private static String remedy(Key key) {
        return switch (key.code()) {
            case SERVICES_DEGRADED ->
                key.subject().equals(Finding.SWARM)
                        ? "docker service ls"
                        : "docker service ps --no-trunc " + key.subject();
            // The subject may also be a container that belongs to no service.
            case SERVICE_UNREACHED -> "docker ps --all --filter name=" + key.subject();
            default -> Advice.remedy(key.code());
        };
    }

    /**
     * Maps a failed check to its finding. SERVICES_DEGRADED means that tasks are missing, and SERVICE_UNREACHED
     * that clients cannot reach running tasks.
     */
    private static Key keyOf(CheckResult fault, SwarmSnapshot snapshot) {
        if (fault.state() == CheckResult.State.NOT_KNOWN_YET) {
            return new Key(FindingCode.SERVICES_UNKNOWN, Finding.SWARM);
        }
        String host =
                fault.nodeId().flatMap(snapshot::node).map(SwarmNode::hostname).orElse(Finding.THIS_HOST);
        String service = fault.service().orElse(Finding.THIS_HOST);
        return switch (fault.kind()) {
            case LIST -> new Key(FindingCode.SERVICES_DEGRADED, Finding.SWARM);
            case NODE -> new Key(FindingCode.NODE_DOWN, host);
            case TASKS, PORT_WITHOUT_TASK -> new Key(FindingCode.SERVICES_DEGRADED, service);
            case NETWORK, OVERLAY -> new Key(FindingCode.NETWORK_BROKEN, host);
            case PORT, CONTAINER -> new Key(FindingCode.SERVICE_UNREACHED, service);
        };
    }

    /** Returns whether this host is the only MASTER. Otherwise, a port may be meant for another host's address. */
    private static boolean holdsAllAddresses(World world) {
        return world.responsibilities().isMaster()
                && world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream().noneMatch(AgentReport::master);
    }

    /**
     * Describes the host-mode TCP ports that answer only on other hosts. Skips services that may not run on this
     * node or that have their own address, because their clients do not use this host's virtual address.
     */
    private static List<String> describeRemotePorts(SwarmSnapshot snapshot, Workload workload) {
        var tasksOf = SwarmTask.byService(workload.tasks());
        Set<SwarmService.PublishedPort> localPorts = workload.services().stream()
                .filter(service -> tasksOf.apply(service).stream()
                        .anyMatch(task -> task.isWanted() && task.nodeId().equals(snapshot.nodeId())))
                .flatMap(service -> service.ports().stream())
                .collect(Collectors.toSet());
        List<String> descriptions = new ArrayList<>();
        for (SwarmService service : workload.services()) {
            for (SwarmService.PublishedPort port : service.ports()) {
                boolean hostModeTcp = !port.ingress() && port.protocol().equals("tcp");
                if (!hostModeTcp
                        || localPorts.contains(port)
                        || service.addressLabel().isPresent()) {
                    continue;
                }
                Workload serviceWorkload =
                        new Workload(List.of(service), tasksOf.apply(service), /* includesEndedTasks= */ true);
                List<String> hosts = hostsRunning(serviceWorkload, snapshot);
                boolean hasReplicas = service.replicas() > 0;
                if (hasReplicas && !hosts.isEmpty() && mayRunHere(service, serviceWorkload, snapshot)) {
                    descriptions.add("port " + port.port() + " of " + service.name() + " answers only on "
                            + String.join(", ", hosts));
                }
            }
        }
        return descriptions;
    }

    /** Returns true unless the service's constraints are known to exclude this node. */
    private static boolean mayRunHere(SwarmService service, Workload workload, SwarmSnapshot snapshot) {
        Set<String> eligible =
                Placements.of(workload, snapshot.nodes()).eligibleNodes().get(service.id());
        return eligible == null || eligible.contains(snapshot.nodeId());
    }

    private static List<String> hostsRunning(Workload workload, SwarmSnapshot snapshot) {
        return TaskCheck.runningTasks(snapshot, workload).stream()
                .flatMap(task -> snapshot.node(task.nodeId()).stream())
                .map(SwarmNode::hostname)
                .distinct()
                .sorted()
                .toList();
    }
}
