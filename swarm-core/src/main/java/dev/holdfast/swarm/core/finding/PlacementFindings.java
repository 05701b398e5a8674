package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.world.DataNodes;
import dev.holdfast.swarm.core.world.Measurements;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Produces the {@link DataFindings} about services that have moved away from their local data, wait for the host with
 * their data, or are pinned to that host by a temporary placement constraint. The remedies are mostly {@code docker
 * service update} commands.
 *
 * <p>The <em>current</em> data hosts of a service are those where it last ran. The <em>former</em> ones have data from
 * before a move. See {@link DataNodes}.
 */
final class PlacementFindings {
    /** Matches a constraint that selects hosts by their ID, address, name or a label. */
    private static final Pattern HOST_CONSTRAINT =
            Pattern.compile("(?i)\\s*(node\\.(id|ip|hostname)|(node|engine)\\.labels\\.[^=!]+)\\s*==.*");

    private PlacementFindings() {}

    static List<Finding> of(World world, TaskMap taskMap) {
        // A new leader lists healthy nodes as "unknown" for a few seconds, so these nodes count as available. So does a
        // ready node that Holdfast has paused or drained, because Holdfast is going to activate it again.
        List<String> availableHosts = world.nodes().stream()
                .filter(node -> (node.isUnknown() && !isAbsent(node, world))
                        || (node.isReady() && (node.isActive() || node.isCordoned())))
                .map(node -> taskMap.hostOf(node.id()))
                .toList();
        List<Finding> findings = new ArrayList<>();
        for (TaskMap.Service service : taskMap.services()) {
            DataNodes dataHosts = taskMap.dataNodesOf(service);
            if (isWaitingToMoveBack(service, taskMap)) {
                findings.add(waitingFinding(service.spec(), dataHosts.former().getFirst(), world));
                continue;
            }
            if (!dataHosts.former().isEmpty()) {
                Finding moved = movedFinding(service.spec(), dataHosts, world);
                // Nothing is down when a job runs elsewhere, and service-not-pinned already warns about it.
                findings.add(isJob(service.spec(), world) ? moved.asNote() : moved);
            }

            // isWaitingForHost() uses the saved task map, in which a node is down as soon as it is not ready. The
            // second test prevents a false alarm about a node that only counts as down because of an election.
            if (isWaitingForHost(service, taskMap)
                    && !availableHosts.containsAll(dataHosts.current())
                    && !isBetweenRuns(service.spec(), world)) {
                findings.add(waitingFinding(service.spec(), dataHosts.current().getFirst(), world));
            } else if (service.spec().isPinned()) {
                findings.add(pinnedFinding(service.spec()));
            }
        }
        return findings;
    }

    /** Returns whether Holdfast has paused or drained the node, and no agent is reporting from it. */
    private static boolean isAbsent(SwarmNode node, World world) {
        return node.isCordoned() && Measurements.agentOn(node.id(), world).isEmpty();
    }

    /** Returns whether the service is stopped, and constrained to the host with its original data. */
    private static boolean isWaitingToMoveBack(TaskMap.Service service, TaskMap taskMap) {
        List<String> formerHosts = taskMap.dataNodesOf(service).former();
        return formerHosts.size() == 1
                && !taskMap.isRunning(service)
                && isConstrainedTo(service.spec(), formerHosts.getFirst());
    }

