package dev.holdfast.lab.chaos;

import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabProcess;
import dev.holdfast.lab.chaos.Violation.Overlap;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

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
                '{{.Action}} {{.TimeNano}} {{.Actor.ID}}{{with .Actor.Attributes}} \
            {{index . "com.docker.swarm.service.name"}} \
            {{index . "com.docker.swarm.service.id"}} {{index . "com.docker.swarm.node.id"}}{{end}}'
            done
            """;

    private final Host host;
    private final LabProcess follower;

    /** The container of a task. */
    record Container(String id, String service, String serviceId, String nodeId) {}

    ContainerEvents(Engine engine) {
        host = engine.host();
        follower = host.start("events", "sh", "-c", FOLLOW, engine.url());
    }

    Set<Overlap> findOverlaps() {
        return findOverlaps(host.name(), follower.log());
    }

    static Set<Overlap> findOverlaps(String host, String log) {
        Set<Overlap> overlaps = new LinkedHashSet<>();
        Map<String, Container> runningById = new LinkedHashMap<>();
        for (String line : log.lines().toList()) {
            String[] words = line.split(" ", -1);
            switch (words[0]) {
                case "connecting" -> runningById.clear();
                case "die" -> runningById.remove(words[2]);
                case "start" -> {
                    Container started = new Container(words[2], words[3], words[4], words[5]);
                    if (ChaosCluster.WITH_VOLUME.contains(started.service())) {
                        Instant at = Instant.EPOCH.plusNanos(Long.parseLong(words[1]));
                        runningById.values().stream()
                                .filter(running -> running.service().equals(started.service()))
                                .forEach(running -> overlaps.add(new Overlap(host, at, running, started)));
                        runningById.put(started.id(), started);
                    }
                }
                default -> {}
            }
        }
        return overlaps;
    }
}
