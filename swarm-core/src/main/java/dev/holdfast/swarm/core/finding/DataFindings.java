package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.data.DataRisk;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DataNodes;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Produces the {@link Finding}s about services with local data. Swarm's scheduler ignores volumes, so a service
 * may be at risk of moving away from its data, may have moved already, or may be waiting for the host with its
 * data. The findings also show the pins (temporary placement constraints) and drains with which Holdfast
 * protects data.
 */
public final class DataFindings {

    /** Maximum number of detailed findings per code. Further subjects are listed in one summary finding. */
    private static final int MAX_DETAILED_FINDINGS = 20;

    /** How long after a force no constraint is suggested for a service that Holdfast is about to pin. */
    private static final Duration PIN_GRACE_PERIOD = Duration.ofMinutes(1);

    /** Matches a constraint that selects hosts by their ID, address, name or a label. */
    private static final Pattern HOST_CONSTRAINT =
            Pattern.compile("(?i)\\s*(node\\.(id|ip|hostname)|(node|engine)\\.labels\\.[^=!]+)\\s*==.*");

    private DataFindings() {}

    /** Returns the findings for a single snapshot of Docker, for callers that run without an agent. */
    public static List<Finding> of(
            SwarmSnapshot snapshot,
            ApiReply<Workload> workload,
            ApiReply<List<TaskContainer>> containers,
            Timestamp now) {
        SwarmConfig config = new SwarmConfig(
                /* enabled= */ true,
                SwarmConfig.DEFAULT_DOCKER_HOST,
                /* advertiseAddress= */ Optional.empty(),
                HealConfig.defaults(),
                Set.of());
        return of(World.initial(now, config, PersistentState.INITIAL)
                .update(new Observation.QueryCompleted<>(
                        new Query.PollDocker(),
                        new DockerState.PollResult(
                                snapshot, /* dataFolder= */ Optional.empty(), /* liveRestore= */ false),
                        now,
                        now))
                .update(new Observation.QueryCompleted<>(new Query.ListTaskContainers(), containers, now, now))
                .update(new Observation.QueryCompleted<>(new Query.ListServices(), workload, now, now)));
    }

