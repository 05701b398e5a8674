package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.queries.Query;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A machine in the {@link Simulation}, with its clocks, its disk, its Docker daemon and its agent. The host
 * applies the faults that affect it, and restarts a crashed agent as systemd would. Times are simulated
 * milliseconds unless a name states otherwise.
 *
 * <p>The {@link #files} survive every fault. A crash or a power loss kills the agent's {@link #process}, and the next
 * start creates a new one. A pause freezes all processes and keeps their state. To pin a service is to constrain it to
 * the host with its data.
 */
final class SimulatedHost {
    private static final long HOUR = 3_600_000;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long WALL_CLOCK_START = 1_800_000_000_000L;
    private static final int MAX_DRIFT_PPM = 200;

    /** How long after a forced recovery the watchdog is expected to pin services in place of a dead agent. */
    private static final long WATCHDOG_LIFETIME = 120_000;

    /** The host's number, starting at 1. */
    final int id;

    final String name;
    final String address;
    final Simulation simulation;
    final RandomGenerator random;
    final SimulatedDocker docker;
    final InMemoryStateDirectory files = new InMemoryStateDirectory();

    /** The addresses that a routing rule blocks from this host's Swarm port. */
    final Set<String> blockedAddresses = new HashSet<>();

    /** Null while no agent runs. */
    @Nullable
    AgentProcess process;

    /**
     * The helper processes that add the placement constraints which keep services with their data, in case the agent
     * dies while it forces a new cluster. Only a power loss kills them.
     */
    final List<AgentProcess> watchdogs = new ArrayList<>();

    /** Whether the host is the VRRP MASTER of any VIP. */
    boolean master;

    /** Whether an operator has run {@code holdfast heal now} here, and no recovery has followed that request yet. */
    boolean hasHealRequest;

    /** For each VIP, when the VRRP takeover timer was last reset. */
    final long[] lastAdvertisementAt;

    /** The indexes of the VIPs that this host owns, as a bit set. */
    int heldAddresses;

    int crashes;

    /** When the agent last journaled an operation, or a forced recovery last completed on this host. */
    long lastActionAt = Simulation.LONG_AGO;

    /** When Docker last went down because of a fault. */
    long dockerFailedAt = Simulation.LONG_AGO;

    /** When the agent last forced a new cluster. */
    long lastForceAt = Simulation.LONG_AGO;

    /** The active faults of this host, except for network faults, which {@link SimulatedNetworks} applies. */
    private final Set<Fault.Kind> faults = EnumSet.noneOf(Fault.Kind.class);

    private long pausedUntil;
    private long bootedAt = Simulation.LONG_AGO;

    /** The reading of the monotonic clock at the start of the run. */
    private final long originNanos;

    /** How fast the monotonic clock drifts ahead, in parts per million (nanoseconds per millisecond). */
    private final int driftPpm;

    /** The constant error of the wall clock. */
    private final long wallOffset;

    /** The additional error of the wall clock from the active {@link Fault.Kind#CLOCK_JUMP} faults. */
    private long wallJump;

    /** The total time for which the monotonic clock was suspended. */
    private long suspendedTime;

    SimulatedHost(Simulation simulation, int id, RandomGenerator random) {
        this.simulation = simulation;
        this.id = id;
        this.name = "host" + id;
        this.address = "10.0.0." + id;
        this.random = random;
        this.lastAdvertisementAt = new long[simulation.scenario.addresses().size()];
        // The monotonic clock starts near Long.MAX_VALUE, so that it overflows in many scenarios.
        this.originNanos =
                Long.MAX_VALUE - random.nextLong(Duration.ofMinutes(50).toNanos());
        this.driftPpm = random.nextInt(2 * MAX_DRIFT_PPM + 1) - MAX_DRIFT_PPM;
        this.wallOffset = random.nextLong(2 * HOUR) - HOUR;
        this.docker = new SimulatedDocker(this);
    }

    boolean has(Fault.Kind fault) {
        return faults.contains(fault);
    }

    boolean isPaused() {
        return simulation.time.now() < pausedUntil;
    }

    boolean isAgentRunning() {
        return process != null && process.agent != null && !isPaused();
    }

    /** Returns whether the agent is running, can write its journal, and has its changes accepted by Docker. */
    boolean canAct() {
        return isAgentRunning() && !has(Fault.Kind.READ_ONLY) && !has(Fault.Kind.CHANGES_REJECTED);
    }

    /** Returns whether the agent or its watchdog can pin services. */
    boolean canPin() {
        boolean watchdogAlive = bootedAt < lastForceAt && simulation.time.now() - lastForceAt < WATCHDOG_LIFETIME;
        return canAct() || (watchdogAlive && !isPaused() && !has(Fault.Kind.CHANGES_REJECTED));
    }

    /** Returns whether the agent can act and its policy allows new repairs. */
    boolean canStartRepair() {
        return canAct() && !has(Fault.Kind.OBSERVE);
    }

    /** Returns whether the policy lets the agent force a new cluster, or ask another agent to, without a request. */
    boolean mayForceAutomatically() {
        return !has(Fault.Kind.OBSERVE) && !simulation.scenario.has(Scenario.Trait.MANUAL_POLICY);
    }

    boolean isRefusing(Reason... reasons) {
        return isAgentRunning() && process.agent.isRefusing(reasons);
    }

    /** Returns whether this host can connect to the other host on the Swarm's network. */
    boolean reaches(SimulatedHost other) {
        return simulation.networks.canConnect(simulation.scenario.swarmNetwork(), id, other.id);
    }

    /** Returns whether this host can connect to the other host's Swarm port, as far as the network and routing go. */
    boolean reachesSwarmPortOf(SimulatedHost other) {
        return reaches(other) && !other.blockedAddresses.contains(address);
    }

    /** Returns whether each of the two hosts can connect to the other's Swarm port, as Raft requires. */
    boolean exchangesRaftWith(SimulatedHost other) {
        return reachesSwarmPortOf(other) && !blockedAddresses.contains(other.address);
    }

    /** Returns whether the host may be isolated: it reaches no witness, such as the gateway, on the Swarm's network. */
    boolean lacksWitness() {
        int witnessNetwork = simulation.scenario.effectiveWitnessNetwork();
        return witnessNetwork != simulation.scenario.swarmNetwork()
                || !simulation.networks.canConnect(witnessNetwork, id, SimulatedNetworks.WITNESS);
    }

    /** Returns whether the other host's agent is running and reachable over the peer channel. */
    boolean reachesAgentOf(SimulatedHost other) {
        return other != this
                && other.isAgentRunning()
                && simulation.scenario.hasPeerChannel()
                && simulation.networks.canConnect(simulation.scenario.peerNetwork(), id, other.id);
    }

    /** Brings the host, its Docker daemon and its agent into the state that the active faults dictate. */
    void applyFaults(List<Fault> activeFaults) {
        boolean wasOff = has(Fault.Kind.POWER_OFF);
        boolean wasObserving = has(Fault.Kind.OBSERVE);
        selectOwnFaults(activeFaults);
        if (has(Fault.Kind.POWER_OFF)) {
            pausedUntil = 0;
            watchdogs.forEach(AgentProcess::kill);
            watchdogs.clear();
            blockedAddresses.clear();
        } else if (wasOff) {
            bootedAt = simulation.time.now();
            // The package restores the blocks before Docker starts.
            files.read("quarantine.blocks")
                    .ifPresent(content -> new String(content, StandardCharsets.UTF_8)
                            .lines()
                            .forEach(line -> blockedAddresses.add(line.substring(0, line.indexOf(' ')))));
        }
        docker.applyFaults();
        startOrStopAgent();
        boolean observing = has(Fault.Kind.OBSERVE);
        if (observing != wasObserving && process != null && process.agent != null) {
            process.agent.setObserveOnly(observing);
        }
    }

    private void selectOwnFaults(List<Fault> activeFaults) {
        faults.clear();
        wallJump = 0;
        for (Fault fault : activeFaults) {
            if (fault.host() == id && fault.network() == Scenario.NO_NETWORK) {
                faults.add(fault.kind());
                if (fault.kind() == Fault.Kind.CLOCK_JUMP) {
                    wallJump += fault.clockJumpHours() * HOUR;
                }
            }
        }
    }

    private void startOrStopAgent() {
        if (has(Fault.Kind.POWER_OFF) || has(Fault.Kind.AGENT_DOWN)) {
            killAgent();
        } else if (process == null) {
            Arrays.fill(lastAdvertisementAt, simulation.time.now());
            process = new AgentProcess(this);
            process.startAgent();
            process.pauseUntil(pausedUntil);
        }
    }

    /** Kills the agent immediately, and restarts it after a short delay. */
    void crashAgent() {
        trace("has a crash of its agent");
        crashes++;
        killAgent();
        simulation.recordActivity();
        simulation.time.schedule(simulation.time.now() + simulation.randomMillis(1000, 3000), this::startOrStopAgent);
    }

    private void killAgent() {
        if (process != null) {
            process.kill();
            process = null;
        }
        master = false;
        heldAddresses = Bits.EMPTY;
    }

    /** Freezes all processes on the host, and optionally its monotonic clock. */
    void pause(long millis, boolean suspendClock) {
        if (has(Fault.Kind.POWER_OFF)) {
            return;
        }
        long until = simulation.time.now() + millis;
        if (suspendClock) {
            // If the host is already paused, only the time by which this call extends the pause counts.
            suspendedTime += Math.max(0, until - Math.max(pausedUntil, simulation.time.now()));
        }
        pausedUntil = Math.max(pausedUntil, until);
        docker.process.pauseUntil(until);
        watchdogs.forEach(watchdog -> watchdog.pauseUntil(until));
        if (process != null) {
            process.pauseUntil(until);
        }
    }

    void setMaster(boolean isMaster) {
        if (master != isMaster && isAgentRunning()) {
            master = isMaster;
            trace(isMaster ? "is MASTER" : "is not MASTER");
            process.agent.setMaster(isMaster);
        }
    }

    void emitDockerEvent(Query.EventType type) {
        if (isAgentRunning()) {
            process.agent.onDockerEvent(type);
        }
    }

    /** Returns the simulated time, less the time for which this host's clock was suspended. */
    long monotonicMillis() {
        return simulation.time.now() - suspendedTime;
    }

    /** Returns this host's equivalent of {@link System#nanoTime}, which drifts. */
    long nanos() {
        return originNanos + monotonicMillis() * (NANOS_PER_MILLI + driftPpm);
    }

    /** Returns the wall-clock time, which differs between hosts and may jump. */
    Instant wallClock() {
        return Instant.ofEpochMilli(WALL_CLOCK_START + simulation.time.now() + wallOffset + wallJump);
    }

    String bootId() {
        return "boot at " + bootedAt;
    }

    Duration uptime() {
        return Duration.ofMillis(simulation.time.now() - bootedAt);
    }

    void trace(String message) {
        simulation.trace(this, message);
    }

    @Override
    public String toString() {
        return name;
    }
}
