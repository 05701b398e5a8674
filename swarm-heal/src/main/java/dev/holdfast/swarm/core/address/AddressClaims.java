package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.peer.AddressReport.Claim;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Works out, for one round of {@link AddressPolicy}, which local containers claim a VIP and how ready they are. A
 * container claims a VIP with the label {@code holdfast.address}. Containers of different services can claim the same
 * VIP.
 *
 * <p>A {@link Router} is this host's VRRP instance for one VIP.
 */
final class AddressClaims {
    /**
     * How long a request may go unanswered after Docker's event stream has ended, before Docker counts as restarting.
     */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMillis(1500);

    /** The local containers that a VIP may follow; the last known ones while Docker does not respond. */
    private final List<Claimant> containers;

    private final boolean dockerResponds;
    /** The IDs of the tasks that are about to stop, according to the leader's task list or a peer's warning. */
    private final Set<String> stoppingTaskIds = new HashSet<>();

    AddressClaims(World world) {
        Optional<List<Claimant>> listed = world.successfulResult(new Query.ListClaimants());
        this.containers = listed.orElse(world.addressTracking().containers());
        this.dockerResponds = listed.isPresent() && !isRestarting(world);
        findStoppingTasks(world).forEach(task -> stoppingTaskIds.add(task.id()));
        for (Timed<Observation.PeerRequested> received :
                world.responsibilities().peerRequests()) {
            if (received.value().request() instanceof PeerRequest.TasksEnd(List<String> tasks)) {
                stoppingTaskIds.addAll(tasks);
            }
        }
    }

    /**
     * Returns whether Docker appears to be restarting. With socket activation, a request during a restart blocks
     * instead of failing, so the only sign is that the event stream has ended and no later request was answered.
     */
    private static boolean isRestarting(World world) {
        Timestamp eventStreamEnd = world.queryResults().lastEvents().get(Query.EventType.DAEMON);
        if (eventStreamEnd == null) {
            return false;
        }
        boolean noResponseSince = world.queryResults()
                .get(new Query.ListClaimants())
                .filter(lastResult -> lastResult.requestedAt().isBefore(eventStreamEnd))
                .isPresent();
        return noResponseSince && eventStreamEnd.hasReachedAge(RESPONSE_TIMEOUT, world.now());
    }

    /** Returns the Swarm's services. The stream is empty unless this node is a manager with a leader. */
    static Stream<SwarmService> services(World world) {
        return world.workload().stream().flatMap(workload -> workload.services().stream());
    }

    /** Returns the running tasks that claim a VIP and that the leader has decided to stop. */
    static List<SwarmTask> findStoppingTasks(World world) {
        Set<String> claimingServiceIds = services(world)
                .filter(service -> service.addressLabel().isPresent())
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        if (claimingServiceIds.isEmpty()) {
            return List.of();
        }
        return world.workload().orElseThrow().tasks().stream()
                .filter(task -> claimingServiceIds.contains(task.serviceId())
                        && task.state() == TaskState.RUNNING
                        && !task.isWanted())
                // A node that is not connected to this leader never receives the request to stop.
                .filter(task -> world.nodes().stream().anyMatch(node -> node.isReady() && task.isOn(node.id())))
                .toList();
    }

    List<Claimant> containers() {
        return containers;
    }

    /** Returns the claims of this host's containers on the router's VIP. */
    List<Claim> localClaims(Router router) {
        return claimingContainers(router)
                .map(container -> new Claim(
                        router.address(),
                        container.service(),
                        effectiveState(container, router),
                        container.probedPorts(),
                        container.portsAt(InetAddress.ofLiteral(router.address()))))
                .toList();
    }

    /**
     * Returns the container's state for this VIP. It is worse than the state that Docker reports if the container's
     * main port is not published at the VIP, if its task is about to stop, or if Docker does not respond.
     */
    private Claimant.State effectiveState(Claimant container, Router router) {
        InetAddress address = InetAddress.ofLiteral(router.address());
        if (container.findUnreachableMainPort(address).isPresent()) {
            return Claimant.State.MISBOUND;
        }
        boolean stopping = !dockerResponds
                || container.taskId().filter(stoppingTaskIds::contains).isPresent();
        return stopping ? container.state().cappedAt(Claimant.State.STOPPING) : container.state();
    }

    /**
     * Returns the containers whose label names the VIP, except those that are down or have no port at all at the VIP. A
     * container that has some port at the VIP, but not its main port, is included, and its claim is {@code MISBOUND}.
     */
    private Stream<Claimant> claimingContainers(Router router) {
        if (router.kind() == Kind.CONFIGURED) {
            // Containers may not claim a VIP that only comes from the configuration file.
            return Stream.empty();
        }
        // A label that a container inherits from its image is not a claim.
        return containers.stream()
                .filter(container -> container.addresses().contains(router.address()))
                .filter(container -> !container.inherited() && container.state() != Claimant.State.DOWN)
                .filter(container -> container.isReachableAt(InetAddress.ofLiteral(router.address())));
    }
}
