package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.cluster.CheckResult;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.ServiceList;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.cluster.SwarmTask;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Checks the services as a client on this host: every published port on every node that should answer there, and names
 * from inside of containers. A worker tries only its own ingress ports.
 */
public final class ServiceCheck {

    /** The prefix of the text of a gossip port check. */
    public static final String OVERLAY_OF = "overlay network of ";

    /** Added to the text of a service that publishes a port, but whose tasks have completed or fit on no node. */
    static final String PORT_DEAD = ", so its port is dead";

    private static final Duration FAILURE_WINDOW = Duration.ofMinutes(1);

    /** This many recent failures in one slot mean that a service keeps failing. */
    private static final int REPEATED_FAILURES = 2;

    /** The mesh takes turns between its tasks, so one connection does not find a dead one. */
    private static final int MORE_MESH_TRIES = 7;

    private ServiceCheck() {}

    /**
     * Runs all checks once; takes a few seconds, up to half a minute if names are not found. Leaves nothing behind.
     *
     * @param seen the latest poll of the Swarm
     * @param probe connects to a port
     * @param executor runs the blocking connects
     */
    public static List<CheckResult> run(
            ServiceGateway gateway, SwarmSnapshot seen, ServiceList list, ManagerProbe probe, Executor executor) {
        List<SwarmService> services = list.services();
        List<SwarmTask> tasks = SwarmTask.markUnknownOnUnreadyNodes(list.tasks(), seen.nodes());
        List<CheckResult> checks = new ArrayList<>(list.checks());
        Map<CheckResult, Endpoint> ports = new LinkedHashMap<>();
        if (seen.state() == SwarmState.WORKER && !seen.nodeAddress().isEmpty()) {
            ports.put(
                    CheckResult.of(CheckResult.Kind.NETWORK, seen.nodeId(), true, "overlay network of this worker"),
                    new Endpoint(seen.nodeAddress(), ServiceWatcher.NETWORK_PORT));
            // Only this host can tell whether a connection ends here.
            for (SwarmService service : seen.nodeAddress().contains(":") ? List.<SwarmService>of() : services) {
                service.ports()
                        .forEach(port -> ports.put(
                                new CheckResult(
                                        CheckResult.Kind.MESH,
                                        service.id(),
                                        seen.nodeId() + ":" + port.port(),
                                        true,
                                        service.name() + " at this worker, port " + port.port()),
                                new Endpoint(seen.nodeAddress(), port.port())));
            }
        }
        for (SwarmNode node : seen.nodes()) {
            String host = node.hostAddress();
            if (!node.isReady() || host.isEmpty()) {
                continue;
            }
            CheckResult.Kind kind =
                    node.id().equals(seen.nodeId()) ? CheckResult.Kind.NETWORK : CheckResult.Kind.OVERLAY;
            String overlay = OVERLAY_OF + node.hostname();
            ports.put(CheckResult.of(kind, node.id(), true, overlay), new Endpoint(host, ServiceWatcher.NETWORK_PORT));
            for (SwarmService service : services) {
                for (SwarmService.PublishedPort port : service.ports()) {
                    boolean runs = tasks.stream()
                            .anyMatch(task -> task.isRunning()
                                    && task.serviceId().equals(service.id())
                                    && (port.ingress() || task.nodeId().equals(node.id())));
                    String what = service.name() + " at " + node.hostname() + ", port " + port.port();
                    if (runs && port.ingress() && host.contains(":")) {
                        checks.add(CheckResult.notChecked(what + ", because the ingress mesh has no IPv6"));
                    } else if (runs && port.protocol().equals("tcp")) {
                        CheckResult.Kind kindOfPort = port.ingress() ? CheckResult.Kind.MESH : CheckResult.Kind.PORT;
                        ports.put(
                                new CheckResult(kindOfPort, service.id(), node.id() + ":" + port.port(), true, what),
                                new Endpoint(host, port.port()));
                    }
                }
            }
        }
        Map<CheckResult, CompletableFuture<Boolean>> asked = new LinkedHashMap<>();
        ports.forEach((check, port) -> asked.put(
                check,
                CompletableFuture.supplyAsync(
                        () -> check.kind() == CheckResult.Kind.NETWORK ? probe.listensHere(port) : probe.answers(port),
                        executor)));
        Map<CheckResult, CompletableFuture<Boolean>> lossy = new LinkedHashMap<>();
        asked.forEach((check, first) -> lossy.put(
                check,
                first.thenApplyAsync(
                        good -> good
                                && check.kind() == CheckResult.Kind.MESH
                                && !answersEachTime(probe, Objects.requireNonNull(ports.get(check))),
                        executor)));
        checks.addAll(downButGossiping(seen, probe, executor));
        Set<String> reached = asked.entrySet().stream()
                .filter(each -> each.getValue().exceptionally(_ -> false).join())
                .map(each -> publishedPort(each.getKey()))
                .collect(Collectors.toSet());
        asked.forEach((check, answer) -> {
            boolean good = answer.exceptionally(_ -> false).join();
            boolean endsHere = good
                    && check.kind() == CheckResult.Kind.MESH
                    && isOn(check, seen.nodeId())
                    && probe.endsHere(Objects.requireNonNull(ports.get(check)));
            if (endsHere
                    || Objects.requireNonNull(lossy.get(check))
                            .exceptionally(_ -> false)
                            .join()) {
                String why = endsHere
                        ? ": does not lead to the service, because Docker's firewall rule is gone; restart Docker there"
                        : ": answers only some connections";
                checks.add(new CheckResult(
                        CheckResult.Kind.PORT, check.subject(), check.target(), false, check.text() + why));
                return;
            }
            String text = check.text() + (good ? ": accepts connections" : ": does not answer");
            // If the port answers nowhere, the mesh is not the cause. If a task on that node answers, it says nothing
            // about the mesh.
            boolean saysNothingOfMesh = good
                    ? tasks.stream()
                            .anyMatch(task -> task.isRunning()
                                    && task.serviceId().equals(check.subject())
                                    && isOn(check, task.nodeId()))
                    : !reached.contains(publishedPort(check));
            CheckResult.Kind kind =
                    check.kind() == CheckResult.Kind.MESH && saysNothingOfMesh ? CheckResult.Kind.PORT : check.kind();
            checks.add(new CheckResult(kind, check.subject(), check.target(), good, text));
        });
        for (SwarmService service : services) {
            service.ports().stream()
                    .filter(port -> service.wantsTasks() && !port.protocol().equals("tcp"))
                    .forEach(port -> checks.add(CheckResult.notChecked("port " + port.port() + "/" + port.protocol()
                            + " of " + service.name() + ", because only TCP ports can be tried")));
        }
        if (!gateway.listsEndedTasks()) {
            checks.add(CheckResult.notChecked(
                    "tasks that have ended or fail again and again, because the Swarm keeps too many."
                            + " So a service that a force stops is not started again;"
                            + " lower --task-history-limit, and restart the agent"));
        }
        checks.addAll(InContainerCheck.run(gateway, services, tasks));
        checks.addAll(gateway.standaloneContainers());
        return checks;
    }

