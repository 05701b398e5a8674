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
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One published port of a service, on one node that should serve it. It is evaluated from the
 * {@link Measurements}, and {@link ServicePortChecks} weighs the ports of a service against each other.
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
            String swarmAddress = node.hostAddress().get();
            String clientAddress = Measurements.agentOn(node.id(), world)
                    .map(reports::get)
                    .flatMap(report -> report.hostAddresses().findFirst())
                    .orElse(swarmAddress);
            for (SwarmService service : workload.services()) {
                for (PublishedPort port : service.ports()) {
                    Optional<Instant> newestStart = tasksOf.apply(service).stream()
                            .filter(task -> port.ingress() || task.isOn(node.id()))
                            .map(SwarmTask::timestamp)
                            .max(Comparator.naturalOrder());
                    if (newestStart.isPresent()) {
                        boolean influencesVip =
                                world.addressTracking().comparedPorts().contains(port.port());
                        Endpoint endpoint = new Endpoint(influencesVip ? clientAddress : swarmAddress, port.port());
                        checks.add(new PortCheck(service.name(), port, node, endpoint, newestStart.get()));
                    }
                }
            }
        }
        return checks;
    }

    boolean answers(World world) {
        PortOutcome outcome = world.measurements().ports().get(endpoint);
        return outcome != null && outcome.answers();
    }

    boolean isTcp() {
        return port.protocol().equals("tcp");
    }

    /** Returns whether the port is failing although it has worked since the current tasks started. */
    boolean hasDied(World world) {
        return world.measurements()
                .failuresOf(endpoint)
                .filter(failures -> failures.wasOpen() && !beganWithTaskStart(failures))
                .isPresent();
    }

    private boolean beganWithTaskStart(PortFailures failures) {
        return failures.first().wall().isBefore(newestStart.plus(START_MARGIN));
    }

    boolean keepsRefusing(World world) {
        return world.measurements()
                .failuresOf(endpoint)
                .filter(failures -> failures.isDown() && failures.outcome() == PortOutcome.REFUSED)
                .isPresent();
    }

    /** Returns whether a probe has reached the service at any of its ports. */
    public static boolean answersAnywhere(String service, World world) {
        Optional<Workload> ofService =
                world.workload().flatMap(all -> all.findService(service).map(all::only));
        if (ofService.isEmpty()) {
            return false;
        }
        return listAll(world, world.docker().snapshot().orElseThrow(), ofService.get()).stream()
                .anyMatch(check -> check.answers(world));
    }

    public boolean canBeProbed() {
        return isTcp() && !isIngressOverIpv6();
    }

    private boolean isIngressOverIpv6() {
        return port.ingress() && endpoint.host().contains(":");
    }

    /** Evaluates this port without regard to the service's other ports. */
    CheckResult evaluate(World world) {
        if (!isTcp()) {
            return CheckResult.notChecked(
                    Kind.PORT,
                    "port " + port.port() + "/" + port.protocol() + " of " + service
                            + ", because only TCP ports can be probed");
        }
        if (isIngressOverIpv6()) {
            return CheckResult.notChecked(Kind.PORT, name() + ", because the ingress mesh has no IPv6");
        }
        PortOutcome outcome = world.measurements().ports().get(endpoint);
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
        PortFailures failures = world.measurements().failuresOf(endpoint).orElse(null);
        if (failures == null || (outcome.answers() && !failures.isFrequent(world.now()) && !failures.isLossy())) {
            return result(Kind.PORT, State.GOOD, "accepts connections");
        }
        boolean packetsDropped = failures.isDown() && outcome == PortOutcome.SILENT;
        if (mayBeStarting(failures, packetsDropped, world.now()) || haveNodesJustChanged(world)) {
            return unsteady();
        }
        if (packetsDropped) {
            return result(Kind.FORWARDING, State.FAILED, "does not answer");
        }
        if (failures.isDown()) {
            return result(Kind.PORT, State.FAILED, "refuses connections");
        }
        return failures.isLossy() ? result(Kind.PORT, State.FAILED, "fails many connections") : unsteady();
    }

    /** Returns whether the start of the newest task can still explain the failures. */
    private boolean mayBeStarting(PortFailures failures, boolean packetsDropped, Timestamp now) {
        if (port.ingress() && failures.first().hasReachedAge(MAX_START_FAILURES, now)) {
            return false;
        }
        // A program that is still starting refuses connections, but does not drop packets.
        Duration grace = beganWithTaskStart(failures) && !packetsDropped ? START_TIMEOUT : PortFailures.DOWN_AFTER;
        return newestStart.until(now.wall()).abs().compareTo(grace) < 0;
    }

    /** Failures are expected until Swarm has reacted to a node that came or went. */
    private static boolean haveNodesJustChanged(World world) {
        Timestamp changedAt = world.transientState().stableSince().readyNodes().unchangedSince();
        return !changedAt.hasReachedAge(PortFailures.DOWN_AFTER, world.now());
    }

    CheckResult unsteady() {
        return result(Kind.PORT, State.NOT_KNOWN_YET, "does not answer reliably yet");
    }

    private CheckResult result(Kind kind, State state, String text) {
        return new CheckResult(kind, Optional.of(service), Optional.of(node.id()), state, name() + " " + text);
    }

    private String name() {
        return "port " + port.port() + " of " + service + " on " + node.name();
    }
}
