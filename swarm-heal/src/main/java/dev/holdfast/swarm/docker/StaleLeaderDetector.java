package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks an engine that says that it leads. While its disk hangs, raft can't step down, and the engine answers from memory long after the others
 * have elected a new leader. A real leader hears the other managers each second, and the kernel knows when each connection last got data.
 */
public final class StaleLeaderDetector {
    /** A working leader steps down after 10 to 20 s without a quorum. */
    private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration MAX_FRESH_AGE = Duration.ofSeconds(3);

    /** Longer than {@link #MAX_FRESH_AGE}, so that the handshake of a new connection is not enough. */
    private static final Duration RECOVERY_TIME = Duration.ofSeconds(5);

    static final String STUCK =
            "the engine says that it leads, but it does not hear a quorum; it is cut off, or its disk hangs";

    private final IntFunction<Collection<Duration>> idleTimes;
    private final LongSupplier nanos;

    /** False as long as no connection was found: the engine may be in another network namespace. */
    private boolean connectionSeen;

    private @Nullable Long heardNanos;
    private @Nullable Long freshSince;
    private boolean stuck;

    /** @param idleTimes given a port, how long ago each host connected on it last sent data */
    public StaleLeaderDetector(IntFunction<Collection<Duration>> idleTimes, LongSupplier nanos) {
        this.idleTimes = idleTimes;
        this.nanos = nanos;
    }

    /** {@return a check that believes the engine} */
    static StaleLeaderDetector unchecked() {
        return new StaleLeaderDetector(_ -> List.of(), System::nanoTime);
    }

    /** {@return whether this node is listed as the leader, although it does not hear a quorum} */
    synchronized boolean isStuck(String nodeId, List<SwarmNode> nodes) {
        List<Manager> managers =
                nodes.stream().map(SwarmNode::manager).filter(Objects::nonNull).toList();
        long now = nanos.getAsLong();
        int needed = new Quorum(managers.size(), 1).missing();
        if (needed == 0
                || managers.stream().noneMatch(one -> one.leader() && one.id().equals(nodeId))) {
            heardNanos = now;
            stuck = false;
            return false;
        }
        List<Duration> ages = managers.stream()
                .map(one -> one.endpoint() == null
                        ? Endpoint.SWARM_PORT
                        : one.endpoint().port())
                .distinct()
                .flatMap(port -> idleTimes.apply(port).stream())
                .sorted()
                .toList();
        connectionSeen |= !ages.isEmpty();
        Duration age = ages.size() < needed ? QUORUM_TIMEOUT : ages.get(needed - 1);
        long heard = now - age.toNanos();
        heardNanos = heardNanos == null || heard - heardNanos > 0 ? heard : heardNanos;
        freshSince = age.compareTo(MAX_FRESH_AGE) < 0 ? Objects.requireNonNullElse(freshSince, now) : null;
        stuck = stuck
                ? freshSince == null || now - freshSince < RECOVERY_TIME.toNanos()
                : connectionSeen && now - heardNanos >= QUORUM_TIMEOUT.toNanos();
        return stuck;
    }
}
