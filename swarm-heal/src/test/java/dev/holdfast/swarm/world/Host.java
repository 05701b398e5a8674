package dev.holdfast.swarm.world;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Random;

/** A host with its engine, and all that an agent on it can learn and do. Whatever takes time there lets the others act meanwhile. */
public final class Host {

    /** What the engine says of the Swarm. */
    public enum Says {
        /** Nothing: it is not there. */
        DOWN,
        /** It is no manager, or was thrown out. */
        WORKER,
        /** There was no answer in time: an election may be running. */
        UNKNOWN,
        /** There is no leader, in so many words. */
        NO_LEADER,
        /** There is one. */
        LEADER
    }

    /**
     * One answer.
     *
     * @param booting whether it has seen no leader since it started
     * @param managers the members of raft as this engine last knew them, as bits
     * @param leader 0 without one
     * @param ready the nodes that the leader hears, as bits
     * @param index grows with each change of a node
     */
    public record View(Says says, boolean booting, int managers, int leader, int ready, long index) {}

    /** What the engine answers to a force. */
    public enum Forced {
        /** 200. */
        DONE,
        /** 503, whatever it has done. */
        UNAVAILABLE,
        /** There is no engine. */
        DOWN
    }

    private static final long ERROR_AFTER = 10;

    /** Number, from 1 on. */
    public final int id;

    final World world;
    final Random random;

    // ---- the agent

    /** The agent's process; another one after each start. */
    AgentProcess process;

    boolean master;
    /** For each address since when no better host was heard for it. */
    final long[] heardAt;

    int holds;

    /** What runs until it is killed. */
    static final class AgentProcess extends Timeline.Owner {
        Agent agent;
        /** Who runs the present round. */
        Thread thread;

        boolean busy;
        boolean again;
        long round;
    }

    // ---- the engine

    private boolean powered = true;
    private boolean engineOn = true;
    private Timeline.Owner engine = new Timeline.Owner();
    private boolean slowDisk;
    private boolean slowEngine;
    private boolean agentOn = true;
    private long pausedUntil;
    private long bootedAt = -Duration.ofDays(9).toMillis();

    Branch branch;
    boolean forcing;

    /** How many forces in a row the engine has let fail. */
    int failedForces;

    boolean evicted;
    long leavesAt;
    long joinsAt;
    private boolean booting;
    private long leaderSeenAt;
    private long errorAfter = ERROR_AFTER;
    private int known;
    private int ready;
    private long index;

    // ---- the clocks

    private final long origin;
    private final int drift;
    private final long wallOffset;
    private long wallJump;
    /** For how long the clock stood still. */
    private long lost;

    /**
     * Until when the agent's code has lived. It may be ahead of the world: it waits for its disk while it holds locks that others need, so
     * that it must not make way there, and does it before it next does anything that the others can notice.
     */
    private long lived;

    /** When the slowest of the tasks ends that run beside the agent's code, 0 if none runs. */
    private long besideUntil;

    Host(World world, int id, Branch branch, Random random) {
        this.world = world;
        this.id = id;
        this.branch = branch;
        this.random = random;
        this.known = branch.members;
        this.heardAt = new long[world.scenario.addresses().size()];
        // Near the end of the range, so that many worlds cross the overflow.
        this.origin = Long.MAX_VALUE - random.nextLong(3_000_000_000_000L);
        this.drift = random.nextInt(401) - 200;
        this.wallOffset = random.nextLong(7_200_000) - 3_600_000;
    }

    boolean isManager() {
        return id <= world.scenario.managers();
    }

    /** {@return whether the engine runs} */
    boolean runs() {
        return engineOn && !isPaused();
    }

    boolean isPaused() {
        return world.time.now() < pausedUntil;
    }

    /** {@return whether the agent runs} */
    boolean isAttended() {
        return process != null && !isPaused();
    }

    /** {@return whether the manager's port is open} */
    boolean listens() {
        return isManager() && runs() && !forcing && !evicted;
    }

    /** {@return for how long its clock has run, milliseconds} */
    long ownMillis() {
        return world.time.now() - lost;
    }

    /** Makes it what these faults leave of it. */
    void set(Iterable<Fault> faults) {
        boolean power = true;
        boolean engineWanted = true;
        boolean agentWanted = true;
        slowDisk = false;
        slowEngine = false;
        wallJump = 0;
        for (Fault fault : faults) {
            if (fault.host() != id) {
                continue;
            }
            switch (fault.kind()) {
                case POWER -> power = false;
                case ENGINE -> engineWanted = false;
                case AGENT -> agentWanted = false;
                case SLOW_DISK -> slowDisk = true;
                case SLOW_ENGINE -> slowEngine = true;
                case CLOCK -> wallJump += fault.other() * 3_600_000L;
                default -> {}
            }
        }
        long now = world.time.now();
        if (!power) {
            pausedUntil = 0;
        } else if (!powered) {
            bootedAt = now;
        }
        powered = power;
        setEngine(power && engineWanted, now);
        setAgent(power && agentWanted);
    }

