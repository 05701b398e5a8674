package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ServiceList;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * Checks the services as a client on this host: every published port on every node that should answer there, and names
 * from inside of containers. Needs a manager with a leader.
 */
public final class ServiceCheck {

    /** Added to the text of a service that publishes a port, but whose tasks have completed or fit on no node. */
    static final String PORT_DEAD = ", so its port is dead";

    /** Follows the name of a node that is listed as down, but accepts connections. */
    static final String UP_BUT_UNHEARD =
            " is up, but the leader does not hear its engine; its old tasks may still get traffic. If that lasts, run there: systemctl restart docker";

    private static final Duration FAILURE_WINDOW = Duration.ofMinutes(1);

    /** This many recent failures in one slot mean that a service keeps failing. */
    private static final int REPEATED_FAILURES = 2;

    private ServiceCheck() {}

    /**
     * Runs the checks that enter no container; takes a few seconds.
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
        CompletableFuture<List<CheckResult>> gossip =
                CompletableFuture.supplyAsync(() -> gossipPorts(seen, probe, executor), executor);
        List<CheckResult> ports = PortCheck.run(seen, services, tasks, probe, executor);
        checks.addAll(gossip.join());
        checks.addAll(ports);
        if (usesOverlay(services, tasks)
                && gateway.gossipPeers() instanceof ApiReply.Ok<Set<String>>(Set<String> peers)) {
            Set<String> blocked = gossip.join().stream()
                    .filter(check -> !check.good())
                    .map(CheckResult::subject)
                    .collect(Collectors.toSet());
            checks.addAll(GossipCheck.run(seen, peers, blocked));
            if (peers.isEmpty() && GossipCheck.isDead(gateway, seen.nodeAddress())) {
                checks.add(
                        CheckResult.of(
                                CheckResult.Kind.OWN_GOSSIP,
                                seen.nodeId(),
                                false,
                                "this engine has no gossip, so it finds no name and no other node; systemctl restart docker on this node ends that"));
            }
        }
        checks.addAll(downButGossiping(seen, probe, executor));
        if (!gateway.listsEndedTasks()) {
            checks.add(CheckResult.notChecked(
                    "tasks that have ended or fail again and again, because the Swarm keeps too many."
                            + " So a service that a force stops is not started again;"
                            + " lower --task-history-limit, and restart the agent"));
        }
        checks.addAll(paused(gateway));
        checks.addAll(gateway.checkStandalone());
        return checks;
    }

    /**
     * Resolves names and pings tasks from inside local containers; takes up to half a minute. Only for {@code holdfast test} and right after a force.
     * A container can say anything, so the results are shown and decide nothing.
     */
    public static List<CheckResult> insideContainers(ServiceGateway gateway, SwarmSnapshot seen, ServiceList list) {
        return InContainerCheck.run(
                gateway, list.services(), SwarmTask.markUnknownOnUnreadyNodes(list.tasks(), seen.nodes()));
    }

    /** The kernel still accepts connections and answers pings for a paused container. */
    static List<CheckResult> paused(ServiceGateway gateway) {
        return gateway.containers() instanceof ApiReply.Ok<List<TaskContainer>>(List<TaskContainer> running)
                ? running.stream()
                        .filter(TaskContainer::paused)
                        .map(task -> CheckResult.of(
                                CheckResult.Kind.CONTAINER,
                                task.serviceId(),
                                false,
                                "a task of %s is paused; docker unpause %.12s resumes it"
                                        .formatted(task.service(), task.container())))
                        .toList()
                : List.of();
    }

    private static boolean usesOverlay(List<SwarmService> services, List<SwarmTask> tasks) {
        return tasks.stream()
                        .anyMatch(task -> task.isRunning() && !task.addresses().isEmpty())
                || services.stream()
                        .flatMap(service -> service.ports().stream())
                        .anyMatch(SwarmService.PublishedPort::ingress);
    }

    /** One check for the gossip port of each ready node. */
    private static List<CheckResult> gossipPorts(SwarmSnapshot seen, ManagerProbe probe, Executor executor) {
        List<CompletableFuture<CheckResult>> asked = new ArrayList<>();
        seen.nodes().stream()
                .filter(node -> node.isReady() && !node.hostAddress().isEmpty())
                .forEach(node ->
                        asked.add(gossipPort(seen, node.id(), node.hostname(), node.hostAddress(), probe, executor)));
        return asked.stream().map(CompletableFuture::join).toList();
    }

