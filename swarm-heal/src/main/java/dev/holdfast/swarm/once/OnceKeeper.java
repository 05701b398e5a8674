package dev.holdfast.swarm.once;

import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.once.OncePolicy;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Partition;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.HostUptime;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps tasks of services with the label {@value OnceEngine#LABEL} from running twice: asks the leader about them each
 * second, and freezes them when there is no answer in time.
 */
public final class OnceKeeper implements PeerRequestHandler, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OnceKeeper.class);
    private static final String FILE = "once.json";
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Poll interval while there is nothing to guard. */
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(3);

    /** Poll interval for new containers while the leader is silent. */
    private static final Duration NEW_CONTAINERS_INTERVAL = Duration.ofMillis(200);
    /** The leader counts as silent after this time without an answer, in milliseconds. */
    private static final long SILENCE_MILLIS = 4_000;
    /** Time for a starting agent to get the leader's first answer, in milliseconds. */
    private static final long FIRST_POLL_MILLIS = 3_000;

    /** Longer than agents need to restart and connect, in milliseconds. */
    private static final long ALONE_MILLIS = 60_000;

    /** A new leader waits longer than this for a node that it has not heard yet, in milliseconds. */
    private static final long UNHEARD_NODE_GRACE_MILLIS = 15_000;

    /** How long an abandoned task stays frozen, in milliseconds. A returning manager is a worker for less time. */
    private static final long ABANDONED_MILLIS = 120_000;

    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(1);
    private static final int MAX_PEERS = 3;

    /** Twice as many heartbeats as a node may miss. */
    private static final int MAX_STUCK_HEARTBEATS = 6;

    /**
     * Saved state, for an agent that starts without a leader or while the engine hangs.
     *
     * @param until the freeze deadline at the last clean shutdown; otherwise 0
     * @param manager whether the last answer came from this host's own engine
     */
    private record Known(
            Set<String> services,
            List<TaskContainer> guarded,
            Map<String, String> groups,
            long until,
            boolean manager) {}

    /** The state of a task that must not run twice. */
    public enum State implements LabelledEnum {
        /** It runs, and would be frozen in time. */
        RUNNING,
        FROZEN,
        /** It runs, and nobody would freeze it. */
        NOT_GUARDED
    }

    /** One task on this host. */
    public record Guarded(String service, State state, Reason reason) {
        public String explanation() {
            return service + ": " + reason.text();
        }
    }

    private final OnceEngine engine;
    private final OnceEngine idleEngine;
    private final Supplier<View> view;
    private final Peers peers;
    private final StateFolder folder;
    private final HostUptime clock;
    private final Freezer freezer;
    private final OncePolicy policy;
    private @Nullable Thread thread;
    private Known saved;
    private List<TaskContainer> running;
    private volatile List<Guarded> status = List.of();
    private volatile Set<String> frozen = Set.of();
    /** Containers found frozen at the last poll. If somebody paused one, the engine reports that by now. */
    private Set<String> frozenAtLastPoll = Set.of();

    /**
     * Containers that could not be frozen at the last poll. Reported only the second time: they may just have ended.
     */
    private Set<String> unfreezable = new HashSet<>();

    /** Whether the leader has answered before. If not, silence does not indicate a partition. */
    private volatile boolean answered;

    /** Whether the last answer came from this host's own engine. */
    private boolean manager;

    /** Whether the leader's last answer listed this node as lost. */
    private boolean nodeLost;

    /** When this worker's connection to a manager last worked; null if it was never found. */
    private @Nullable Long connectedAt;

    /** Whether the engine was a worker at the last poll. */
    private boolean worker;

    /** Since when this worker has known no running agent on a manager; otherwise null. */
    private @Nullable Long aloneSince;

    /** Since when a frozen task has nobody to answer for it although the engine is connected; otherwise null. */
    private @Nullable Long abandonedSince;

    /** Whether the leader's last answer was dropped, because there may be another leader. */
    private volatile boolean leaderDistrusted;

    private volatile boolean closed;

    /**
     * Guards the tasks of this host.
     *
     * @param peers the other agents, which a worker needs
     */
    public OnceKeeper(OnceEngine engine, Supplier<World> world, Peers peers, StateFolder folder) {
        this(
                engine,
                new IdleOnceEngine(engine, world),
                () -> View.of(world.get()),
                peers,
                folder,
                HostUptime.ofThisHost(),
                new CgroupFreezer(folder.pathOf(FILE)));
    }

    /** For simulations, with their own clock and freezer. */
    OnceKeeper(
            OnceEngine engine,
            OnceEngine idleEngine,
            Supplier<View> view,
            Peers peers,
            StateFolder folder,
            HostUptime clock,
            Freezer freezer) {
        this.engine = engine;
        this.idleEngine = idleEngine;
        this.view = view;
        this.peers = peers;
        this.folder = folder;
        this.clock = clock;
        this.freezer = freezer;
        this.saved = Objects.requireNonNullElse(
                folder.loadOrNull(FILE, Known.class), new Known(Set.of(), List.of(), Map.of(), 0, false));
        freezer.remember(saved.groups());
        this.running = saved.guarded();
        this.manager = saved.manager();
        this.answered = manager || !saved.guarded().isEmpty();
        long now = clock.sinceBoot().toMillis();
        this.policy = new OncePolicy(saved.services(), saved.until(), now);
        policy.allowUntil(now + FIRST_POLL_MILLIS);
        // The first poll may take long if the engine hangs.
        freezer.freezeAt(policy.until(), containers(saved.guarded()));
    }

    /** Starts the threads. Call once. */
    public void start() {
        // A platform thread: the transport may pin its carrier for as long as the engine does not answer.
        thread = Thread.ofPlatform()
                .daemon()
                .name("swarm-once")
                .start(() -> repeat(this::poll, () -> isInUse() ? POLL_INTERVAL : IDLE_INTERVAL));
        Thread.ofVirtual()
                .name("swarm-once-new")
                .start(() ->
                        repeat(this::guardNewContainers, () -> isInUse() ? NEW_CONTAINERS_INTERVAL : IDLE_INTERVAL));
    }

    private void save(Known now) {
        if (!now.equals(saved)) {
            saved = now;
            folder.trySave(FILE, now);
        }
    }

    private synchronized boolean isInUse() {
        return !status.isEmpty()
                || !policy.services().isEmpty()
                || !saved.guarded().isEmpty();
    }

    private void repeat(Runnable step, Supplier<Duration> pause) {
        while (!closed) {
            try {
                step.run();
            } catch (RuntimeException e) {
                LOG.error("Swarm: cannot check tasks that must not run twice", e);
            }
            try {
                Thread.sleep(pause.get());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private OnceEngine engine() {
        return isInUse() ? engine : idleEngine;
    }

    /** {@return the tasks here, whose cgroups the freezer then knows; null if the engine does not answer} */
    private @Nullable List<TaskContainer> tasks() {
        List<TaskContainer> seen = engine().tasks();
        if (seen != null) {
            freezer.locate(containers(seen), engine::pid);
        }
        return seen;
    }

    void poll() {
        List<TaskContainer> seen = tasks();
        // An engine that does not answer can't say what has ended.
        running = seen != null ? seen : running.stream().filter(this::exists).toList();
        String node = ownNode();
        if (node.isEmpty()) {
            guardNothing();
            return;
        }
        // A worker's engine takes a second to refuse, so it is asked only once.
        List<Endpoint> managers = worker ? engine().managers() : List.of();
        long askedAt = clock.sinceBoot().toMillis();
        TaskAssignments assignments = managers.isEmpty() ? askLeader(node, watchedServices()) : null;
        if (assignments != null) {
            manager = true;
        } else {
            managers = worker ? managers : engine().managers();
            leaderDistrusted &= managers.isEmpty();
            askedAt = managers.isEmpty() ? askedAt : clock.sinceBoot().toMillis();
            assignments = askOthers(node, managers);
            askedAt =
                    assignments == null || !assignments.isReady() ? askedAt : validFrom(askedAt, assignments, managers);
            manager &= managers.isEmpty();
        }
        worker = !managers.isEmpty();
        if (assignments == null && worker) {
            handleSilence(askedAt, managers);
        }
        save(apply(askedAt, assignments));
    }

    /**
     * Prefers the node id of a once task. The healer's id may be one poll old, and other containers may carry copied labels. A host
     * without tasks asks too, because it may be pulling an image when it is cut off.
     */
    private synchronized String ownNode() {
        return Stream.concat(policy.guarded(running).stream(), running.stream())
                .map(TaskContainer::nodeId)
                .findFirst()
                .orElseGet(() -> view.get().nodeId());
    }

    /**
     * No agent has answered this worker. If there is none to ask, that says nothing about the leader. They may only be restarting, so for a while the
     * engine's connection stands in for their answer.
     */
    private synchronized void handleSilence(long now, List<Endpoint> managers) {
        Long alone = agentsOf(managers).isEmpty() ? Objects.requireNonNullElse(aloneSince, now) : null;
        aloneSince = alone;
        boolean stopped = alone != null && hostsOf(managers).anyMatch(host -> host.left() != null);
        boolean graceOver = alone != null && now - alone >= ALONE_MILLIS;
        boolean connected = alone != null && (isInUse() || answered) && engine.isConnected(managers);
        // The only manager may be rebooting. That ends the connection, but moves no task.
        if (peers.hosts().off() || (stopped && (managers.size() == 1 || (graceOver && connected)))) {
            answered = false;
        }
        boolean abandoned = !answered && !frozen.isEmpty();
        if (answered && connected && !graceOver) {
            policy.allowUntil(now + FIRST_POLL_MILLIS);
        }
        Long since = abandoned && connected ? Objects.requireNonNullElse(abandonedSince, now) : null;
        abandonedSince = since;
        if (since != null && now - since >= ABANDONED_MILLIS) {
            // It may run elsewhere, so it can't resume. Swarm starts it again if it is still wanted.
            LOG.warn("Swarm: a frozen task is killed, because no agent can tell whether it may resume");
            frozen.forEach(freezer::kill);
            abandonedSince = null;
        }
    }

    /** {@return the leader's answer, unless another leader may start the same tasks} Workers get no answer then either. */
    private @Nullable TaskAssignments askLeader(String node, Set<String> serviceIds) {
        TaskAssignments assignments = engine().ask(node, serviceIds);
        boolean distrusted = assignments != null && view.get().hasRival();
        leaderDistrusted = distrusted;
        return distrusted ? null : assignments;
    }

    /**
     * {@return the time from which the answer "ready" counts} A worker stays ready until it has missed three heartbeats.
     * So while its connection is stuck, the answer counts from when the connection last worked. If the worker is still
     * ready much later, its heartbeats take a path that this agent does not see, such as a forwarded port.
     */
    private long validFrom(long askedAt, TaskAssignments assignments, List<Endpoint> managers) {
        if ((isInUse() || !assignments.services().isEmpty()) && engine.isConnected(managers)) {
            connectedAt = askedAt;
        }
        return connectedAt == null || askedAt - connectedAt > MAX_STUCK_HEARTBEATS * assignments.heartbeatMillis()
                ? askedAt
                : connectedAt;
    }

    /** {@return the services of the tasks that an answer may kill or resume} The label may be only on a container, or gone by now. */
    private synchronized Set<String> watchedServices() {
        return Stream.concat(
                        policy.guarded(running).stream(),
                        running.stream().filter(task -> frozenAtLastPoll.contains(task.container())))
                .map(TaskContainer::serviceId)
                .collect(Collectors.toSet());
    }

    private synchronized boolean exists(TaskContainer task) {
        return freezer.exists(task.container());
    }

    private synchronized void guardNothing() {
        status = List.of();
        frozen = Set.of();
        freezer.freezeAt(0, List.of());
    }

    /** The engine starts assigned tasks even without a leader. {@link #poll} is too slow then: it waits seconds for an answer. */
    void guardNewContainers() {
        List<TaskContainer> seen =
                isCutOff() && isInUse() && !view.get().nodeId().isEmpty() ? tasks() : null;
        synchronized (this) {
            if (seen != null && isCutOff() && !closed) {
                freezer.freezeAt(policy.deadline(seen), containers(policy.guarded(seen)));
            }
        }
    }

    /** {@return whether the leader is silent, or lists this node as lost} */
    private synchronized boolean isCutOff() {
        return answered && (nodeLost || clock.sinceBoot().toMillis() - policy.lastAnsweredAt() >= SILENCE_MILLIS);
    }

    private synchronized Known apply(long askedAt, @Nullable TaskAssignments assignments) {
        if (assignments != null) {
            if (!answered) {
                // The old deadline has passed while nobody guarded. An answer "ready" or "down" replaces this one.
                policy.allowUntil(askedAt + UNHEARD_NODE_GRACE_MILLIS);
            }
            answered = true;
            nodeLost = assignments.isLost();
            aloneSince = null;
            abandonedSince = null;
        }
        OncePolicy.Step step = policy.next(
                askedAt, assignments, running, task -> !task.paused() && frozenAtLastPoll.contains(task.container()));
        List<TaskContainer> guarded = answered ? step.guarded() : List.of();
        freezer.freezeAt(step.until(), containers(guarded));
        if (assignments != null && assignments.isReady() && !guarded.isEmpty()) {
            freezer.cancelEarlierAgent();
        }
        for (TaskContainer task : step.end()) {
            if (!freezer.exists(task.container())) {
                // An engine that hangs still lists it.
                continue;
            }
            LOG.warn(
                    "Swarm: {} runs in another task, or is not wanted any more: the old task is killed",
                    task.service());
            freezer.kill(task.container());
        }
        for (TaskContainer task : step.thaw()) {
            if (clock.sinceBoot().toMillis() >= step.until()) {
                // This host stalled, and the leader's answer has expired.
                break;
            }
            LOG.info("Swarm: {} resumes: the leader still wants its task here", task.service());
            freezer.thaw(task.container());
        }
        frozenAtLastPoll = ids(running, task -> !task.paused() && freezer.isFrozen(task.container()));
        frozen = ids(step.guarded(), task -> frozenAtLastPoll.contains(task.container()));
        Set<String> unfreezableNow = ids(step.guarded(), task -> !freezer.canFreeze(task.container()));
        unfreezable.retainAll(unfreezableNow);
        updateStatus(step.guarded().stream().map(this::describe).toList());
        unfreezable = unfreezableNow;
        return new Known(policy.services(), guarded, freezer.groups(containers(guarded)), 0, manager);
    }

    private static List<String> containers(List<TaskContainer> tasks) {
        return tasks.stream().map(TaskContainer::container).toList();
    }

    private static Set<String> ids(List<TaskContainer> tasks, Predicate<TaskContainer> wanted) {
        return tasks.stream().filter(wanted).map(TaskContainer::container).collect(Collectors.toSet());
    }

    private Guarded describe(TaskContainer task) {
        boolean isFrozen = frozen.contains(task.container());
        Reason reason = isFrozen
                ? (leaderDistrusted ? Reason.ONCE_WITNESS_LOST : Reason.ONCE_CUT_OFF)
                : !answered
                        ? Reason.ONCE_NOBODY_TO_ASK
                        : unfreezable.contains(task.container()) ? Reason.ONCE_NOT_PERMITTED : Reason.AS_IT_SHOULD_BE;
        State state = isFrozen ? State.FROZEN : reason == Reason.AS_IT_SHOULD_BE ? State.RUNNING : State.NOT_GUARDED;
        return new Guarded(task.service(), state, reason);
    }

    private void updateStatus(List<Guarded> now) {
        List<Guarded> changed = new ArrayList<>(now);
        changed.removeAll(status);
        for (Guarded task : changed) {
            if (task.state() != State.RUNNING) {
                LOG.warn(
                        "Swarm, once: {}: {} [{}]",
                        task.state().label(),
                        task.explanation(),
                        task.reason().label());
            }
        }
        status = now;
    }

    /**
     * A worker's engine can't ask the leader, but the agents on managers can. Nobody else is asked: a lie would stop a
     * task without need, or let two of them run.
     */
    private @Nullable TaskAssignments askOthers(String node, List<Endpoint> managers) {
        List<String> agents = agentsOf(managers).stream()
                .filter(AgentReport::seesLeader)
                .map(AgentReport::agent)
                .limit(MAX_PEERS)
                .toList();
        TaskAssignments other = null;
        for (String agent : agents) {
            PeerReply reply = peers.ask(agent, new PeerRequest.Word(node, watchedServices()), PEER_TIMEOUT);
            if (reply instanceof PeerReply.Refused refused
                    && refused.reason().equals(Reason.ONCE_WITNESS_LOST.label())) {
                leaderDistrusted = true;
            } else if (reply instanceof PeerReply.Word(TaskAssignments assignments)) {
                // If the Swarm has forked, prefer the copy in which this node is ready.
                if (assignments.isReady()) {
                    return assignments;
                }
                other = other == null ? assignments : other;
            }
        }
        return other;
    }

    /** {@return the agents on these managers that were ever heard and not stopped on purpose, the latest first} */
    private List<AgentReport> agentsOf(List<Endpoint> managers) {
        return hostsOf(managers)
                .filter(host -> host.left() == null)
                .sorted(Comparator.comparing(Hosts.Host::heard).reversed())
                .map(Hosts.Host::report)
                .toList();
    }

    private Stream<Hosts.Host> hostsOf(List<Endpoint> managers) {
        Hosts hosts = peers.hosts();
        return managers.stream().map(hosts::agentAt).distinct().flatMap(agent -> hosts.named(agent).stream());
    }

    @Override
    public PeerReply answer(String from, PeerRequest request) {
        TaskAssignments assignments = request instanceof PeerRequest.Word(String nodeId, Set<String> serviceIds)
                ? askLeader(nodeId, serviceIds)
                : null;
        return assignments != null
                ? new PeerReply.Word(assignments)
                : PeerReply.refused(leaderDistrusted ? Reason.ONCE_WITNESS_LOST : Reason.NO_LEADER, "");
    }

    /** {@return the tasks here that must not run twice} */
    public List<Guarded> status() {
        return status;
    }

    public boolean isFrozen(String container) {
        return frozen.contains(container);
    }

    /** Stops guarding, so that a clean shutdown stops no service. Frozen tasks stay frozen. */
    @Override
    public void close() {
        closed = true;
        Thread poller = thread;
        if (poller != null) {
            poller.interrupt();
            try {
                poller.join(Duration.ofSeconds(4));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        synchronized (this) {
            freezer.close();
        }
        if (!saved.guarded().isEmpty()) {
            save(new Known(saved.services(), saved.guarded(), saved.groups(), policy.until(), manager));
        }
        if (!status.isEmpty()) {
            LOG.warn("Swarm: nobody guards the tasks that must not run twice until the agent is back");
        }
    }

    /** Freezes containers by id. */
    interface Freezer extends AutoCloseable {

        /** Finds the cgroups of new containers, by their processes. Only this method may be called beside others. */
        default void locate(List<String> containers, Function<String, OptionalLong> pids) {}

        /** {@return their cgroups} An agent that starts while the engine hangs must {@link #remember} them. */
        default Map<String, String> groups(List<String> containers) {
            return Map.of();
        }

        default void remember(Map<String, String> groups) {}

        /** {@return whether this process may freeze a container; usually not if it runs in one} */
        boolean canFreeze(String container);

        default boolean exists(String container) {
            return true;
        }

        /** {@return whether the container is frozen or freezing} */
        boolean isFrozen(String container);

        /**
         * Freezes containers at the given time, even if this process dies. Each call replaces the one before.
         *
         * @param millis since the host booted; at once if that has passed
         */
        void freezeAt(long millis, List<String> containers);

        /** Cancels the freeze that an agent left pending when it crashed. */
        default void cancelEarlierAgent() {}

        /** Resumes the container. */
        void thaw(String container);

        /** Kills a container, frozen or not. It runs no more code, not even signal handlers. */
        void kill(String container);

        /** Cancels pending freezes. Frozen containers stay frozen. */
        @Override
        void close();
    }

    /** What it needs of the world. */
    record View(String nodeId, boolean hasRival) {
        static View of(World world) {
            return new View(world.nodeId(), Partition.hasRival(world));
        }
    }
}