    private void setEngine(boolean on, long now) {
        if (on == engineOn) {
            return;
        }
        engineOn = on;
        engine.end();
        engine = new Timeline.Owner();
        forcing = false;
        if (on) {
            booting = true;
            leaderSeenAt = now;
        }
    }

    private void setAgent(boolean on) {
        if (on == agentOn && process != null == on) {
            return;
        }
        agentOn = on;
        if (process != null) {
            process.end();
            process = null;
        }
        master = false;
        holds = 0;
        if (on) {
            Arrays.fill(heardAt, world.time.now());
            lived = 0;
            besideUntil = 0;
            AgentProcess started = new AgentProcess();
            process = started;
            world.time.at(world.time.now(), started, () -> {
                started.agent = world.starter.start(this);
                schedule(started, random.nextInt(1000));
            });
        }
    }

    /** Stands still for so long. */
    void pause(long millis, boolean clockToo) {
        if (!powered) {
            return;
        }
        long until = world.time.now() + millis;
        if (clockToo) {
            lost += Math.max(0, until - Math.max(pausedUntil, world.time.now()));
        }
        pausedUntil = Math.max(pausedUntil, until);
        engine.pause(until);
        if (process != null) {
            process.pause(until);
        }
    }

    // ---- rounds of the agent

    private void schedule(AgentProcess of, long delay) {
        long round = ++of.round;
        world.time.at(Math.max(world.time.now(), lived) + delay, of, () -> {
            if (round == of.round) {
                of.busy = true;
                of.thread = Thread.currentThread();
                of.again = false;
                long pause = of.agent.step();
                joinTasks();
                of.busy = false;
                schedule(of, of.again ? 0 : (pause + 999_999) / 1_000_000);
            }
        });
    }

    void setMaster(boolean is) {
        if (master == is || process == null || process.agent == null) {
            return;
        }
        master = is;
        world.tell(this, is ? "is MASTER" : "is not MASTER");
        process.agent.master(is);
        if (process.busy) {
            process.again = true;
        } else {
            schedule(process, 0);
        }
    }

    // ---- what the agent can learn and do

    /** {@return the clock of this host, nanoseconds from anywhere} */
    public long nanos() {
        joinTasks();
        long millis = Math.max(world.time.now(), lived) - lost;
        return origin + millis * 1_000_000 + millis * drift;
    }

    /** {@return the wall clock, which differs from the others' and may jump} */
    public Instant wall() {
        return Instant.ofEpochMilli(1_800_000_000_000L + world.time.now() + wallOffset + wallJump);
    }

    /** {@return the time since it booted} */
    public Duration uptime() {
        return Duration.ofMillis(world.time.now() - bootedAt);
    }

    /** Waits. */
    public void sleep(long nanos) {
        pass(nanos / 1_000_000);
    }

    /** Waits until something written is on the disk. */
    public void sync() {
        long takes = slowDisk ? random.nextInt(4000) : 2 + random.nextInt(20);
        if (world.aside >= 0) {
            world.aside += takes;
        } else {
            joinTasks();
            lived = Math.max(world.time.now(), lived) + takes;
        }
    }

    private void pass(long millis) {
        if (world.aside >= 0) {
            world.aside += millis;
        } else {
            if (process == null || !Thread.currentThread().equals(process.thread)) {
                // What is left of a killed agent does not go on as its successor.
                throw new Timeline.Killed();
            }
            joinTasks();
            world.time.pass(Math.max(0, lived - world.time.now()) + millis, process);
        }
    }

    /** Runs this beside other such tasks: the agent waits for the slowest of them. */
    public void aside(Runnable task) {
        long before = world.aside;
        if (before < 0 && besideUntil == 0) {
            pass(0);
        }
        world.aside = 0;
        try {
            task.run();
        } finally {
            if (before < 0) {
                besideUntil = Math.max(besideUntil, world.time.now() + world.aside);
                world.aside = -1;
            } else {
                world.aside += before;
            }
        }
    }

    private void joinTasks() {
        if (world.aside < 0) {
            lived = Math.max(lived, besideUntil);
            besideUntil = 0;
        }
    }

