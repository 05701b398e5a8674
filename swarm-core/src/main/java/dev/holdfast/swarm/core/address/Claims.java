package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.Serving.Claim;
import dev.holdfast.swarm.core.peer.Serving.Kind;
import dev.holdfast.swarm.core.peer.Serving.Part;
import dev.holdfast.swarm.core.peer.Serving.Router;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Which containers want an address, which of them are ready, and whose address it is. */
final class Claims {
    /** A second service must not get the address while the first one restarts. */
    private static final Duration OWNER_STAYS = Duration.ofSeconds(30);
    /** Events tell of every change. This is the safety net. */
    private static final Duration SELDOM = Duration.ofSeconds(40);

    private static final Duration ANSWER_TIME = Duration.ofMillis(1500);
    private static final Duration AGAIN = Duration.ofSeconds(5);
    /** A task on an overlay network gets its signal two seconds after the leader has decided. No event tells of that decision. */
    private static final Duration CLOSELY = Duration.ofMillis(400);
    /** An event may come before the lists show its effect. */
    private static final Duration AFTER_EVENT = Duration.ofSeconds(3);
    /** An update that has stopped half-way never ends. */
    private static final Duration LONGEST_UPDATE = Duration.ofMinutes(15);

    private final World world;
    private final Map<String, Serving> others;
    private final List<Claimant> containers;
    private final boolean engineAnswers;
    private final Set<String> ending = new HashSet<>();

    Claims(World world, Map<String, Serving> others) {
        this.world = world;
        this.others = others;
        Optional<List<Claimant>> listed = world.value(new Question.Claimants());
        this.containers = listed.orElse(world.following().containers());
        this.engineAnswers = listed.isPresent() && !isRestarting(world);
        endingTasks(world).forEach(task -> ending.add(task.id()));
        for (Timed<Observation.Requested> told : world.role().requests()) {
            if (told.value().request() instanceof PeerRequest.TasksEnd(List<String> tasks)) {
                ending.addAll(tasks);
            }
        }
    }

    /** Behind docker.socket, a request to an engine that restarts does not fail. It waits, and only the end of the events tells. */
    private static boolean isRestarting(World world) {
        Moment ended = world.answers().changes().get(Question.Change.ENGINE);
        return ended != null
                && !ended.isWithin(ANSWER_TIME, world.now())
                && world.answers()
                        .to(new Question.Claimants())
                        .filter(last -> last.asked().isBefore(ended))
                        .isPresent();
    }

    static List<Need> needs(World world) {
        Question.Claimants containers = new Question.Claimants();
        if (world.following().routers().stream().allMatch(router -> router.kind() == Kind.CONFIGURED)) {
            return List.of(new Need(containers, SELDOM));
        }
        List<Need> needs = new ArrayList<>();
        needs.add(new Need(
                containers,
                changed(world, Question.Change.CONTAINER, AFTER_EVENT)
                        ? CLOSELY
                        : world.value(containers).isEmpty() ? AGAIN : SELDOM));
        boolean event = changed(world, Question.Change.SERVICE, AFTER_EVENT)
                || changed(world, Question.Change.NODE, AFTER_EVENT);
        if (services(world)
                .anyMatch(service -> service.claim().isPresent()
                        && (event
                                || (service.changing() && changed(world, Question.Change.SERVICE, LONGEST_UPDATE))))) {
            // A large Swarm takes long to list.
            world.answers()
                    .to(new Question.Services())
                    .ifPresent(last -> needs.add(new Need(
                            new Question.Services(), CLOSELY.plus(last.seen().since(last.asked())))));
        }
        // A worker can't ask the leader.
        List<SwarmTask> ending = endingTasks(world);
        for (AgentReport agent : world.heard(Hosts.PRESENT)) {
            List<String> there = ending.stream()
                    .filter(task -> task.nodeId().equals(agent.nodeId()))
                    .map(SwarmTask::id)
                    .sorted()
                    .limit(Serving.MAX_ADDRESSES)
                    .toList();
            if (!there.isEmpty()) {
                needs.add(new Need(new Question.Ask(agent.agent(), new PeerRequest.TasksEnd(there)), AGAIN));
            }
        }
        return List.copyOf(needs);
    }

    static boolean changed(World world, Question.Change change, Duration within) {
        Moment at = world.answers().changes().get(change);
        return at != null && at.isWithin(within, world.now());
    }

    /** {@return the services; none unless this is a manager with a leader} */
    static Stream<SwarmService> services(World world) {
        return world.workload().stream().flatMap(all -> all.services().stream());
    }

    private static List<SwarmTask> endingTasks(World world) {
        Set<String> claiming = services(world)
                .filter(service -> service.claim().isPresent())
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        return claiming.isEmpty()
                ? List.of()
                : world.workload().orElseThrow().tasks().stream()
                        .filter(task -> claiming.contains(task.serviceId())
                                && task.state().equals("running")
                                && !task.isWanted())
                        // A node that this leader does not hear gets no order to stop.
                        .filter(task -> world.nodes().stream()
                                .anyMatch(node -> node.isReady() && node.id().equals(task.nodeId())))
                        .toList();
    }

    List<Claimant> containers() {
        return containers;
    }

    /** {@return the claims of this host's containers} */
    List<Claim> here(Router router, @Nullable Timed<String> owner) {
        return wanting(router)
                .map(container -> new Claim(
                        router.address(),
                        container.service(),
                        !container.taskId().isEmpty(),
                        owns(container, owner),
                        state(container, router),
                        container.created(),
                        container.probedPorts()))
                .toList();
    }

    private Claimant.State state(Claimant container, Router router) {
        if (container.mainPortMissingAt(InetAddress.ofLiteral(router.address())).isPresent()) {
            return Claimant.State.MISBOUND;
        }
        return engineAnswers && !ending.contains(container.taskId())
                ? container.state()
                : container.state().atBest(Claimant.State.STOPPING);
    }

    private Stream<Claimant> wanting(Router router) {
        return containers.stream()
                .filter(container -> router.kind() != Kind.CONFIGURED
                        && Claimant.addressesIn(container.label()).contains(router.address())
                        && !container.inherited()
                        && container.state() != Claimant.State.DOWN
                        && container.isReachableAt(InetAddress.ofLiteral(router.address())));
    }

    private static boolean owns(Claimant container, @Nullable Timed<String> owner) {
        return owner != null && owner.value().equals(container.taskId().isEmpty() ? "" : container.service());
    }

    /** {@return the party that the holder serves, else the one before, else the one with the oldest container} */
    @Nullable
    Timed<String> owner(Router router, @Nullable Timed<String> before) {
        if (router.kind() == Kind.CONFIGURED) {
            return null;
        }
        List<Claim> all = new ArrayList<>(here(router, before));
        for (Serving host : others.values()) {
            for (Claim claim : host.claims()) {
                if (claim.address().equals(router.address())) {
                    if (claim.owns() && host.part(router.address()) == Part.HOLDS && router.part() != Part.HOLDS) {
                        return Timed.at(world.now(), claim.party());
                    }
                    all.add(claim);
                }
            }
        }
        if (before != null && all.stream().anyMatch(claim -> claim.party().equals(before.value()))) {
            return Timed.at(world.now(), before.value());
        }
        return before != null && before.seen().isWithin(OWNER_STAYS, world.now())
                ? before
                : all.stream()
                        .min(Comparator.comparingLong(Claim::created).thenComparing(Claim::party))
                        .map(claim -> Timed.at(world.now(), claim.party()))
                        .orElse(null);
    }
}
