package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.Serving.Part;
import dev.holdfast.swarm.core.peer.Serving.Router;
import dev.holdfast.swarm.core.peer.Serving.Sighting;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.Following.Comparison;
import dev.holdfast.swarm.core.world.Following.Lag;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the hosts by their ports: of two hosts, the better one answers on the lowest port on which they differ. Each
 * host is probed by two others, because a port without forwarding still answers its own host.
 */
final class PublishedPorts {
    private static final int OBSERVERS = 2;
    private static final Duration EVERY = Duration.ofSeconds(1);
    /** The interval while this host is about to give way, so that it decides on time and with fresh results. */
    private static final Duration WHILE_FALLING = Duration.ofMillis(200);
    /** Longer than the observers can disagree about a service that has stopped everywhere. */
    private static final Duration FALL = Duration.ofMillis(1500);
    /** A task that keeps crashing must not get the address back each time. */
    private static final Duration RISE = Duration.ofSeconds(30);
    /** If no observer has spoken by then, there is none. */
    private static final Duration UNOBSERVED = Duration.ofSeconds(15);

    private final World world;
    private final Map<String, Serving> others;
    private final List<Sighting> own;
    private final List<Sighting> all;
    private final @Nullable List<Integer> everywhere;

    PublishedPorts(World world, Map<String, Serving> others) {
        this.world = world;
        this.others = others;
        this.own = world.answer(question(world, others)).orElse(List.of());
        this.all = Stream.concat(own.stream(), others.values().stream().flatMap(host -> host.sightings().stream()))
                .toList();
        this.everywhere = Stream.concat(
                        Stream.ofNullable(byLeader(world)),
                        others.values().stream().flatMap(host -> Stream.ofNullable(host.ports())))
                .findFirst()
                .orElse(world.following().ports());
    }

    /** {@return the ports that should answer on every node; null unless this is a manager with a leader} */
    static @Nullable List<Integer> byLeader(World world) {
        return world.workload().isEmpty()
                ? null
                : Serving.limited(Claims.services(world)
                        .filter(service ->
                                service.wantsTasks() && service.claim().isEmpty() && service.isEssential())
                        .flatMap(service -> service.ports().stream()
                                .filter(port -> port.ingress() || service.replicas() == SwarmService.GLOBAL))
                        .filter(port -> port.protocol().equals("tcp"))
                        .map(SwarmService.PublishedPort::port));
    }

    static Optional<Need> need(World world, Map<String, Serving> others) {
        boolean falling = world.following().standings().values().stream()
                .map(Following.Standing::lag)
                .anyMatch(lag ->
                        lag.latest() == Comparison.BEHIND && lag.missing().isEmpty());
        return Optional.of(question(world, others))
                .filter(question -> !question.hosts().isEmpty())
                .map(question -> new Need(question, falling ? WHILE_FALLING : EVERY));
    }

    /** This host tries the next ones in the ring of names. */
    private static Question.OpenPorts question(World world, Map<String, Serving> others) {
        Following known = world.following();
        return new Question.OpenPorts(others.entrySet().stream()
                .filter(host -> !host.getValue().routers().isEmpty())
                .sorted(Comparator.comparing(host -> host.getKey().compareTo(known.self()) < 0))
                .limit(OBSERVERS)
                .flatMap(host -> targets(host.getValue(), Objects.requireNonNullElse(known.ports(), List.of())))
                .toList());
    }

    /** A host is probed where clients arrive: in the network of each virtual address, which need not be the Swarm's. */
    private static Stream<Question.OpenPorts.Target> targets(Serving host, List<Integer> everywhere) {
        Set<Integer> ports = new TreeSet<>(everywhere);
        ports.addAll(Serving.limited(host.claims().stream().flatMap(claim -> claim.ports().stream())));
        if (ports.isEmpty()) {
            return Stream.empty();
        }
        return host.routers().stream()
                .flatMap(router -> Stream.ofNullable(router.hostAddress()))
                .distinct()
                .filter(address -> AdvertiseAddress.literal(address) != null)
                .limit(Serving.MAX_SIGHTINGS / OBSERVERS)
                .map(address -> new Question.OpenPorts.Target(address, List.copyOf(ports)));
    }

    @Nullable
    List<Integer> everywhere() {
        return everywhere;
    }

    List<Sighting> ownSightings() {
        return own;
    }

    static Lag unknown(Moment now) {
        return new Lag(Comparison.UNKNOWN, now, false, List.of());
    }

    /**
     * Compares this host with those that could have the address.
     *
     * @param ports those that count for the address, lowest first; null if they are not known
     * @param state of this host's container
     */
    Lag lag(Router router, @Nullable List<Integer> ports, Claimant.State state, Lag before) {
        Moment now = world.now();
        if (router.part() == Part.OUT) {
            return unknown(now);
        }
        List<Integer> counted = Objects.requireNonNullElse(ports, List.of());
        String self = router.hostAddress();
        SortedSet<Integer> missing = new TreeSet<>();
        boolean known = ports != null && isSeen(self, ports);
        boolean beatsHolder = false;
        for (Serving host : others.values()) {
            Part part = host.part(router.address());
            String other = host.hostAddress(router.address()).orElse(null);
            if (part.counts() && isBetter(other, self, counted)) {
                missing.addAll(onlyAt(other, self, counted));
            }
            if (part == Part.HOLDS) {
                known &= isSeen(other, counted);
                beatsHolder |= isBetter(self, other, counted) || state.isBetterThan(host.state(router.address()));
            }
        }
        boolean nothingToCompare = world.hosts().off()
                || (ports == null
                        && world.engine().poll() != null
                        && !world.memory().everInSwarm());
        Comparison latest = !missing.isEmpty()
                ? Comparison.BEHIND
                : known || nothingToCompare ? Comparison.LEVEL : Comparison.UNKNOWN;
        Moment since = latest == before.latest() ? before.since() : now;
        Duration wait = switch (latest) {
            case BEHIND -> FALL;
            case LEVEL -> before.proven() && !beatsHolder ? RISE : Duration.ZERO;
            case UNKNOWN -> UNOBSERVED;
        };
        return since.isWithin(wait, now)
                ? new Lag(latest, since, before.proven(), before.missing())
                : new Lag(latest, since, before.proven() || missing.isEmpty(), List.copyOf(missing));
    }

    /** {@return whether this host's ports are better than another's} */
    boolean beats(Serving host, Router router, List<Integer> ports) {
        return isBetter(router.hostAddress(), host.hostAddress(router.address()).orElse(null), ports);
    }

    private boolean isBetter(@Nullable String one, @Nullable String other, List<Integer> ports) {
        List<Integer> won = onlyAt(one, other, ports);
        List<Integer> lost = onlyAt(other, one, ports);
        return !won.isEmpty() && (lost.isEmpty() || won.getFirst() < lost.getFirst());
    }

    private List<Integer> onlyAt(@Nullable String one, @Nullable String other, List<Integer> ports) {
        return ports.stream()
                .filter(port -> answers(one, port) && !answers(other, port) && isSeen(other, List.of(port)))
                .toList();
    }

    /** One observer is enough: the other may be the one with the fault. */
    private boolean answers(@Nullable String host, int port) {
        return all.stream()
                .anyMatch(seen ->
                        seen.hostAddress().equals(host) && seen.answering().contains(port));
    }

    private boolean isSeen(@Nullable String host, List<Integer> ports) {
        return ports.stream()
                .allMatch(port -> answers(host, port)
                        || all.stream()
                                .anyMatch(seen -> seen.hostAddress().equals(host)
                                        && seen.silent().contains(port)));
    }
}
