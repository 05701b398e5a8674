package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.PageReader;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.chaos.Violation.Other;
import dev.holdfast.lab.chaos.Violation.Overlap;
import dev.holdfast.lab.chaos.Violation.Route;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Orders;
import dev.holdfast.lab.shop.Shop;
import dev.holdfast.lab.shop.Store;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Checks the outcome of an {@link Episode} (one run of a fault scenario) from the outside, using a client, Docker and
 * the notifications. It never queries an agent, and reports every {@link Violation}, whatever caused it. In this
 * class, a <em>fault</em> is any symptom, other than harm to the data, of an unhealthy cluster, and a <em>store</em> is one of the shop's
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

    /**
     * How long a temporary pin may outlast all other faults after a forced recovery. Holdfast keeps it for five minutes
     * on a node that it has paused, and then needs two listings of the services to remove it.
     */
    private static final Duration PIN_LIMIT = Duration.ofMinutes(6);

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
     * What the checker observed in an episode.
     *
     * @param recovery the time from the last step until the cluster was stably healthy, or until the checker gave up
     * @param outages how long each store accepted no writes
     */
    record Report(List<Violation> violations, Duration recovery, Map<Store, Duration> outages) {}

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
        waitFor("the faults", RECOVERY_LIMIT).until(this::findFaults, equalTo(List.of()));
        waitFor("the temporary pins", RECOVERY_LIMIT).until(this::findPins, equalTo(List.of()));
    }

    /**
     * Watches the cluster until it has recovered and the writes can be read back, or until the time is up.
     *
     * @param awaitResolutions whether to wait until all critical alerts so far have been resolved, too. After an
     *     overlap, the checker always waits, because no later episode will run on this cluster
     */
    Report check(Episode episode, boolean awaitResolutions) {
        Instant begun = episode.begun();
        Instant lastStep = episode.lastStep();
        Instant lastFaulty = lastStep;
        List<Violation> seen = List.of();
        // Poll until the cluster has been healthy for a while and the writes can be read back. Give up if it is still
        // faulty when the recovery limit has passed.
        do {
            holdsFor("time to pass", PERIOD, () -> true);
            List<Violation> current = findFaults();
            if (!current.equals(seen)) {
                cluster.note(
                        "faults: " + current.stream().map(Violation::describe).toList());
            }
            seen = current;
            lastFaulty = seen.isEmpty() ? lastFaulty : Instant.now();
        } while (lastFaulty.isBefore(lastStep.plus(RECOVERY_LIMIT))
                && !(hasPassed(STABLE, lastFaulty) && mayReadBack()));
        List<Violation> faults = new ArrayList<>(seen);
        faults.addAll(awaitUnpinned(hasForcedRecently() ? lastFaulty.plus(PIN_LIMIT) : lastStep.plus(RECOVERY_LIMIT)));
        if (!mayReadBack()) {
            holdsFor("time to pass", READ_BACK_DELAY, () -> true);
        }
        episode.failures().forEach(failure -> faults.add(new Other(failure)));
        if ((awaitResolutions || !findUnlockedOverlaps().isEmpty())
                && seen.isEmpty()
                && cluster.testbed.tool() == FailoverTool.HOLDFAST) {
            faults.addAll(awaitResolutions());
        }
        new Notifications(cluster.messages)
                .findFalseResolutions(begun, this::persisted)
                .forEach(resolution -> faults.add(new Other(resolution)));
        Map<Store, Duration> outages = new EnumMap<>(Store.class);
        orders.forEach((store, written) -> outages.put(store, written.outageSince(cluster.client, begun)));
        return new Report(
                Stream.concat(findHarm().stream(), faults.stream()).toList(), lastStep.until(lastFaulty), outages);
    }

    /** Returns whether a forced recovery, possibly that of an earlier episode, can still affect the pins. */
    private boolean hasForcedRecently() {
        return cluster.operationsSince(Instant.now().minus(Outcomes.MAX_AGE), ChaosCluster.MANAGERS).stream()
                .anyMatch(operation -> operation.action().equals("force"));
    }

    /** Waits until no service has a label or a constraint of Holdfast's. On timeout, describes those that remain. */
    private List<Violation> awaitUnpinned(Instant deadline) {
        while (true) {
            List<Violation> pins = findPins();
            if (pins.isEmpty()) {
                // If removing a pin moves a service, the new task needs time to start.
                holdsFor("time to pass", STABLE, () -> true);
                return pins;
            }
            if (Instant.now().isAfter(deadline)) {
                return pins;
            }
            holdsFor("time to pass", PERIOD, () -> true);
        }
    }

    private List<Violation> findPins() {
        List<JsonNode> listings = readFromLeaders("/services");
        if (listings.isEmpty()) {
            return List.of(new Other("the Swarm's services cannot be read"));
        }
        return listings.stream()
                .flatMap(JsonNode::valueStream)
                .filter(service -> marksOf(service).contains("holdfast"))
                .<Violation>map(service -> new Other(service.at("/Spec/Name").asText() + " has " + marksOf(service)))
                .toList();
    }

    private static String marksOf(JsonNode service) {
        return service.at("/Spec/Labels") + " " + service.at("/Spec/TaskTemplate/Placement");
    }

    /** Waits until every leader has returned the list at this path. Returns no lists if that does not happen. */
    private List<JsonNode> readFromLeaders(String path) {
        try {
            return waitFor(path + " from every leader")
                    .until(
                            () -> cluster.managers().stream()
                                    .filter(Swarm::leads)
                                    .map(leader -> leader.get(path))
                                    .toList(),
                            lists -> !lists.isEmpty() && lists.stream().allMatch(JsonNode::isArray));
        } catch (ConditionTimeoutException e) {
            return List.of();
        }
    }

    /** Waits until only the {@link Leftovers} have open critical alerts. On timeout, describes the differences. */
    private List<Violation> awaitResolutions() {
        Instant start = Instant.now();
        Set<String> due = cluster.leftovers.dueAlerts();
        while (true) {
            Notifications notifications = new Notifications(cluster.messages);
            Set<String> allowed = new HashSet<>(cluster.leftovers.permanentAlerts());
            // Holdfast reports an overlap for an hour. The overlap itself is already a violation.
            findUnlockedOverlaps().forEach(overlap -> allowed.addAll(overlap.alertKeys()));
            // After a start without the data, which is a violation too, the alert waits for an operator.
            Stream.of(Store.values())
                    .filter(store -> !findStartsWithoutData(store).isEmpty())
                    .forEach(store -> allowed.add("data-left-behind/" + ChaosCluster.nameOf(store)));
            List<Violation> unexpected = notifications.findUnexpectedState(allowed, due);
            boolean allResolved =
                    notifications.findUnexpectedState(allowed, Set.of()).isEmpty();
            if (unexpected.isEmpty() || hasPassed(allResolved ? ALERT_LIMIT : RESOLUTION_LIMIT, start)) {
                return unexpected;
            }
            holdsFor("time to pass", PERIOD, () -> true);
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

    /** Returns every time that two containers had one volume, even if one of them only waited for the lock. */
    List<Overlap> findOverlaps() {
        return events.stream().flatMap(engine -> engine.findOverlaps().stream()).toList();
    }

    private List<Overlap> findUnlockedOverlaps() {
        return findOverlaps().stream()
                .filter(overlap -> !overlap.service().equals(ChaosCluster.nameOf(Store.POSTGRES)))
                .toList();
    }

    /** Returns the harm to the data since the cluster was created. */
    List<Violation> findHarm() {
        List<Violation> harm = new ArrayList<>(findUnlockedOverlaps());
        orders.forEach((store, written) -> {
            engines.stream()
                    .filter(engine -> Shop.hadTwoWriters(store, engine))
                    .forEach(engine -> harm.add(
                            new Violation.SecondServer(store, engine.host().name())));
            harm.addAll(findStartsWithoutData(store));
            try {
                int lost = written.countOnHosts(/* limit= */ STABLE, engines, ChaosCluster.nameOf(store))
                        .lost();
                if (lost > 0) {
                    harm.add(new Violation.LostWrites(store, lost));
                }
            } catch (LabException | ConditionTimeoutException e) {
                harm.add(new Violation.Unreadable(store));
            }
        });
        harm.addAll(findDiscardedChanges());
        return harm;
    }

    private List<Violation> findStartsWithoutData(Store store) {
        return ChaosCluster.HOSTS.stream()
                .filter(host -> !host.equals(ChaosCluster.homeOf(store)))
                .<Violation>flatMap(host -> Shop.starts(store, cluster.engine(host)).stream()
                        .map(start -> new Violation.StartWithoutData(store, host, start)))
                .toList();
    }

    /** Returns the changes that no leader has. If no leader lists its configs, that is a violation of its own. */
    private List<Violation> findDiscardedChanges() {
        List<JsonNode> listings = readFromLeaders("/configs");
        if (listings.isEmpty()) {
            return List.of(new Other("the Swarm's changes cannot be read back"));
        }
        return cluster.changes.stream()
                .filter(change -> listings.stream()
                        .noneMatch(configs -> configs.findValuesAsText("Name").contains(change.name())))
                .<Violation>map(Violation.DiscardedChange::new)
                .toList();
    }

    /** Returns everything that is currently wrong with the Swarm, the VIP or the services that clients use. */
    List<Violation> findFaults() {
        List<Violation> faults = new ArrayList<>(findSwarmFaults());
        List<String> owners = ChaosCluster.HOSTS.stream()
                .filter(name -> cluster.host(name).ownsVip())
                .toList();
        if (owners.size() != 1) {
            faults.add(new Other("the VIP is on " + owners));
        }
        String owner = owners.isEmpty() ? "no host" : owners.getFirst();
        findFailingServices(Instant.now()).forEach(service -> faults.add(unreachable(service, Route.VIP, owner)));
        SwarmCluster.hosts(engines).stream()
                .filter(host -> !servesCatalog(host))
                .forEach(host -> faults.add(unreachable(Shop.CATALOG, Route.HOST_ADDRESS, host.name())));
        if (!cluster.standaloneContainerWorks()) {
            faults.add(unreachable(Shop.CATALOG, Route.STANDALONE_CONTAINER, ChaosCluster.STANDALONE_HOST));
        }
        return faults;
    }

    private Violation unreachable(String service, Route route, String entry) {
        // The ingress mesh passes a request to the proxy on any host.
        boolean throughMesh = cluster.testbed.hasOwnKernels() && route != Route.STANDALONE_CONTAINER;
        return new Violation.Unreachable(service, route, entry, throughMesh ? ChaosCluster.HOSTS : List.of(entry));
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

    /** Describes unhealthy nodes and services, and any node labels that Holdfast has left behind. */
    List<Violation> findSwarmFaults() {
        List<Engine> managers = cluster.managers();
        List<Engine> leaders = managers.stream().filter(Swarm::leads).toList();
        if (leaders.size() != 1
                || managers.stream().anyMatch(manager -> SwarmCluster.reachableManagers(manager) != 3)) {
            return List.of(new Other("the three managers do not follow one leader"));
        }
        Engine leader = leaders.getFirst();
        List<Violation> faults = new ArrayList<>();
        JsonNode nodes = leader.get("/nodes");
        JsonNode services = leader.get("/services");
        JsonNode tasks = leader.get("/tasks");
        if (nodes.size() != ChaosCluster.HOSTS.size() + cluster.leftovers.countNodes()
                || services.size() != ChaosCluster.TASKS.size() + cluster.leftovers.countServices()) {
            faults.add(new Other("the Swarm has %d nodes and %d services".formatted(nodes.size(), services.size())));
        }
        for (JsonNode node : nodes) {
            // A recovery drains the lost nodes. The retired node never returns, so it stays drained.
            if (node.at("/Description/Hostname").asText().equals(Leftovers.RETIRED_NODE)) {
                continue;
            }
            String state = node.at("/Status/State").asText() + ", "
                    + node.at("/Spec/Availability").asText();
            if (!state.equals("ready, active") || !node.at("/Spec/Labels").isEmpty()) {
                faults.add(new Other(
                        node.at("/Description/Hostname").asText() + " is " + state + " " + node.at("/Spec/Labels")));
            }
        }
        for (JsonNode service : services) {
            String name = service.at("/Spec/Name").asText();
            long running = tasks.valueStream()
                    .filter(task -> task.path("ServiceID").equals(service.path("ID")))
                    .filter(task -> task.path("DesiredState").asText().equals("running"))
                    .filter(task -> task.at("/Status/State").asText().equals("running"))
                    .count();
            int expected = ChaosCluster.TASKS.getOrDefault(name, 0);
            if (running != expected && Leftovers.hasFixedTaskCount(name)) {
                faults.add(new Violation.TaskCount(name, running, expected));
            }
        }
        return List.copyOf(faults);
    }
}
