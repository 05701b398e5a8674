package dev.holdfast.swarm.simulation;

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
import org.jspecify.annotations.Nullable;

/**
 * A machine in the {@link Simulation}, with its clocks, its disk, its Docker daemon and its agent. The host
 * applies the faults that affect it, and restarts a crashed agent as systemd would. Times are simulated
 * milliseconds unless a name states otherwise.
 */
final class Host {
    private static final long HOUR = 3_600_000;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long WALL_CLOCK_START = 1_800_000_000_000L;
    private static final int MAX_DRIFT_PPM = 200;

    /** How long after a force the watchdog is expected to pin services in place of a dead agent. */
    private static final long WATCHDOG_LIFETIME = 120_000;

    /** The host's number, starting at 1. */
    final int id;

    final String name;
    final String address;
    final Simulation world;
    final RandomGenerator random;
    final Docker docker;
    final MemoryFiles files = new MemoryFiles();

    /** Null while no agent runs. */
    @Nullable
    AgentProcess process;

    /**
     * The processes that pin services to their data if the agent dies during a force. Only a power loss kills them.
     */
    final List<AgentProcess> watchdogs = new ArrayList<>();

    /** Whether the host is the VRRP MASTER of any virtual address. */
    boolean master;

    /** For each virtual address, when the VRRP take-over timer was last reset. */
    final long[] heardAt;

    /** The indexes of the virtual addresses that this host holds, as a bit set. */
    int holds;

    int crashes;

    /** When the agent last journaled an operation, or a force last completed on this host. */
    long actedAt = Simulation.LONG_AGO;

    /** When the agent last forced a new cluster. */
    long forcedAt = Simulation.LONG_AGO;

    private final Set<Fault.Kind> faults = EnumSet.noneOf(Fault.Kind.class);
    private long pausedUntil;
    private long bootedAt = Simulation.LONG_AGO;
    private final long originNanos;
    private final int driftPpm;
    private final long wallOffset;
    private long wallJump;

    /** The total time for which the monotonic clock was suspended. */
    private long suspendedTime;

    Host(Simulation world, int id, RandomGenerator random) {
        this.world = world;
        this.id = id;
        this.name = "host" + id;
        this.address = "10.0.0." + id;
        this.random = random;
        this.heardAt = new long[world.scenario.addresses().size()];
        // The monotonic clock starts near Long.MAX_VALUE, so that it overflows in many scenarios.
        this.originNanos =
                Long.MAX_VALUE - random.nextLong(Duration.ofMinutes(50).toNanos());
        this.driftPpm = random.nextInt(2 * MAX_DRIFT_PPM + 1) - MAX_DRIFT_PPM;
        this.wallOffset = random.nextLong(2 * HOUR) - HOUR;
        this.docker = new Docker(this);
    }

    boolean has(Fault.Kind fault) {
        return faults.contains(fault);
    }

    boolean isPaused() {
        return world.time.now() < pausedUntil;
    }

    boolean isAttended() {
        return process != null && process.agent != null && !isPaused();
    }

    /** Returns whether the agent is running, can write its journal, and has its changes accepted by Docker. */
    boolean canAct() {
        return isAttended() && !has(Fault.Kind.READ_ONLY) && !has(Fault.Kind.REFUSALS);
    }

    /** Returns whether the agent or its watchdog can pin services. */
    boolean canPin() {
        boolean justForced = bootedAt < forcedAt && world.time.now() - forcedAt < WATCHDOG_LIFETIME;
        return canAct() || (justForced && !isPaused() && !has(Fault.Kind.REFUSALS));
    }

    /** Returns whether the agent can act and its policy allows new repairs. */
    boolean mayBegin() {
        return canAct() && !has(Fault.Kind.OBSERVE);
    }

    boolean refuses(Reason... reasons) {
        return isAttended() && process.agent.refuses(reasons);
    }

    /** Returns whether this host can connect to the other host on the Swarm's network. */
    boolean reaches(Host other) {
        return world.networks.linked(world.scenario.swarm(), id, other.id);
    }

    /** Returns whether the other host's agent is running and reachable over the peer channel. */
    boolean canAsk(Host other) {
        return other != this
                && other.isAttended()
                && world.scenario.hasPeerChannel()
                && world.networks.linked(world.scenario.channel(), id, other.id);
    }

    /** Brings the host, its Docker daemon and its agent into the state that the active faults dictate. */
    void set(List<Fault> activeFaults) {
        boolean wasOff = has(Fault.Kind.POWER);
        boolean wasObserving = has(Fault.Kind.OBSERVE);
        faults.clear();
        wallJump = 0;
        for (Fault fault : activeFaults) {
            if (fault.host() == id && fault.network() == 0) {
                faults.add(fault.kind());
                if (fault.kind() == Fault.Kind.CLOCK) {
                    wallJump += fault.other() * HOUR;
                }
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
        startOrStopAgent();
        if (wasObserving != has(Fault.Kind.OBSERVE) && process != null && process.agent != null) {
            process.agent.observe(!wasObserving);
        }
    }

    private void startOrStopAgent() {
        if (has(Fault.Kind.POWER) || has(Fault.Kind.AGENT)) {
            killAgent();
        } else if (process == null) {
            Arrays.fill(heardAt, world.time.now());
            process = new AgentProcess(this);
            process.startAgent();
            process.pause(pausedUntil);
        }
    }

    /** Kills the agent immediately, and restarts it after a short delay. */
    void crash() {
        tell("has a crash of its agent");
        crashes++;
        killAgent();
        world.stir();
        world.time.at(world.time.now() + world.between(1, 3), this::startOrStopAgent);
    }

    private void killAgent() {
        if (process != null) {
            process.end();
            process = null;
        }
        master = false;
        holds = 0;
    }

    /** Freezes all processes on the host, and optionally its monotonic clock. */
    void pause(long millis, boolean suspendClock) {
        if (has(Fault.Kind.POWER)) {
            return;
        }
        long until = world.time.now() + millis;
        if (suspendClock) {
            suspendedTime += Math.max(0, until - Math.max(pausedUntil, world.time.now()));
        }
        pausedUntil = Math.max(pausedUntil, until);
        docker.daemon.pause(until);
        watchdogs.forEach(watchdog -> watchdog.pause(until));
        if (process != null) {
            process.pause(until);
        }
    }

    void setMaster(boolean isMaster) {
        if (master != isMaster && isAttended()) {
            master = isMaster;
            tell(isMaster ? "is MASTER" : "is not MASTER");
            process.agent.master(isMaster);
        }
    }

    void event(Question.Change change) {
        if (isAttended()) {
            process.agent.changed(change);
        }
    }

    /** Returns the simulated time, less the time for which this host's clock was suspended. */
    long ownMillis() {
        return world.time.now() - suspendedTime;
    }

    /** Returns this host's equivalent of {@link System#nanoTime}, which drifts. */
    long nanos() {
        return originNanos + ownMillis() * (NANOS_PER_MILLI + driftPpm);
    }

    /** Returns the wall-clock time, which differs between hosts and may jump. */
    Instant wall() {
        return Instant.ofEpochMilli(WALL_CLOCK_START + world.time.now() + wallOffset + wallJump);
    }

    Duration uptime() {
        return Duration.ofMillis(world.time.now() - bootedAt);
    }

    void tell(String message) {
        world.tell(this, message);
    }

    @Override
    public String toString() {
        return name;
    }
}
