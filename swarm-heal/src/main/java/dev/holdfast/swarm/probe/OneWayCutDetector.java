package dev.holdfast.swarm.probe;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds a one-way cut: this host hears a router that does not answer it. The silence of managers proves nothing then. The router is saved,
 * because its agent may have stopped by the time that this one restarts. Any thread may call it.
 */
public final class OneWayCutDetector {
    private static final String FILE = "one-way-cut.json";

    /** How long a cut that an earlier run saw still counts. */
    private static final Duration REMEMBERED_FOR = Duration.ofMinutes(10);

    private static final Duration SAVE_EVERY = Duration.ofMinutes(1);

    /** @param at in seconds since 1970 */
    private record Saved(List<String> routers, long at) {}

    private final Supplier<List<InetAddress>> rivals;
    private final Predicate<InetAddress> answers;
    private final StateFolder folder;
    private final HealClock clock;
    private final List<InetAddress> remembered;
    private final long forgetNanos;
    private @Nullable Long savedNanos;

    /**
     * Loads what an earlier run saw.
     *
     * @param rivals the routers that advertise although this host is MASTER
     * @param answers whether a host answers ARP or ping
     */
    public OneWayCutDetector(
            Supplier<List<InetAddress>> rivals, Predicate<InetAddress> answers, StateFolder folder, HealClock clock) {
        this.rivals = rivals;
        this.answers = answers;
        this.folder = folder;
        this.clock = clock;
        Saved saved = Objects.requireNonNullElse(folder.loadOrNull(FILE, Saved.class), new Saved(List.of(), 0));
        long age = Math.clamp(clock.now().getEpochSecond() - saved.at(), 0, REMEMBERED_FOR.toSeconds());
        this.forgetNanos = clock.nanos() + REMEMBERED_FOR.minusSeconds(age).toNanos();
        this.remembered = saved.routers().stream()
                .map(AdvertiseAddress::literal)
                .filter(Objects::nonNull)
                .toList();
    }

    /** {@return whether there is such a cut} Takes about two seconds for each router. */
    public boolean isCut() {
        List<InetAddress> heard = rivals.get();
        if (!heard.stream().allMatch(answers)) {
            save(heard);
            return true;
        }
        return forgetNanos - clock.nanos() > 0 && !remembered.stream().allMatch(answers);
    }

    private synchronized void save(List<InetAddress> routers) {
        if (savedNanos == null || clock.nanos() - savedNanos >= SAVE_EVERY.toNanos()) {
            savedNanos = clock.nanos();
            List<String> addresses =
                    routers.stream().map(InetAddress::getHostAddress).toList();
            folder.trySave(FILE, new Saved(addresses, clock.now().getEpochSecond()));
        }
    }
}
