package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.Serving.Claim;
import dev.holdfast.swarm.core.peer.Serving.Kind;
import dev.holdfast.swarm.core.peer.Serving.Part;
import dev.holdfast.swarm.core.peer.Serving.Router;
import dev.holdfast.swarm.core.rules.RejoinGossip;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.Following.Comparison;
import dev.holdfast.swarm.core.world.Following.Fitness;
import dev.holdfast.swarm.core.world.Following.Lag;
import dev.holdfast.swarm.core.world.Following.Standing;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** From the world to what each instance tracks. It changes nothing in Docker, so it needs no gate, no manager and no quorum. */
public final class AddressPolicy {
    /** How long the holder waits for the last container to be replaced. A new election would cost three more seconds. */
    private static final Duration REPLACEMENT = Duration.ofSeconds(5);
    /** Time for a hand-over, and for the reports that show it. */
    private static final Duration BETWEEN_HAND_OVERS = Duration.ofSeconds(5);

    private static final Duration AFTER_NODE_EVENT = Duration.ofSeconds(10);

    private final World world;
    private final Claims claims;
    private final PublishedPorts ports;
    private final Map<String, Serving> others;

    private AddressPolicy(World world) {
        this.world = world;
        this.others = others(world);
        this.claims = new Claims(world, others);
        this.ports = new PublishedPorts(world, others);
    }

    /** {@return the standings and the report of this round} */
    public static Following follow(World world) {
        return world.following().self().isEmpty() ? world.following() : new AddressPolicy(world).follow();
    }

    /** {@return what {@link #follow} must know} */
    public static List<Need> needs(World world) {
        if (world.following().self().isEmpty()) {
            return List.of();
        }
        List<Need> needs = new ArrayList<>(Claims.needs(world));
        PublishedPorts.need(world, others(world)).ifPresent(needs::add);
        // track.swarm counts polls, and must soon have enough of them after a drain.
        if (Claims.changed(world, Question.Change.NODE, AFTER_NODE_EVENT)) {
            needs.add(new Need(new Question.Poll(), Duration.ofSeconds(2)));
        }
        return List.copyOf(needs);
    }

    /** {@return what the other agents say now, by name} */
    static SortedMap<String, Serving> others(World world) {
        SortedMap<String, Serving> others = new TreeMap<>();
        for (Hosts.Host host : world.hosts().all()) {
            if (host.left() == null && host.heard().isWithin(Hosts.PRESENT, world.now())) {
                others.put(host.name(), host.report().serving());
            }
        }
        return others;
    }

    private Following follow() {
        Following before = world.following();
        Map<String, Standing> standings = new HashMap<>();
        List<Claim> own = new ArrayList<>();
        for (Router router : before.routers()) {
            Standing last = before.standings()
                    .getOrDefault(
                            router.address(),
                            new Standing(Fitness.UNPROVEN, "", null, null, PublishedPorts.unknown(world.now())));
            Timed<String> owner = claims.owner(router, last.owner());
            own.addAll(claims.here(router, owner));
            standings.put(router.address(), standing(router, owner, last));
        }
        return new Following(
                before.self(),
                before.routers(),
                claims.containers(),
                ports.everywhere(),
                Map.copyOf(standings),
                new Serving(before.routers(), own, PublishedPorts.byLeader(world), ports.ownSightings()));
    }

    private record Verdict(Fitness fitness, String why, boolean handOver) {}

    private Standing standing(Router router, @Nullable Timed<String> owner, Standing last) {
        List<Claim> here =
                claims.here(router, owner).stream().filter(Claim::owns).toList();
        State state = Serving.bestState(here.stream());
        List<Integer> claimed = Serving.limited(here.stream().flatMap(claim -> claim.ports().stream()));
        Lag lag = ports.lag(router, owner == null ? ports.everywhere() : claimed, state, last.lag());
        Verdict verdict = byContainers(router, state, claimed, owner, last)
                .or(() -> byOverlay(router))
                .orElseGet(() -> byPorts(router, lag));
        Moment now = world.now();
        boolean changed = verdict.fitness() != last.fitness();
        boolean handsOver = verdict.handOver()
                && router.part() == Part.HOLDS
                && (changed || last.handOver() == null || !last.handOver().isWithin(BETWEEN_HAND_OVERS, now));
        return new Standing(verdict.fitness(), verdict.why(), handsOver ? now : last.handOver(), owner, lag);
    }

    /** A container that is not ready gives way only to a better one. Returns empty if the ports decide. */
    private Optional<Verdict> byContainers(
            Router router, State state, List<Integer> claimed, @Nullable Timed<String> owner, Standing last) {
        if (router.kind() == Kind.CONFIGURED || state == State.READY) {
            return Optional.empty();
        }
        if (router.kind() != Kind.SHARED) {
            // A hand-over also finds a successor whose reports do not arrive.
            Verdict lastResort = new Verdict(Fitness.OUTDONE, describe(state), last.fitness() == Fitness.FIT);
            if (state == State.DOWN) {
                return Optional.of(
                        awaitsReplacement(router, owner)
                                ? lastResort
                                : new Verdict(Fitness.UNFIT, describe(state), false));
            }
            if (others.isEmpty()) {
                return Optional.of(lastResort);
            }
        }
        boolean betterElsewhere = others.values().stream()
                .anyMatch(host -> host.state(router.address()).isBetterThan(state)
                        && host.part(router.address()).counts()
                        && !ports.beats(host, router, claimed));
        return betterElsewhere && world.answer(new Question.Claimants()).isPresent()
                ? Optional.of(new Verdict(Fitness.OUTDONE, describe(state), true))
                : Optional.empty();
    }

    /** A proxy on a node that a force has cut off still accepts connections, but reaches none of the services that the heal brings back. */
    private Optional<Verdict> byOverlay(Router router) {
        List<Integer> counted = Objects.requireNonNullElse(ports.everywhere(), List.of());
        return RejoinGossip.unreachedHealer(world)
                .map(AgentReport::serving)
                .filter(_ -> router.kind() == Kind.CONFIGURED && !counted.isEmpty())
                .filter(healer -> healer.part(router.address()) != Part.OUT && !ports.beats(healer, router, counted))
                .map(_ -> new Verdict(Fitness.OUTDONE, "a heal has cut it off from the overlay networks", true));
    }

    private boolean awaitsReplacement(Router router, @Nullable Timed<String> owner) {
        return router.part() == Part.HOLDS
                && owner != null
                && owner.seen().isWithin(REPLACEMENT, world.now())
                && others.values().stream().allMatch(host -> host.part(router.address()) == Part.OUT);
    }

    private static String describe(State state) {
        return switch (state) {
            case READY -> "its container is ready";
            case STARTING -> "its container has not passed its health check yet";
            case UNHEALTHY -> "its container fails its health check";
            case STOPPING -> "its container is being stopped, or Docker does not answer";
            case MISBOUND -> "its container publishes its main port on another address";
            case DOWN -> "no container serves the address here";
        };
    }

    private static Verdict byPorts(Router router, Lag lag) {
        if (!lag.missing().isEmpty()) {
            return new Verdict(
                    Fitness.OUTDONE,
                    "the other hosts get no answer at "
                            + lag.missing().stream().map(port -> "port " + port).collect(Collectors.joining(", ")),
                    lag.latest() == Comparison.BEHIND);
        }
        return lag.proven() || router.kind() == Kind.SERVICE
                ? new Verdict(Fitness.FIT, "it can serve", false)
                : new Verdict(Fitness.UNPROVEN, "its ports have not answered yet", false);
    }
}
