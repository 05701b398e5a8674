package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.assertj.core.util.Throwables;
import org.jspecify.annotations.Nullable;

/**
 * One deterministic run of a {@link Scenario} in virtual time. The simulation holds the true state of the hosts,
 * networks, Raft groups and tasks, injects the scenario's faults, and runs an {@link AgentUnderTest} on each host. The
 * checkers compare the agents' behavior with the true state and report each {@link Violation}. Times are simulated
 * milliseconds.
 *
 * <p>A run has these steps, and stops at the first violation that has no {@link Exemption}:
 *
 * <ol>
 *   <li>The faults begin and end as the scenario schedules them. Permanent faults stay active.
 *   <li>The simulation waits until the cluster has settled, and checks the end state.
 *   <li>If permanent faults are active, the simulation ends them and repeats step 2 as a second phase.
 * </ol>
 *
 * <p>{@link VirtualTime} runs one thread at a time, so the parts of the simulation share their fields without locks.
 * Adding or reordering a draw from {@link #random} changes the run of every seed.
 */
final class Simulation implements AutoCloseable {

    /** How long a cluster in which a manager lacks a leader must be inactive before it counts as settled. */
    private static final long LEADERLESS_SETTLE_TIME = 90_000;

    /** How long a cluster in which every manager has a leader must be inactive before it counts as settled. */
    private static final long SETTLE_TIME = 35_000;

    /** How long the agents get to repair a violation: the sum of all their timeouts and backoffs. */
    private static final long REPAIR_TIMEOUT = 20 * 60_000;

    /** How long an agent that has exhausted an hourly rate limit may have to wait. */
    private static final long RATE_LIMIT_TIMEOUT = 65 * 60_000;

    /** How long a busy agent may prolong a run in which no invariant is violated. */
    private static final long MAX_BUSY_TIME = 5 * 60_000;

    /** How long a cluster is inactive before the operator follows an alert that asks for a choice. */
    private static final long OPERATOR_RESPONSE_TIME = 120_000;

    private static final long SETTLE_CHECK_INTERVAL = 5000;
    private static final long MIN_RUN_TIME = 30_000;

    /** A time long before the start of the run, as the initial value of timestamps. */
    static final long LONG_AGO = -Duration.ofDays(9).toMillis();

    final Scenario scenario;
    final AgentUnderTest.Factory agentFactory;
    final VirtualTime time = new VirtualTime();
    final RandomGenerator random;
    final SimulatedNetworks networks;
    final List<SimulatedHost> hosts = new ArrayList<>();
    final List<SimulatedDocker> daemons = new ArrayList<>();
    final SimulatedScheduler scheduler = new SimulatedScheduler(this);
    final SimulatedRaft raft;
    final ForceChecker forceChecker;
    final OperationChecker operationChecker;
    final DataChecker dataChecker;
    final ChangeChecker changeChecker = new ChangeChecker(this);
    final EndStateChecker endStateChecker;

    /** The number of reconciliation rounds that all agents have run. */
    long rounds;

    /** The IDs of the tasks that stopped because an operator forced a new cluster. */
    final Set<String> tasksStoppedByOperator = new HashSet<>();

    long lastFaultStartAt = LONG_AGO;

    private final SimulatedOperator operator = new SimulatedOperator(this);
    private final SimulatedVrrp vrrp = new SimulatedVrrp(this);
    private final List<Fault> activeFaults = new ArrayList<>();
    private final boolean tracing;
    private final StringBuilder traceText = new StringBuilder();
    private final Set<Exemption> exemptions = EnumSet.noneOf(Exemption.class);
    private final Set<Violation.Kind> violationKinds = EnumSet.noneOf(Violation.Kind.class);

    /** The initial Raft state, which {@link Fault.Kind#RESTORED} restores. */
    private final RaftStore backup;

    /** The first violation without an exemption. */
    private @Nullable Violation failure;

