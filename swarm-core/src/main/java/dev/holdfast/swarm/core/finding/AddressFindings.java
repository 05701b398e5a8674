package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.Serving.Claim;
import dev.holdfast.swarm.core.peer.Serving.Kind;
import dev.holdfast.swarm.core.peer.Serving.Router;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What is wrong with labels and addresses, and what to write instead. */
public final class AddressFindings {
    /** A port is silent for a moment whenever its task is replaced. */
    private static final Duration SILENT_FOR = Duration.ofSeconds(9);

    private AddressFindings() {}

    /** {@return the findings} Only a manager with a leader sees the mistakes in a service's own settings. */
    public static List<Finding> of(World world) {
        List<ServiceAddress> addresses = ServiceAddress.all(world);
        Set<String> allowed = addresses.stream().map(ServiceAddress::address).collect(Collectors.toSet());
        return Stream.of(
                        addresses.stream().flatMap(address -> ofAddress(address, world)),
                        world.following().routers().stream().flatMap(router -> ofRouter(router, world)),
                        world.following().containers().stream()
                                .flatMap(container -> ofContainer(
                                        container, allowed, world.following().self())),
                        world.value(new Question.Services()).stream()
                                .flatMap(all -> all.services().stream())
                                .flatMap(service -> ofService(service, allowed)))
                .flatMap(Function.identity())
                .distinct()
                .limit(Serving.MAX_ADDRESSES)
                .toList();
    }

    private static Stream<Finding> ofAddress(ServiceAddress one, World world) {
        String address = one.address();
        List<String> services = ServiceAddress.claims(world, address)
                .map(Claim::service)
                .distinct()
                .sorted()
                .toList();
        Stream.Builder<Finding> found = Stream.builder();
        if (services.size() > 1) {
            found.add(
                    new Finding(
                            Code.ADDRESS_CLAIMED_TWICE,
                            address,
                            String.join(" and ", services) + " claim the same address, " + address + ".",
                            List.of(
                                    "Give each service its own address in holdfast.address, after: sudo holdfast address allow ADDRESS")));
        }
        State best = Serving.bestState(ServiceAddress.claims(world, address));
        if (best == State.UNHEALTHY) {
            found.add(new Finding(
                    Code.HEALTH_CHECK_FAILS,
                    address,
                    "The health check of " + one.service() + " fails on every host. " + address
                            + " stays on a host where it runs, but clients may get no answer.",
                    List.of("docker inspect --format '{{json .State.Health}}' CONTAINER   # shows why it fails")));
        } else if (State.UNHEALTHY.isBetterThan(best)
                && !world.timers().started().isWithin(Hosts.PRESENT, world.now())) {
            found.add(new Finding(
                    Code.ADDRESS_NOT_SERVED,
                    address,
                    "No container is ready for " + address + ".",
                    List.of(
                            "docker ps -a --filter label=holdfast.address=" + address
                                    + "   # one must run and be healthy",
                            "sudo holdfast address remove " + address + "   # if it is no longer needed")));
        }
        return found.build();
    }

    private static Stream<Finding> ofRouter(Router router, World world) {
        Following following = world.following();
        String self = following.self();
        if (router.kind() == Kind.UNUSABLE) {
            return Stream.of(new Finding(
                    Code.ADDRESS_UNUSABLE,
                    router.address(),
                    router.address() + " can't follow a label on " + self
                            + ": another instance has the address or its router id, or none has its IP version.",
                    List.of(
                            "sudo holdfast address remove " + router.address(),
                            "sudo holdfast address allow " + router.address() + "   # on " + self)));
        }
        return Stream.ofNullable(following.standings().get(router.address()))
                .filter(standing -> standing.lag().latest() == Following.Comparison.BEHIND
                        && !standing.lag().missing().isEmpty()
                        && !standing.lag().since().isWithin(SILENT_FOR, world.now()))
                .filter(standing -> standing.owner() != null
                        ? following.report().state(router.address()) == State.READY
                        : isMeantToServe(standing.lag().missing(), world))
                .map(standing -> new Finding(
                        Code.PORTS_SILENT,
                        self,
                        self + " leaves " + router.address() + " to another host: " + standing.why() + ".",
                        List.of(
                                "docker ps   # on " + self + ": does the task run?",
                                "sysctl net.ipv4.ip_forward   # must be 1; also check the firewall")));
    }

