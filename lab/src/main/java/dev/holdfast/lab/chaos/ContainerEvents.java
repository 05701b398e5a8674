package dev.holdfast.lab.chaos;

import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabProcess;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Follows an engine's container events, across restarts, to detect two containers using the same volume at once. */
final class ContainerEvents {

    /**
     * Reconnects after each daemon restart. Every connection replays the events of the current daemon from its start,
     * when no tasks were running, so the parser resets its state at each "connecting" line.
     */
    private static final String FOLLOW = """
            while sleep 1; do
              echo connecting
              docker -H "$0" events --since 1 -f type=container -f event=start -f event=die --format \
                '{{.Action}} {{.TimeNano}} {{.Actor.ID}} {{index .Actor.Attributes "com.docker.swarm.service.name"}}'
            done
            """;

    private final Host host;
    private final LabProcess follower;

    /** A container of a stateful service started while another container of that service was running on the host. */
    record Overlap(String service, Instant at) {}

    ContainerEvents(Engine engine) {
        host = engine.host();
        follower = host.start("events", "sh", "-c", FOLLOW, engine.url());
    }

    /** Describes each overlap since the given time. */
    Stream<String> describeOverlaps(Instant since) {
        return findOverlaps(follower.log()).stream()
                .filter(overlap -> overlap.at().isAfter(since))
                .map(overlap -> "two containers had the volume of %s on %s at %s"
                        .formatted(overlap.service(), host, overlap.at()));
    }

    static Set<Overlap> findOverlaps(String log) {
        Set<Overlap> overlaps = new LinkedHashSet<>();
        Map<String, String> servicesByContainer = new HashMap<>();
        for (String line : log.lines().toList()) {
            String[] words = line.split(" ", -1);
            switch (words[0]) {
                case "connecting" -> servicesByContainer.clear();
                case "die" -> servicesByContainer.remove(words[2]);
                case "start" -> {
                    if (ChaosCluster.WITH_VOLUME.contains(words[3]) && servicesByContainer.containsValue(words[3])) {
                        overlaps.add(new Overlap(words[3], Instant.EPOCH.plusNanos(Long.parseLong(words[1]))));
                    }
                    servicesByContainer.put(words[2], words[3]);
                }
                default -> {}
            }
        }
        return overlaps;
    }
}
