package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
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
import java.net.InetAddress;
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

/** Compares the hosts by their ports. Each is tried by two others, because a port without forwarding still answers its own host. */
final class PublishedPorts {
    private static final int OBSERVERS = 2;
    private static final Duration EVERY = Duration.ofSeconds(3);
    /** Longer than the observers can disagree about a service that has stopped everywhere. */
    private static final Duration FALL = Duration.ofSeconds(9);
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
        return Optional.of(question(world, others))
                .filter(question -> !question.hosts().isEmpty())
                .map(question -> new Need(question, EVERY));
    }

    /** This host tries the next ones in the ring of names. */
    private static Question.OpenPorts question(World world, Map<String, Serving> others) {
        Following known = world.following();
        return new Question.OpenPorts(others.entrySet().stream()
                .filter(host -> !host.getValue().routers().isEmpty())
                .sorted(Comparator.comparing(host -> host.getKey().compareTo(known.self()) < 0))
                .limit(OBSERVERS)
                .flatMap(host -> {
                    Set<Integer> ports = new TreeSet<>(Serving.limited(
                            host.getValue().claims().stream().flatMap(claim -> claim.ports().stream())));
                    ports.addAll(Objects.requireNonNullElse(known.ports(), List.of()));
                    return ports.isEmpty()
                            ? Stream.empty()
                            : addressOf(host.getKey(), world)
                                    .map(address ->
                                            new Question.OpenPorts.Target(host.getKey(), address, List.copyOf(ports)))
                                    .stream();
                })
                .toList());
    }

    private static Optional<String> addressOf(String agent, World world) {
        Stream<InetAddress> inSwarm =
                world
                        .hosts()
                        .named(agent)
                        .map(host -> AdvertiseAddress.literal(host.report().nodeAddress()))
                        .stream();
        Stream<InetAddress> ofChannel = world.hosts().byAddress().entrySet().stream()
                .filter(entry -> entry.getValue().equals(agent))
                .map(Map.Entry::getKey)
                .sorted(Comparator.comparingInt((InetAddress address) -> address.getAddress().length)
                        .thenComparing(InetAddress::getHostAddress));
        return Stream.concat(inSwarm, ofChannel)
                .map(InetAddress::getHostAddress)
                .filter(address -> !world.following().standings().containsKey(address))
                .findFirst();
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

    /** @param ports those that count for the address; null if they are not known */
    Lag lag(Router router, @Nullable List<Integer> ports, Lag before) {
        Moment now = world.now();
        if (router.part() == Part.OUT) {
            return unknown(now);
        }
        List<Integer> counted = Objects.requireNonNullElse(ports, List.of());
        String self = world.following().self();
        SortedSet<Integer> missing = new TreeSet<>();
        boolean known = ports != null && isSeen(self, ports);
        boolean beatsHolder = false;
        for (var host : others.entrySet()) {
            Part part = host.getValue().part(router.address());
            List<Integer> onlyThere = onlyAt(host.getKey(), self, counted);
            boolean onlyHere = !onlyAt(self, host.getKey(), counted).isEmpty();
            // No move may cost a port that answers now.
            if (part == Part.HOLDS || (part.counts() && !onlyHere)) {
                missing.addAll(onlyThere);
            }
            known &= part != Part.HOLDS || isSeen(host.getKey(), counted);
            beatsHolder |= part == Part.HOLDS && onlyHere;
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

    private List<Integer> onlyAt(String one, String other, List<Integer> ports) {
        return ports.stream()
                .filter(port -> answers(one, port) && !answers(other, port) && isSeen(other, List.of(port)))
                .toList();
    }

    /** One observer is enough: the other may be the one with the fault. */
    private boolean answers(String agent, int port) {
        return all.stream()
                .anyMatch(seen -> seen.agent().equals(agent) && seen.answering().contains(port));
    }

    private boolean isSeen(String agent, List<Integer> ports) {
        return ports.stream()
                .allMatch(port -> answers(agent, port)
                        || all.stream()
                                .anyMatch(seen -> seen.agent().equals(agent)
                                        && seen.silent().contains(port)));
    }
}
