package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reasons for this host to act on the Swarm: it is the VRRP MASTER, or other agents have asked it to do
 * something. Part of the {@link World}.
 *
 * @param masterSince since when this host has held a virtual address, if it holds one
 * @param requests the latest request of each type from each agent. A request expires unless the agent repeats it
 */
public record Role(@Nullable Moment masterSince, List<Timed<Observation.Requested>> requests) {

    static final Role NONE = new Role(null, List.of());

    private static final Duration REQUEST_TTL = Duration.ofSeconds(15);
    private static final int MAX_REQUESTS = 64;

    public boolean isMaster() {
        return masterSince != null;
    }

    Role after(Observation observation, Moment now) {
        return switch (observation) {
            case Observation.Mastership(boolean master)
            when master != isMaster() -> new Role(master ? now : null, requests);
            case Observation.Requested request -> new Role(masterSince, requestsWith(request, now));
            case Observation.Tick _ when !requests.isEmpty() -> new Role(masterSince, unexpiredRequests(now));
            default -> this;
        };
    }

    private List<Timed<Observation.Requested>> unexpiredRequests(Moment now) {
        return requests.stream()
                .filter(request -> request.seen().isWithin(REQUEST_TTL, now))
                .toList();
    }

    /** Returns the requests with {@code latest} replacing the same agent's earlier request of that type. */
    private List<Timed<Observation.Requested>> requestsWith(Observation.Requested latest, Moment now) {
        Moment since = requests.stream()
                .filter(earlier -> earlier.value().equals(latest))
                .map(Timed::since)
                .findFirst()
                .orElse(now);
        Stream<Timed<Observation.Requested>> others = requests.stream()
                .filter(earlier -> !earlier.value().agent().equals(latest.agent())
                        || earlier.value().request().getClass()
                                != latest.request().getClass());
        return Stream.concat(others, Stream.of(new Timed<>(latest, now, now, since)))
                .limit(MAX_REQUESTS)
                .toList();
    }
}
