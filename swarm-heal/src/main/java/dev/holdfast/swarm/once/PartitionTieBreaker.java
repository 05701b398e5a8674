package dev.holdfast.swarm.once;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which side of a split network may run once tasks: the side with the witness.
 *
 * <p>Under policy {@code guarded}, a manager that reaches the witness and nobody else forces. Each side then has a
 * leader. So a manager that has lost both the witness and another manager must not trust its own leader.
 */
public final class PartitionTieBreaker {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionTieBreaker.class);
    private static final String FILE = "once-partition.json";
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(6);
    private static final Duration ALERT_INTERVAL = Duration.ofSeconds(1);

    /** Longer than a few lost packets. A force and the start of its tasks take over a minute. */
    private static final Duration WITNESS_LOST_AFTER = Duration.ofSeconds(8);

    /** Longer than a force keeps a manager's port closed, and long enough for one answer over a bad link. */
    private static final Duration MANAGER_GONE_AFTER = Duration.ofSeconds(30);

    /** The same for a manager that has answered since the witness is back. A bad link is then more likely than a dead host. */
    private static final Duration LIVE_MANAGER_GONE_AFTER = Duration.ofMinutes(2);

    /**
     * What the healer knows.
     *
     * @param config with the policy in effect
     * @param snapshot the latest poll; null before the first
     */
    public record View(HealConfig config, @Nullable SwarmSnapshot snapshot) {}

    /**
     * This manager's place in the Swarm, as a leader last listed it. It is saved, because the engine may be down or starting during a split.
     *
     * @param address this node's; empty if it is no manager
     * @param others the other managers
     */
    private record Place(String cluster, String address, Set<Endpoint> others) {
        static final Place NONE = new Place("", "", Set.of());
    }

    /**
     * What is on disk.
     *
     * @param witnesses the configured witnesses, if one of them has ever answered. Nobody can force with other ones
     * @param rivals the managers that were silent while the witnesses were
     */
    private record Saved(Place place, String witnesses, Set<Endpoint> rivals) {}

    private final Supplier<@Nullable View> views;
    private final WitnessProbe witnesses;
    private final ManagerProbe managers;
    private final StateFolder folder;
    private final HealClock clock;

    /** When each rival counts as off, if it stays silent and the witness answers. */
    private final Map<Endpoint, Long> suspectedUntil = new HashMap<>();

    private volatile Saved saved;

    /** When the witnesses count as lost; null while one answers. */
    private @Nullable Long witnessLostAt;

    /** @param views null until the healer exists */
    public PartitionTieBreaker(
            Supplier<@Nullable View> views,
            WitnessProbe witnesses,
            ManagerProbe managers,
            StateFolder folder,
            HealClock clock) {
        this.views = views;
        this.witnesses = witnesses;
        this.managers = managers;
        this.folder = folder;
        this.clock = clock;
        this.saved =
                Objects.requireNonNullElse(folder.loadOrNull(FILE, Saved.class), new Saved(Place.NONE, "", Set.of()));
        // No grace after a start: the network may have split long ago.
        this.witnessLostAt = saved.witnesses().isEmpty() ? null : clock.nanos();
        saved.rivals().forEach(rival -> suspect(rival, MANAGER_GONE_AFTER));
    }

    /** {@return whether a manager may have forced out of this host's sight} May be called from any thread. */
    public boolean hasRival() {
        return !saved.rivals().isEmpty();
    }

    /** {@return how long to wait before the next {@link #check}} */
    Duration pause() {
        return witnessLostAt == null && !hasRival() ? IDLE_INTERVAL : ALERT_INTERVAL;
    }

    /** Probes once, and blocks for some seconds. It runs without a once service too: a manager does not know the labels of other hosts' containers. */
    void check() {
        View view = views.get();
        if (view == null) {
            return;
        }
        Place place = place(view.snapshot());
        String proven = saved.witnesses();
        if (!place.cluster().equals(saved.place().cluster())) {
            suspectedUntil.clear();
            proven = "";
        }
        // An operator has decided: by a force here, or by demoting it.
        suspectedUntil.keySet().retainAll(place.others());
        String configured = view.config().effectiveWitnesses().toString();
        InetAddress own = AdvertiseAddress.literal(place.address());
        // A rival may have forced already. No later change of the configuration undoes that.
        boolean hasRival = !suspectedUntil.isEmpty();
        if (own == null || (view.config().mode() != HealMode.GUARDED && !hasRival)) {
            witnessLostAt = null;
            suspectedUntil.clear();
        } else if (anyWitnessAnswers(view.config(), own, hasRival ? proven : configured)) {
            proven = hasRival ? proven : configured;
            witnessLostAt = null;
            List.copyOf(suspectedUntil.keySet()).forEach(rival -> clearIfHarmless(rival, view.snapshot()));
        } else if (hasRival || proven.equals(configured)) {
            suspectSilentManagers(place, view.snapshot());
        } else {
            witnessLostAt = null;
        }
        save(new Saved(place, proven, Set.copyOf(suspectedUntil.keySet())));
    }

    private Place place(@Nullable SwarmSnapshot snapshot) {
        if (snapshot != null && snapshot.state() == SwarmState.WORKER) {
            return Place.NONE;
        }
        if (snapshot == null || snapshot.state() != SwarmState.HAS_LEADER || snapshot.cluster() == null) {
            return saved.place();
        }
        return new Place(
                snapshot.cluster().id(),
                snapshot.nodeAddress(),
                snapshot.managers().stream()
                        .filter(manager -> !manager.id().equals(snapshot.nodeId()))
                        .map(Manager::endpoint)
                        .filter(Objects::nonNull)
                        .collect(Collectors.toSet()));
    }

    /**
     * A force needs all witnesses, so one on this side is enough.
     *
     * @param accepted the list of those that count, as text
     */
    private boolean anyWitnessAnswers(HealConfig config, InetAddress own, String accepted) {
        return config.effectiveWitnesses().stream()
                .filter(witness -> accepted.matches("(\\[|.*, )" + Pattern.quote(witness.toString()) + "(]|, .*)"))
                .anyMatch(witness -> witnesses.ask(witness, own).outcome() == Witness.Outcome.ANSWERED);
    }

    private void suspectSilentManagers(Place place, @Nullable SwarmSnapshot snapshot) {
        long lostAt = Objects.requireNonNullElse(witnessLostAt, clock.nanos() + WITNESS_LOST_AFTER.toNanos());
        witnessLostAt = lostAt;
        for (Endpoint other : place.others()) {
            if (clock.nanos() - lostAt >= 0 && !suspectedUntil.containsKey(other) && !managers.answers(other)) {
                suspect(other, MANAGER_GONE_AFTER);
            }
        }
        // Just after a cut, the leader still lists a manager as reachable.
        suspectedUntil.keySet().removeIf(rival -> isReached(rival, snapshot) && managers.answers(rival));
        List.copyOf(suspectedUntil.keySet()).forEach(rival -> suspect(rival, MANAGER_GONE_AFTER));
    }

    private void suspect(Endpoint rival, Duration atLeast) {
        suspectedUntil.merge(rival, clock.nanos() + atLeast.toNanos(), (old, now) -> old - now > 0 ? old : now);
    }

    /** A rival is harmless if it follows this leader, or if it stays silent although the witness is back. */
    private void clearIfHarmless(Endpoint rival, @Nullable SwarmSnapshot snapshot) {
        if (isReached(rival, snapshot)) {
            suspectedUntil.remove(rival);
        } else if (managers.ask(rival) != Reach.SILENT) {
            suspect(rival, LIVE_MANAGER_GONE_AFTER);
        } else {
            suspectedUntil.computeIfPresent(rival, (_, until) -> until - clock.nanos() > 0 ? until : null);
        }
    }

    private boolean isReached(Endpoint manager, @Nullable SwarmSnapshot snapshot) {
        return snapshot != null
                && !snapshot.isStale(clock.nanos())
                && snapshot.reachedManagers().stream().anyMatch(one -> manager.equals(one.endpoint()));
    }

    private void save(Saved now) {
        Saved before = saved;
        saved = now;
        if (now.rivals().isEmpty() && !before.rivals().isEmpty()) {
            LOG.info("Swarm: the network no longer looks split; the leader decides again which once tasks may run");
        } else if (!before.rivals().containsAll(now.rivals())) {
            LOG.warn(
                    "Swarm: neither a witness nor {} answers, so the network may be split; once tasks may not run here",
                    now.rivals());
        }
        if (!now.equals(before)) {
            folder.trySave(FILE, now);
        }
    }
}
