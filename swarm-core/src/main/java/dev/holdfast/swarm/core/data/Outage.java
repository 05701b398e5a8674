package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What has stopped since the Swarm has no leader, and what a force would stop.
 *
 * @param known whether this agent knows what ran where before
 * @param missing services of which no task runs any more, by name
 * @param running how many services still have a running task
 * @param here how many service containers run on this host, or {@link #NOT_KNOWN}
 * @param expectedBack silent managers that are away for a while, with the reason
 * @param unschedulable the missing services that no leader would start: no living node has their data or accepts them, or their
 *     restart policy is none
 * @param dispensable the other missing services that are not essential
 */
public record Outage(
        boolean known,
        List<String> missing,
        int running,
        int here,
        List<String> expectedBack,
        List<String> unschedulable,
        List<String> dispensable) {

    /** The engine did not say. */
    public static final int NOT_KNOWN = -1;

    /** An older drain does not mean maintenance: many users drain their managers for good. */
    private static final Duration RECENT_DRAIN = Duration.ofHours(1);

    private static final Duration EVERY = Duration.ofSeconds(2);

    /** What {@link #of} and {@link DataCheck#ofForce} must know. */
    public static final List<Need> NEEDS =
            List.of(new Need(new Question.LivingNodes(), EVERY), new Need(new Question.Containers(), EVERY));

    /** {@return the ids of the nodes that show no sign of life; none if this agent does not know the nodes} */
    public static Set<String> lostNodes(World world) {
        Survivors survivors = Survivors.of(world);
        Set<String> lost = new TreeSet<>();
        if (survivors != null) {
            lost.addAll(world.memory().tasks().nodes().keySet());
            lost.removeAll(survivors.nodes());
        }
        return lost;
    }

    /** {@return the outage of a Swarm whose leader was {@code lost} then} */
    public static Outage of(World world, Moment lost) {
        int here = world.value(new Question.Containers()).map(List::size).orElse(NOT_KNOWN);
        Survivors survivors = Survivors.of(world);
        if (survivors == null) {
            return new Outage(false, List.of(), 0, here, List.of(), List.of(), List.of());
        }
        TaskMap map = world.memory().tasks();
        Set<String> living = survivors.nodes();
        Set<String> reported = new HashSet<>(survivors.listed().getOrDefault(map.nodeId(), Set.of()));
        Set<String> asMapped = new HashSet<>(survivors.answering());
        asMapped.removeAll(survivors.listed().keySet());
        for (AgentReport report : world.heard(Hosts.PRESENT)) {
            if (report.runningServices() == null) {
                asMapped.add(report.nodeId());
            } else {
                reported.addAll(report.runningServices());
            }
        }
        List<String> missing = new ArrayList<>();
        List<String> unschedulable = new ArrayList<>();
        List<String> dispensable = new ArrayList<>();
        int running = 0;
        for (TaskMap.Service service : map.services()) {
            SwarmService spec = service.spec();
            // A node that lives starts its task without a leader.
            boolean startIsLost = !service.starting().isEmpty() && Collections.disjoint(service.starting(), living);
            if (reported.contains(spec.id())
                    || world.timers().signs().has(spec.id(), world)
                    || !Collections.disjoint(service.nodes(), asMapped)) {
                running++;
            } else if (!service.nodes().isEmpty() || startIsLost) {
                missing.add(spec.name());
                List<String> homes = map.homes(service).current();
                if (spec.oneShot()
                        || living.stream()
                                .noneMatch(node -> map.mayStart(service, node)
                                        && (homes.isEmpty() || homes.contains(map.host(node))))) {
                    unschedulable.add(spec.name());
                } else if (!spec.isEssential()) {
                    dispensable.add(spec.name());
                }
            }
        }
        return new Outage(
                true, missing, running, here, expectedBack(world, survivors, lost), unschedulable, dispensable);
    }

    private static List<String> expectedBack(World world, Survivors survivors, Moment lost) {
        List<String> expected = new ArrayList<>();
        for (Manager manager : world.membership().others()) {
            // Only the engine's port proves that it is back: an agent's report could be false.
            if (survivors.answering().contains(manager.id())) {
                continue;
            }
            Optional<TaskMap.Node> node =
                    Optional.ofNullable(world.memory().tasks().nodes().get(manager.id()));
            node.map(TaskMap.Node::drained)
                    .filter(at -> world.now().wall().isBefore(at.plus(RECENT_DRAIN)))
                    .map(_ -> "was drained")
                    .or(() -> world.hosts().of(manager).flatMap(host -> host.expectedBack(lost, world.now())))
                    .ifPresent(
                            why -> expected.add(node.map(TaskMap.Node::address).orElse(manager.id()) + " " + why));
        }
        return expected.stream().sorted().toList();
    }

    /** {@return whether a leader could start an essential service that has stopped} */
    public boolean needsLeader() {
        return missing.size() > unschedulable.size() + dispensable.size();
    }

    /** {@return what runs, what does not, and what a force would stop} */
    public String text() {
        String services = missing.isEmpty()
                ? running + (running == 1 ? " service ran before, and it runs" : " services ran before, and all run")
                : "without a running task: " + Excerpt.join(", ", missing) + "; other services that run: " + running;
        String containers =
                here == NOT_KNOWN ? "the service containers" : here == 1 ? "1 container" : here + " containers";
        return (known ? services : "not known what ran where")
                + (unschedulable.isEmpty() ? "" : "; a leader could not start " + Excerpt.join(", ", unschedulable))
                + (dispensable.isEmpty() ? "" : "; not essential: " + Excerpt.join(", ", dispensable))
                + "; a force would stop " + containers + " here for half a minute, and restart Docker";
    }
}
