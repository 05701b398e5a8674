package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.CheckResult.State;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmService.PublishedPort;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import dev.holdfast.swarm.core.world.traffic.PortFailures;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One published port of a service, on one node that should serve it. {@link #checkAll} evaluates all such ports, based
 * on the {@link Measurements}.
 *
 * <p>The <em>ingress</em> routing mesh serves a port on every node, whereas a host-mode port is open only on the nodes
 * that run a task. A {@link PortFailures} is one series of failed probes of a port.
 *
 * @param service the name of the service
 * @param endpoint where the port is probed. A port that influences the placement of the VIP is probed in the VIP's
 *     network. Any other port is probed in the Swarm's network, because a firewall may intentionally block it for
 *     clients
 * @param newestStart when the newest of the tasks behind the port began to run
 */
public record PortCheck(String service, PublishedPort port, SwarmNode node, Endpoint endpoint, Instant newestStart) {

    /** How long the program in a new task may take to start listening. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /**
     * Failures of an ingress port are tolerated while a task is starting, but only for this long, so that constant
     * restarts cannot hide them.
     */
    private static final Duration MAX_START_FAILURES = Duration.ofMinutes(5);

    /**
     * Failures that begin within this time after a task has started are attributed to its startup. The margin also
     * allows for small differences between the hosts' clocks.
     */
    private static final Duration START_MARGIN = Duration.ofSeconds(15);

    /** Lists an ingress port on every ready node, and a host-mode port on the nodes that run a task. */
    public static List<PortCheck> listAll(World world, SwarmSnapshot snapshot, Workload workload) {
        var tasksOf = SwarmTask.byService(TaskCheck.runningTasks(snapshot, workload));
        Map<String, AddressReport> reports = Measurements.reports(world);
        List<PortCheck> checks = new ArrayList<>();
        for (SwarmNode node : snapshot.nodes()) {
            if (!node.isReady() || node.hostAddress().isEmpty()) {
                continue;
            }
            Optional<String> clientAddress = Measurements.agentOn(node.id(), world)
                    .map(reports::get)
                    .flatMap(report -> report.hostAddresses().findFirst());
            for (SwarmService service : workload.services()) {
                for (PublishedPort port : service.ports()) {
                    String address = clientAddress
                            .filter(_ -> world.addressTracking().comparedPorts().contains(port.port()))
                            .orElse(node.hostAddress().get());
                    tasksOf.apply(service).stream()
                            .filter(task -> port.ingress() || task.isOn(node.id()))
                            .map(SwarmTask::timestamp)
                            .max(Comparator.naturalOrder())
                            .ifPresent(start -> checks.add(new PortCheck(
                                    service.name(), port, node, new Endpoint(address, port.port()), start)));
                }
            }
        }
        return checks;
    }

    static List<CheckResult> checkAll(World world, SwarmSnapshot snapshot, Workload workload) {
        return listAll(world, snapshot, workload).stream()
                .collect(Collectors.groupingBy(PortCheck::service, LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .flatMap(ofService -> checkService(ofService, world))
                .toList();
    }

    /**
     * Checks all ports of one service. A port that refuses connections on every node is reported as unused rather than
     * failed if the service works on another port, because stack files often publish a port that the program does not
     * use yet, such as 443.
     */
    private static Stream<CheckResult> checkService(List<PortCheck> checks, World world) {
        Set<PublishedPort> inUse = checks.stream()
                .filter(check -> check.canBeProbed()
                        && check.outcome(world).filter(PortOutcome::answers).isPresent())
                .map(PortCheck::port)
                .collect(Collectors.toSet());
        // UDP ports cannot be probed, so a service that has one may be working.
        boolean mayServe = !inUse.isEmpty() || checks.stream().anyMatch(check -> !check.isTcp());
        // A port that used to work and now fails on every node is broken, not unused.
        Map<PublishedPort, Boolean> diedEverywhere = checks.stream()
                .collect(Collectors.toMap(PortCheck::port, check -> check.hasDied(world), Boolean::logicalAnd));
        boolean mayAnswerSoon =
                checks.stream().anyMatch(check -> check.evaluate(world).state() == State.NOT_KNOWN_YET);
        return checks.stream().map(check -> {
            boolean unused = check.canBeProbed()
                    && !inUse.contains(check.port())
                    && !diedEverywhere.getOrDefault(check.port(), false)
                    && check.keepsRefusing(world);
            if (unused && mayServe) {
                return CheckResult.ofService(
                        Kind.UNUSED_PORT,
                        check.service(),
                        true,
                        "port " + check.port().port()
                                + (inUse.isEmpty()
                                        ? " refuses TCP connections, and UDP is not tested"
                                        : " refuses connections, while another port answers"));
            }
            // Postpone the verdict while another port may still come up, which would make this one merely unused.
            return unused && mayAnswerSoon ? check.unsteady() : check.evaluate(world);
        });
    }

    private Optional<PortOutcome> outcome(World world) {
        return Optional.ofNullable(world.measurements().ports().get(endpoint));
    }

    private boolean isTcp() {
        return port.protocol().equals("tcp");
    }

    /** Returns whether the port is failing although it has worked since the current tasks started. */
    private boolean hasDied(World world) {
        return world.measurements()
                .failuresOf(endpoint)
                .filter(failures -> failures.wasOpen() && !beganWithTaskStart(failures))
                .isPresent();
    }

    private boolean beganWithTaskStart(PortFailures failures) {
        return failures.first().wall().isBefore(newestStart.plus(START_MARGIN));
    }

    private boolean keepsRefusing(World world) {
        return world.measurements()
                .failuresOf(endpoint)
                .filter(failures -> failures.isDown() && failures.outcome() == PortOutcome.REFUSED)
                .isPresent();
    }

    /** Returns whether a probe has reached the service at any of its ports. */
    public static boolean answersAnywhere(String service, World world) {
        return world
                .workload()
                .flatMap(workload -> workload.findService(service).map(workload::only))
                .stream()
                .flatMap(workload -> listAll(world, world.docker().snapshot().orElseThrow(), workload).stream())
                .anyMatch(check ->
                        check.outcome(world).filter(PortOutcome::answers).isPresent());
    }

    public boolean canBeProbed() {
        return resultIfSkipped().isEmpty();
    }

    private Optional<CheckResult> resultIfSkipped() {
        if (!isTcp()) {
            return Optional.of(CheckResult.notChecked(
                    Kind.PORT,
                    "port " + port.port() + "/" + port.protocol() + " of " + service
                            + ", because only TCP ports can be probed"));
        }
        if (port.ingress() && endpoint.host().contains(":")) {
            return Optional.of(CheckResult.notChecked(Kind.PORT, name() + ", because the ingress mesh has no IPv6"));
        }
        return Optional.empty();
    }

    private CheckResult evaluate(World world) {
        if (!canBeProbed()) {
            return resultIfSkipped().orElseThrow();
        }
        PortOutcome outcome = outcome(world).orElse(null);
        PortFailures failures = world.measurements().failuresOf(endpoint).orElse(null);
        if (outcome == null) {
            return new CheckResult(
                    Kind.PORT,
                    Optional.of(service),
                    Optional.empty(),
                    State.NOT_KNOWN_YET,
                    "some ports have not been probed yet");
        }
        if (outcome == PortOutcome.PLACEHOLDER) {
            return result(Kind.RULES, State.FAILED, "accepts connections, but forwards none");
        }
        if (failures == null || (outcome.answers() && !failures.isFrequent(world.now()) && !failures.isLossy())) {
            return result(Kind.PORT, State.GOOD, "accepts connections");
        }
        // A program that is still starting refuses connections. If they time out instead, the packets are being
        // dropped, which the startup does not explain.
        boolean packetsDropped = failures.isDown() && outcome == PortOutcome.SILENT;
        Duration grace = beganWithTaskStart(failures) && !packetsDropped ? START_TIMEOUT : PortFailures.DOWN_AFTER;
        Timestamp nodesChanged =
                world.transientState().stableSince().readyNodes().unchangedSince();
        boolean startupIsOver = newestStart.until(world.now().wall()).abs().compareTo(grace) >= 0
                || (port.ingress() && failures.first().hasReachedAge(MAX_START_FAILURES, world.now()));
        // Failures are expected while a task starts, and until Swarm has reacted to a node that came or went.
        boolean settled = startupIsOver && nodesChanged.hasReachedAge(PortFailures.DOWN_AFTER, world.now());
        if (!settled || !(failures.isDown() || failures.isLossy())) {
            return unsteady();
        }
        if (packetsDropped) {
            return result(Kind.FORWARDING, State.FAILED, "does not answer");
        }
        return result(Kind.PORT, State.FAILED, failures.isDown() ? "refuses connections" : "fails many connections");
    }

    private CheckResult unsteady() {
        return result(Kind.PORT, State.NOT_KNOWN_YET, "does not answer reliably yet");
    }

    private CheckResult result(Kind kind, State state, String text) {
        return new CheckResult(kind, Optional.of(service), Optional.of(node.id()), state, name() + " " + text);
    }

    private String name() {
        return "port " + port.port() + " of " + service + " on " + node.name();
    }
}
