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

/**
 * Rates how well this host can serve each virtual address, so that VRRP moves an address to a host where clients
 * get an answer. The rating depends on the containers that claim the address ({@link Claims}), on the overlay
 * networks, and on the published ports ({@link PublishedPorts}).
 *
 * <p>The reconciler evaluates the policy in every round. The policy changes nothing in Docker, so it also works
 * on workers and without a quorum.
 */
public final class AddressPolicy {
    /**
     * How long the MASTER keeps an address while the last container for that address is being replaced. Releasing
     * the address would add three seconds for a new election.
     */
    private static final Duration REPLACEMENT_TIMEOUT = Duration.ofSeconds(5);
    /** Minimum time between hand-overs, long enough for a hand-over to show up in the peers' reports. */
    private static final Duration HAND_OVER_INTERVAL = Duration.ofSeconds(5);

    /** How long Docker is polled more often after a node event. */
    private static final Duration FAST_POLL_WINDOW = Duration.ofSeconds(10);

    private static final Duration FAST_POLL_INTERVAL = Duration.ofSeconds(2);

    private final World world;
    private final Claims claims;
    private final PublishedPorts ports;
    private final Map<String, Serving> peers;

    private AddressPolicy(World world) {
        this.world = world;
        this.peers = others(world);
        this.claims = new Claims(world, peers);
        this.ports = new PublishedPorts(world, peers);
    }

    /** Returns this host's rating for each address, and the report to send to its peers. */
    public static Following follow(World world) {
        return world.following().self().isEmpty() ? world.following() : new AddressPolicy(world).follow();
    }

    /** Returns the queries whose results {@link #follow} depends on. */
    public static List<Need> needs(World world) {
        if (world.following().self().isEmpty()) {
            return List.of();
        }
        List<Need> requests = new ArrayList<>(Claims.needs(world));
        PublishedPorts.need(world, others(world)).ifPresent(requests::add);
        // The track.swarm check changes state after a number of polls, so faster polling detects a drain sooner.
        if (Claims.changed(world, Question.Change.NODE, FAST_POLL_WINDOW)) {
            requests.add(new Need(new Question.Poll(), FAST_POLL_INTERVAL));
        }
        return List.copyOf(requests);
    }

    /** Returns the address reports of the peers that are currently reachable, by agent name. */
    static SortedMap<String, Serving> others(World world) {
        SortedMap<String, Serving> peers = new TreeMap<>();
        for (Hosts.Host peer : world.hosts().all()) {
            if (peer.left() == null && peer.heard().isWithin(Hosts.PRESENT, world.now())) {
                peers.put(peer.name(), peer.report().serving());
            }
        }
        return peers;
    }

    private Following follow() {
        Following previous = world.following();
        Map<String, Standing> ratings = new HashMap<>();
        List<Claim> localClaims = new ArrayList<>();
        for (Router router : previous.routers()) {
            Standing previousRating = previous.standings()
                    .getOrDefault(
                            router.address(),
                            new Standing(Fitness.UNPROVEN, "", null, null, PublishedPorts.unknown(world.now())));
            Timed<String> owner = claims.owner(router, previousRating.owner());
            localClaims.addAll(claims.here(router, owner));
            ratings.put(router.address(), rate(router, owner, previousRating));
        }
        return new Following(
                previous.self(),
                previous.routers(),
                claims.containers(),
                ports.everywhere(),
                Map.copyOf(ratings),
                new Serving(previous.routers(), localClaims, PublishedPorts.byLeader(world), ports.ownSightings()));
    }

    /**
     * The rating of this host for one address.
     *
     * @param explanation the cause of the rating, for users
     * @param handOver whether this host should hand the address over if it is the MASTER
     */
    private record Verdict(Fitness fitness, String explanation, boolean handOver) {}

