package dev.holdfast.swarm.world;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/** A machine: its power, clocks and disk, its engine and its agent. */
final class Host {

    /** Number, from 1 on. */
    final int id;

    final String name;
    final String address;
    final Simulation world;
    final RandomGenerator random;
    final Docker docker;
    final MemoryFiles files = new MemoryFiles();

    /** Null while no agent runs. */
    AgentProcess process;

    /** The armed pin watchdogs. Only a loss of power kills them. */
    final List<AgentProcess> watchdogs = new ArrayList<>();

    boolean master;

    /** For each address since when no better host was heard for it. */
    final long[] heardAt;

    int holds;
    int crashes;

    /** When its agent last wrote of a call, or its engine was forced. */
    long actedAt = Simulation.LONG_AGO;

    /** When its agent last sent a force. */
    long forcedAt = Simulation.LONG_AGO;

    private final Set<Fault.Kind> faults = EnumSet.noneOf(Fault.Kind.class);
    private long pausedUntil;
    private long bootedAt = Simulation.LONG_AGO;
    private final long origin;
    private final int drift;
    private final long wallOffset;
    private long wallJump;

    /** For how long the clock stood still. */
    private long lost;

    Host(Simulation world, int id, RandomGenerator random) {
        this.world = world;
        this.id = id;
        this.name = "host" + id;
        this.address = "10.0.0." + id;
        this.random = random;
        this.heardAt = new long[world.scenario.addresses().size()];
        // Near the end of the range, so that many worlds cross the overflow.
        this.origin = Long.MAX_VALUE - random.nextLong(3_000_000_000_000L);
        this.drift = random.nextInt(401) - 200;
        this.wallOffset = random.nextLong(7_200_000) - 3_600_000;
        this.docker = new Docker(this);
    }

    boolean has(Fault.Kind fault) {
        return faults.contains(fault);
    }

    boolean isPaused() {
        return world.time.now() < pausedUntil;
    }

    /** {@return whether the agent runs} */
    boolean isAttended() {
        return process != null && process.agent != null && !isPaused();
    }

    /** {@return whether the agent runs, can write its journal, and its calls work} */
    boolean canAct() {
        return isAttended() && !has(Fault.Kind.READ_ONLY) && !has(Fault.Kind.REFUSALS);
    }

    /** {@return whether something must pin after its force, whatever has become of the agent} */
    boolean canPin() {
        boolean justForced = bootedAt < forcedAt && world.time.now() - forcedAt < 120_000;
        return canAct() || (justForced && !isPaused() && !has(Fault.Kind.REFUSALS));
    }

    /** {@return whether it may also begin something} */
    boolean mayBegin() {
        return canAct() && !has(Fault.Kind.OBSERVE);
    }

    boolean refuses(Reason... reasons) {
        return isAttended() && process.agent.refuses(reasons);
    }

    /** {@return whether it can connect to that one on the Swarm's network} */
    boolean reaches(Host other) {
        return world.networks.linked(world.scenario.swarm(), id, other.id);
    }

    /** {@return whether the agent there can be asked} */
    boolean canAsk(Host other) {
        return other != this
                && other.isAttended()
                && world.scenario.channel() != 0
                && world.networks.linked(world.scenario.channel(), id, other.id);
    }

    /** Makes it what these faults leave of it. */
    void set(List<Fault> lasting) {
        boolean wasOff = has(Fault.Kind.POWER);
        boolean observed = has(Fault.Kind.OBSERVE);
        faults.clear();
        wallJump = 0;
        for (Fault fault : lasting) {
            if (fault.host() == id && fault.network() == 0) {
                faults.add(fault.kind());
                wallJump += fault.kind() == Fault.Kind.CLOCK ? fault.other() * 3_600_000L : 0;
            }
        }
        if (has(Fault.Kind.POWER)) {
            pausedUntil = 0;
            watchdogs.forEach(AgentProcess::end);
            watchdogs.clear();
        } else if (wasOff) {
            bootedAt = world.time.now();
        }
        docker.supervise();
        supervise();
        if (observed != has(Fault.Kind.OBSERVE) && process != null && process.agent != null) {
            process.agent.observe(!observed);
        }
    }

    private void supervise() {
        if (has(Fault.Kind.POWER) || has(Fault.Kind.AGENT)) {
            kill();
        } else if (process == null) {
            Arrays.fill(heardAt, world.time.now());
            process = new AgentProcess(this);
            process.startAgent();
            process.pause(pausedUntil);
        }
    }

    /** The agent ends this instant, and is started again as by systemd. */
    void crash() {
        tell("has a crash of its agent");
        crashes++;
        kill();
        world.stir();
        world.time.at(world.time.now() + world.between(1, 3), this::supervise);
    }

    private void kill() {
        if (process != null) {
            process.end();
            process = null;
        }
        master = false;
        holds = 0;
    }

    /** Stands still for so long. */
    void pause(long millis, boolean clockToo) {
        if (has(Fault.Kind.POWER)) {
            return;
        }
        long until = world.time.now() + millis;
        if (clockToo) {
            lost += Math.max(0, until - Math.max(pausedUntil, world.time.now()));
        }
        pausedUntil = Math.max(pausedUntil, until);
        docker.daemon.pause(until);
        watchdogs.forEach(watchdog -> watchdog.pause(until));
        if (process != null) {
            process.pause(until);
        }
    }

    void setMaster(boolean is) {
        if (master != is && isAttended()) {
            master = is;
            tell(is ? "is MASTER" : "is not MASTER");
            process.agent.master(is);
        }
    }

    void event(Question.Change change) {
        if (isAttended()) {
            process.agent.changed(change);
        }
    }

    /** {@return for how long its clock has run, milliseconds} */
    long ownMillis() {
        return world.time.now() - lost;
    }

    /** {@return the clock of this host, nanoseconds from anywhere} */
    long nanos() {
        return origin + ownMillis() * (1_000_000 + drift);
    }

    /** {@return the wall clock, which differs from the others' and may jump} */
    Instant wall() {
        return Instant.ofEpochMilli(1_800_000_000_000L + world.time.now() + wallOffset + wallJump);
    }

    Duration uptime() {
        return Duration.ofMillis(world.time.now() - bootedAt);
    }

    void tell(String what) {
        world.tell(this, what);
    }

    @Override
    public String toString() {
        return name;
    }
}
