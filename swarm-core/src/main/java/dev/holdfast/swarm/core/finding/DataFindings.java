package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.data.Exposure;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Homes;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Services that are, or could be, parted from their data. */
public final class DataFindings {

    /** Of each kind. The others are only named. */
    private static final int MAX_IN_FULL = 20;

    /** After a force. Advice to tie a service would only race its pin. */
    private static final Duration PINNED_WITHIN = Duration.ofMinutes(1);

    private static final Pattern NAMES_A_HOST =
            Pattern.compile("(?i)\\s*(node\\.(id|ip|hostname)|(node|engine)\\.labels\\.[^=!]+)\\s*==.*");

    private DataFindings() {}

    /** {@return the findings from one look at an engine, without an agent} */
    public static List<Finding> of(
            SwarmSnapshot seen, ApiReply<Workload> workload, ApiReply<List<TaskContainer>> containers, Moment now) {
        SwarmConfig config =
                new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, null, HealConfig.defaults(), Set.of());
        return of(World.start(now, Settings.of(config), Memory.EMPTY)
                .after(new Observation.Answered<>(new Question.Poll(), new Engine.Reading(seen, "", false), now, now))
                .after(new Observation.Answered<>(new Question.Containers(), containers, now, now))
                .after(new Observation.Answered<>(new Question.Services(), workload, now, now)));
    }

    public static List<Finding> of(World world) {
        TaskMap map = world.memory().tasks();
        if (!map.nodeId().equals(world.nodeId()) || !world.hasLeader()) {
            return List.of();
        }
        // A new leader needs some seconds to hear the living nodes, and more to list their tasks.
        List<SwarmNode> nodes = world.nodes();
        List<String> notAway = nodes.stream()
                .filter(node -> node.isUnknown() || (node.isReady() && node.isActive()))
                .map(node -> map.host(node.id()))
                .toList();
        List<Finding> all = new ArrayList<>();
        for (TaskMap.Service service : map.services()) {
            Homes homes = map.homes(service);
            if (homes.left().size() == 1
                    && !map.runs(service)
                    && isTiedTo(service.spec(), homes.left().getFirst())) {
                // It is on its way back.
                all.add(waiting(service.spec(), homes.left().getFirst(), map));
                continue;
            }
            if (!homes.left().isEmpty()) {
                all.add(moved(service.spec(), homes, map));
            }
            if (waits(service, map) && !notAway.containsAll(homes.current())) {
                all.add(waiting(service.spec(), homes.current().getFirst(), map));
            } else if (service.spec().isPinned()) {
                all.add(pinned(service.spec()));
            }
        }
        nodes.stream()
                .filter(SwarmNode::isDrainedByHoldfast)
                .filter(node -> node.isReady()
                        || map.nodes().values().stream()
                                .noneMatch(other ->
                                        other.lost() == null && other.host().equals(map.host(node.id()))))
                .forEach(node -> all.add(new Finding(
                        Code.NODE_DRAINED,
                        node.hostname(),
                        "Holdfast has drained node " + node.hostname()
                                + " until its old tasks have ended, so that no volume gets two writers.",
                        List.of())));
        Set<String> soonPinned = soonPinned(world);
        Exposure.all(map).stream()
                .filter(one -> one.mayMoveTo(map.nodes().keySet(), map)
                        && !soonPinned.contains(one.spec().id()))

                // Its remedy would tie a service that was moved to the empty volume.
                .filter(one -> map.homes(one.service()).left().isEmpty())
                .forEach(one -> all.add(exposed(one)));
        return all.stream()
                .collect(Collectors.groupingBy(Finding::code, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .flatMap(DataFindings::shortened)
                .toList();
    }

    private static Set<String> soonPinned(World world) {
        return world.history().last(Action.FORCE).stream()
                .filter(force -> force.ended().isWithin(PINNED_WITHIN, world.now()))
                .flatMap(force -> ((Call.Force) force.call()).pins().stream())
                .map(Call.Tie::serviceId)
                .collect(Collectors.toSet());
    }

    private static Stream<Finding> shortened(List<Finding> alike) {
        List<String> more =
                alike.stream().skip(MAX_IN_FULL).map(Finding::subject).toList();
        return more.isEmpty()
                ? alike.stream()
                : Stream.concat(
                        alike.stream().limit(MAX_IN_FULL),
                        Stream.of(new Finding(
                                alike.getFirst().code(),
                                Finding.SWARM,
                                "What is said of " + alike.getFirst().subject() + " also holds for "
                                        + Excerpt.join(", ", more) + ".",
                                List.of())));
    }

    private static Finding exposed(Exposure one) {
        List<String> remedy = new ArrayList<>();
        one.constraint()
                .ifPresent(rule ->
                        remedy.add("in the stack file: deploy: { placement: { constraints: [" + rule + "] } }"));
        remedy.add(one.remedy());
        remedy.add("or, if that data is shared or may go: deploy: { labels: [holdfast.data=movable] }");
        String effect = one.kind() == Exposure.Kind.PINNABLE
                ? " on " + one.homes().getFirst()
                        + ". If that host fails while there is a quorum, Swarm starts it elsewhere without its data."
                : ". Swarm could start it without its data, so Holdfast may not heal a lost quorum by itself.";
        return new Finding(Code.DATA_NOT_PINNED, one.spec().name(), "Service " + one.text() + effect, remedy);
    }

    private static Finding pinned(SwarmService spec) {
        return new Finding(
                Code.DATA_PINNED,
                spec.name(),
                "Holdfast has pinned service " + spec.name() + " to "
                        + spec.labels().get(SwarmService.PIN)
                        + ", which has its data, until the repair is over. That costs its docker service rollback. A docker stack deploy removes the pin too early.",
                List.of("docker service update --force " + spec.name()
                        + "   # only if it stays Pending although its host is back"));
    }

    private static boolean waits(TaskMap.Service service, TaskMap map) {
        List<String> homes = map.homes(service).current();
        return homes.size() == 1
                && !map.runs(service)
                && !service.spec().oneShot()
                && !hostRules(service.spec()).isEmpty()
                && map.nodes().values().stream()
                        .noneMatch(node -> node.lost() == null
                                && node.active()
                                && (service.fits(node.id()) || homes.contains(node.host())));
    }

    private static boolean isTiedTo(SwarmService spec, String host) {
        return hostRules(spec).contains(SwarmService.constraintFor(host));
    }

    private static Finding waiting(SwarmService spec, String home, TaskMap map) {
        List<String> remedy = new ArrayList<>(makeAvailable(home, map));
        remedy.add("or start it elsewhere without its data:");
        remedy.add(update(spec, hostRules(spec), abandon(List.of(home))));
        return new Finding(
                Code.WAITS_FOR_HOST,
                spec.name(),
                "Service " + spec.name() + " waits for " + home + ", which has its data."
                        + (spec.isPinned()
                                ? " Holdfast has pinned it there, which costs its docker service rollback. A docker stack deploy removes the pin."
                                : ""),
                remedy);
    }

    /** Docker's CLI may restart a service with any update, so each way out ties it. */
    private static Finding moved(SwarmService spec, Homes homes, TaskMap map) {
        String old = String.join(", ", homes.left());
        if (homes.returned() && homes.current().size() == 1) {
            String home = homes.current().getFirst();
            return new Finding(
                    Code.DATA_LEFT_BEHIND,
                    spec.name(),
                    "Service " + spec.name() + " is back with its data on " + home
                            + ". What it wrote meanwhile is in a volume on " + old + ".",
                    List.of(
                            "copy what you need from there, then:",
                            update(
                                    spec,
                                    List.of(),
                                    (hostRules(spec).isEmpty() ? tie(home, map) : "") + abandon(homes.left()))));
        }
        List<String> remedy = new ArrayList<>();
        String stay = "";

        if (homes.current().size() == 1) {
            String home = homes.left().getFirst();

            remedy.add("to go back to the data on " + home + ", without what was written since:");
            remedy.addAll(makeAvailable(home, map));

            remedy.add(update(spec, hostRules(spec), tie(home, map)));

            stay = hostRules(spec).isEmpty() ? tie(homes.current().getFirst(), map) : "";
        }
        remedy.add("to go on without the data on " + old + ":");
        remedy.add(update(spec, List.of(), stay + abandon(homes.left())));
        return new Finding(
                Code.DATA_LEFT_BEHIND,
                spec.name(),
                (spec.replicas() > 1 ? "A replica of service " : "Service ") + spec.name() + " was moved to "
                        + String.join(" or ", homes.current()) + " without its data. The old volume is on " + old + ".",
                remedy);
    }

    /** A service that is tied to a host which takes no tasks would only stop. */
    private static List<String> makeAvailable(String host, TaskMap map) {
        return map.nodes().values().stream()
                .filter(node -> node.host().equals(host) && node.lost() == null)
                .findFirst()
                .map(node ->
                        node.active() ? List.<String>of() : List.of("docker node update --availability active " + host))
                .orElse(List.of("bring " + host + " back"));
    }

    /** {@return the constraints that hold it where it is} */
    private static List<String> hostRules(SwarmService spec) {
        return spec.isPinned()
                ? List.of(SwarmService.constraintFor(spec.labels().getOrDefault(SwarmService.PIN, "")))
                : spec.template().constraints().stream()
                        .filter(NAMES_A_HOST.asMatchPredicate())
                        .toList();
    }

    private static String tie(String host, TaskMap map) {
        return " --constraint-add "
                + (map.nodes().containsKey(host) ? "node.id==" + host : SwarmService.constraintFor(host));
    }

    private static String abandon(List<String> hosts) {
        return " --label-add " + SwarmService.ABANDON + "=" + String.join(",", hosts);
    }

    private static String update(SwarmService spec, List<String> removed, String options) {
        return removed.stream()
                .map(rule -> " --constraint-rm "
                        + (rule.matches("[\\w.=-]+") ? rule : "'" + rule.replace("'", "'\\''") + "'"))
                .collect(Collectors.joining("", "docker service update", options + " " + spec.name()));
    }
}
