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
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** What is wrong with the services: one finding for each node and each service. */
public final class ServiceFindings {

    private record Key(Code code, String subject) {}

    private ServiceFindings() {}

    public static List<Finding> of(World world) {
        SwarmSnapshot seen = world.engine().snapshot();
        ServiceHealth health = ServiceHealth.of(world).orElse(null);
        if (seen == null || health == null) {
            return List.of();
        }
        Map<Key, List<String>> texts = new LinkedHashMap<>();
        health.faults()
                .forEach(fault -> texts.computeIfAbsent(key(fault, seen), _ -> new ArrayList<>())
                        .add(fault.text()));
        List<Finding> findings = new ArrayList<>();
        texts.forEach((key, all) ->
                findings.add(new Finding(key.code(), key.subject(), Excerpt.join("; ", all), List.of(remedy(key)))));
        List<String> elsewhere = world.value(new Question.Services())
                .filter(_ -> holdsAllAddresses(world))
                .map(all -> portsElsewhere(seen, all))
                .orElse(List.of());
        if (!elsewhere.isEmpty()) {
            findings.add(new Finding(
                    Code.PORT_NOT_AT_VIP,
                    "",
                    Excerpt.join("; ", elsewhere) + " (host mode), but "
                            + seen.self().map(SwarmNode::hostname).orElse("this host")
                            + " holds the virtual address: its clients get no answer there",
                    List.of(
                            "sudo holdfast address allow ADDRESS   # an address for that service; or make it global, or tie it to its nodes",
                            "docker service update --container-label-add holdfast.address=ADDRESS SERVICE")));
        }
        return List.copyOf(findings);
    }

    private static String remedy(Key key) {
        return switch (key.code()) {
            case SERVICES_NOT_WHOLE ->
                key.subject().equals(Finding.SWARM)
                        ? "docker service ls"
                        : "docker service ps --no-trunc " + key.subject();
            // The subject may also be a container that belongs to no service.
            case SERVICE_UNREACHED -> "docker ps --all --filter name=" + key.subject();
            default -> Advice.remedy(key.code());
        };
    }

    private static Key key(CheckResult fault, SwarmSnapshot seen) {
        if (fault.state() == CheckResult.State.NOT_KNOWN_YET) {
            return new Key(Code.SERVICES_UNKNOWN, Finding.SWARM);
        }
        String host = seen.node(fault.nodeId()).map(SwarmNode::hostname).orElse("");
        return switch (fault.kind()) {
            case LIST -> new Key(Code.SERVICES_NOT_WHOLE, Finding.SWARM);
            case NODE -> new Key(Code.NODE_DOWN, host);
            case TASKS, PORT_WITHOUT_TASK -> new Key(Code.SERVICES_NOT_WHOLE, fault.service());
            case NETWORK, OVERLAY -> new Key(Code.NETWORK_BROKEN, host);
            case PORT, CONTAINER -> new Key(Code.SERVICE_UNREACHED, fault.service());
        };
    }

    /** If another host holds one of the addresses, the ports may belong to that one. */
    private static boolean holdsAllAddresses(World world) {
        return world.role().isMaster() && world.agents(Hosts.PRESENT).stream().noneMatch(AgentReport::master);
    }

    /** Leaves out a service that can't run here or has its own address, because its clients know where it is. */
    private static List<String> portsElsewhere(SwarmSnapshot seen, Workload all) {
        var tasksOf = SwarmTask.byService(all.tasks());
        Set<SwarmService.PublishedPort> here = all.services().stream()
                .filter(service -> tasksOf.apply(service).stream()
                        .anyMatch(task -> task.isWanted() && task.nodeId().equals(seen.nodeId())))
                .flatMap(service -> service.ports().stream())
                .collect(Collectors.toSet());
        List<String> found = new ArrayList<>();
        for (SwarmService service : all.services()) {
            for (SwarmService.PublishedPort port : service.ports()) {
                if (port.ingress()
                        || !port.protocol().equals("tcp")
                        || here.contains(port)
                        || service.claim().isPresent()) {
                    continue;
                }
                Workload one = new Workload(List.of(service), tasksOf.apply(service), true);
                List<String> hosts = TaskCheck.running(seen, one).stream()
                        .flatMap(task -> seen.node(task.nodeId()).stream())
                        .map(SwarmNode::hostname)
                        .distinct()
                        .sorted()
                        .toList();
                Set<String> eligible =
                        Placements.of(one, seen.nodes()).eligibleNodes().get(service.id());
                if (service.replicas() > 0
                        && !hosts.isEmpty()
                        && (eligible == null || eligible.contains(seen.nodeId()))) {
                    found.add("port " + port.port() + " of " + service.name() + " answers only on "
                            + String.join(", ", hosts));
                }
            }
        }
        return found;
    }
}
