package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What this host is responsible for.
 *
 * @param masterSince null unless it holds a virtual address
 * @param requests the latest of each kind from each agent; one that is not repeated expires
 */
public record Role(@Nullable Moment masterSince, List<Timed<Observation.Requested>> requests) {

    static final Role NONE = new Role(null, List.of());

    private static final Duration REQUEST_LASTS = Duration.ofSeconds(15);
    private static final int MAX_REQUESTS = 64;

    public boolean isMaster() {
        return masterSince != null;
    }

    Role after(Observation seen, Moment now) {
        return switch (seen) {
            case Observation.Mastership(boolean master)
            when master != isMaster() -> new Role(master ? now : null, requests);
            case Observation.Requested request -> new Role(masterSince, with(request, now));
            case Observation.Tick _
            when !requests.isEmpty() ->
                new Role(
                        masterSince,
                        requests.stream()
                                .filter(request -> request.seen().isWithin(REQUEST_LASTS, now))
                                .toList());
            default -> this;
        };
    }

    private List<Timed<Observation.Requested>> with(Observation.Requested latest, Moment now) {
        Moment since = requests.stream()
                .filter(old -> old.value().equals(latest))
                .map(Timed::since)
                .findFirst()
                .orElse(now);
        Stream<Timed<Observation.Requested>> others = requests.stream()
                .filter(old -> !old.value().agent().equals(latest.agent())
                        || old.value().request().getClass() != latest.request().getClass());
        return Stream.concat(others, Stream.of(new Timed<>(latest, now, now, since)))
                .limit(MAX_REQUESTS)
                .toList();
    }
}