    private static boolean answersEachTime(ManagerProbe probe, Endpoint port) {
        return IntStream.range(0, MORE_MESH_TRIES).allMatch(_ -> probe.answers(port));
    }

    private static boolean isOn(CheckResult portCheck, String nodeId) {
        return portCheck.target().startsWith(nodeId + ":");
    }

    /** One failed check for each node that has lost only its managers. Its old tasks stay in the names of their services. */
    private static List<CheckResult> downButGossiping(SwarmSnapshot seen, ManagerProbe probe, Executor executor) {
        // A host that has joined again is also listed under its old id.
        Set<String> ready = seen.nodes().stream()
                .filter(SwarmNode::isReady)
                .map(SwarmNode::hostAddress)
                .collect(Collectors.toSet());
        Map<SwarmNode, CompletableFuture<Boolean>> asked = new LinkedHashMap<>();
        seen.nodes().stream()
                .filter(node -> !node.hostAddress().isEmpty() && !ready.contains(node.hostAddress()))
                .forEach(node -> asked.put(
                        node,
                        CompletableFuture.supplyAsync(
                                () -> probe.answers(new Endpoint(node.hostAddress(), ServiceWatcher.NETWORK_PORT)),
                                executor)));
        return asked.entrySet().stream()
                .filter(each -> each.getValue().exceptionally(_ -> false).join())
                .map(Map.Entry::getKey)
                .map(node -> CheckResult.of(
                        CheckResult.Kind.OVERLAY,
                        node.id(),
                        false,
                        "the engine of " + node.hostname()
                                + " runs, but the leader does not hear it; its old tasks may still get traffic"))
                .toList();
    }

    /** {@return the service and the port of a check, without the node} */
    private static String publishedPort(CheckResult check) {
        return check.subject() + check.target().replaceFirst("^[^:]*", "");
    }

    /** One failed check for each node that is not ready. */
    static List<CheckResult> nodes(SwarmSnapshot seen) {
        return seen.nodes().stream()
                .filter(node -> !node.isReady())
                .map(node -> CheckResult.of(
                        CheckResult.Kind.NODE, node.id(), false, "node " + node.hostname() + " is " + node.state()))
                .toList();
    }

