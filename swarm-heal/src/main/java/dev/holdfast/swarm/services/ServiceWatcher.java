package dev.holdfast.swarm.services;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.ServiceList;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers what ran where while there is a leader, in {@value #FILE}, and reports what still runs when there is none.
 * Healer thread only.
 */
public final class ServiceWatcher {

    /** The gossip port of the overlay networks; every engine in a Swarm listens there. */
    public static final int NETWORK_PORT = 7946;

    static final String FILE = "services.json";

    /** Poll interval for the services. */
    static final Duration EVERY = Duration.ofSeconds(10);

    /** Time for a change to reach all engines. */
    static final Duration SETTLE = Duration.ofSeconds(15);

    /** Missing tasks are logged only after this time, because a start takes some seconds. */
    private static final Duration REPORT_AFTER = Duration.ofSeconds(30);

    private static final Duration MAX_RECHECK_INTERVAL = Duration.ofMinutes(1);

    /** An older drain does not indicate maintenance: many users drain their managers permanently. */
    private static final Duration RECENT_DRAIN = Duration.ofHours(1);

    /** If a leader has not started a lost node's service in this time, a new leader won't either. */
    private static final Duration REPLACE_TIME = Duration.ofMinutes(10);

    /** Check interval without events. A short partition can go unnoticed and still break names and networks. */
    private static final Duration ROUTINE_INTERVAL = Duration.ofMinutes(10);

    /** For this long after its own force, the agent also checks from inside containers. */
    private static final Duration AFTER_FORCE = Duration.ofMinutes(3);

    private static final String NETWORK_DEAD =
            "the overlay network of this node is dead: nothing listens on port 7946; while the Swarm has a leader, systemctl restart docker ends that";

    private static final String NOT_YET = "not checked yet: ports and networks, since the last change";
    /** Checked at every poll. The Swarm itself handles missing tasks and nodes. */
    private static final Set<CheckResult.Kind> CHECKED_EVERY_POLL =
            Set.of(CheckResult.Kind.TASKS, CheckResult.Kind.NODE, CheckResult.Kind.NETWORK);

    /** In these states the engine lists its containers, but no tasks. */
    private static final Set<SwarmState> WITHOUT_TASK_LIST =
            Set.of(SwarmState.WORKER, SwarmState.STARTING, SwarmState.ELECTING, SwarmState.NO_LEADER);

    private static final Logger LOG = LoggerFactory.getLogger(ServiceWatcher.class);

    private final ServiceGateway gateway;
    private final Peers peers;
    private final ManagerProbe probe;
    private final StateFolder folder;
    private final HealClock clock;
    private final Executor executor;

    /** When each node last answered, and each service was last reported running, by id. One lost packet must not start a force. */
    private final Map<String, Long> lastSeenNanos = new HashMap<>();

    /** Since when the leader has not heard each node, by id. */
    private final Map<String, Long> lostSinceNanos = new HashMap<>();

    /** The failed checks, by {@link CheckResult#key}. */
    private final Map<String, ServiceHealth.Fault> faults = new LinkedHashMap<>();

    private final StoppedTasks stopped;
    private final StaleLoadBalancers loadBalancers;
    private List<SwarmService> toStart = List.of();
    private Set<String> ready = Set.of();
    private Map<String, String> loggedMissing = Map.of();
    private Set<String> missing = Set.of();
    private List<String> notChecked = List.of();
    private List<String> unreached = List.of();
    private String lastChange = "";
    private boolean rechecking;
    private long eventNanos;
    private long nextNanos;
    private long listedNanos;
    private @Nullable List<TaskContainer> localContainers;
    private @Nullable TaskMap map;
    private @Nullable Set<String> runningHere;
    private Set<String> versionsOfEligible = Set.of();
    private Map<String, Set<String>> eligible = Map.of();
    private @Nullable Instant checkedAt;
    private long checkedNanos;
    private @Nullable Long forcedNanos;
    private Map<String, Long> versions = Map.of();
    private @Nullable Long networkDeadNanos;
    private @Nullable Long unlistedNanos;
    private final AtomicBoolean requested = new AtomicBoolean();
    private @Nullable Long refreshedNanos;
    private volatile @Nullable ServiceHealth health;

    /**
     * Loads the state of an earlier run.
     *
     * @param probe tries the network port of other nodes
     * @param executor runs one blocking task for each node, in parallel
     */
    public ServiceWatcher(
            ServiceGateway gateway,
            Peers peers,
            ManagerProbe probe,
            StateFolder folder,
            HealClock clock,
            Executor executor) {
        this.gateway = gateway;
        this.peers = peers;
        this.probe = probe;
        this.folder = folder;
        this.clock = clock;
        this.executor = executor;
        this.stopped = new StoppedTasks(folder);
        this.loadBalancers = new StaleLoadBalancers(folder);
        this.map = folder.loadOrNull(FILE, TaskMap.class);
    }

    /** Handles a poll. With a leader it reads the services periodically, and checks them as a client after an event. */
    public void polled(SwarmSnapshot seen) {
        boolean worker = seen.state() == SwarmState.WORKER;
        if (!worker && seen.state() != SwarmState.HAS_LEADER) {
            forget();
            networkDeadNanos = null;
            refreshedNanos = null;
            return;
        }
        long now = clock.nanos();
        Long refreshed = refreshedNanos;
        if (refreshed != null && now - refreshed < EVERY.toNanos() && !isRequestDue(now) && !hasNewDrain(seen)) {
            return;
        }
        if (worker) {
            forget();
            refreshedNanos = now;
            health = checkOnlyNetwork(seen, now);
            return;
        }
        ServiceList list = ServiceListReader.read(gateway, seen, stopped, clock.now());
        if (list == null) {
            reportUnlisted(seen, now);
            return;
        }
        unlistedNanos = null;
        refreshedNanos = now;
        List<SwarmService> services = list.services();
        toStart = stopped.toStart(list);
        lastSeenNanos.clear();
        saveTaskMap(seen, services, list.tasks());
        List<CheckResult> checks = new ArrayList<>(list.checks());
        checkNetwork(seen).ifPresent(checks::add);
        networkDeadNanos = null;
        updateFaults(CHECKED_EVERY_POLL, checks, now);
        excuseUpdates(services, now);
        reportMissing(now);
        Set<String> before = missing;
        missing = faults.values().stream()
                .map(ServiceHealth.Fault::check)
                .filter(check -> check.kind() == CheckResult.Kind.TASKS)
                .map(CheckResult::subject)
                .collect(Collectors.toSet());
        if (!missing.containsAll(before)) {
            // Check that clients reach the service that has just returned.
            rechecking = true;
            nextNanos = Math.max(nextNanos, now + SETTLE.toNanos());
        }
        runChecksIfDue(seen, list, now);
        health = new ServiceHealth(
                (int) services.stream().filter(SwarmService::wantsTasks).count(),
                faults.values().stream()
                        .filter(fault -> !isHeardAgain(fault.check(), list))
                        .toList(),
                notChecked,
                PortCheck.elsewhere(seen, list, eligible),
                map == null ? List.of() : map.dataRisks(list.readyNodes()),
                checkedAt);
    }

    /** Saves a change of a service or a node at once. By the next poll the leader may be gone, and nobody could tell whether it has data. */
    public void betweenPolls(SwarmSnapshot seen) {
        if (seen.state() == SwarmState.HAS_LEADER
                && gateway.lastChange() instanceof ApiReply.Ok<String>(String change)
                && !change.isEmpty()
                && !change.equals(lastChange)) {
            lastChange = change;
            versionsOfEligible = Set.of();
            ServiceList list = ServiceListReader.read(gateway, seen, null, clock.now());
            if (list != null) {
                saveTaskMap(seen, list.services(), list.tasks());
            }
        }
    }

    /** Replaces the faults of the kinds that were checked. */
    private void updateFaults(Set<CheckResult.Kind> kinds, List<CheckResult> checks, long now) {
        Map<String, ServiceHealth.Fault> before = Map.copyOf(faults);
        faults.values().removeIf(fault -> kinds.contains(fault.check().kind()));
        for (CheckResult check : checks) {
            if (!check.good()) {
                ServiceHealth.Fault known = before.get(check.key());
                faults.put(check.key(), new ServiceHealth.Fault(check, known == null ? now : known.sinceNanos(), now));
            }
        }
        // Gossip needs time after a firewall was opened.
        if (before.values().stream()
                .map(ServiceHealth.Fault::check)
                .anyMatch(check -> check.kind() == CheckResult.Kind.OVERLAY && !faults.containsKey(check.key()))) {
            restartTimers(_ -> true, now);
        }
    }

    /** An update explains the faults of its service, and no restart of a working engine may interrupt it. */
    private void excuseUpdates(List<SwarmService> services, long now) {
        for (SwarmService service : services) {
            if (service.changing() || versions.getOrDefault(service.id(), 0L) != service.version()) {
                restartTimers(
                        check -> check.subject().equals(service.id()) || !CHECKED_EVERY_POLL.contains(check.kind()),
                        now);
            }
        }
        versions = services.stream().collect(Collectors.toMap(SwarmService::id, SwarmService::version));
    }

    private void restartTimers(Predicate<CheckResult> which, long now) {
        faults.replaceAll((_, fault) ->
                which.test(fault.check()) ? new ServiceHealth.Fault(fault.check(), now, fault.seenNanos()) : fault);
    }

    /** The list is newer than the last round of checks. */
    private static boolean isHeardAgain(CheckResult check, ServiceList list) {
        return check.text().endsWith(ServiceCheck.UP_BUT_UNHEARD)
                && list.readyNodes().contains(check.subject());
    }

    /** A script may stop the engine right after a drain. */
    private boolean hasNewDrain(SwarmSnapshot seen) {
        TaskMap known = map;
        return known != null
                && seen.nodes().stream()
                        .anyMatch(node -> node.availability().equals("drain")
                                && !known.drained().containsKey(node.id()));
    }

    /** An old good result must not stand for ever. */
    private void reportUnlisted(SwarmSnapshot seen, long now) {
        long since = Objects.requireNonNullElse(unlistedNanos, now);
        unlistedNanos = since;
        if (now - since >= MAX_RECHECK_INTERVAL.toNanos()) {
            CheckResult failed = CheckResult.of(CheckResult.Kind.NODE, seen.nodeId(), false, ServiceHealth.NOT_LISTED);
            health = new ServiceHealth(0, List.of(new ServiceHealth.Fault(failed, since, now)));
        }
    }

    private Optional<CheckResult> checkNetwork(SwarmSnapshot seen) {
        if (seen.nodeAddress().isEmpty()) {
            return Optional.empty();
        }
        boolean up = probe.listensHere(new Endpoint(seen.nodeAddress(), NETWORK_PORT));
        return Optional.of(CheckResult.of(CheckResult.Kind.NETWORK, seen.nodeId(), up, up ? "" : NETWORK_DEAD));
    }

    /** A worker knows no services, only its own port. {@return null unless that port stays closed} */
    private @Nullable ServiceHealth checkOnlyNetwork(SwarmSnapshot seen, long now) {
        CheckResult failed = checkNetwork(seen).filter(check -> !check.good()).orElse(null);
        long since = Objects.requireNonNullElse(networkDeadNanos, now);
        networkDeadNanos = failed == null ? null : since;
        return failed == null || now - since < REPORT_AFTER.toNanos()
                ? null
                : new ServiceHealth(0, List.of(new ServiceHealth.Fault(failed, since, now)));
    }

    /** {@return the ids of the services that had a container here at the last poll; null on a manager with a leader, and if unknown} */
    public @Nullable Set<String> runningHere() {
        return runningHere;
    }

    /** Updates {@link #runningHere}, unless {@link #outage} has just done so. */
    public void refreshRunningHere(SwarmState state) {
        if (!WITHOUT_TASK_LIST.contains(state)) {
            runningHere = null;
        } else if (runningHere == null || clock.nanos() - listedNanos >= EVERY.toNanos() / 2) {
            listContainers();
        }
    }

    private void listContainers() {
        runningHere = null;
        if (gateway.containers() instanceof ApiReply.Ok<List<TaskContainer>>(List<TaskContainer> running)) {
            localContainers = running;
            runningHere = running.stream().map(TaskContainer::serviceId).collect(Collectors.toSet());
            listedNanos = clock.nanos();
        }
    }

    private void forget() {
        lostSinceNanos.clear();
        unlistedNanos = null;
        health = null;
        toStart = List.of();
        ready = Set.of();
    }

    /**
     * Runs all checks after a leader appears or the nodes change, at growing intervals until they pass. Otherwise runs
     * them every {@link #ROUTINE_INTERVAL}.
     */
    private void runChecksIfDue(SwarmSnapshot seen, ServiceList list, long now) {
        Set<String> nodes = list.readyNodes();
        if (!nodes.equals(ready)) {
            ready = nodes;
            checkAgain();
        }
        if (now - nextNanos < (rechecking ? 0 : ROUTINE_INTERVAL.toNanos()) && !isRequestDue(now)) {
            return;
        }
        boolean afterForce = forcedNanos != null && now - forcedNanos < AFTER_FORCE.toNanos();
        boolean inside = requested.getAndSet(false) || afterForce;
        boolean wasRechecking = rechecking;
        List<CheckResult> checks = new ArrayList<>(ServiceCheck.run(gateway, seen, list, probe, executor));
        checks.addAll(loadBalancers.check(gateway, seen, list.tasks()));
        // A container's answer causes no further round, except right after a force.
        rechecking = needsRecheck(checks);
        if (inside) {
            checks.addAll(ServiceCheck.insideContainers(gateway, seen, list));
            rechecking |= afterForce && needsRecheck(checks);
        }
        updateFaults(Set.of(CheckResult.Kind.values()), checks, clock.nanos());
        reportNotChecked(checks);
        reportUnreached();
        checkedAt = clock.now();
        checkedNanos = clock.nanos();
        Duration since = Duration.ofNanos(clock.nanos() - eventNanos);
        nextNanos = clock.nanos() + Math.clamp(since.toNanos() / 4, SETTLE.toNanos(), MAX_RECHECK_INTERVAL.toNanos());
        if (wasRechecking && !rechecking) {
            LOG.info(
                    "Swarm: {}, {} s after the last change of the nodes",
                    !notChecked.isEmpty()
                            ? "the services were checked only in part"
                            : faults.isEmpty()
                                    ? "the services are whole" + (inside ? "" : " as far as tasks and ports show")
                                    : new ServiceHealth(0, List.copyOf(faults.values())).text(),
                    since.toSeconds());
        }
    }

    private static boolean needsRecheck(List<CheckResult> checks) {
        return checks.stream()
                .anyMatch(check -> !check.good()
                        && check.kind() != CheckResult.Kind.TASKS
                        && check.kind() != CheckResult.Kind.NODE);
    }

    /**
     * Asks for a round of all checks at the next poll, also of those inside containers. May be called from any thread.
     *
     * @return false if one was asked for already
     */
    public boolean requestCheck() {
        return !requested.getAndSet(true);
    }

    /** A request waits until the last event has settled, and requests are rate-limited. */
    private boolean isRequestDue(long now) {
        return requested.get()
                && !ready.isEmpty()
                && now - eventNanos >= SETTLE.toNanos()
                && (checkedAt == null || now - checkedNanos >= EVERY.toNanos() / 2);
    }

    private void reportNotChecked(List<CheckResult> checks) {
        List<String> before = notChecked;
        notChecked = checks.stream()
                .filter(check -> check.kind() == CheckResult.Kind.NOT_CHECKED)
                .map(CheckResult::text)
                .distinct()
                .toList();
        notChecked.stream().filter(text -> !before.contains(text)).forEach(text -> LOG.info("Swarm: {}", text));
    }

    /** Logs a check of names or ports when it fails for the second time in a row. */
    private void reportUnreached() {
        List<String> before = unreached;
        unreached = faults.values().stream()
                .filter(fault -> !CHECKED_EVERY_POLL.contains(fault.check().kind())
                        && fault.seenNanos() - fault.sinceNanos() > 0)
                .map(fault -> fault.check().text())
                .toList();
        unreached.stream()
                .filter(text -> !before.contains(text))
                .forEach(text -> LOG.warn("Swarm: not reached: {}", text));
    }

    /** Logs services that keep lacking tasks, and their recovery. */
    private void reportMissing(long now) {
        Map<String, String> lasting = faults.values().stream()
                .filter(fault -> fault.check().kind() == CheckResult.Kind.TASKS)
                .filter(fault -> now - fault.sinceNanos() >= REPORT_AFTER.toNanos()
                        || loggedMissing.containsKey(fault.check().subject()))
                .collect(Collectors.toMap(
                        fault -> fault.check().subject(), fault -> fault.check().text()));
        lasting.forEach((service, text) -> {
            if (!loggedMissing.containsKey(service)) {
                LOG.warn("Swarm: a service lacks tasks: {}", text);
            }
        });
        loggedMissing.forEach((service, text) -> {
            if (!lasting.containsKey(service)) {
                LOG.info("Swarm: service {} no longer lacks tasks", text.replaceFirst("[ ,].*", ""));
            }
        });
        loggedMissing = lasting;
    }

    private void saveTaskMap(SwarmSnapshot seen, List<SwarmService> services, List<SwarmTask> tasks) {
        Map<String, String> addresses = seen.nodes().stream()
                .filter(node -> !node.hostAddress().isEmpty())
                .collect(Collectors.toMap(SwarmNode::id, SwarmNode::hostAddress));
        TaskMap before = map;
        long now = clock.now().getEpochSecond();
        Map<String, Long> drained = seen.nodes().stream()
                .filter(node -> node.availability().equals("drain"))
                .collect(Collectors.toMap(
                        SwarmNode::id,
                        node -> before == null ? now : before.drained().getOrDefault(node.id(), now)));
        Set<String> unavailable = seen.nodes().stream()
                .filter(node -> !node.availability().equals("active"))
                .map(SwarmNode::id)
                .collect(Collectors.toSet());
        TaskMap current = TaskMap.of(
                seen.nodeId(),
                services,
                tasks,
                addresses,
                drained,
                eligibleNodes(seen, services),
                unavailable,
                seen.nodes().stream().collect(Collectors.toMap(SwarmNode::id, SwarmNode::hostname)),
                unnamedVolumes(services));
        Set<String> settled = new HashSet<>(seen.readyNodes());
        lostSinceNanos.keySet().removeIf(id -> settled.contains(id) || !addresses.containsKey(id));
        for (String id : addresses.keySet()) {
            if (!settled.contains(id)
                    && clock.nanos() - lostSinceNanos.computeIfAbsent(id, _ -> clock.nanos())
                            > REPLACE_TIME.toNanos()) {
                settled.add(id);
            }
        }
        TaskMap latest = before == null ? current : current.withLostPlacements(before, settled);
        if (!latest.equals(map)) {
            map = latest;
            folder.trySave(FILE, latest);
        }
    }

    private Set<String> unnamedVolumes(List<SwarmService> services) {
        if (!(gateway.withUnnamedVolumes() instanceof ApiReply.Ok<Set<String>>(Set<String> ids))) {
            return map == null ? Set.of() : map.unnamedVolumes();
        }
        return services.stream()
                .filter(service -> ids.contains(service.id()) && service.wantsTasks() && !service.oneShot())
                .filter(service -> !SwarmService.isMovable(service.labels()))
                .map(SwarmService::name)
                .collect(Collectors.toSet());
    }

    /** Asks the engine only after a node or a service has changed. */
    private Map<String, Set<String>> eligibleNodes(SwarmSnapshot seen, List<SwarmService> services) {
        Set<String> current = Stream.concat(
                        seen.nodes().stream().map(node -> node.id() + node.version()),
                        services.stream().map(service -> service.id() + service.version()))
                .collect(Collectors.toSet());
        if (!current.equals(versionsOfEligible)
                && gateway.placements() instanceof ApiReply.Ok<Placements>(Placements now)) {
            versionsOfEligible = current;
            eligible = now.eligibleNodes();
        }
        return eligible;
    }

    /** Saves which tasks run here, before they are all stopped. {@return an undo, in case they are not} */
    public Runnable beforeStoppingAll() {
        return gateway.allContainers() instanceof ApiReply.Ok<List<TaskContainer>>(List<TaskContainer> running)
                ? stopped.remember(running, clock.now())
                : () -> {};
    }

    /** {@return the tasks that healing has stopped; may be called from any thread} */
    public StoppedTasks stopped() {
        return stopped;
    }

    public StaleLoadBalancers loadBalancers() {
        return loadBalancers;
    }

    /** {@return the services that healing has stopped and Swarm does not start again, at the last poll} */
    public List<SwarmService> toStart() {
        return toStart;
    }

    /** Notes that this agent has just forced. */
    public void forced() {
        forcedNanos = clock.nanos();
    }

    /** Schedules a round of checks after a change, and gives every fault its full time again. */
    public void checkAgain() {
        long now = clock.nanos();
        restartTimers(_ -> true, now);
        eventNanos = now;
        nextNanos = now + SETTLE.toNanos();
        rechecking = true;
        notChecked = List.of(NOT_YET);
    }

    /**
     * {@return the state of the services, null without a leader or before the first poll; may be called from any
     * thread}
     */
    public @Nullable ServiceHealth health() {
        return health;
    }

    /**
     * Reports which services still run. Takes as long as the slowest probe, about two seconds.
     *
     * @param reported by agents that answer, perhaps on another network than the Swarm's
     * @param away nodes that are temporarily away, by id, each with the reason
     * @param sinceNanos since when there is no leader
     * @param withinNanos a node that answered within that time is alive
     */
    public Outage outage(
            SwarmSnapshot seen,
            ReportedServices reported,
            Map<String, String> away,
            long sinceNanos,
            long withinNanos) {
        listContainers();
        List<TaskContainer> containers = localContainers;
        TaskMap known = map;
        if (containers == null || known == null || !known.nodeId().equals(seen.nodeId())) {
            return Outage.unknown(sinceNanos, containers == null ? Outage.NOT_KNOWN : containers.size());
        }
        Set<String> answering = alive(known, withinNanos);
        Map<String, String> expected = new HashMap<>(away);
        long now = clock.now().getEpochSecond();
        known.drained().forEach((id, at) -> {
            if (now - at < RECENT_DRAIN.toSeconds()) {
                expected.put(id, "was drained");
            }
        });
        List<String> expectedBack = expected.entrySet().stream()
                // Trust only the engine's port: an agent's report could be false.
                .filter(node ->
                        !answering.contains(node.getKey()) && !node.getKey().equals(seen.nodeId()))
                .filter(node -> seen.managers().stream().anyMatch(m -> m.id().equals(node.getKey())))
                .map(node -> known.addresses().getOrDefault(node.getKey(), node.getKey()) + " " + node.getValue())
                .sorted()
                .toList();
        Set<String> trusted = reported.listing().stream()
                .filter(report -> isFromItsNode(report, known))
                .map(AgentReport::nodeId)
                .collect(Collectors.toSet());
        Set<String> alive = new HashSet<>(trusted);
        alive.addAll(answering);
        Set<String> running = new HashSet<>();
        for (TaskMap.Placement service : known.services()) {
            String id = service.serviceId();
            if (reported.running().contains(id)) {
                lastSeenNanos.put(id, clock.nanos());
            }
            boolean byMap = service.nodes().stream()
                    .anyMatch(node -> reported.unlisted().contains(node)
                            || (answering.contains(node) && !trusted.contains(node)));
            if (byMap || (lastSeenNanos.containsKey(id) && clock.nanos() - lastSeenNanos.get(id) < withinNanos)) {
                running.add(id);
            }
        }
        return known.outage(sinceNanos, running, alive, containers, expectedBack);
    }

    private boolean isFromItsNode(AgentReport report, TaskMap known) {
        String address = known.addresses().get(report.nodeId());
        return address != null
                && peers.agentAt(new Endpoint(address, Endpoint.SWARM_PORT)).equals(report.agent());
    }

    private Set<String> alive(TaskMap known, long withinNanos) {
        long now = clock.nanos();
        Map<String, CompletableFuture<Boolean>> asked = new HashMap<>();
        known.addresses().forEach((id, address) -> {
            if (!id.equals(known.nodeId())) {
                Endpoint network = new Endpoint(address, NETWORK_PORT);
                asked.put(id, CompletableFuture.supplyAsync(() -> probe.answers(network), executor));
            }
        });
        asked.forEach((id, answer) -> {
            if (answer.exceptionally(_ -> false).join()) {
                lastSeenNanos.put(id, now);
            }
        });
        return asked.keySet().stream()
                .filter(id -> lastSeenNanos.containsKey(id) && now - lastSeenNanos.get(id) < withinNanos)
                .collect(Collectors.toSet());
    }
}
