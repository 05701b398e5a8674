package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.world.TaskMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A service that Swarm could start without its data.
 *
 * @param homes the hosts that have its data
 * @param kind whether a pin helps, or why not
 */
public record Exposure(TaskMap.Service service, List<String> homes, Kind kind) {

    /** Whether a pin helps, or why not. */
    public enum Kind {
        PINNABLE("is not tied to its data"),
        SEVERAL_HOMES("has replicas with their own data on several hosts"),
        HOST_NOT_NAMED("runs on a host whose name is not unique, or unfit for a constraint"),
        MOVING("was just being moved, so it is not known where its newest data is");

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    /** {@return all such services} */
    public static List<Exposure> all(TaskMap map) {
        return map.services().stream()
                .filter(service -> isLoose(service, map))
                .map(service -> {
                    List<String> homes = map.homes(service).current();
                    return new Exposure(service, homes, kind(homes, map));
                })
                .toList();
    }

    private static boolean isLoose(TaskMap.Service service, TaskMap map) {
        SwarmService spec = service.spec();
        List<String> homes = map.homes(service).current();
        // A service without a home never ran, so it has no data yet.
        if (!spec.localData() || spec.replicas() <= 0 || spec.isPinned() || homes.isEmpty()) {
            return false;
        }
        boolean givenUp = (spec.isReleased() || homes.stream().allMatch(spec::abandons))
                && map.nodes().values().stream().noneMatch(node -> node.lost() == null && homes.contains(node.host()));
        return !givenUp
                && !homes.stream().allMatch(home -> excludes(service, home, map))
                && map.nodes().keySet().stream().anyMatch(node -> service.fits(node) && lacksData(service, node, map));
    }

    /** {@return whether a task that Swarm moves to that node would not find its own data there} */
    private static boolean lacksData(TaskMap.Service service, String node, TaskMap map) {
        List<String> homes = map.homes(service).current();
        return !homes.contains(map.host(node)) || (homes.size() > 1 && !fillsEveryNode(service, homes, map));
    }

    /** Such replicas behave like a global service: each can only start again where one was. */
    private static boolean fillsEveryNode(TaskMap.Service service, List<String> homes, TaskMap map) {
        return service.spec().template().onePerNode()
                && map.nodes().keySet().stream()
                        .filter(node -> map.mayStart(service, node))
                        .map(map::host)
                        .allMatch(homes::contains);
    }

    /** {@return whether a leader could start it without its data on one of these nodes} */
    public boolean mayMoveTo(Set<String> nodes, TaskMap map) {
        return !spec().oneShot()
                && nodes.stream().anyMatch(node -> map.mayStart(service, node) && lacksData(service, node, map));
    }

    private static Kind kind(List<String> homes, TaskMap map) {
        if (homes.size() > 1) {
            return Kind.SEVERAL_HOMES;
        }
        return map.nodes().containsKey(homes.getFirst()) ? Kind.HOST_NOT_NAMED : Kind.PINNABLE;
    }

    /** With a pin against the user's own constraints it could run nowhere. */
    private static boolean excludes(TaskMap.Service service, String host, TaskMap map) {
        Set<String> eligible = service.eligible();
        return eligible != null
                && map.nodes().values().stream().anyMatch(node -> node.host().equals(host))
                && eligible.stream().map(map::host).noneMatch(host::equals);
    }

    /** {@return the pin, if there can be one}  */
    public Optional<Call.Tie> tie() {
        return kind == Kind.PINNABLE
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
            case SEVERAL_HOMES -> Optional.empty();
            case HOST_NOT_NAMED -> Optional.of("node.id==" + homes.getFirst());
            default -> Optional.of(SwarmService.constraintFor(homes.getFirst()));
        };
    }

    /** {@return what ends it, while there is a leader} */
    public String remedy() {
        String name = spec().name();
        return constraint()
                .map(rule -> "docker service update --constraint-add " + rule + " " + name)
                .orElseGet(() -> "make " + name + " global, or one service for each of " + Excerpt.join(", ", homes)
                        + "; or add :ro to bind mounts that it only reads");
    }
}
