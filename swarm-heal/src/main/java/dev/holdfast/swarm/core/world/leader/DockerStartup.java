package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Times the startup of a Docker daemon that has not found a Swarm leader yet. Docker reports such a node as
 * {@code pending}. After a power outage the other managers are probably still booting, so the agent waits
 * {@code swarm.heal.boot-grace} from {@code pendingSince} before it forces a new cluster.
 *
 * @param stopped whether an earlier poll showed that the daemon is not running, and the daemon has not responded since
 * @param pendingSince when the node became pending; empty unless the daemon is starting
 */
public record DockerStartup(boolean stopped, Optional<Timestamp> pendingSince) {

    static final DockerStartup NOT_STARTING = new DockerStartup(/* stopped= */ false, Optional.empty());

    private static final DockerStartup STOPPED = new DockerStartup(/* stopped= */ true, Optional.empty());

    /** After this time, a slow DHCP server no longer explains a missing address. */
    private static final Duration MAX_ADDRESS_WAIT = Duration.ofMinutes(30);

    /** Returns the state after a poll of Docker that showed no leader. */
    DockerStartup update(SwarmSnapshot snapshot, World world) {
        if (snapshot.state() == SwarmState.DOCKER_DOWN) {
            // A poll that merely timed out is no proof of a restart, so the timer keeps running.
            return snapshot.hasFault(ConnectionFault.NOT_RUNNING) ? STOPPED : this;
        }
        if (!isStarting(snapshot)) {
            return NOT_STARTING;
        }
        boolean restartTimer = pendingSince.isEmpty() || isWaitingForAddress(snapshot, world);
        return new DockerStartup(/* stopped= */ false, restartTimer ? Optional.of(world.now()) : pendingSince);
    }

    private boolean isStarting(SwarmSnapshot snapshot) {
        return switch (snapshot.localState()) {
            case PENDING -> true;
            // If the Swarm node restarts itself while it is pending, Docker reports "error" from then on
            // (nodeRunner.State in Moby). So "error" is part of the startup if it directly follows a stopped daemon or
            // a pending node.
            case ERROR -> stopped || pendingSince.isPresent();
            case OTHER -> false;
        };
    }

    /**
     * Returns whether this host still lacks its Swarm address. After a power outage the DHCP server may boot last.
     * Until then the managers cannot find each other, so that time does not count as waiting for them.
     */
    private static boolean isWaitingForAddress(SwarmSnapshot snapshot, World world) {
        Optional<InetAddress> ownAddress = snapshot.nodeIp();
        if (ownAddress.isEmpty() || ownAddress.get().isAnyLocalAddress()) {
            return false;
        }
        boolean agentStartedRecently = world.transientState().startedAt().isYoungerThan(MAX_ADDRESS_WAIT, world.now());
        Optional<Set<InetAddress>> assigned = world.result(new Query.ListLocalAddresses());
        return agentStartedRecently && assigned.isPresent() && !assigned.get().contains(ownAddress.get());
    }
}
