package dev.holdfast.swarm.once;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.once.OnceKeeper.Freezer;
import dev.holdfast.swarm.peer.NoPeers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Two hosts, a service with one task, and the managers that lead them, on a virtual clock of milliseconds. What swarmkit leaves to chance falls
 * badly: no delay before a restart, tasks that start at once and take ten seconds to stop, nodes that are long in registering anew.
 */
final class OnceWorld {
    private static final long START = 1_000_000;
    private static final long TICK = 50;
    private static final long HEARTBEAT = 5_000;
    private static final long RESTART_DELAY = 5_000;
    private static final String SERVICE = "service";

    /** What can befall a host. */
    enum Fault {
        /** Its cable is out. */
        CUT,
        /** Everything on it stands still, but its clock. */
        PAUSED,
        /** The clock stands still too, as that of a virtual machine may. */
        PAUSED_WITH_CLOCK,
        /** The agent is killed and comes back. */
        AGENT_KILLED,
        /** The agent is stopped in order and comes back, as for an upgrade. */
        AGENT_UPGRADED,
        /** The agent alone stands still. */
        AGENT_HANGS,
        /** The engine answers nothing and sends no heartbeats; its containers run on. */
        ENGINE_HANGS,
        /** The leader is cut off together with this host, and the others elect a new one. */
        WITH_OLD_LEADER,
        /** The leader dies, and the others elect a new one. */
        LEADER_DIES
    }

    /** A fault that a host has from a time on, for a time, milliseconds. */
    record Event(long at, Fault fault, int host, long millis) {}

    private enum Node {
        READY,
        UNKNOWN,
        DOWN
    }

    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private static final class Task {
        final String id;
        final int host;
        boolean wanted = true;
        boolean ended;
        boolean frozen;
        boolean met;
        long endsAt = Long.MAX_VALUE;

        Task(String id, int host) {
            this.id = id;
            this.host = host;
        }
    }

    private final Random random;
    private final boolean guarded;
    private final Deque<Event> events;
    private final List<Task> tasks = new ArrayList<>();
    private final List<Host> hosts;
    private long now = START;
    private long leaderFrom;
    private long startsAt;
    private long twice;

    /**
     * @param events in their order; also in the middle of what an agent does
     * @param guarded whether there are agents at all
     */
    OnceWorld(long seed, List<Event> events, boolean guarded) {
        this.random = new Random(seed);
        this.events = new ArrayDeque<>(events);
        this.guarded = guarded;
        this.hosts = List.of(new Host(0), new Host(1));
        tasks.add(new Task("first", 0));
    }

    private void happen(Event event) {
        Host hit = hosts.get(event.host());
        hit.until.put(event.fault(), now + event.millis());
        switch (event.fault()) {
            case AGENT_KILLED -> hit.loseAgent(1_000 + random.nextInt(10_000), false);
            case AGENT_UPGRADED -> hit.loseAgent(1_000 + random.nextInt(2_000), true);
            case LEADER_DIES -> leaderFrom = now + 10_000 + random.nextInt(10_000);
            case WITH_OLD_LEADER -> {
                leaderFrom = now + 10_000 + random.nextInt(10_000);
                hit.oldLeaderUntil = now + 10_000 + random.nextInt(10_000);
                hit.oldWord = hit.word();
            }
            default -> {}
        }
    }

    void run(long millis) {
        for (long end = now + millis; now < end; ) {
            tick();
        }
    }

    /** {@return for how long two tasks ran at once that were guarded} */
    long twice() {
        return twice;
    }

    /** {@return how many tasks do their work} */
    long working() {
        return working(_ -> true);
    }

    private long working(Predicate<Task> which) {
        long working = 0;
        for (Task task : tasks) {
            working += !task.ended && !task.frozen && !hosts.get(task.host).sleeps() && which.test(task) ? 1 : 0;
        }
        return working;
    }

    private void tick() {
        now += TICK;
        while (!events.isEmpty() && now >= START + events.getFirst().at()) {
            happen(events.removeFirst());
        }
        hosts.forEach(Host::live);
        lead();
        // One that started while there was no agent is nobody's to guard until an agent has met it.
        if (working(task -> task.wanted
                        || !guarded
                        || (task.met && hosts.get(task.host).isGuarded()))
                > 1) {
            twice += TICK;
        }
        hosts.forEach(Host::poll);
    }