    /** One check for each service that wants tasks, and for each job that fails. */
    static List<CheckResult> tasks(List<SwarmService> services, List<SwarmTask> tasks, Instant now) {
        List<CheckResult> checks = new ArrayList<>();
        for (SwarmService service : services) {
            CheckResult check = tasks(service, tasks, now);
            if (service.wantsTasks() || !check.good()) {
                checks.add(check);
            }
        }
        return checks;
    }

    /**
     * A global service has a task for each node that may run it. A service whose newest tasks have completed passes, unless it
     * publishes a port. One whose tasks keep failing does not, even if they run right now.
     */
    private static CheckResult tasks(SwarmService service, List<SwarmTask> tasks, Instant now) {
        List<SwarmTask> own = tasks.stream()
                .filter(task -> task.serviceId().equals(service.id()))
                .toList();
        long running = own.stream().filter(SwarmTask::isRunning).count();
        long scheduled = own.stream().filter(SwarmTask::isWanted).count();
        boolean job = service.replicas() == SwarmService.JOB;
        long wanted = job
                ? 0
                : service.replicas() == SwarmService.GLOBAL ? wantedByGlobal(own, scheduled) : service.replicas();
        SwarmTask latest = own.stream().max(Comparator.comparing(SwarmTask::at)).orElse(null);
        boolean failed = (job || service.replicas() == SwarmService.GLOBAL)
                && scheduled == 0
                && latest != null
                && latest.hasFailedSince(Instant.EPOCH);
        Map<String, SwarmTask> newest = own.stream()
                .collect(Collectors.toMap(
                        SwarmTask::slotKey, task -> task, BinaryOperator.maxBy(Comparator.comparing(SwarmTask::at))));
        boolean done = scheduled == 0
                && !own.isEmpty()
                && newest.values().stream().allMatch(task -> task.state().equals("complete"));
        boolean failing = scheduled > 0
                && own.stream()
                        .filter(task -> task.hasFailedSince(now.minus(FAILURE_WINDOW)))
                        // A host that boots rejects a task or misses its container. That is no crash of the service.
                        .filter(task -> running < wanted
                                || !(task.state().equals("rejected")
                                        || task.message().startsWith("No such container")))
                        .collect(Collectors.groupingBy(SwarmTask::slotKey, Collectors.counting()))
                        .values()
                        .stream()
                        .anyMatch(failures -> failures >= REPEATED_FAILURES);
        long betweenRuns = own.stream().filter(task -> isBetweenRuns(task, own)).count();
        boolean unplaced = service.replicas() == SwarmService.GLOBAL && own.isEmpty();
        boolean portDead =
                (done || unplaced) && service.wantsTasks() && !service.ports().isEmpty();
        boolean good = !failed && !portDead && (done || (running + betweenRuns >= wanted && !failing));
        String why = own.stream()
                .filter(task -> !task.isRunning() && !task.message().isEmpty())
                .max(Comparator.comparing(SwarmTask::at))
                .map(task -> " (last error" + (task.state().equals("unknown") ? "" : age(task.at(), now)) + ": "
                        + task.message() + ")")
                .orElse("");
        return CheckResult.of(
                CheckResult.Kind.TASKS,
                service.id(),
                good,
                service.name()
                        + (wanted > 0 ? " " + running + "/" + wanted : "")
                        + (failed ? ", failed" : done ? ", done" : betweenRuns > 0 ? ", waits for its next run" : "")
                        + (unplaced ? ", no node takes a task" : "")
                        + (portDead ? PORT_DEAD : "")
                        + (failing ? ", fails again and again" : "")
                        + (good ? "" : why));
    }

    /** Also counts the tasks that Swarm has given up: those that healing or a reboot stopped, and the last ones if their hosts are lost. */
    private static long wantedByGlobal(List<SwarmTask> own, long scheduled) {
        return scheduled
                + own.stream()
                        .filter(task -> task.message().contains(StoppedTasks.NOT_RESTARTED)
                                || (scheduled == 0
                                        && Set.of("running", "orphaned").contains(task.state())))
                        .map(SwarmTask::slotKey)
                        .distinct()
                        .count();
    }

    private static boolean isBetweenRuns(SwarmTask next, List<SwarmTask> own) {
        return next.state().equals("waiting")
                && own.stream()
                        .filter(task -> !task.isWanted() && task.slotKey().equals(next.slotKey()))
                        .max(Comparator.comparing(SwarmTask::at))
                        .filter(last -> last.state().equals("complete"))
                        .isPresent();
    }

    private static String age(Instant at, Instant now) {
        long minutes = Duration.between(at, now).toMinutes();
        return minutes < 1 ? "" : minutes < 120 ? ", " + minutes + " min ago" : ", " + minutes / 60 + " h ago";
    }
}
