package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides how often Docker is polled for the containers that claim a VIP with the label {@code holdfast.address}, and
 * warns peers whose containers are about to stop. Polling is fast while tasks are changing, so that the VIP can move
 * before its container stops. {@link AddressClaims} evaluates the results.
 */
final class ClaimPolling {
    /** Docker's events trigger a poll on every change, so this interval only covers missed events. */
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(40);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

    /**
     * Poll interval while tasks are changing. A task on an overlay network gets its stop signal two seconds after the
     * leader has decided to stop it ({@code defaultGossipConvergeDelay} in Moby), and Docker emits no event for that
     * decision.
     */
    private static final Duration FAST_POLL_INTERVAL = Duration.ofMillis(400);

    /** How long fast polling lasts after an event, which may arrive before the API shows the change. */
    private static final Duration FAST_POLL_WINDOW = Duration.ofSeconds(3);

    /** Limits fast polling during a service update, because an update that is stuck never ends. */
    private static final Duration MAX_UPDATE_DURATION = Duration.ofMinutes(15);

    private ClaimPolling() {}

    /** Returns the queries that keep the claims current, and the messages that warn peers of stopping tasks. */
    static List<PollRequest> pollRequests(World world) {
        // Containers cannot claim a CONFIGURED VIP, which comes only from the configuration file.
        boolean followsNoContainer = world.standaloneProxies().isEmpty()
                && world.addressTracking().routers().stream().allMatch(router -> router.kind() == Kind.CONFIGURED);
        List<PollRequest> requests = new ArrayList<>();
        requests.add(new PollRequest(
                new Query.ListClaimants(), followsNoContainer ? IDLE_POLL_INTERVAL : containerPollInterval(world)));
        var lastListing = world.queryResults().get(new Query.ListServices());
        if (mayBeStoppingTasks(world) && lastListing.isPresent()) {
            // Listing a large Swarm is slow, so the interval grows with the duration of the last request.
            Duration latency =
                    lastListing.get().receivedAt().since(lastListing.get().requestedAt());
            requests.add(new PollRequest(new Query.ListServices(), FAST_POLL_INTERVAL.plus(latency)));
        }
        requests.addAll(stopNotifications(world));
        return List.copyOf(requests);
    }

    private static Duration containerPollInterval(World world) {
        if (hasRecentEvent(world, Query.EventType.CONTAINER, FAST_POLL_WINDOW)) {
            return FAST_POLL_INTERVAL;
        }
        return world.successfulResult(new Query.ListClaimants()).isEmpty() ? RETRY_INTERVAL : IDLE_POLL_INTERVAL;
    }

    /** Returns whether the leader may be about to stop tasks of a service that a VIP follows. */
    private static boolean mayBeStoppingTasks(World world) {
        boolean recentEvent = hasRecentEvent(world, Query.EventType.SERVICE, FAST_POLL_WINDOW)
                || hasRecentEvent(world, Query.EventType.NODE, FAST_POLL_WINDOW);
        boolean recentUpdate = hasRecentEvent(world, Query.EventType.SERVICE, MAX_UPDATE_DURATION);
        if (!recentEvent && !recentUpdate) {
            return false;
        }
        // A VIP follows a service that claims it, or that publishes a host-mode port by which hosts are compared.
        return AddressClaims.services(world)
                .filter(service -> recentEvent || service.updating())
                .anyMatch(service -> service.addressLabel().isPresent()
                        || !ServicePorts.comparedInHostMode(service, world).isEmpty());
    }

    /** Returns a message for each peer whose tasks are about to stop, because a worker cannot list tasks itself. */
    private static List<PollRequest> stopNotifications(World world) {
        List<PollRequest> requests = new ArrayList<>();
        List<SwarmTask> stoppingTasks = AddressClaims.findStoppingTasks(world);
        for (Heartbeat agent : world.peerReports(KnownPeers.PRESENCE_TIMEOUT)) {
            List<String> taskIds = stoppingTasks.stream()
                    .filter(task -> task.nodeId().equals(agent.nodeId()))
                    .map(SwarmTask::id)
                    .sorted()
                    .limit(AddressReport.MAX_ADDRESSES)
                    .toList();
            if (!taskIds.isEmpty()) {
                requests.add(new PollRequest(
                        new Query.AskPeer(agent.agent(), new PeerRequest.TasksEnd(taskIds)), RETRY_INTERVAL));
            }
        }
        return requests;
    }

    static boolean hasRecentEvent(World world, Query.EventType type, Duration within) {
        Timestamp eventTime = world.queryResults().lastEvents().get(type);
        return eventTime != null && eventTime.isYoungerThan(within, world.now());
    }
}
