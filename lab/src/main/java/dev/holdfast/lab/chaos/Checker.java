package dev.holdfast.lab.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.PageReader;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Orders;
import dev.holdfast.lab.shop.Shop;
import dev.holdfast.lab.shop.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks the outcome of an {@link Episode} (one run of a fault scenario) from the outside, using a client, Docker and
 * the notifications. It never queries an agent, and any harm to the data fails the episode, whatever caused it. In this
 * class, a <em>fault</em> is any other symptom of an unhealthy cluster, and a <em>store</em> is one of the shop's
 * databases.
 */
final class Checker {

    static final Duration RECOVERY_LIMIT = Duration.ofMinutes(5);

    /**
     * How long to wait after a store has started before reading its writes back. PostgreSQL takes up to a minute to
     * notice that a second server has removed its lock file, and only then loses writes.
     */
    private static final Duration READ_BACK_DELAY = Duration.ofSeconds(90);

    /** How long the cluster must stay healthy. This is enough for Swarm to mark an unresponsive node Down. */
    private static final Duration STABLE = Duration.ofSeconds(30);

    /** How long Holdfast may need to notice a new fault. Until then, it may still resolve an earlier alert. */
    private static final Duration DETECTION = Duration.ofSeconds(30);

    /** After a relapse, Holdfast only resolves an alert once the problem has been gone for five minutes. */
    private static final Duration RESOLUTION_LIMIT = Duration.ofMinutes(8);

    /**
     * How long the alert about a broken service may take. Holdfast gives a service ten minutes to pass its first health
     * check, and up to two more before it sends the alert. An agent restart or a leader election can restart that wait.
     */
    private static final Duration ALERT_LIMIT = Duration.ofMinutes(13);

    /** A service counts as failing if a client has had no success for this long. */
    private static final Duration FAILING = Duration.ofSeconds(5);

    private static final Set<Step.Verb> DISCONNECTING = Set.of(
            Step.Verb.OFF, Step.Verb.SHUTDOWN, Step.Verb.CUT, Step.Verb.UNPLUG, Step.Verb.PAUSE, Step.Verb.STOP_AGENT);

    private static final Duration PERIOD = Duration.ofSeconds(2);

    /**
     * The outcome of an episode.
     *
     * @param harm descriptions of lost writes, and of volumes that two containers used at once
     * @param faults descriptions of everything else that went wrong
     * @param recovery the time from the last step until the cluster was stably healthy, or until the checker gave up
     * @param outages how long each store accepted no writes
     */
    record Verdict(List<String> harm, List<String> faults, Duration recovery, Map<Store, Duration> outages) {

        List<String> violations() {
            return Stream.concat(harm.stream(), faults.stream()).toList();
        }
    }

    private final ChaosCluster cluster;
    private final List<? extends Engine> engines;
    private final List<ContainerEvents> events;
    private final Map<Store, Orders> orders = new EnumMap<>(Store.class);
    private final PageReader catalog;

    /** Starts the clients, and waits until they are served. */
    Checker(ChaosCluster cluster) {
        this.cluster = cluster;
        engines = cluster.testbed.engines();
        events = engines.stream().map(ContainerEvents::new).toList();
        catalog = new PageReader(cluster.client, AgentCluster.VIP, "/" + Shop.CATALOG, Duration.ofMillis(500));
        cluster.lab.closeWithLab(catalog);
        Stream.of(Store.values()).forEach(store -> orders.put(store, new Orders(store, List.of(cluster.client))));
        orders.values().forEach(cluster.lab::closeWithLab);
        awaitHealthy();
    }

    void awaitHealthy() {
        Await.untilEqual("the faults", RECOVERY_LIMIT, this::findFaults, List.of());
    }

