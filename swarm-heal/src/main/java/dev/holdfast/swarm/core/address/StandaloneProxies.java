package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.Claimant.State;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AddressReport.Kind;
import dev.holdfast.swarm.core.peer.AddressReport.Router;
import dev.holdfast.swarm.core.peer.AddressReport.WebPorts;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the standalone containers that publish port 80 or 443, such as a reverse proxy that Compose has started. Unless
 * a Swarm service publishes one of those ports, {@link PortRanking} compares the hosts by the ports of these proxies,
 * so that the VIPs that track the Swarm follow them without a label.
 *
 * <p>Docker does not record why a container stopped, apart from a few recent events. The agent therefore remembers each
 * proxy that it has seen running, and forgets it when someone stops or removes it. A proxy that is still remembered but
 * no longer runs has failed.
 */
public final class StandaloneProxies {
    /**
     * How long the ports are still compared after the last proxy has gone. Otherwise, the ports of other services could
     * move the VIP while the proxy is being recreated, or while its host's agent restarts.
     */
    private static final Duration REPLACEMENT_TIMEOUT = Duration.ofMinutes(1);

    private final World world;
    /** The routers of the VIPs that track the Swarm. */
    private final List<Router> routers;
    /** The local standalone containers, except those that claim a VIP, which has its own election. */
    private final List<Claimant> containers;

    StandaloneProxies(World world, List<Claimant> listed) {
        List<Router> allRouters = world.addressTracking().routers();
        this.world = world;
        this.routers = allRouters.stream()
                .filter(router -> router.kind() == Kind.CONFIGURED || router.kind() == Kind.SHARED)
                .toList();
        this.containers = listed.stream()
                .filter(container -> container.taskId().isEmpty())
                .filter(container -> allRouters.stream().noneMatch(router -> claims(container, router)))
                .toList();
    }

    private static boolean claims(Claimant container, Router router) {
        return router.kind() != Kind.CONFIGURED
                && !container.inherited()
                && container.addresses().contains(router.address());
    }

    /**
     * Returns the ports of the proxies on all hosts, and when they were last published. The result is empty if the
     * hosts are to be compared by the ports of the Swarm's services.
     */
    static Optional<Timed<List<Integer>>> comparedPorts(World world) {
        if (hasWebService(world)) {
            return Optional.empty();
        }
        List<Integer> ports = publishedPorts(world);
        return ports.isEmpty()
                ? world.addressTracking()
                        .proxyPorts()
                        .filter(last -> last.receivedAt().isYoungerThan(REPLACEMENT_TIMEOUT, world.now()))
                : Optional.of(Timed.at(world.now(), ports));
    }

    /** Returns the names of this host's proxies that have failed, provided that nothing else serves a web port. */
    public static List<String> findFailed(World world) {
        StandaloneProxies local =
                new StandaloneProxies(world, world.addressTracking().containers());
        List<String> failed = local.containers.stream()
                .filter(local::hasFailed)
                .map(Claimant::name)
                .toList();
        return failed.isEmpty()
                        || hasWebService(world)
                        || !publishedPorts(world).isEmpty()
                ? List.of()
                : failed;
    }

    private static boolean hasWebService(World world) {
        return ServicePorts.paths(world).stream()
                .flatMap(paths -> paths.ports().stream())
                .anyMatch(Claimant.WEB_PORTS::contains);
    }

    private static List<Integer> publishedPorts(World world) {
        return AddressReport.limitPorts(
                Measurements.reports(world).values().stream().flatMap(report -> report.webPorts().followed().stream()));
    }

    /** Returns the ports of this host's containers, to report to its peers. */
    WebPorts webPorts() {
        List<Integer> followed =
                containers.stream().flatMap(this::followedPorts).toList();
        Stream<Integer> probed = containers.stream()
                .flatMap(container -> routers.stream().flatMap(router -> probedPorts(container, router)));
        return new WebPorts(
                followed, probed.filter(port -> !followed.contains(port)).toList());
    }

    /** Returns the names of the proxies to remember, or empty while Docker does not list its containers. */
    Optional<List<String>> expectedToRun() {
        if (world.successfulResult(new Query.ListClaimants()).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(containers.stream()
                .filter(container -> container.state() != State.STOPPING)
                .filter(container -> hasFailed(container)
                        || followedPorts(container).findAny().isPresent())
                .map(Claimant::name)
                .sorted()
                .toList());
    }

    /** Returns whether a proxy is down although it should run. A paused container keeps its bindings. */
    private boolean hasFailed(Claimant container) {
        return !routers.isEmpty()
                && container.state() == State.DOWN
                && container.bindings().isEmpty()
                && world.standaloneProxies().contains(container.name());
    }

    /** Returns the web ports at which both the clients of a VIP and the other hosts' probes reach the container. */
    private Stream<Integer> followedPorts(Claimant container) {
        if (!container.essential()) {
            return Stream.empty();
        }
        return routers.stream()
                .flatMap(router -> probedPorts(container, router)
                        .filter(container.webPortsAt(InetAddress.ofLiteral(router.address()))::contains));
    }

    private static Stream<Integer> probedPorts(Claimant container, Router router) {
        return router.hostAddress().flatMap(AdvertiseAddress::parseLiteral).stream()
                .flatMap(address -> container.webPortsAt(address).stream());
    }
}