    /** Asks the engine for its part in the Swarm. */
    public View poll() {
        pass(slowEngine ? random.nextInt(8000) : 2 + random.nextInt(30));
        for (int second = 0; runs(); second++) {
            if (!isManager() || evicted || forcing) {
                return view(forcing ? Says.UNKNOWN : Says.WORKER);
            }
            if (leader() != 0) {
                see(world.time.now());
                return view(Says.LEADER);
            }
            // A question that has been asked before waits for its answer.
            if (second == 0 && world.time.now() - leaderSeenAt >= errorAfter) {
                return view(Says.NO_LEADER);
            }
            if (second == 20) {
                return view(Says.UNKNOWN);
            }
            pass(1000);
        }
        return view(Says.DOWN);
    }

    private View view(Says says) {
        return new View(says, booting, known, says == Says.LEADER ? leader() : 0, ready, index);
    }

    /** {@return the leader that this engine has, as far as it knows; 0 if none} */
    int leader() {
        if (!listens()) {
            return 0;
        }
        if (isLinked(branch.leader)) {
            return branch.leader;
        }
        return world.time.now() < branch.deposedUntil && isLinked(branch.deposed) ? branch.deposed : 0;
    }

    private boolean isLinked(int other) {
        return other != 0
                && world.host(other).listens()
                && world.host(other).branch == branch
                && world.networks.linked(world.scenario.swarm(), id, other);
    }

    /** The engine learns from its leader. */
    void see(long now) {
        if (leader() != 0) {
            leaderSeenAt = now;
            errorAfter = world.raft.between(10, 21);
            booting = false;
            known = branch.members;
            ready = branch.ready;
            index = branch.index;
        }
    }

    int known() {
        return known;
    }

    /** Has the engine forced to be the only manager of its cluster. */
    public Forced force() {
        pass(0);
        world.judge.force(this);
        world.forces++;
        if (!runs()) {
            return Forced.DOWN;
        }
        forcing = true;
        long takes = slowEngine ? world.raft.between(10, 40) : 500 + random.nextInt(8500);
        boolean works = random.nextInt(10) > 0;
        // It goes on whether or not anybody waits for the answer.
        world.time.at(world.time.now() + takes * (1 + random.nextInt(9)) / 10, engine, () -> {
            forcing = false;
            if (works) {
                branch = new Branch(branch, id, Bits.of(id), world.time.now());
                branch.leader = id;
                evicted = false;
                leavesAt = 0;
                see(world.time.now());
            }
            failedForces = works ? 0 : failedForces + 1;
            world.tell(this, works ? "was forced, and leads" : "was not forced after all");
        });
        pass(takes);
        return !runs() ? Forced.DOWN : works && random.nextInt(3) > 0 ? Forced.DONE : Forced.UNAVAILABLE;
    }

    /** {@return whether that manager's port accepts a connection} */
    public boolean reachesManager(int other) {
        Host there = world.host(other);
        boolean linked = world.networks.linked(world.scenario.swarm(), id, other);
        pass(linked && there.powered && !there.isPaused() ? 1 : 2000);
        return linked && there.listens();
    }

    /** {@return whether that node's engine answers at its network port, which workers have too} */
    public boolean reachesNode(int other) {
        boolean answers =
                other == id || (world.host(other).runs() && world.networks.linked(world.scenario.swarm(), id, other));
        pass(answers ? 1 : 2000);
        return answers;
    }

    /** {@return whether the witness answers: the gateway, or the configured one} */
    public boolean reachesWitness() {
        boolean answers = world.networks.linked(world.scenario.asked(), id, 0);
        pass(answers ? 1 : 2000);
        return answers;
    }

    /** {@return whether a message to that host's agent and its answer arrive; one in ten is lost} */
    public boolean talksTo(int other) {
        return world.scenario.channel() != 0
                && world.host(other).isAttended()
                && world.networks.linked(world.scenario.channel(), id, other)
                && random.nextInt(10) > 0;
    }

    /** {@return for each service the hosts that run a task of it, as bits} */
    public int[] tasks() {
        return world.tasks.clone();
    }

    /** {@return the agent there; null if none runs} */
    public Agent agentOf(int other) {
        AgentProcess there = world.host(other).process;
        return there == null ? null : there.agent;
    }

    /** {@return the scenario, for what is configured} */
    public Scenario scenario() {
        return world.scenario;
    }

    /** Tells the story of this world. */
    public void tell(String what) {
        world.tell(this, what);
    }

    @Override
    public String toString() {
        return "host " + id;
    }

    /** {@return how new its copy is} */
    public long index() {
        return index;
    }
}