    /** When the last fault of the current phase begins or ends. */
    private long lastFaultChangeAt = MIN_RUN_TIME;

    /** Whether the run is in its last phase, in which no fault is active or still to come. */
    private boolean allFaultsEnded;

    /** When {@link #recordActivity} was last called. */
    private long lastActivityAt;

    private int lastId;

    /**
     * Sets up a healthy cluster for the scenario.
     *
     * @param patienceSeconds how long agents must wait before forcing a new cluster while every service is running
     * @param tracing whether to record a trace
     */
    Simulation(Scenario scenario, AgentUnderTest.Factory agentFactory, int patienceSeconds, boolean tracing) {
        this.scenario = scenario;
        this.agentFactory = agentFactory;
        this.networks = new SimulatedNetworks(scenario.networks(), scenario.hosts());
        this.random = new SplittableRandom(scenario.seed());
        this.tracing = tracing;
        for (int id = 1; id <= scenario.hosts(); id++) {
            hosts.add(new SimulatedHost(this, id, new SplittableRandom(scenario.seed() * 31 + id)));
            daemons.add(host(id).docker);
        }
        this.raft = new SimulatedRaft(this);
        this.forceChecker = new ForceChecker(this, patienceSeconds);
        this.operationChecker = new OperationChecker(this);
        this.dataChecker = new DataChecker(this);
        this.endStateChecker = new EndStateChecker(this);
        this.backup = host(1).docker.replica;
    }

    /**
     * Injects the faults, waits until the cluster has settled, and checks the end state. Then ends the permanent
     * faults, and waits and checks again. If the operator's drain keeps a standalone container from starting, a third
     * phase ends that drain.
     *
     * @return the first violation that has no exemption
     */
    Optional<Violation> run() {
        for (Fault fault : scenario.faults()) {
            long startAt = fault.startSecond() * 1000L;
            time.schedule(startAt, () -> beginFault(fault));
            lastFaultChangeAt = Math.max(lastFaultChangeAt, startAt);
            if (fault.durationSeconds() < Fault.PERMANENT) {
                long endAt = startAt + fault.durationSeconds() * 1000L;
                time.schedule(endAt, () -> endFault(fault));
                lastFaultChangeAt = Math.max(lastFaultChangeAt, endAt);
            }
        }
        hosts.forEach(host -> host.applyFaults(activeFaults));
        tick();
        try {
            time.runWhile(SETTLE_CHECK_INTERVAL, this::advancePhase);
        } catch (AssertionError e) {
            reportViolation(Violation.Kind.EXCEPTION, Throwables.getStackTrace(e));
        }
        return Optional.ofNullable(failure);
    }

    /** Completes the current phase if the cluster has settled, and returns whether the run continues. */
    private boolean advancePhase() {
        if (failure != null) {
            return false;
        }
        boolean faultsPending = time.now() <= lastFaultChangeAt;
        if (faultsPending) {
            return true;
        }
        allFaultsEnded = activeFaults.isEmpty();
        if (allFaultsEnded && time.now() - lastActivityAt >= OPERATOR_RESPONSE_TIME && operator.chooseSide()) {
            lastFaultChangeAt = time.now();
            return true;
        }
        Progress progress = assessProgress();
        if (progress == Progress.AWAITING_REPAIR) {
            extendWaitIfRateLimited();
        }
        if (progress != Progress.READY_FOR_CHECK) {
            return true;
        }
        endStateChecker.findViolations(allFaultsEnded).forEach(this::report);
        List.copyOf(activeFaults).forEach(this::endFault);
        lastFaultChangeAt = time.now();
        return failure == null && (!allFaultsEnded || operator.activateNodesWithStoppedContainer());
    }

    /** How far the cluster has recovered since the last fault began or ended. */
    private enum Progress {
        /** Something has happened recently, or an agent has an action pending. */
        ACTIVE,
        /** The cluster is idle and violates an invariant, but the agents still have time to repair it. */
        AWAITING_REPAIR,
        /** The cluster has settled, or the agents have run out of time. */
        READY_FOR_CHECK
    }