    private static Finding pinnedFinding(SwarmService spec) {
        return new Finding(
                        FindingCode.TEMPORARY_PIN,
                        spec.name(),
                        "Holdfast has temporarily pinned " + spec.name() + " to "
                                + spec.labels().get(SwarmService.PIN_LABEL),
                        "The pin keeps the service with its data until the recovery is complete. Do not run docker stack deploy until then, because that removes the pin. The pin also replaces the version that docker service rollback would restore.",
                        List.of())
                .failingOn(List.of(spec.labels().getOrDefault(SwarmService.PIN_LABEL, "")));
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

    private static Finding waitingFinding(SwarmService spec, String dataHost, World world) {
        List<String> remedy = new ArrayList<>(stepsToStartOn(dataHost, spec, List.of(), world));
        remedy.add("Or, if " + dataHost + " is permanently lost, start the service on another host without its data:");
        remedy.add(updateCommand(spec, hostConstraints(spec), abandonOption(List.of(dataHost))));
        String text = "Its data is on " + dataHost + ".";
        if (spec.isPinned()) {
            text += " Do not run docker stack deploy in the meantime, because that removes Holdfast's temporary pin.";
        }
        String title = spec.name() + " is down until " + dataHost + " is available";
        return new Finding(FindingCode.DATA_HOST_UNAVAILABLE, spec.name(), title, text, remedy)
                .failingOn(List.of(dataHost));
    }

    /** Reports a service that is back with its original data, but has written to another host's volume meanwhile. */
    private static Finding returnedFinding(SwarmService spec, DataNodes dataHosts, TaskMap taskMap) {
        String dataHost = dataHosts.current().getFirst();
        String options = optionToStayOn(dataHost, spec, taskMap) + abandonOption(dataHosts.former());
        return new Finding(
                FindingCode.DATA_LEFT_BEHIND,
                spec.name(),
                spec.name() + " is back with its data on " + dataHost,
                "The data that it wrote in the meantime is in a volume on " + String.join(", ", dataHosts.former())
                        + ".",
                List.of(
                        "Copy what you need from that volume, and then give it up:",
                        updateCommand(spec, /* constraintsToRemove= */ List.of(), options)));
    }

    /** Reports a service that has left data on another host. The operator can move it back, or abandon that data. */
    private static Finding movedFinding(SwarmService spec, DataNodes dataHosts, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        if (dataHosts.returned() && dataHosts.current().size() == 1) {
            return returnedFinding(spec, dataHosts, taskMap);
        }
        String formerHosts = String.join(", ", dataHosts.former());
        List<String> remedy = new ArrayList<>();
        String stayOption = "";

        if (dataHosts.current().size() == 1) {
            String dataHost = dataHosts.former().getFirst();
            remedy.addAll(stepsToStartOn(
                    dataHost,
                    spec,
                    List.of(
                            "To return to the data on " + dataHost
                                    + ", without anything written since the move, make sure that no container there is using the volume, and run:",
                            updateCommand(spec, hostConstraints(spec), constraintOption(dataHost, taskMap))),
                    world));
            stayOption = optionToStayOn(dataHosts.current().getFirst(), spec, taskMap);
        }
        remedy.add("To continue without the data on " + formerHosts + ":");
        remedy.add(updateCommand(
                spec, /* constraintsToRemove= */ List.of(), stayOption + abandonOption(dataHosts.former())));
        return new Finding(
                FindingCode.DATA_LEFT_BEHIND,
                spec.name(),
                (spec.replicas() > 1 ? "A replica of " : "") + spec.name() + " was moved to "
                        + String.join(" or ", dataHosts.current()) + " without its data",
                "The old volume is on " + formerHosts + ".",
                remedy);
    }

    /**
     * Returns the steps that start the service on the host, ending with {@code lastSteps}. They are withheld while the
     * host's agent reports a container of the service, because Swarm would not wait for that container to exit.
     */
    private static List<String> stepsToStartOn(String host, SwarmService spec, List<String> lastSteps, World world) {
        boolean isVolumeInUse = findLiveNode(host, world.persistentState().taskMap())
                .flatMap(node -> world.node(node.id()))
                .flatMap(world::runningServicesOn)
                .filter(serviceIds -> serviceIds.contains(spec.id()))
                .isPresent();
        return isVolumeInUse
                ? List.of(
                        spec.name() + " cannot safely start on " + host + " until its old container there has exited.")
                : Stream.concat(stepsToMakeAvailable(host, world).stream(), lastSteps.stream())
                        .toList();
    }

    /** Returns the steps that let the host accept tasks. Without them, a constraint would only stop the service. */
    private static List<String> stepsToMakeAvailable(String host, World world) {
        Optional<TaskMap.Node> node = findLiveNode(host, world.persistentState().taskMap());
        if (node.isEmpty()) {
            return List.of("Check that " + host + " is up and reachable, and that Docker is running there.");
        }
        if (world.node(node.get().id()).filter(SwarmNode::isCordoned).isPresent()) {
            return List.of(
                    "Wait until the old tasks on " + host + " have stopped, and do not activate it before then.");
        }
        return node.get().active() ? List.of() : List.of("sudo docker node update --availability active " + host);
    }

    /** Returns whether the service is a periodic job, or is never restarted and has completed a run. */
    static boolean isJob(SwarmService spec, World world) {
        return spec.template().periodic()
                || world.workload().stream()
                        .filter(workload -> workload.services().stream()
                                .anyMatch(listed -> listed.id().equals(spec.id()) && listed.oneShot()))
                        .flatMap(workload -> workload.tasks().stream())
                        .anyMatch(task -> task.serviceId().equals(spec.id()) && task.state() == TaskState.COMPLETE);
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

    /**
     * Returns the option that keeps the service on the host, or an empty string if a constraint already does. Without a
     * constraint, any {@code docker service update} may restart the service on another host.
     */
    private static String optionToStayOn(String host, SwarmService spec, TaskMap taskMap) {
        return hostConstraints(spec).isEmpty() ? constraintOption(host, taskMap) : "";
    }

    private static String constraintOption(String host, TaskMap taskMap) {
        return " --constraint-add " + taskMap.constraintFor(host);
    }

    /** Returns the option with which the operator abandons the data on the hosts, which resolves the finding. */
    private static String abandonOption(List<String> hosts) {
        return " --label-add " + SwarmService.ABANDON_LABEL + "=" + String.join(",", hosts);
    }

    private static String updateCommand(SwarmService spec, List<String> constraintsToRemove, String options) {
        return constraintsToRemove.stream()
                .map(constraint -> " --constraint-rm " + shellQuote(constraint))
                .collect(Collectors.joining("", "sudo docker service update", options + " " + spec.name()));
    }

    private static String shellQuote(String word) {
        return word.matches("[\\w.=-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }

    static Optional<TaskMap.Node> findLiveNode(String host, TaskMap taskMap) {
        return taskMap.nodes().values().stream()
                .filter(node -> node.host().equals(host) && node.downSince().isEmpty())
                .findFirst();
    }

    /** Returns whether a task of the service is waiting out a long restart delay, as in a periodic job. */
    private static boolean isBetweenRuns(SwarmService spec, World world) {
        return world.workload().stream()
                .flatMap(workload -> workload.tasks().stream())
                .anyMatch(task ->
                        task.state() == TaskState.WAITING && task.serviceId().equals(spec.id()));
    }
}