    private static CompletableFuture<CheckResult> gossipPort(
            SwarmSnapshot seen, String nodeId, String name, String host, ManagerProbe probe, Executor executor) {
        boolean own = nodeId.equals(seen.nodeId());
        Endpoint port = new Endpoint(host, Endpoint.GOSSIP_PORT);
        return CompletableFuture.supplyAsync(() -> own ? probe.listensHere(port) : probe.answers(port), executor)
                .exceptionally(_ -> false)
                .thenApply(good -> CheckResult.of(
                        own ? CheckResult.Kind.NETWORK : CheckResult.Kind.OVERLAY,
                        nodeId,
                        good,
                        "overlay network of " + name
                                + (good
                                        ? ": accepts connections"
                                        : ": does not answer"
                                                + (own
                                                        ? "; systemctl restart docker ends that"
                                                        : "; open port 7946, TCP and UDP"))));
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
                .filter(node ->
                        !node.isUnknown() && !node.hostAddress().isEmpty() && !ready.contains(node.hostAddress()))
                .forEach(node -> asked.put(
                        node,
                        CompletableFuture.supplyAsync(
                                () -> probe.answers(new Endpoint(node.hostAddress(), Endpoint.GOSSIP_PORT)),
                                executor)));
        return asked.entrySet().stream()
                .filter(each -> each.getValue().exceptionally(_ -> false).join())
                .map(Map.Entry::getKey)
                .map(node ->
                        CheckResult.of(CheckResult.Kind.OVERLAY, node.id(), false, node.hostname() + UP_BUT_UNHEARD))
                .toList();
    }

    /** One failed check for each node that is not ready. */
    static List<CheckResult> nodes(SwarmSnapshot seen) {
        return seen.nodes().stream()
                .filter(node -> !node.isReady())
                .map(node -> CheckResult.of(
                        CheckResult.Kind.NODE,
                        node.id(),
                        false,
                        "node " + node.hostname()
                                + (node.isUnknown()
                                        ? CheckResult.NOT_KNOWN_YET + SwarmTask.NOT_HEARD + "it"
                                        : " is " + node.state())))
                .toList();
    }

    /** One check for each service that wants tasks, and for each job that fails. */
    static List<CheckResult> tasks(List<SwarmService> services, List<SwarmTask> tasks, Instant now) {
        List<CheckResult> checks = new ArrayList<>();
        var tasksOf = SwarmTask.byService(tasks);
        for (SwarmService service : services) {
            CheckResult check = tasks(service, tasksOf.apply(service), now);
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
    private static CheckResult tasks(SwarmService service, List<SwarmTask> own, Instant now) {
        var slotOf = SwarmTask.bySlot(own);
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
        long betweenRuns = own.stream()
                .filter(task -> isBetweenRuns(task, slotOf.apply(task)))
                .count();
        boolean unplaced = service.replicas() == SwarmService.GLOBAL && own.isEmpty();
        boolean portDead =
                (done || unplaced) && service.wantsTasks() && !service.ports().isEmpty();
        boolean good = !failed && !portDead && (done || (running + betweenRuns >= wanted && !failing));
        List<SwarmTask> unheard = own.stream()
                .filter(task -> task.state().equals("unknown") && task.message().startsWith(SwarmTask.NOT_HEARD))
                .toList();
        if (!good && !failing && !unheard.isEmpty() && running + betweenRuns + unheard.size() >= wanted) {
            String text = service.name()
                    + CheckResult.NOT_KNOWN_YET
                    + unheard.getFirst().message();
            return CheckResult.of(CheckResult.Kind.TASKS, service.id(), false, text);
        }
        String why = own.stream()
                .filter(task -> !task.isRunning() && !task.message().isEmpty())
                .filter(task -> failing || !hasRunSince(task, slotOf.apply(task)))
                .max(Comparator.comparing(SwarmTask::at))
                .map(task -> " (last error" + (task.state().equals("unknown") ? "" : age(task.at(), now)) + ": "
                        + task.message() + ")")
                .orElse("");
        // For example after max_attempts, of which a force uses one.
        boolean givenUp = service.replicas() > scheduled
                && newest.size() > scheduled
                && !done
                && !service.changing()
                && !why.contains(StoppedTasks.NOT_RESTARTED);
        if (givenUp) {
            why += "; Swarm starts no new task, but docker service update --force " + service.name() + " does";
        }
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

    private static boolean hasRunSince(SwarmTask failed, List<SwarmTask> slot) {
        return slot.stream()
                .anyMatch(later -> later.at().isAfter(failed.at())
                        && Set.of("running", "unknown", "shutdown", "orphaned").contains(later.state()));
    }

    /** Also counts the tasks that Swarm has given up: those that healing stopped, and the last ones if their hosts are lost. */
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

    private static boolean isBetweenRuns(SwarmTask next, List<SwarmTask> slot) {
        return next.state().equals("waiting")
                && slot.stream()
                        .filter(task -> !task.isWanted())
                        .max(Comparator.comparing(SwarmTask::at))
                        .filter(last -> last.state().equals("complete"))
                        .isPresent();
    }

    private static String age(Instant at, Instant now) {
        long minutes = Duration.between(at, now).toMinutes();
        return minutes < 1 ? "" : minutes < 120 ? ", " + minutes + " min ago" : ", " + minutes / 60 + " h ago";
    }
}