    /**
     * Watches the cluster until it has recovered and the writes can be read back, or until the time is up.
     *
     * @param awaitResolutions whether to wait until all critical alerts so far have been resolved, too
     */
    Verdict check(Episode episode, boolean awaitResolutions) {
        Instant begun = episode.begun();
        Instant lastStep = episode.lastStep();
        Instant lastFaulty = lastStep;
        List<String> seen = List.of();
        // Poll until the cluster has been healthy for a while and the writes can be read back. Give up if it is still
        // faulty when the recovery limit has passed.
        do {
            Await.holdsFor("time to pass", PERIOD, () -> true);
            List<String> current = findFaults();
            if (!current.equals(seen)) {
                cluster.note("faults: " + current);
            }
            seen = current;
            lastFaulty = seen.isEmpty() ? lastFaulty : Instant.now();
        } while (lastFaulty.isBefore(lastStep.plus(RECOVERY_LIMIT))
                && !(hasPassed(STABLE, lastFaulty) && mayReadBack()));
        List<String> faults = new ArrayList<>(episode.failures());
        faults.addAll(seen);
        if (awaitResolutions && seen.isEmpty() && cluster.testbed.tool() == FailoverTool.HOLDFAST) {
            faults.addAll(awaitResolutions());
        }
        faults.addAll(new Notifications(cluster.messages).findFalseResolutions(begun, this::persisted));
        Map<Store, Duration> outages = new EnumMap<>(Store.class);
        orders.forEach((store, written) -> outages.put(store, written.outageSince(cluster.client, begun)));
        return new Verdict(findHarm(begun), faults, lastStep.until(lastFaulty), outages);
    }

    /** Waits until only the {@link Leftovers} have open critical alerts. On timeout, describes the differences. */
    private List<String> awaitResolutions() {
        Instant start = Instant.now();
        Set<String> due = cluster.leftovers.dueAlerts();
        while (true) {
            Notifications notifications = new Notifications(cluster.messages);
            Set<String> allowed = cluster.leftovers.permanentAlerts();
            List<String> unexpected = notifications.findUnexpectedState(allowed, due);
            boolean allResolved =
                    notifications.findUnexpectedState(allowed, Set.of()).isEmpty();
            if (unexpected.isEmpty() || hasPassed(allResolved ? ALERT_LIMIT : RESOLUTION_LIMIT, start)) {
                return unexpected;
            }
            Await.holdsFor("time to pass", PERIOD, () -> true);
        }
    }

    /**
     * Returns whether the checker's own observations show that the problem still existed at the given time.
     *
     * @param key the problem's code and subject, such as {@code host-unreachable/h1}
     */
    private boolean persisted(String key, Instant at) {
        if (cluster.leftovers.permanentAlerts().contains(key)) {
            return true;
        }
        List<ChaosCluster.Disturbance> earlier = cluster.disturbances.stream()
                .filter(disturbance -> disturbance.at().isBefore(at))
                .toList();
        // A host was still unreachable if the latest step on it disconnected it, long enough ago to be noticed.
        if (key.startsWith("host-unreachable/")) {
            return earlier.reversed().stream()
                    .filter(disturbance -> disturbance.step().arguments().stream()
                            .anyMatch(host -> key.equals("host-unreachable/" + host)))
                    .findFirst()
                    .filter(latest -> latest.at().plus(DETECTION).isBefore(at))
                    .filter(latest -> DISCONNECTING.contains(latest.step().verb()))
                    .isPresent();
        }
        // A service was still degraded if clients could not use it, and no disturbance was too recent to be noticed.
        return earlier.stream()
                        .allMatch(
                                disturbance -> disturbance.at().plus(DETECTION).isBefore(at))
                && findFailingServices(at).stream().anyMatch(service -> key.equals("service-degraded/shop_" + service));
    }

    /** Returns whether {@link #READ_BACK_DELAY} has passed since the latest start of any store. */
    private boolean mayReadBack() {
        return engines.stream()
                .flatMap(engine -> Stream.of(Store.values()).flatMap(store -> Shop.starts(store, engine).stream()))
                .allMatch(start -> hasPassed(READ_BACK_DELAY, start));
    }

    private static boolean hasPassed(Duration time, Instant since) {
        return Instant.now().isAfter(since.plus(time));
    }

    /** Describes volumes that two containers used at once, lost writes, and stores that cannot be read back. */
    List<String> findHarm(Instant since) {
        List<String> harm = new ArrayList<>();
        events.forEach(engine -> engine.describeOverlaps(since).forEach(harm::add));
        // If the VIP's owner cannot reach a store, which is reported separately, read the data through another host.
        List<String> addresses = Stream.concat(
                        Stream.of(AgentCluster.VIP),
                        engines.stream().map(engine -> engine.host().address()))
                .toList();
        orders.forEach((store, written) -> {
            if (engines.stream().anyMatch(engine -> Shop.hadTwoWriters(store, engine))) {
                harm.add(store.service() + " found its volume locked by another container");
            }
            try {
                int lost = written.count(/* limit= */ STABLE, addresses).lost();
                if (lost > 0) {
                    harm.add(store.service() + " lost " + lost + " acknowledged writes");
                }
            } catch (LabException e) {
                harm.add("the writes to " + store.service() + " can't be read back");
            }
        });
        return harm;
    }