    private Progress assessProgress() {
        long sinceLastFault = time.now() - lastFaultChangeAt;
        long idleTime = time.now() - lastActivityAt;
        // Crashes continue after the last fault, and the attempts that they interrupt may use up the rate limit of a
        // second hour.
        int rateLimitWindows = scenario.has(Scenario.Trait.CRASHES) ? 2 : 1;
        if (sinceLastFault >= rateLimitWindows * RATE_LIMIT_TIMEOUT + REPAIR_TIMEOUT) {
            return Progress.READY_FOR_CHECK;
        }
        boolean managerLacksLeader =
                daemons.stream().anyMatch(docker -> docker.isActiveManager() && !docker.hasLeader());
        if (idleTime < (managerLacksLeader ? LEADERLESS_SETTLE_TIME : SETTLE_TIME)) {
            return Progress.ACTIVE;
        }
        boolean needsRepair = endStateChecker.findViolations(allFaultsEnded).stream()
                .anyMatch(violation -> violation.exemption().isEmpty());
        if (needsRepair) {
            return idleTime < REPAIR_TIMEOUT ? Progress.AWAITING_REPAIR : Progress.READY_FOR_CHECK;
        }
        boolean agentBusy = hosts.stream().anyMatch(host -> host.isAgentRunning() && host.process.agent.isBusy());
        return agentBusy && sinceLastFault < MAX_BUSY_TIME ? Progress.ACTIVE : Progress.READY_FOR_CHECK;
    }

    /** Keeps {@link #REPAIR_TIMEOUT} from expiring while an agent waits for an hourly rate limit. */
    private void extendWaitIfRateLimited() {
        if (hosts.stream().anyMatch(host -> host.isRefusing(Reason.LIMIT_REACHED))) {
            recordActivity();
        }
    }

    /** Restarts the settling time, because something has happened to which agents may react. */
    void recordActivity() {
        lastActivityAt = time.now();
    }

    /** Reports a violation for which no exemption is possible. */
    void reportViolation(Violation.Kind kind, String text) {
        report(new Violation(kind, text, Optional.empty()));
    }

    /** Records a violation. The first violation without an exemption fails the run. */
    void report(Violation violation) {
        violationKinds.add(violation.kind());
        if (violation.exemption().isPresent()) {
            Exemption exemption = violation.exemption().get();
            exemptions.add(exemption);
            trace(violation, "(exempt: " + exemption + ")");
        } else if (failure == null) {
            failure = violation;
            trace(violation.kind(), violation.text());
        }
    }

    /** Returns the kinds of all violations so far, including exempt ones. */
    Set<Violation.Kind> violationKinds() {
        return violationKinds;
    }

    /** Returns whether only a firewall prevents the first host from connecting to the second. */
    boolean isBehindFirewall(SimulatedHost from, SimulatedHost to) {
        if (from.reaches(to)
                || to.has(Fault.Kind.POWER_OFF)
                || to.isPaused()
                || activeFaults.stream().noneMatch(fault -> fault.kind() == Fault.Kind.FIREWALL)) {
            return false;
        }
        SimulatedNetworks withoutFirewalls = new SimulatedNetworks(scenario.networks(), scenario.hosts());
        withoutFirewalls.applyFaults(activeFaults.stream()
                .filter(fault -> fault.kind() != Fault.Kind.FIREWALL)
                .toList());
        return withoutFirewalls.canConnect(scenario.swarmNetwork(), from.id, to.id);
    }

    /** Returns whether the peer channel drops messages. The loss stops some time after all faults have ended. */
    boolean isChannelLossy() {
        boolean faultsLongOver = allFaultsEnded && time.now() - lastFaultChangeAt > MAX_BUSY_TIME;
        return !scenario.has(Scenario.Trait.GOOD_CHANNEL) && !faultsLongOver;
    }

