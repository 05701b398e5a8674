package dev.holdfast.swarm.core.world.actions;

import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The reasons for this host to act on the Swarm: it is the VRRP MASTER, or other agents have asked it to do something.
 * Part of the {@link World}.
 *
 * @param masterSince when this host became MASTER; empty if it owns no VIP
 * @param peerRequests the latest request of each type from each agent. A request expires unless the agent repeats it
 */
public record Responsibilities(Optional<Timestamp> masterSince, List<Timed<Observation.PeerRequested>> peerRequests) {

    public static final Responsibilities INITIAL = new Responsibilities(Optional.empty(), List.of());

    private static final Duration REQUEST_TTL = Duration.ofSeconds(15);
    private static final int MAX_REQUESTS = 64;

    public boolean isMaster() {
        return masterSince.isPresent();
    }

    public Responsibilities update(Observation observation, Timestamp now) {
        return switch (observation) {
            case Observation.MastershipChanged(boolean master)
            when master != isMaster() ->
                new Responsibilities(master ? Optional.of(now) : Optional.empty(), peerRequests);
            case Observation.PeerRequested request -> new Responsibilities(masterSince, requestsWith(request, now));
            case Observation.Tick _
            when !peerRequests.isEmpty() -> new Responsibilities(masterSince, unexpiredRequests(now));
            default -> this;
        };
    }

    private List<Timed<Observation.PeerRequested>> unexpiredRequests(Timestamp now) {
        return peerRequests.stream()
                .filter(request -> request.receivedAt().isYoungerThan(REQUEST_TTL, now))
                .toList();
    }

    /**
     * Returns the requests with {@code latest} replacing the same agent's earlier request of that type. If there is
     * none to replace and the list is full, {@code latest} is dropped.
     */
    private List<Timed<Observation.PeerRequested>> requestsWith(Observation.PeerRequested latest, Timestamp now) {
        Timestamp firstRequestedAt = peerRequests.stream()
                .filter(earlier -> earlier.value().equals(latest))
                .map(Timed::unchangedSince)
                .findFirst()
                .orElse(now);
        Stream<Timed<Observation.PeerRequested>> others =
                peerRequests.stream().filter(earlier -> !hasSameSenderAndType(earlier.value(), latest));
        return Stream.concat(others, Stream.of(new Timed<>(latest, now, now, firstRequestedAt)))
                .limit(MAX_REQUESTS)
                .toList();
    }

    private static boolean hasSameSenderAndType(Observation.PeerRequested first, Observation.PeerRequested second) {
        return first.agent().equals(second.agent())
                && first.request().getClass() == second.request().getClass();
    }
}
