package dev.holdfast.agent.failover.notify;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Runs the user's notify scripts (hooks) when a VRRP instance or sync group changes state. Each instance and
 * group has its own {@link HookQueue}, so {@link #onTransition} never blocks and may be called on the VRRP event
 * loop.
 */
public final class NotifyHooks {
    /** How many hooks of an instance may wait or run. */
    public static final int MAX_HOOKS = 64;

    private final int capacity;
    private final BooleanSupplier mayForce;
    private final HookCounters counters = new HookCounters();
    private final Map<String, HookQueue> queues = new ConcurrentHashMap<>();
    private volatile Map<String, NotifyConfig> hooks = Map.of();

    /**
     * Creates a runner without any hooks.
     *
     * @param mayForce supplies whether hooks that run {@code docker swarm init --force-new-cluster} are allowed
     */
    public NotifyHooks(BooleanSupplier mayForce) {
        this(MAX_HOOKS, mayForce);
    }

    NotifyHooks(int capacity, BooleanSupplier mayForce) {
        this.mayForce = mayForce;
        this.capacity = capacity;
    }

    /**
     * Replaces all hooks. Does not affect hooks that are already running or waiting.
     *
     * @param bySubject the hooks, keyed by {@link NotifyEvent#subject}
     */
    public void replaceHooks(Map<String, NotifyConfig> bySubject) {
        hooks = Map.copyOf(bySubject);
    }

    /**
     * Sets the hooks of the given subjects and keeps all others. Used while a reload stops old instances and starts new
     * ones.
     */
    public void addHooks(Map<String, NotifyConfig> bySubject) {
        Map<String, NotifyConfig> merged = new HashMap<>(hooks);
        merged.putAll(bySubject);
        hooks = Map.copyOf(merged);
    }

    /** Returns the hooks of all instances and sync groups, keyed by {@link NotifyEvent#subject}. */
    public static Map<String, NotifyConfig> bySubject(HoldfastConfig config) {
        Map<String, NotifyConfig> hooksBySubject = new HashMap<>();
        config.vrrp().instances().forEach(instance -> hooksBySubject.put(instance.name(), instance.hooks()));
        config.vrrp()
                .groups()
                .forEach(group -> hooksBySubject.put(NotifyEvent.groupSubject(group.name()), group.hooks()));
        return hooksBySubject;
    }

    /** Queues the configured hooks for this transition. */
    public void onTransition(NotifyEvent event) {
        NotifyConfig config = hooks.getOrDefault(event.subject(), NotifyConfig.EMPTY);
        // As in keepalived, hooks for a specific state get no extra arguments, so they can be any program.
        enqueue(event, hooksForState(config, event.state()), List.of(), config.maxWait());
        enqueue(event, config.any(), event.arguments(), config.maxWait());
    }

    /**
     * Queues the hooks for the end of a split-brain, in which a competing MASTER has stepped down. The regular MASTER
     * hooks are not run again, because nothing that they have set up on this host was lost.
     */
    public void onRivalGone(NotifyEvent event) {
        NotifyConfig config = hooks.getOrDefault(event.subject(), NotifyConfig.EMPTY);
        enqueue(event, config.rivalGone(), List.of(), config.maxWait());
    }

    private void enqueue(NotifyEvent event, List<Hook> hooksToRun, List<String> arguments, Duration maxWait) {
        if (!hooksToRun.isEmpty()) {
            queues.computeIfAbsent(event.subject(), name -> new HookQueue(name, capacity, counters, mayForce))
                    .add(event, hooksToRun, arguments, maxWait);
        }
    }

    private static List<Hook> hooksForState(NotifyConfig config, NotifyEvent.State state) {
        return switch (state) {
            case MASTER -> config.master();
            case BACKUP -> config.backup();
            case FAULT -> config.fault();
            case STOP -> config.stop();
        };
    }

    /** Returns the hook results since the agent started. */
    public HookCounters.Totals totals() {
        return counters.totals(hooks);
    }

    /**
     * Stops accepting hooks, runs the queued ones, and kills those that do not end in time.
     *
     * @param timeout the total time limit for all hooks
     */
    public void close(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        List<HookQueue> openQueues = new ArrayList<>(queues.values());
        openQueues.forEach(HookQueue::close);
        for (HookQueue queue : openQueues) {
            queue.awaitTermination(deadline - System.nanoTime());
        }
    }
}