    boolean isPartitioned() {
        return activeFaults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.PARTITION);
    }

    boolean hasIsolatedPorts() {
        return activeFaults.stream().anyMatch(fault -> fault.kind() == Fault.Kind.TWO_WAY_LOSS);
    }

    Set<Exemption> exemptions() {
        return exemptions;
    }

    /** Returns a random duration from {@code min}, inclusive, to {@code max}, exclusive. */
    long randomMillis(long min, long max) {
        return random.nextLong(min, max);
    }

    String newId(String prefix) {
        return prefix + ++lastId;
    }

    boolean isTracing() {
        return tracing;
    }

    long elapsedSeconds() {
        return time.now() / 1000;
    }

    /** Returns the recorded trace, with one line per event. */
    String traceText() {
        return traceText.toString();
    }

    @Override
    public void close() {
        time.close();
    }

    SimulatedHost host(Endpoint endpoint) {
        return hosts.stream()
                .filter(host -> host.address.equals(endpoint.host()))
                .findFirst()
                .orElseThrow();
    }

    SimulatedHost hostNamed(String name) {
        return hosts.stream().filter(host -> host.name.equals(name)).findFirst().orElseThrow();
    }

    SimulatedHost host(int id) {
        return hosts.get(id - 1);
    }

    void trace(Object source, String message) {
        if (tracing) {
            traceText.append("%8.1f s  %s %s%n".formatted(time.now() / 1000.0, source, message));
        }
    }

    /** Activates the fault, and triggers its one-time effect if it has one. */
    private void beginFault(Fault fault) {
        trace(fault.kind(), "begins: " + fault);
        activeFaults.add(fault);
        lastFaultStartAt = time.now();
        applyFaults();
        switch (fault.kind()) {
            case PAUSE, SUSPEND ->
                host(fault.host()).pause(fault.durationSeconds() * 1000L, fault.kind() == Fault.Kind.SUSPEND);
            case STALE_LINK -> host(fault.host()).docker.staleLinks.put(++lastId, time.now());
            case GOSSIP_LOST -> host(fault.host()).docker.gossipLost = true;
            case SELF_DROPPED -> host(fault.host()).docker.selfDropped = true;
            case MANUAL_REJOIN -> operator.rejoin(host(fault.host()).docker);
            case DEPLOY -> operator.deploy(host(fault.host()).docker);
            case GLOBAL_UPDATE -> operator.updateGlobalServices(host(fault.host()).docker);
            case EVICTION -> operator.relabel(host(fault.host()).docker);
            case CONFIG -> operator.createConfig(host(fault.host()).docker);
            case MANUAL_FORCE -> operator.force(host(fault.host()).docker);
            case DRAIN -> operator.drain(host(fault.host()));
            case RESTORED -> host(fault.host()).docker.replica = backup;
            case HEAL_NOW -> {
                AgentProcess process = host(fault.host()).process;
                host(fault.host()).hasHealRequest = true;
                process.start(process.agent::healNow);
            }
            default -> {}
        }
    }

    private void endFault(Fault fault) {
        trace(fault.kind(), "ends");
        activeFaults.remove(fault);
        applyFaults();
    }

    private void applyFaults() {
        recordActivity();
        networks.applyFaults(activeFaults);
        hosts.forEach(host -> host.applyFaults(activeFaults));
    }

    /** Advances all parts of the simulation by one second, and schedules the next tick. */
    private void tick() {
        raft.tick();
        vrrp.tick();
        forceChecker.tick();
        dataChecker.tick();
        changeChecker.tick();
        endStateChecker.tick();
        for (SimulatedHost host : hosts) {
            if (host.isAgentRunning()) {
                host.process.agent.broadcastReport();
            }
        }
        time.schedule(time.now() + 1000, this::tick);
    }
}
