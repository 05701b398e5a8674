package dev.holdfast.swarm.services;

import com.fasterxml.jackson.databind.DeserializationFeature;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.cluster.CheckResult;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Outage;
import dev.holdfast.swarm.cluster.Placements;
import dev.holdfast.swarm.cluster.ServiceList;
import dev.holdfast.swarm.cluster.SwarmNode;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.cluster.SwarmTask;
import dev.holdfast.swarm.cluster.TaskContainer;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.PeerReply;
import dev.holdfast.swarm.peer.Peers;
import dev.holdfast.swarm.plan.Reason;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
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

    private static final String NETWORK_DEAD = "the overlay network of this node is dead: nothing listens on port 7946";

    private static final String NOT_YET = "not checked yet: names and ports, since the last change";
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

    private final FaultTracker tracker;
    private final StoppedTasks stopped;
    private final StaleLoadBalancers loadBalancers;
    private List<SwarmService> toStart = List.of();
    private Set<String> ready = Set.of();
    private Map<String, String> loggedMissing = Map.of();
    private Set<String> missing = Set.of();
    private List<String> notChecked = List.of();
    private List<String> unreached = List.of();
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
    private boolean confirming;
    private @Nullable Long networkDeadNanos;
    private @Nullable Long unlistedNanos;
    private final AtomicBoolean requested = new AtomicBoolean();
    private volatile @Nullable Long refreshedNanos;
    private volatile @Nullable ServiceHealth health;
    private volatile @Nullable ServiceList forWorkers;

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
        this.tracker = new FaultTracker(folder);
        this.stopped = new StoppedTasks(folder);
        this.loadBalancers = new StaleLoadBalancers(folder);
        this.map = folder.loadOrNull(
                FILE,
                TaskMap.class,
                DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);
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
        ServiceList list = worker
                ? ServiceListReader.ask(peers, seen)
                : ServiceListReader.read(gateway, seen, stopped, clock.now());
        forWorkers = worker || list == null ? null : ServiceListReader.forWorkers(list);
        if (list == null) {
            if (worker) {
                forget();
                refreshedNanos = now;
                health = checkOnlyNetwork(seen, now);
            } else {
                reportUnlisted(seen, now);
            }
            return;
        }
        unlistedNanos = null;
        refreshedNanos = now;
        List<SwarmService> services = list.services();
        toStart = worker ? List.of() : stopped.toStart(list);
        if (!worker) {
            lastSeenNanos.clear();
            saveTaskMap(seen, services, list.tasks());
            stopped.polled(seen, list.tasks(), ready.isEmpty(), peers.heardWithin(EVERY, now), clock.now());
        }
        List<CheckResult> checks = new ArrayList<>(list.checks());
        checkNetwork(seen).ifPresent(checks::add);
        networkDeadNanos = null;
        tracker.update(CHECKED_EVERY_POLL, checks, services, now);
        reportMissing(now);
        Set<String> before = missing;
        missing = tracker.faults().stream()
                .map(ServiceHealth.Fault::check)
                .filter(check -> check.kind() == CheckResult.Kind.TASKS)
                .map(CheckResult::subject)
                .collect(Collectors.toSet());
        if (!missing.containsAll(before)) {
            // Check that clients reach the service that has just returned.
            rechecking = true;
            nextNanos = Math.max(nextNanos, now + SETTLE.toNanos());
        }
        boolean asked = isRequestDue(now);
        runChecksIfDue(seen, list, now);
        // A worker's list is some seconds old, so a check must fail twice there.
        Map<Boolean, List<ServiceHealth.Fault>> confirmed = tracker.faults().stream()
                .filter(fault -> !isHeardAgain(fault.check(), list))
                .collect(Collectors.partitioningBy(fault ->
                        !worker || CHECKED_EVERY_POLL.contains(fault.check().kind()) || tracker.isRepeated(fault)));
        List<String> skipped = new ArrayList<>(notChecked);
        List<ServiceHealth.Fault> unconfirmed = confirmed.getOrDefault(false, List.of());
        unconfirmed.forEach(
                fault -> skipped.add("not confirmed yet: " + fault.check().text()));
        if (asked) {
            // The caller waits for a new checkedAt. With unconfirmed faults it comes after a second round.
            confirming = !confirming && !unconfirmed.isEmpty();
            requested.compareAndSet(false, confirming);
        }
        ServiceHealth last = health;
        health = new ServiceHealth(
                (int) services.stream().filter(SwarmService::wantsTasks).count(),
                confirmed.getOrDefault(true, List.of()),
                list.readyNodes(),
                skipped,
                PortCheck.elsewhere(seen, list, eligible),
                confirming && last != null ? last.checkedAt() : checkedAt);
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
            health = new ServiceHealth(0, List.of(new ServiceHealth.Fault(failed, since, now, false)));
        }
    }

    private Optional<CheckResult> checkNetwork(SwarmSnapshot seen) {
        if (seen.nodeAddress().isEmpty()) {
            return Optional.empty();
        }
        boolean up = probe.listensHere(new Endpoint(seen.nodeAddress(), NETWORK_PORT));
        return Optional.of(CheckResult.of(CheckResult.Kind.NETWORK, seen.nodeId(), up, up ? "" : NETWORK_DEAD));
    }

    /** A worker without a list of the services still knows its own port. {@return null unless that port stays closed} */
    private @Nullable ServiceHealth checkOnlyNetwork(SwarmSnapshot seen, long now) {
        CheckResult failed = checkNetwork(seen).filter(check -> !check.good()).orElse(null);
        long since = Objects.requireNonNullElse(networkDeadNanos, now);
        networkDeadNanos = failed == null ? null : since;
        return failed == null || now - since < REPORT_AFTER.toNanos()
                ? null
                : new ServiceHealth(0, List.of(new ServiceHealth.Fault(failed, since, now, true)));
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
        confirming = false;
        forWorkers = null;
        ready = Set.of();
    }

    /** {@return the latest list, for the agent of a worker; may be called from any thread} */
    public PeerReply forWorkers() {
        ServiceList list = forWorkers;
        Long refreshed = refreshedNanos;
        return list == null || refreshed == null || clock.nanos() - refreshed > 2 * EVERY.toNanos()
                ? PeerReply.refused(Reason.NO_LEADER, "")
                : new PeerReply.Services(list);
    }

    /**
     * Runs all checks after a leader appears or the nodes change, at growing intervals until they pass. Otherwise runs
     * them every {@link #ROUTINE_INTERVAL}.
     */
    private void runChecksIfDue(SwarmSnapshot seen, ServiceList list, long now) {
        Set<String> nodes = list.readyNodes();
        if (!nodes.equals(ready)) {
            ready = nodes;
            scheduleChecks(now);
            tracker.resetTimers(now);
        }
        if (now - nextNanos < (rechecking ? 0 : ROUTINE_INTERVAL.toNanos()) && !isRequestDue(now)) {
            return;
        }
        requested.set(false);
        boolean wasRechecking = rechecking;
        List<CheckResult> checks = new ArrayList<>(ServiceCheck.run(gateway, seen, list, probe, executor));
        checks.addAll(loadBalancers.check(gateway, seen, list.tasks()));
        tracker.update(Set.of(CheckResult.Kind.values()), checks, list.services(), clock.nanos());
        reportNotChecked(checks);
        reportUnreached();
        checkedAt = clock.now();
        checkedNanos = clock.nanos();
        Duration since = Duration.ofNanos(clock.nanos() - eventNanos);
        rechecking = tracker.faults().stream()
                .map(fault -> fault.check().kind())
                .anyMatch(kind -> kind == CheckResult.Kind.NETWORK || !CHECKED_EVERY_POLL.contains(kind));
        nextNanos = clock.nanos() + Math.clamp(since.toNanos() / 4, SETTLE.toNanos(), MAX_RECHECK_INTERVAL.toNanos());
        if (wasRechecking && !rechecking) {
            LOG.info(
                    "Swarm: {}, {} s after the last change of the nodes",
                    !notChecked.isEmpty()
                            ? "the services were checked only in part"
                            : tracker.faults().isEmpty()
                                    ? "the services are whole"
                                    : "running tasks are reachable; " + new ServiceHealth(0, tracker.faults()).text(),
                    since.toSeconds());
        }
    }

    /**
     * Asks for a round of all checks at the next poll. May be called from any thread.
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
        unreached = tracker.faults().stream()
                .filter(fault -> !CHECKED_EVERY_POLL.contains(fault.check().kind()) && tracker.isRepeated(fault))
                .map(fault -> fault.check().text())
                .toList();
        unreached.stream()
                .filter(text -> !before.contains(text))
                .forEach(text -> LOG.warn("Swarm: not reached: {}", text));
    }

    /** Logs services that keep lacking tasks, and their recovery. */
    private void reportMissing(long now) {
        Map<String, String> lasting = tracker.faults().stream()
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
                seen.nodeId(), services, tasks, addresses, drained, eligibleNodes(seen, services), unavailable);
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

    /** Asks the engine only after a node or a service has changed. */
    private Map<String, Set<String>> eligibleNodes(SwarmSnapshot seen, List<SwarmService> services) {
        Set<String> versions = Stream.concat(
                        seen.nodes().stream().map(node -> node.id() + node.version()),
                        services.stream().map(service -> service.id() + service.version()))
                .collect(Collectors.toSet());
        if (!versions.equals(versionsOfEligible)
                && gateway.placements() instanceof ApiReply.Ok<Placements>(Placements now)) {
            versionsOfEligible = versions;
            eligible = now.eligibleNodes();
        }
        return eligible;
    }

    /**
     * Schedules a new check after a fix. The fix is repeated only if it helped.
     *
     * @param subject a {@link CheckResult#subject}, or the container of a restarted task
     */
    public void cured(String subject) {
        tracker.cured(subject);
        scheduleChecks(clock.nanos());
    }

    /** Makes every cure wait its full time again. */
    public void resetFaultTimers() {
        tracker.resetTimers(clock.nanos());
    }

    /** Saves which tasks run here, before they are all stopped. {@return an undo, in case they are not} */
    public Runnable beforeStoppingAll() {
        return gateway.allContainers() instanceof ApiReply.Ok<List<TaskContainer>>(List<TaskContainer> running)
                ? stopped.remember(running, clock.now())
                : () -> {};
    }

    /** {@return the tasks that healing or a reboot has stopped; may be called from any thread} */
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

    /** Restarts the engine. That is saved first, because the restart may end this agent too. */
    public ApiReply<String> restartEngine(Supplier<ApiReply<String>> command) {
        Runnable undo = beforeStoppingAll();
        tracker.setEngineRestarted(true);
        ApiReply<String> reply = command.get();
        // A command that ran and failed may have stopped the containers all the same.
        if (reply.wasNotSent()) {
            tracker.setEngineRestarted(false);
            undo.run();
        }
        return reply;
    }

    private void scheduleChecks(long now) {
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
        Set<String> trusted = reported.signed().stream()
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