    private void lead() {
        if (now < leaderFrom) {
            return;
        }
        if (leaderFrom != 0) {
            leaderFrom = 0;
            for (Host host : hosts) {
                if (host.node == Node.READY) {
                    host.node = Node.UNKNOWN;
                    host.registersAt = 0;
                    host.lostAt = now + 27_000;
                }
            }
        }
        for (Host host : hosts) {
            if (host.node != Node.DOWN && now >= host.lostAt) {
                host.node = Node.DOWN;
                startsAt = now + RESTART_DELAY;
                tasks.stream().filter(task -> task.host == host.number).forEach(task -> task.wanted = false);
            }
        }
        if (now >= startsAt && tasks.stream().noneMatch(task -> task.wanted && !task.ended)) {
            hosts.stream()
                    .filter(host -> host.node == Node.READY && host.reachesLeader())
                    .findAny()
                    .ifPresent(host -> tasks.add(new Task("task" + tasks.size(), host.number)));
        }
    }

    /** A host with its engine and its agent, and what the leader thinks of it. */
    private final class Host implements OnceEngine {
        final int number;
        final StateFolder folder = new MemoryFiles();
        final Map<Fault, Long> until = new EnumMap<>(Fault.class);
        final List<FakeFreezer> guards = new ArrayList<>();
        Node node = Node.READY;
        long lostAt = now + 3 * HEARTBEAT;
        long beatsAt = now;
        long registersAt;
        boolean inSession = true;
        long oldLeaderUntil;

        @Nullable
        TaskAssignments oldWord;

        long clock = now;
        long looksAt = now;
        int agents;

        /** An agent that ends in order must stop no task, so that nobody guards until the next one has had 3 s to ask the leader. */
        long guardedFrom;

        boolean looking;

        @Nullable
        OnceKeeper agent;

        Host(int number) {
            this.number = number;
        }

        boolean has(Fault fault) {
            return now < until.getOrDefault(fault, 0L);
        }

        boolean sleeps() {
            return has(Fault.PAUSED) || has(Fault.PAUSED_WITH_CLOCK);
        }

        boolean reachesLeader() {
            return !sleeps()
                    && !has(Fault.CUT)
                    && !has(Fault.WITH_OLD_LEADER)
                    && !has(Fault.ENGINE_HANGS)
                    && now >= leaderFrom;
        }

        boolean isGuarded() {
            // It can't know that it slept; without a network it takes its time for a word that is a second old. And one
            // agent here waits
            // for the other one's questions.
            boolean clockStood = now - until.getOrDefault(Fault.PAUSED_WITH_CLOCK, 0L) < 15_000;
            return !clockStood && now >= guardedFrom;
        }

        void live() {
            clock += has(Fault.PAUSED_WITH_CLOCK) ? 0 : TICK;
            if (sleeps()) {
                return;
            }
            guards.forEach(FakeFreezer::act);
            for (Task task : tasks) {
                task.ended |= task.host == number && now >= task.endsAt;
            }
            if (!reachesLeader()) {
                registersAt = 0;
                // A heartbeat that nobody answers for this long ends the session.
                inSession &= now < beatsAt + HEARTBEAT;
                return;
            }
            if (node != Node.READY || !inSession) {
                if (registersAt == 0) {
                    registersAt = now + random.nextInt(8_000);
                }
                if (now < registersAt) {
                    return;
                }
                node = Node.READY;
                inSession = true;
                beatsAt = now;
            }
            if (now >= beatsAt) {
                long period = HEARTBEAT - 500 + random.nextInt(1_000);
                beatsAt = now + period;
                lostAt = now + 3 * period;
            }
            for (Task task : tasks) {
                if (task.host == number && !task.wanted && task.endsAt == Long.MAX_VALUE) {
                    task.endsAt = now + 10_000;
                }
            }
        }