    /** Returns the current findings. The list is empty unless this node is a manager with a leader. */
    public static List<Finding> of(World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        if (!taskMap.nodeId().equals(world.nodeId()) || !world.hasLeader()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(checkPlacements(world, taskMap));
        findings.addAll(checkDrainedNodes(world, taskMap));
        findings.addAll(checkUnpinnedServices(world, taskMap));
        Map<FindingCode, List<Finding>> byCode =
                findings.stream().collect(Collectors.groupingBy(Finding::code, TreeMap::new, Collectors.toList()));
        return byCode.values().stream().flatMap(DataFindings::truncate).toList();
    }

    /**
     * Reports the services that have moved away from their data, wait for the host with their data, or are pinned.
     * The current data hosts of a service are those where it last ran; the former ones have data from before a move.
     */
    private static List<Finding> checkPlacements(World world, TaskMap taskMap) {
        // A new leader lists healthy nodes as "unknown" for some seconds, so these nodes count as available.
        List<String> availableHosts = world.nodes().stream()
                .filter(node -> node.isUnknown() || (node.isReady() && node.isActive()))
                .map(node -> taskMap.hostOf(node.id()))
                .toList();
        List<Finding> findings = new ArrayList<>();
        for (TaskMap.Service service : taskMap.services()) {
            DataNodes dataHosts = taskMap.dataNodesOf(service);
            if (dataHosts.former().size() == 1
                    && !taskMap.isRunning(service)
                    && isConstrainedTo(service.spec(), dataHosts.former().getFirst())) {
                // The operator has constrained the service back to the host with its original data.
                findings.add(waitingFinding(service.spec(), dataHosts.former().getFirst(), taskMap));
                continue;
            }
            if (!dataHosts.former().isEmpty()) {
                findings.add(movedFinding(service.spec(), dataHosts, taskMap));
            }
            if (isWaitingForHost(service, taskMap) && !availableHosts.containsAll(dataHosts.current())) {
                findings.add(waitingFinding(service.spec(), dataHosts.current().getFirst(), taskMap));
            } else if (service.spec().isPinned()) {
                findings.add(pinnedFinding(service.spec()));
            }
        }
        return findings;
    }

    private static List<Finding> checkDrainedNodes(World world, TaskMap taskMap) {
        return world.nodes().stream()
                .filter(SwarmNode::isDrainedByHoldfast)
                // Skip the stale entry of a host that has rejoined under a new node ID.
                .filter(node -> node.isReady()
                        || findLiveNode(taskMap.hostOf(node.id()), taskMap).isEmpty())
                .map(node -> new Finding(
                        FindingCode.NODE_DRAINED,
                        node.hostname(),
                        "Holdfast has drained node " + node.hostname()
                                + " until its old tasks have ended, so that no volume gets two writers.",
                        List.of()))
                .toList();
    }

    private static Optional<TaskMap.Node> findLiveNode(String host, TaskMap taskMap) {
        return taskMap.nodes().values().stream()
                .filter(node -> node.host().equals(host) && node.downSince().isEmpty())
                .findFirst();
    }

    private static List<Finding> checkUnpinnedServices(World world, TaskMap taskMap) {
        Set<String> aboutToBePinned = findServicesAboutToBePinned(world);
        return DataRisk.findAll(taskMap).stream()
                .filter(risk -> risk.mayMoveTo(taskMap.nodes().keySet(), taskMap))
                .filter(risk -> !aboutToBePinned.contains(risk.spec().id()))
                // For a service that has already moved, the remedy would constrain it to the empty volume.
                .filter(risk -> taskMap.dataNodesOf(risk.service()).former().isEmpty())
                // Services that block a heal come first, so that a long list is never truncated before them.
                .sorted(Comparator.comparing(risk -> risk.kind() == DataRisk.Kind.PINNABLE))
                .map(DataFindings::notPinnedFinding)
                .toList();
    }

    private static Set<String> findServicesAboutToBePinned(World world) {
        return world.history().lastExecuted(Action.FORCE).stream()
                .filter(force -> force.endedAt().isYoungerThan(PIN_GRACE_PERIOD, world.now()))
                .flatMap(force -> ((Operation.Force) force.operation()).pins().stream())
                .map(Operation.ServicePin::serviceId)
                .collect(Collectors.toSet());
    }

    private static Stream<Finding> truncate(List<Finding> findings) {
        List<String> omittedSubjects = findings.stream()
                .skip(MAX_DETAILED_FINDINGS)
                .map(Finding::subject)
                .toList();
        if (omittedSubjects.isEmpty()) {
            return findings.stream();
        }
        Finding last = findings.get(MAX_DETAILED_FINDINGS - 1);
        String text =
                "What is said of " + last.subject() + " also holds for " + Excerpt.join(", ", omittedSubjects) + ".";
        Finding summary = new Finding(last.code(), Finding.SWARM, text, List.of());
        return Stream.concat(findings.stream().limit(MAX_DETAILED_FINDINGS), Stream.of(summary));
    }

    private static Finding notPinnedFinding(DataRisk risk) {
        List<String> remedy = new ArrayList<>();
        risk.constraint()
                .ifPresent(constraint ->
                        remedy.add("in the stack file: deploy: { placement: { constraints: [" + constraint + "] } }"));
        remedy.add(risk.remedy());
        remedy.add("or, if that data is shared or may go: deploy: { labels: [holdfast.data=movable] }");
        String effect;
        if (risk.kind() == DataRisk.Kind.PINNABLE) {
            effect = " on " + risk.dataHosts().getFirst()
                    + ". If that host fails while there is a quorum, Swarm starts it elsewhere without its data.";
        } else {
            effect = ". Swarm could start it without its data, so Holdfast may not heal a lost quorum by itself.";
        }
        return new Finding(
                FindingCode.DATA_NOT_PINNED, risk.spec().name(), "Service " + risk.describe() + effect, remedy);
    }

    private static Finding pinnedFinding(SwarmService spec) {
        return new Finding(
                FindingCode.DATA_PINNED,
                spec.name(),
                "Holdfast has pinned service " + spec.name() + " to "
                        + spec.labels().get(SwarmService.PIN_LABEL)
                        + ", which has its data, until the repair is over. That costs its docker service rollback. A docker stack deploy removes the pin too early.",
                List.of("docker service update --force " + spec.name()
                        + "   # only if it stays Pending although its host is back"));
    }

    /** Returns whether the service is stopped because it is constrained to one data host, which accepts no tasks. */
    private static boolean isWaitingForHost(TaskMap.Service service, TaskMap taskMap) {
        List<String> dataHosts = taskMap.dataNodesOf(service).current();
        boolean stopped = !taskMap.isRunning(service) && !service.spec().oneShot();
        boolean boundToOneHost =
                dataHosts.size() == 1 && !hostConstraints(service.spec()).isEmpty();
        if (!stopped || !boundToOneHost) {
            return false;
        }
        return taskMap.nodes().values().stream()
                .filter(node -> node.downSince().isEmpty() && node.active())
                .noneMatch(node -> service.isAllowedOn(node.id()) || dataHosts.contains(node.host()));
    }

    private static boolean isConstrainedTo(SwarmService spec, String host) {
        return hostConstraints(spec).contains(SwarmService.constraintFor(host));
    }

    private static Finding waitingFinding(SwarmService spec, String dataHost, TaskMap taskMap) {
        List<String> remedy = new ArrayList<>(stepsToMakeAvailable(dataHost, taskMap));
        remedy.add("or start it elsewhere without its data:");
        remedy.add(updateCommand(spec, hostConstraints(spec), abandonOption(List.of(dataHost))));
        String text = "Service " + spec.name() + " waits for " + dataHost + ", which has its data.";
        if (spec.isPinned()) {
            text +=
                    " Holdfast has pinned it there, which costs its docker service rollback. A docker stack deploy removes the pin.";
        }
        return new Finding(FindingCode.WAITS_FOR_HOST, spec.name(), text, remedy);
    }

    /** Reports a service that is back with its original data, but has written to another host's volume meanwhile. */
    private static Finding returnedFinding(SwarmService spec, DataNodes dataHosts, TaskMap taskMap) {
        String dataHost = dataHosts.current().getFirst();
        String options = optionToStayOn(dataHost, spec, taskMap) + abandonOption(dataHosts.former());
        return new Finding(
                FindingCode.DATA_LEFT_BEHIND,
                spec.name(),
                "Service " + spec.name() + " is back with its data on " + dataHost
                        + ". What it wrote meanwhile is in a volume on " + String.join(", ", dataHosts.former()) + ".",
                List.of("copy what you need from there, then:", updateCommand(spec, List.of(), options)));
    }

    /** Reports a service that has left data on another host. The operator can move it back, or abandon that data. */
    private static Finding movedFinding(SwarmService spec, DataNodes dataHosts, TaskMap taskMap) {
        if (dataHosts.returned() && dataHosts.current().size() == 1) {
            return returnedFinding(spec, dataHosts, taskMap);
        }
        String formerHosts = String.join(", ", dataHosts.former());
        List<String> remedy = new ArrayList<>();
        String stayOption = "";

        if (dataHosts.current().size() == 1) {
            String dataHost = dataHosts.former().getFirst();
            remedy.add("to go back to the data on " + dataHost + ", without what was written since:");
            remedy.addAll(stepsToMakeAvailable(dataHost, taskMap));
            remedy.add(updateCommand(spec, hostConstraints(spec), constraintOption(dataHost, taskMap)));
            stayOption = optionToStayOn(dataHosts.current().getFirst(), spec, taskMap);
        }
        remedy.add("to go on without the data on " + formerHosts + ":");
        remedy.add(updateCommand(spec, List.of(), stayOption + abandonOption(dataHosts.former())));
        return new Finding(
                FindingCode.DATA_LEFT_BEHIND,
                spec.name(),
                (spec.replicas() > 1 ? "A replica of service " : "Service ") + spec.name() + " was moved to "
                        + String.join(" or ", dataHosts.current()) + " without its data. The old volume is on "
                        + formerHosts + ".",
                remedy);
    }

    /** Returns the steps that let the host accept tasks. Without them, a constraint would only stop the service. */
    private static List<String> stepsToMakeAvailable(String host, TaskMap taskMap) {
        return findLiveNode(host, taskMap)
                .map(node ->
                        node.active() ? List.<String>of() : List.of("docker node update --availability active " + host))
                .orElse(List.of("bring " + host + " back"));
    }

    /** Returns the constraints that bind the service to particular hosts: its pin, or else the user's constraints. */
    private static List<String> hostConstraints(SwarmService spec) {
        if (spec.isPinned()) {
            return List.of(SwarmService.constraintFor(spec.labels().getOrDefault(SwarmService.PIN_LABEL, "")));
        }
        return spec.template().constraints().stream()
                .filter(HOST_CONSTRAINT.asMatchPredicate())
                .toList();
    }

    /** Any {@code docker service update} may restart and so move a service, unless it is constrained to its host. */
    private static String optionToStayOn(String host, SwarmService spec, TaskMap taskMap) {
        return hostConstraints(spec).isEmpty() ? constraintOption(host, taskMap) : "";
    }

    private static String constraintOption(String host, TaskMap taskMap) {
        // The task map uses the node ID in place of a host name that is ambiguous or unsafe.
        boolean isNodeId = taskMap.nodes().containsKey(host);
        return " --constraint-add " + (isNodeId ? "node.id==" + host : SwarmService.constraintFor(host));
    }

    /** Returns the option with which the operator gives up the data on the hosts, which ends the finding. */
    private static String abandonOption(List<String> hosts) {
        return " --label-add " + SwarmService.ABANDON_LABEL + "=" + String.join(",", hosts);
    }

    private static String updateCommand(SwarmService spec, List<String> constraintsToRemove, String options) {
        return constraintsToRemove.stream()
                .map(constraint -> " --constraint-rm " + shellQuote(constraint))
                .collect(Collectors.joining("", "docker service update", options + " " + spec.name()));
    }

    private static String shellQuote(String word) {
        return word.matches("[\\w.=-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
