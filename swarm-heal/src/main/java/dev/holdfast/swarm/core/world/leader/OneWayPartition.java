package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;

/**
 * Records a one-way network partition: this host received VRRP advertisements from routers that it could not reach. In
 * such a network, unreachable managers may well be running, so forcing a new cluster is unsafe. The record is persisted
 * because the other agents may have stopped advertising by the time this agent restarts.
 *
 * @param routers the addresses of the unreachable routers
 * @param epochMinute when the partition was last observed, in minutes since 1970
 */
public record OneWayPartition(List<InetAddress> routers, long epochMinute) {
    public static final OneWayPartition EMPTY = new OneWayPartition(List.of(), 0);

    private static final Duration RETENTION = Duration.ofMinutes(10);

    /**
     * The VRRP routers that did not respond to a probe.
     *
     * @param advertising the unreachable routers that are currently sending advertisements
     * @param remembered the unreachable routers among {@link #routersFromEarlierRun}
     */
    public record UnreachableRouters(List<InetAddress> advertising, List<InetAddress> remembered) {
        public boolean hasAny() {
            return !advertising.isEmpty() || !remembered.isEmpty();
        }
    }

    /** Returns the routers recorded before the agent restarted, until they expire or this run finds its own. */
    public List<InetAddress> routersFromEarlierRun(World world) {
        Timestamp started = world.transientState().startedAt();
        // The monotonic clock limits the retention too, in case the wall clock was set back.
        boolean expired = started.hasReachedAge(RETENTION, world.now())
                || toEpochMinute(world.now()) - epochMinute > RETENTION.toMinutes();
        boolean recordedByThisRun = world.transientState().probeHistory().partitionFoundByThisRun();
        return expired || recordedByThisRun ? List.of() : routers;
    }

    public OneWayPartition update(Observation observation, World world) {
        return observation
                .asResultOf(new Query.FindUnreachableRouters())
                .map(completed -> completed.value().advertising())
                .filter(advertising -> !advertising.isEmpty())
                .map(advertising -> new OneWayPartition(advertising, toEpochMinute(world.now())))
                .orElse(this);
    }

    private static long toEpochMinute(Timestamp time) {
        return Duration.ofSeconds(time.wall().getEpochSecond()).toMinutes();
    }
}