    /** A global service may be kept from some nodes on purpose. A worker can't tell, so the managers report its faults. */
    private static boolean isMeantToServe(Collection<Integer> ports, World world) {
        return !world.engine().is(SwarmState.WORKER) && !ports.stream().allMatch(port -> isKeptAway(port, world));
    }

    private static boolean isKeptAway(int port, World world) {
        Set<String> ids = world.value(new Question.Services()).stream()
                .flatMap(all -> all.services().stream())
                .filter(service -> service.ports().contains(new SwarmService.PublishedPort("tcp", port, false)))
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        return !ids.isEmpty()
                && world.memory().tasks().services().stream()
                        .noneMatch(service -> ids.contains(service.spec().id()) && service.fits(world.nodeId()));
    }

    private static Stream<Finding> ofContainer(Claimant container, Set<String> allowed, String host) {
        String name = container.service();
        Stream<String> wanted = Claimant.addressesIn(container.label()).stream().filter(allowed::contains);
        if (container.inherited()) {
            return wanted.map(address -> new Finding(
                    Code.ADDRESS_LABEL_MISPLACED,
                    name,
                    name + " does not get " + address + ", because its label holdfast.address comes from its image.",
                    List.of("Build the image without that label. If it should get the address, label the container.")));
        }
        return Stream.concat(
                ofLabel(name, container.label(), allowed),
                wanted.flatMap(address -> ofBindings(container, address, host).stream()));
    }

    private static Optional<Finding> ofBindings(Claimant container, String address, String host) {
        InetAddress literal = InetAddress.ofLiteral(address);
        Optional<Integer> missing = container.mainPortMissingAt(literal);
        // Docker takes the ports from a container that stops.
        if (!container.state().isBetterThan(State.STOPPING)
                || (missing.isEmpty() && container.isReachableAt(literal))) {
            return Optional.empty();
        }
        String port = missing.map(String::valueOf).orElse("PORT");
        return Optional.of(new Finding(
                Code.ADDRESS_NOT_PUBLISHED,
                container.service(),
                "Clients can't reach " + container.service() + " on " + host + " at " + address + ": "
                        + missing.map(number -> "port " + number + " is not").orElse("no port is")
                        + " published there.",
                List.of(
                        container.taskId().isEmpty()
                                ? "Under ports, write \"" + port + ":TARGET\" with no address in front, or with "
                                        + address
                                : "Under ports, write { target: TARGET, published: " + port + ", mode: host }")));
    }

    private static Stream<Finding> ofLabel(String service, String label, Set<String> allowed) {
        return Claimant.addressesIn(label).stream()
                .filter(address -> !allowed.contains(address))
                .map(address -> AdvertiseAddress.literal(address) == null
                        ? new Finding(
                                Code.ADDRESS_NOT_ALLOWED,
                                service,
                                "The label holdfast.address of " + service + " is not an IP address.",
                                List.of(
                                        "Write it without a prefix length or a port, as in holdfast.address: 10.0.0.53"))
                        : new Finding(
                                Code.ADDRESS_NOT_ALLOWED,
                                service,
                                service + " claims " + address + ", which is not allowed.",
                                List.of("sudo holdfast address allow " + address
                                        + "   # if it is free; otherwise change the label")));
    }

    private static Stream<Finding> ofService(SwarmService service, Set<String> allowed) {
        String name = service.name();
        if (service.claim().isEmpty()) {
            return Stream.ofNullable(service.labels().get(Claimant.LABEL))
                    .map(
                            _ -> new Finding(
                                    Code.ADDRESS_LABEL_MISPLACED,
                                    name,
                                    name + " has holdfast.address under deploy.labels, where workers can't see it.",
                                    List.of(
                                            "Move it to labels, beside image. With docker service create, use --container-label.")));
        }
        List<String> inHostMode = service.ports().stream()
                .filter(SwarmService.PublishedPort::ingress)
                .map(port -> "Under ports, write { target: PORT, published: " + port.port() + ", protocol: "
                        + port.protocol() + ", mode: host }")
                .limit(Serving.MAX_PORTS)
                .toList();
        return Stream.concat(
                ofLabel(name, service.claim().get(), allowed),
                inHostMode.isEmpty()
                        ? Stream.empty()
                        : Stream.of(new Finding(
                                Code.ADDRESS_HIDES_CLIENT,
                                name,
                                name + " has its own address, but an ingress port hides its clients' addresses.",
                                inHostMode)));
    }
}
