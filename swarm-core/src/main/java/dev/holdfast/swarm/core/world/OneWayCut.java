package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.time.Moment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;

/**
 * Records a one-way network partition: this host received VRRP adverts from routers that it could not reach. In
 * such a network, unreachable managers may well be running, so forcing a new cluster is unsafe. The record is
 * persisted because the other agents may have stopped advertising by the time this agent restarts.
 *
 * @param routers the addresses of the unreachable routers
 * @param epochMinute when the partition was last observed, in minutes since 1970
 */
public record OneWayCut(List<InetAddress> routers, long epochMinute) {
    static final OneWayCut NONE = new OneWayCut(List.of(), 0);

    private static final Duration RETENTION = Duration.ofMinutes(10);

    /**
     * The VRRP routers that did not respond to a probe.
     *
     * @param heard the unreachable routers that are currently sending adverts
     * @param remembered the unreachable routers among {@link #fromEarlierRun}
     */
    public record Deaf(List<InetAddress> heard, List<InetAddress> remembered) {
        public boolean any() {
            return !heard.isEmpty() || !remembered.isEmpty();
        }
    }

    /** Returns the routers recorded before the agent restarted, until they expire or this run finds its own. */
    public List<InetAddress> fromEarlierRun(World world) {
        Moment started = world.timers().started();
        boolean stillValid = started.isWithin(RETENTION, world.now())
                && toEpochMinute(world.now()) - epochMinute <= RETENTION.toMinutes()
                && !world.timers().sightings().heardDeafRouter();
        return stillValid ? routers : List.of();
    }

    OneWayCut after(Observation observation, World world) {
        return observation
                .answerTo(new Question.Rivals())
                .map(completed -> completed.value().heard())
                .filter(advertising -> !advertising.isEmpty())
                .map(advertising -> new OneWayCut(advertising, toEpochMinute(world.now())))
                .orElse(this);
    }

    private static long toEpochMinute(Moment time) {
        return Duration.ofSeconds(time.wall().getEpochSecond()).toMinutes();
    }
}