    private Standing rate(Router router, @Nullable Timed<String> owner, Standing previousRating) {
        List<Claim> ownerClaims =
                claims.here(router, owner).stream().filter(Claim::owns).toList();
        State state = Serving.bestState(ownerClaims.stream());
        List<Integer> claimedPorts = Serving.limited(ownerClaims.stream().flatMap(claim -> claim.ports().stream()));
        Lag comparison =
                ports.lag(router, owner == null ? ports.everywhere() : claimedPorts, state, previousRating.lag());
        Verdict verdict = rateByContainers(router, state, claimedPorts, owner, previousRating)
                .or(() -> rateByOverlay(router))
                .orElseGet(() -> rateByPorts(router, comparison));
        Moment now = world.now();
        boolean fitnessChanged = verdict.fitness() != previousRating.fitness();
        boolean handedOverRecently =
                previousRating.handOver() != null && previousRating.handOver().isWithin(HAND_OVER_INTERVAL, now);
        boolean handsOver =
                verdict.handOver() && router.part() == Part.HOLDS && (fitnessChanged || !handedOverRecently);
        return new Standing(
                verdict.fitness(),
                verdict.explanation(),
                handsOver ? now : previousRating.handOver(),
                owner,
                comparison);
    }

    /**
     * Rates this host by the state of its container. A container that runs but is not ready loses the address only
     * to a better container. Returns empty if the container gives no reason to lower the rating.
     */
    private Optional<Verdict> rateByContainers(
            Router router,
            State state,
            List<Integer> claimedPorts,
            @Nullable Timed<String> owner,
            Standing previousRating) {
        if (router.kind() == Kind.CONFIGURED || state == State.READY) {
            return Optional.empty();
        }
        if (router.kind() != Kind.SHARED) {
            // Request a hand-over, because VRRP can find a successor even if no peer report arrives.
            Verdict lastResort = new Verdict(Fitness.OUTDONE, describe(state), previousRating.fitness() == Fitness.FIT);
            if (state == State.DOWN) {
                if (awaitsReplacement(router, owner)) {
                    return Optional.of(lastResort);
                }
                return Optional.of(new Verdict(Fitness.UNFIT, describe(state), false));
            }
            if (peers.isEmpty()) {
                return Optional.of(lastResort);
            }
        }
        boolean betterElsewhere = peers.values().stream()
                .anyMatch(peer -> peer.state(router.address()).isBetterThan(state)
                        && peer.part(router.address()).counts()
                        && !ports.beats(peer, router, claimedPorts));
        if (betterElsewhere && world.answer(new Question.Claimants()).isPresent()) {
            return Optional.of(new Verdict(Fitness.OUTDONE, describe(state), true));
        }
        return Optional.empty();
    }

    /**
     * Lowers the rating of a node that a forced new cluster has cut off from the overlay networks. A proxy on such a
     * node still accepts connections, but cannot reach the restarted services.
     */
    private Optional<Verdict> rateByOverlay(Router router) {
        List<Integer> clusterPorts = Objects.requireNonNullElse(ports.everywhere(), List.of());
        return RejoinGossip.unreachedHealer(world)
                .map(AgentReport::serving)
                .filter(_ -> router.kind() == Kind.CONFIGURED && !clusterPorts.isEmpty())
                .filter(healer ->
                        healer.part(router.address()) != Part.OUT && !ports.beats(healer, router, clusterPorts))
                .map(_ -> new Verdict(Fitness.OUTDONE, "a heal has cut it off from the overlay networks", true));
    }

    private boolean awaitsReplacement(Router router, @Nullable Timed<String> owner) {
        return router.part() == Part.HOLDS
                && owner != null
                && owner.seen().isWithin(REPLACEMENT_TIMEOUT, world.now())
                && peers.values().stream().allMatch(peer -> peer.part(router.address()) == Part.OUT);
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

    private static Verdict rateByPorts(Router router, Lag comparison) {
        if (!comparison.missing().isEmpty()) {
            return new Verdict(
                    Fitness.OUTDONE,
                    "the other hosts get no answer at "
                            + comparison.missing().stream()
                                    .map(port -> "port " + port)
                                    .collect(Collectors.joining(", ")),
                    comparison.latest() == Comparison.BEHIND);
        }
        if (comparison.proven() || router.kind() == Kind.SERVICE) {
            return new Verdict(Fitness.FIT, "it can serve", false);
        }
        return new Verdict(Fitness.UNPROVEN, "its ports have not answered yet", false);
    }
}