        void poll() {
            if (!guarded || looking || sleeps() || has(Fault.AGENT_HANGS) || now < looksAt) {
                return;
            }
            if (agent == null) {
                FakeFreezer freezer = new FakeFreezer();
                guards.add(freezer);
                agent = new OnceKeeper(
                        this,
                        this,
                        () -> new OnceKeeper.View("", false),
                        NoPeers.NONE,
                        folder,
                        () -> Duration.ofMillis(clock),
                        freezer);
                guardedFrom = Math.min(guardedFrom, now + 3_000 + TICK);
            }
            looking = true;
            try {
                agent.poll();
                looksAt = now + 1_000;
            } catch (Killed e) {
                // The next one begins at looksAt.
            } finally {
                looking = false;
            }
        }

        void loseAgent(long millis, boolean inOrder) {
            if (sleeps()) {
                return;
            }
            if (agent != null && inOrder) {
                agent.close();
                guardedFrom = Long.MAX_VALUE;
            }
            agent = null;
            agents++;
            looksAt = now + millis;
        }

        /** The agent waits while the world goes on, and may be killed meanwhile. */
        private void pass(long millis) {
            int before = agents;
            long end = now + millis;
            while (agents == before && (now < end || sleeps() || has(Fault.AGENT_HANGS))) {
                tick();
            }
            if (agents != before) {
                throw new Killed();
            }
        }

        @Override
        public @Nullable List<TaskContainer> tasks() {
            if (has(Fault.ENGINE_HANGS)) {
                pass(3_000);
                return null;
            }
            return tasks.stream()
                    .filter(task -> task.host == number && !task.ended)
                    .map(task -> new TaskContainer(task.id, task.id, SERVICE, SERVICE, "node", false, false, false))
                    .toList();
        }

        @Override
        public @Nullable TaskAssignments ask(String nodeId, Set<String> serviceIds) {
            boolean deposed = has(Fault.WITH_OLD_LEADER) && now < oldLeaderUntil;
            if (!deposed && !reachesLeader()) {
                pass(3_000);
                return null;
            }
            pass(random.nextInt(300));
            TaskAssignments word = deposed ? oldWord : word();
            pass(random.nextInt(300));
            return deposed || reachesLeader() ? word : null;
        }

        private TaskAssignments word() {
            boolean replaced = tasks.stream().anyMatch(task -> task.wanted && !task.ended);
            return new TaskAssignments(
                    node.name().toLowerCase(Locale.ROOT),
                    ids(task -> task.wanted),
                    ids(task -> !task.wanted && replaced),
                    tasks.stream()
                            .filter(task -> !task.wanted && !replaced && task.host == number)
                            .collect(Collectors.toMap(task -> task.id, _ -> RESTART_DELAY)),
                    Map.of(SERVICE, SERVICE),
                    HEARTBEAT);
        }

        private List<String> ids(Predicate<Task> which) {
            return tasks.stream().filter(which).map(task -> task.id).toList();
        }

        @Override
        public List<Endpoint> managers() {
            return List.of();
        }

        /** Its guard lives on when the agent is killed. */
        private final class FakeFreezer implements Freezer {
            private long at;
            private Set<String> containers = Set.of();

            void act() {
                if (clock >= at && !containers.isEmpty()) {
                    set(containers, true);
                    containers = Set.of();
                }
            }

            private void set(Set<String> which, boolean frozen) {
                tasks.stream().filter(task -> which.contains(task.id)).forEach(task -> task.frozen = frozen);
            }

            @Override
            public boolean canFreeze(String container) {
                return true;
            }

            @Override
            public boolean isFrozen(String container) {
                return tasks.stream().anyMatch(task -> task.frozen && task.id.equals(container));
            }

            @Override
            public void freezeAt(long millis, List<String> wanted) {
                at = millis;
                containers = Set.copyOf(wanted);
                tasks.stream().filter(task -> containers.contains(task.id)).forEach(task -> task.met = true);
            }

            @Override
            public void thaw(String container) {
                set(Set.of(container), false);
            }

            @Override
            public void kill(String container) {
                tasks.stream().filter(task -> task.id.equals(container)).forEach(task -> task.ended = true);
            }

            @Override
            public void close() {
                containers = Set.of();
            }
        }
    }
}
