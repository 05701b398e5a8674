package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.time.Moment;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;

/**
 * This host has heard routers that did not answer it. The silence of managers proves nothing then. It is saved,
 * because their agents may have stopped by the time that this one restarts.
 *
 * @param epochMinute when that was last so
 */
public record OneWayCut(List<InetAddress> routers, long epochMinute) {
    static final OneWayCut NONE = new OneWayCut(List.of(), 0);

    private static final Duration REMEMBERED_FOR = Duration.ofMinutes(10);

    /**
     * The routers that do not answer.
     *
     * @param heard those that advertise now
     * @param remembered those of {@link #fromEarlierRun}
     */
    public record Deaf(List<InetAddress> heard, List<InetAddress> remembered) {
        public boolean any() {
            return !heard.isEmpty() || !remembered.isEmpty();
        }
    }

    /** {@return the routers that still count after a restart} */
    public List<InetAddress> fromEarlierRun(World world) {
        Moment started = world.timers().started();
        boolean counts = started.isWithin(REMEMBERED_FOR, world.now())
                && minute(world.now()) - epochMinute <= REMEMBERED_FOR.toMinutes()
                && !world.timers().sightings().heardDeafRouter();
        return counts ? routers : List.of();
    }

    OneWayCut after(Observation seen, World world) {
        return seen.answerTo(new Question.Rivals())
                .map(answer -> answer.value().heard())
                .filter(heard -> !heard.isEmpty())
                .map(heard -> new OneWayCut(heard, minute(world.now())))
                .orElse(this);
    }

    private static long minute(Moment at) {
        return at.wall().getEpochSecond() / 60;
    }
}