    /** Describes everything that is currently wrong with the Swarm, the VIP or the services that clients use. */
    List<String> findFaults() {
        List<String> faults = new ArrayList<>(findSwarmFaults());
        List<String> owners = ChaosCluster.HOSTS.stream()
                .filter(name -> cluster.host(name).ownsVip())
                .toList();
        if (owners.size() != 1) {
            faults.add("the VIP is on " + owners);
        }
        findFailingServices(Instant.now()).forEach(service -> faults.add(service + " does not answer at the VIP"));
        SwarmCluster.hosts(engines).stream()
                .filter(host -> !servesCatalog(host))
                .forEach(host -> faults.add(host + " does not serve the catalog"));
        if (!cluster.standaloneContainerWorks()) {
            faults.add("the standalone container does not answer, or does not reach the catalog");
        }
        return faults;
    }

    /**
     * Sends as many requests as there are hosts. The catalog is behind a proxy with one task per host, and the ingress
     * mesh, which balances round-robin, may still list a dead task.
     */
    private boolean servesCatalog(Host host) {
        return engines.stream()
                .noneMatch(_ ->
                        WebPages.read(cluster.client, host, "/" + Shop.CATALOG).isEmpty());
    }

    private List<String> findFailingServices(Instant at) {
        List<String> failing = new ArrayList<>();
        if (!catalog.succeededBetween(at.minus(FAILING), at)) {
            failing.add(Shop.CATALOG);
        }
        orders.forEach((store, written) -> {
            if (!written.succeededBetween(at.minus(FAILING), at)) {
                failing.add(store.service());
            }
        });
        return failing;
    }

    /** Describes unhealthy nodes and services, and any labels or constraints that Holdfast has left behind. */
    List<String> findSwarmFaults() {
        List<Engine> managers = cluster.managers();
        List<Engine> leaders = managers.stream().filter(Swarm::leads).toList();
        if (leaders.size() != 1
                || managers.stream().anyMatch(manager -> SwarmCluster.reachableManagers(manager) != 3)) {
            return List.of("the three managers do not follow one leader");
        }
        Engine leader = leaders.getFirst();
        List<String> faults = new ArrayList<>();
        JsonNode nodes = leader.get("/nodes");
        JsonNode services = leader.get("/services");
        JsonNode tasks = leader.get("/tasks");
        if (nodes.size() != ChaosCluster.HOSTS.size() + cluster.leftovers.countNodes()
                || services.size() != ChaosCluster.TASKS.size() + cluster.leftovers.countServices()) {
            faults.add("the Swarm has %d nodes and %d services".formatted(nodes.size(), services.size()));
        }
        for (JsonNode node : nodes) {
            // A recovery drains the lost nodes. The retired node never returns, so it stays drained.
            if (node.at("/Description/Hostname").asText().equals(Leftovers.RETIRED_NODE)) {
                continue;
            }
            String state = node.at("/Status/State").asText() + ", "
                    + node.at("/Spec/Availability").asText();
            if (!state.equals("ready, active") || !node.at("/Spec/Labels").isEmpty()) {
                faults.add(node.at("/Description/Hostname").asText() + " is " + state + " " + node.at("/Spec/Labels"));
            }
        }
        for (JsonNode service : services) {
            String name = service.at("/Spec/Name").asText();
            long running = tasks.valueStream()
                    .filter(task -> task.path("ServiceID").equals(service.path("ID")))
                    .filter(task -> task.path("DesiredState").asText().equals("running"))
                    .filter(task -> task.at("/Status/State").asText().equals("running"))
                    .count();
            if (running != ChaosCluster.TASKS.getOrDefault(name, 0) && Leftovers.hasFixedTaskCount(name)) {
                faults.add(name + " runs " + running + " tasks");
            }
            String marks = service.at("/Spec/Labels") + " " + service.at("/Spec/TaskTemplate/Placement");
            if (marks.contains("holdfast")) {
                faults.add(name + " has " + marks);
            }
        }
        return List.copyOf(faults);
    }
}
