package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.world.TaskMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A service that Swarm could start without its data.
 *
 * @param homes the hosts that have its data
 * @param kind whether a pin helps, or why not
 */
public record Exposure(TaskMap.Service service, List<String> homes, Kind kind) {

    /** After a force, the pins must be there before this host's stopped tasks are replaced. */
    private static final long TIME_TO_PIN_MILLIS = 3000;

    /** Whether a pin helps, or why not. */
    public enum Kind {
        PINNABLE("is not tied to its data"),
        UNNAMED_VOLUME("has a volume without a name, which no new task gets"),
        SEVERAL_HOMES("has replicas with their own data on several hosts"),
        HOME_UNKNOWN("was not seen running, so its data may be on any host"),
        HOST_NOT_NAMED("runs on a host whose name is not unique, or unfit for a constraint"),
        UPDATING("is in an update, which a pin would resume"),
        MOVING("was just being moved, so it is not known where its newest data is"),
        RESTARTS_TOO_FAST(
                "has a restart delay under 3 s or the update order start-first, so it could move before it is pinned");

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    /** {@return all such services} */
    public static List<Exposure> all(TaskMap map) {
        return all(map, Set.of());
    }

    /** @param unnamed the ids of more services with an unnamed volume than the map knows of */
    static List<Exposure> all(TaskMap map, Set<String> unnamed) {
        List<Exposure> all = new ArrayList<>();
        for (TaskMap.Service service : map.services()) {
            SwarmService spec = service.spec();
            List<String> homes = map.homes(service).current();
            if (service.unnamedVolume() || (unnamed.contains(spec.id()) && !SwarmService.isMovable(spec.labels()))) {
                all.add(new Exposure(service, homes, Kind.UNNAMED_VOLUME));
            } else if (isLoose(service, map)) {
                all.add(new Exposure(service, homes, kind(service, homes, map)));
            }
        }
        return all;
    }

    private static boolean isLoose(TaskMap.Service service, TaskMap map) {
        SwarmService spec = service.spec();
        if (!spec.localData() || spec.replicas() <= 0 || spec.isPinned()) {
            return false;
        }
        List<String> homes = map.homes(service).current();
        boolean givenUp = !homes.isEmpty()
                && (spec.isReleased() || homes.stream().allMatch(spec::abandons))
                && map.nodes().values().stream().noneMatch(node -> node.lost() == null && homes.contains(node.host()));
        Set<String> hosts = hosts(service, map);
        return !givenUp
                && !hosts.isEmpty()
                && Stream.concat(hosts.stream(), homes.stream()).distinct().count() > 1;
    }

    private static Set<String> hosts(TaskMap.Service service, TaskMap map) {
        return map.nodes().keySet().stream()
                .filter(service::fits)
                .map(map::host)
                .collect(Collectors.toSet());
    }

    private static Kind kind(TaskMap.Service service, List<String> homes, TaskMap map) {
        if (homes.size() != 1) {
            return homes.isEmpty() ? Kind.HOME_UNKNOWN : Kind.SEVERAL_HOMES;
        }
        if (map.nodes().containsKey(homes.getFirst())) {
            return Kind.HOST_NOT_NAMED;
        }
        if (service.spec().changing()) {
            return Kind.UPDATING;
        }
        return excludes(service, homes.getFirst(), map) ? Kind.MOVING : Kind.PINNABLE;
    }

    /** With a pin against the user's own constraints it could run nowhere. */
    private static boolean excludes(TaskMap.Service service, String host, TaskMap map) {
        Set<String> eligible = service.eligible();
        return eligible != null
                && map.nodes().values().stream().anyMatch(node -> node.host().equals(host))
                && eligible.stream().map(map::host).noneMatch(host::equals);
    }

    /** {@return the same, if the pin can only be made after a force by one of these hosts} */
    public Exposure pinnedLate(Set<String> forcing) {
        return kind == Kind.PINNABLE
                        && forcing.containsAll(homes)
                        && spec().template().restartDelayMillis() < TIME_TO_PIN_MILLIS
                ? new Exposure(service, homes, Kind.RESTARTS_TOO_FAST)
                : this;
    }

    /** {@return the pin, if there can be one} It may not be enough: see {@link #kind}. */
    public Optional<Call.Tie> tie(TaskMap map) {
        return homes.size() == 1
                        && isLoose(service, map)
                        && !map.nodes().containsKey(homes.getFirst())
                        && !excludes(service, homes.getFirst(), map)
                ? Optional.of(new Call.Tie(spec().id(), spec().name(), homes.getFirst()))
                : Optional.empty();
    }

    public SwarmService spec() {
        return service.spec();
    }

    /** {@return what is wrong, beginning with the service's name} */
    public String text() {
        return spec().name() + " " + kind.text;
    }

    /** {@return the constraint that ties it for good; empty if none does} */
    public Optional<String> constraint() {
        return switch (kind) {
            case UNNAMED_VOLUME, SEVERAL_HOMES -> Optional.empty();
            case HOST_NOT_NAMED -> Optional.of("node.id==" + homes.getFirst());
            default -> Optional.of(SwarmService.constraintFor(homes.isEmpty() ? "HOST" : homes.getFirst()));
        };
    }

    /** {@return what ends it, while there is a leader} */
    public String remedy() {
        String name = spec().name();
        return constraint()
                .map(rule -> "docker service update --constraint-add " + rule + " " + name)
                .orElseGet(() -> kind == Kind.SEVERAL_HOMES
                        ? "make " + name + " global, or one service for each of " + Excerpt.join(", ", homes)
                        : "mount a named volume at each VOLUME of " + name + " (copy the data first)");
    }
}
